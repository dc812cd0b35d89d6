/** Turns the results of a linter into the findings of a check's result. */
import type { ProposeBody } from '../../core/approval/index.js'
import { groupedBy } from '../../base/grouped-by.js'
import {
  checkFindingsMax,
  findingLevels,
  type FindingPlace,
  type ReportedFinding,
} from '../../domain/checks/index.js'
import type { CheckPlan } from '../file-agent/index.js'
import type { RunnerValues } from '../runner/index.js'
import { cleanLines, shortened } from '../output-text.js'
import type { SarifResult } from './read-sarif.js'

type Located = SarifResult & { readonly place: FindingPlace | undefined }

/** Every word of a message is tested for secrets and file names. */
const scannedLengthMax = 8192

/** Returns the results to sign. Those about what the change writes come first, then the worst. */
export function chooseResults(
  results: readonly SarifResult[],
  { files, check }: CheckPlan,
  values: RunnerValues,
  { ops }: ProposeBody,
): readonly Located[] {
  const written = new Set<string | undefined>(ops.map(({ path }) => path))
  const rank = ({ place, level }: Located): number =>
    (written.has(place?.path) ? 0 : findingLevels.length) + findingLevels.indexOf(level)
  return [...groupedBy(results, ({ file }) => file)]
    .flatMap(([file, its]) => {
      const places = files[check.names.indexOf(file)]?.template.locateLines?.(values)
      return its.map((result) => ({ ...result, place: places?.[(result.line ?? 0) - 1] }))
    })
    .sort((a, b) => rank(a) - rank(b))
    .slice(0, checkFindingsMax)
    .map((result) =>
      result.message.length > scannedLengthMax
        ? { ...result, message: '(a long message)' }
        : result,
    )
}

const messageBytesMax = 240

/** Masks before it shortens, because a part of a secret would not be recognised. */
export function publishResult(result: Located, values: RunnerValues): ReportedFinding {
  const { level, place, file, line, message, rule } = result
  const where = place === undefined && file !== '' ? `${file}:${line ?? ''} ` : ''
  const text = cleanLines(`${where}${message} ${rule && `(${rule})`}`, values).join(' ')
  return { level, ...place, message: shortened(text.trim() || '(no message)', messageBytesMax) }
}
