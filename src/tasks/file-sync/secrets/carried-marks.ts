/** A value that was approved as no secret stays readable while it is the same, or its new lines cannot hold one. */
import { pushAll } from '../../../base/lists.js'
import { hintsAtSecret } from '../../../base/secret-names.js'
import { falseAlarmsIn } from '../../../domain/risk/index.js'
import { entriesAt, Reasons, type ClusterReads } from '../../../client/api/internal.js'
import { plainOf } from '../read/read-settings.js'
import type { Setting } from '../read/setting.js'
import { pathsWithSecrets } from './secrets.js'
import { secretText } from './known-secrets.js'
import { fieldsOf, looksSecret, type Field } from './split-secrets.js'
import { isPlaceholder } from '../../../domain/formats/index.js'
import { writtenBy } from '../plan/change-ids.js'
import type { EarlierChange } from '../plan/earlier-imports.js'
import { canonicalText, type Json } from '../../../core/signing/index.js'

/** Much wider than the scanner, because nobody looks at a marked value for secrets again. */
const mayBeSecret = (line: string): boolean => hintsAtSecret(line) || /@|[\w+/=-]{20}/.test(line)

/** Returns paths of settings, and of the false alarms inside a list that was edited or has sealed parts. */
export async function findCarriedMarks(
  client: ClusterReads,
  clusterId: string,
  settings: readonly Setting[],
): Promise<readonly string[]> {
  const suspects = pathsWithSecrets(
    settings.map(({ path, value }) => ({ path, modRevision: 0, after: { kind: 'value', value } })),
  )
  const values = new Map(
    settings.flatMap(({ path, value }) =>
      suspects.has(path) || isText(value) ? [[path, value] as const] : [],
    ),
  )
  const reasons = new Reasons(client, clusterId)
  const carried: string[] = []
  for (const [path, { content, changeId }] of await entriesAt(client, [...values.keys()])) {
    const before = plainOf(content) ?? null
    const after = values.get(path) ?? null
    const isSafeEdit =
      typeof before === 'string' && isText(after) && !mayAddSecret(path, before, after)
    const isSame = canonicalText(before) === canonicalText(after)
    const isWhole = isSame ? suspects.has(path) : isSafeEdit
    const marks = isWhole ? [path] : unchangedAlarms(path, before, after)
    if (marks.length === 0) continue
    const { reason } = await reasons.ofChange(changeId)
    if (falseAlarmsIn(reason).has(path)) pushAll(carried, marks)
  }
  return carried
}

/** A false alarm that waits for approval stays one while its value is the same, also if its change is replaced. */
export function findWaitingMarks(
  open: readonly EarlierChange[],
  settings: readonly Setting[],
): readonly string[] {
  const values = new Map(settings.map(({ path, value }) => [path, value]))
  return open.flatMap(({ isOwn, opened, written }) =>
    [...falseAlarmsIn(isOwn ? opened.rationale : '')].filter((path) => {
      const value = values.get(path)
      return (
        value !== undefined && written.get(path) === writtenBy({ after: { kind: 'value', value } })
      )
    }),
  )
}

const isText = (value: Json): value is string => typeof value === 'string' && value.includes('\n')

/** Returns the fields that look like secrets and are readable already, unless another field may be a new secret. */
function unchangedAlarms(list: string, before: Json, after: Json): readonly string[] {
  const lineOf = ({ label, value }: Field): string =>
    `field${label.slice(list.length)}: ${secretText(value)}`
  const earlier = fieldsOf(list, before)
  const sealed = new Set(earlier.flatMap(({ path, value }) => (isPlaceholder(value) ? path : [])))
  const known = new Set(earlier.map(lineOf))
  const fields = fieldsOf(list, after).filter(
    ({ path, value }) => !sealed.has(path) && !isPlaceholder(value),
  )
  const isRisky = (field: Field): boolean =>
    !known.has(lineOf(field)) && (mayBeSecret(lineOf(field)) || looksSecret(field))
  return fields.some(isRisky) ? [] : fields.filter(looksSecret).map(({ path }) => path)
}

function mayAddSecret(path: string, before: string, after: string): boolean {
  const known = new Set(before.split('\n'))
  const added = after.split('\n').filter((line) => !known.has(line))
  // A line without a name of its own may continue the secret of a line above it.
  const lacksName = (line: string): boolean =>
    /^\s*value\b/.test(line) || !/^\s*$|\w\s*[:=]/.test(line)
  if (added.some((line) => mayBeSecret(line) || lacksName(line))) return true
  return (
    pathsWithSecrets([{ path, modRevision: 0, after: { kind: 'value', value: added.join('\n') } }])
      .size > 0
  )
}
