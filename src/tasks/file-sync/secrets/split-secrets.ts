/** Takes the secrets out of a list or mapping that is one value, so that only they are sealed. */
import { isPath, isSystemPath, partsName, pathOfPart } from '../../../core/approval/index.js'
import { badInput } from '../../../base/failures.js'
import { groupedBy } from '../../../base/grouped-by.js'
import {
  gapsIn,
  hasPlaceholder,
  isPlaceholder,
  isRawMap,
  setMember,
  spellingOf,
  stepOfName,
  stepsOfItems,
  valueAt,
  type RawValue,
} from '../../../domain/formats/index.js'
import { canonicalText, type Json } from '../../../core/signing/index.js'
import type { EntryContent } from '../../../core/state-machine/index.js'
import { plainOf } from '../read/read-settings.js'
import type { Setting } from '../read/setting.js'
import { pathsWithSecrets } from './secrets.js'

/** The sets have paths of settings and of fields. */
export interface Splitting {
  readonly secret?: ReadonlySet<string>
  readonly notSecret?: ReadonlySet<string>
  /** Values in which only the nodes' scanner found a secret. It does not say where, so they stay whole. */
  readonly alsoSecret?: ReadonlySet<string>
  /** What the author's open changes seal. Another run gives the same shape, so that they keep their approvals. */
  readonly waiting?: ReadonlySet<string>
  /** What was a secret in this file before. */
  readonly remembered?: ReadonlySet<string>
  /** Leaves plain what was approved as plain and is unchanged. */
  readonly keepsApproved?: boolean
  /** Whether a value that has no parts yet may get these. `isAsked` is true if the author has named one. */
  readonly maySplit?: (list: string, parts: readonly string[], isAsked: boolean) => boolean
}

/** A value and its parts must fit into one change. */
const partsMax = 256

type Place = readonly (string | number)[]

/** A scalar or a placeholder inside a value. */
export interface Field {
  /** The path that it has as a part, without the digest of its item. */
  readonly path: string
  readonly place: Place
  /** The names that lead to it, for the scanner. */
  readonly label: string
  readonly value: Json
}

export function fieldsOf(list: string, whole: Json): readonly Field[] {
  const visit = (value: Json, steps: Place, place: Place, label: string): readonly Field[] => {
    if (typeof value !== 'object' || value === null || isPlaceholder(value)) {
      const isField = place.length > 0 && value !== null
      return isField ? [{ path: pathOfPart(list, steps.join('/')), place, label, value }] : []
    }
    if (Array.isArray(value)) {
      const items = value as readonly Json[]
      return stepsOfItems(items).flatMap((step, at) =>
        visit(items[at] ?? null, [...steps, step], [...place, at], label),
      )
    }
    const members = new Map<string, Json>(Object.entries(value))
    return [...members].flatMap(([name, item]) => {
      // Kubernetes lists variables as `{name, value}`.
      const variable = name === 'value' ? members.get('name') : undefined
      const inner = `${label}/${typeof variable === 'string' ? variable : name}`
      return visit(item, [...steps, stepOfName(name)], [...place, name], inner)
    })
  }
  return visit(whole, [], [], list)
}

/** Returns the setting itself, or else the setting with placeholders and then its parts. */
export function splitSecrets(
  setting: Setting,
  active: EntryContent | undefined,
  { secret, notSecret, alsoSecret, waiting, remembered, keepsApproved = true, maySplit }: Splitting,
): readonly Setting[] {
  const { path: list, value } = setting
  if (isSystemPath(list) || secret?.has(list)) return [setting]
  const before = plainOf(active) ?? null
  const hasParts = hasPlaceholder(before)
  // As a text, it would be proposed with its secrets.
  if (hasParts && typeof value === 'string' && /[[\]{}]/.test(value) && !setting.isTyped)
    throw badInput(`${setting.file}: the value for ${list} is not valid JSON.`, 'Correct it.')
  if (typeof value !== 'object') return [setting]
  const fields = fieldsOf(list, value).filter((field) => !isPlaceholder(field.value))
  const isNamed = fields.some(({ path }) => secret?.has(path))
  const hasFalseAlarm = fields.some(({ path }) => notSecret?.has(path))
  const isAsked = isNamed || hasFalseAlarm
  const isWaiting = fields.some(({ path }) => waiting?.has(path))
  const wasWhole = active?.kind === 'sealed' || (!hasParts && remembered?.has(list) === true)
  const staysWhole = (wasWhole && !isWaiting) || [waiting, notSecret].some((set) => set?.has(list))
  if (!isAsked && staysWhole) return [setting]

  const earlier = fieldsOf(list, before)
  const inherited = inheritedSecrets(fields, earlier)
  const open = fields.filter(({ path }) => notSecret?.has(path) !== true)
  const approved = new Map(earlier.map((field) => [field.path, field.value]))
  const wasSecret = (field: Field): boolean =>
    waiting?.has(field.path) === true ||
    (remembered?.has(field.path) === true && approved.get(field.path) !== field.value)
  const hadParts = hasParts || open.some(wasSecret)
  const isKnown = (field: Field): boolean =>
    inherited.has(field) || wasSecret(field) || secret?.has(field.path) === true
  const kept = takeOut(setting, open.filter(isKnown))
  const isUnchanged =
    canonicalText(valueAt(list, kept[0].written, before)) === canonicalText(before)
  if (isUnchanged && keepsApproved) return kept

  const split = takeOut(
    setting,
    open.filter((field) => isKnown(field) || looksSecret(field)),
  )
  const paths = split.slice(1).map(({ path }) => path)
  if (paths.length === 0) return [setting]
  const fits = paths.length <= partsMax && paths.every(isPath)
  const hasMore =
    !hasFalseAlarm &&
    (alsoSecret?.has(list) === true || looksSecret({ label: list, value: split[0].value }))
  if (fits && !hasMore && (hadParts || maySplit?.(list, paths, isNamed))) return split
  // Only a value in which a scanner finds a secret is sure to be sealed as a whole.
  if (!isAsked && (hasMore || !hadParts)) return [setting]
  throw badInput(
    `The secrets in ${list} cannot be sealed one by one.`,
    `Seal all of it with --secret ${list}, or see docs/reference/sealed-values.md#secrets-in-lists.`,
  )
}

