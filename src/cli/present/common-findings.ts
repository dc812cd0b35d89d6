/** Joins findings that say the same of many paths. */
import { withoutFailedValue } from '../../base/stored-marks.js'
import type { Finding } from '../../domain/risk/index.js'

/** Fewer findings are easier to read at their own lines. */
const pathsMin = 3

/** A joined finding stands where its first one stood. It has no path, and its message names them all. */
export function joinCommon(findings: readonly Finding[]): readonly Finding[] {
  const pathsBy = new Map<string, readonly string[]>()
  for (const finding of findings) {
    const key = keyOf(finding)
    if (finding.path !== undefined) pathsBy.set(key, [...(pathsBy.get(key) ?? []), finding.path])
  }
  return findings.flatMap((finding) => {
    const { path, ...rest } = finding
    const paths = pathsBy.get(keyOf(finding)) ?? []
    if (path === undefined || paths.length < pathsMin) return finding
    if (path !== paths[0]) return []
    return { ...rest, message: `${pathsText(paths)}: ${commonMessage(finding)}` }
  })
}

function keyOf(finding: Finding): string {
  return JSON.stringify([finding.ruleId, finding.severity, commonMessage(finding), finding.advice])
}

/** One rule begins its message with the value, which the diff shows too. */
function commonMessage({ ruleId, message }: Finding): string {
  return ruleId === 'values.failed-before' ? withoutFailedValue(message) : message
}

function pathsText(paths: readonly string[]): string {
  const [first = ''] = paths
  const folder = first.slice(0, first.lastIndexOf('/') + 1)
  return paths.every((path) => path.startsWith(folder))
    ? `${paths.map((path) => path.slice(folder.length)).join(', ')} in ${folder}`
    : paths.join(', ')
}