export const looksSecret = ({ label, value }: Pick<Field, 'label' | 'value'>): boolean =>
  pathsWithSecrets([{ path: label, modRevision: 0, after: { kind: 'value', value } }]).size > 0

/** The same field of every item of a list. */
const columnOf = ({ place }: Field): string =>
  JSON.stringify(place.map((step) => (typeof step === 'number' ? 0 : step)))

/**
 * An active part stays a part. The scanner may not know its secret, which must not become plain because its item was renamed
 * or moved. So where that may have happened, every new value of the same column counts as a secret.
 */
function inheritedSecrets(fields: readonly Field[], earlier: readonly Field[]): ReadonlySet<Field> {
  const columns = groupedBy(fields, columnOf)
  const secrets = [...groupedBy(earlier, columnOf)].flatMap(([column, was]) => {
    const parts = new Set(was.filter(({ value }) => isPlaceholder(value)).map(({ path }) => path))
    const now = parts.size === 0 ? [] : (columns.get(column) ?? [])
    const plain = new Set(was.map(({ value }) => value))
    const staying = now.filter(({ path }) => parts.has(path))
    const mayBeOther = (field: Field): boolean =>
      /\/\d+(\/|$)/.test(field.path.slice(field.path.indexOf(partsName))) &&
      (now.length !== was.length || plain.has(field.value))
    const isMoved = staying.length < parts.size || staying.some(mayBeOther)
    const isNamedColumn = parts.size === was.length && !staying.every(looksSecret)
    return isMoved || isNamedColumn
      ? now.filter(({ path, value }) => parts.has(path) || !plain.has(value))
      : staying
  })
  return new Set(secrets)
}

/** Returns the setting with placeholders at these fields, and then its parts. */
export function takeOut(
  setting: Setting,
  secrets: readonly Field[],
): readonly [Setting, ...Setting[]] {
  if (secrets.length === 0) return [setting]
  const { path: list } = setting
  const start = pathOfPart(list, '').length
  const paths = new Map(secrets.map(({ place, path }) => [JSON.stringify(place), path]))
  const withPlaceholders = (value: RawValue, place: Place, parts: Setting[]): RawValue => {
    if (Array.isArray(value))
      return (value as readonly RawValue[]).map((item, at) =>
        withPlaceholders(item, [...place, at], parts),
      )
    if (isRawMap(value)) {
      const mapping = new Map<string, RawValue>()
      for (const [name, item] of value)
        setMember(
          mapping,
          name,
          withPlaceholders(item, [...place, name], parts),
          spellingOf(value, name),
        )
      return mapping
    }
    const path = paths.get(JSON.stringify(place))
    if (path === undefined) return value
    parts.push({ ...setting, path, written: value, value: valueAt(path, value), partOf: list })
    return new Map([[partsName, path.slice(start)]])
  }
  // No name or digest in a path may come from a secret, so the paths are known only once the secrets are out.
  for (const { place, path } of gapsIn(
    list,
    valueAt(list, withPlaceholders(setting.written, [], [])),
  ))
    paths.set(JSON.stringify(place), path)
  const parts: Setting[] = []
  const written = withPlaceholders(setting.written, [], parts)
  return [{ ...setting, written, value: valueAt(list, written) }, ...parts]
}
