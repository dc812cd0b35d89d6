/** Finds the paths at which no rule can tell a good change from a bad one, so that silence there means nothing. */
import { isSystemPath } from '../../../core/approval/index.js'
import { groupedBy } from '../../../base/grouped-by.js'
import type { Json } from '../../../core/signing/index.js'
import { differencesOf } from '../changes/compare.js'
import type { ChangedLeaf, DifferencePlace, ComparedScalar } from '../changes/differences.js'
import { shownPlace } from '../changes/wording.js'
import { fitted } from '../fitted.js'
import { withoutLayouts } from '../layouts.js'
import { inSameUnit, readQuantity } from '../quantities/read-quantity.js'
import { isKnownSwitch } from '../quantities/switches.js'
import { breaksOf } from '../relations/find-faults.js'
import { isSame, type RiskEdit, type Subject } from '../subject.js'
import { formByName } from '../values/known-values.js'
import { isBoolean } from '../values/read-value.js'
import { obstacles, type BasisObstacle } from './basis.js'
import type { SchemaProbe } from './schema-probe.js'

export interface UnevaluatedPath {
  readonly path: string
  readonly field?: string
  readonly why: BasisObstacle
}

interface Known {
  /** The values that each path has had without harm. */
  readonly earlier: ReadonlyMap<string, readonly Json[]>
  readonly schemas: SchemaProbe
}

/** Names each path once, with the first of its {@link obstacles}. Documents under `/sys/` have rules for every field. */
export function findUnevaluated(subject: Subject, known: Known): readonly UnevaluatedPath[] {
  const settings = withoutLayouts(subject)
  const hasLayouts = settings.edits.length < subject.edits.length
  const { leaves, lists, records, texts } = differencesOf(hasLayouts ? subject : settings)
  const leavesAt = groupedBy(leaves, ({ path }) => path)
  const found = new Map<string, UnevaluatedPath>()
  const note = (
    { path, inside }: Pick<DifferencePlace, 'path' | 'inside'>,
    why: BasisObstacle,
  ): void => {
    const noted = found.get(path)
    if (isSystemPath(path) || (noted && rank(noted.why) <= rank(why))) return
    found.set(path, { path, ...(inside !== '' && { field: fitted(shownPlace(inside)) }), why })
  }
  for (const path of subject.sealed ?? []) note({ path, inside: '' }, 'sealed')
  for (const edit of subject.edits) {
    const { path, before, after } = edit
    if (isSystemPath(path) || before === after) continue
    const own = leavesAt.get(path) ?? []
    if (after === undefined) {
      note({ path, inside: '' }, 'removed')
      continue
    }
    if (before === undefined && (own.length === 0 || !known.schemas.covers(path))) {
      note({ path, inside: '' }, 'new')
    }
    for (const leaf of own) {
      const why = obstacleAt(leaf, edit, known)
      if (why !== undefined) note(leaf, why)
    }
  }
  for (const text of texts) if (text.isTooLong) note(text, 'unopened')
  for (const list of lists) if (list.isReordered) note(list, 'reordered')
  // An empty list or object has no leaves, but `selector: {}` means something.
  for (const one of [...lists, ...records.filter(({ ofPaths }) => ofPaths === undefined)]) {
    const { before, after } = one
    if (Object.keys(before ?? after ?? {}).length > 0 || found.has(one.path)) continue
    if (before === undefined || after === undefined) note(one, after ? 'new' : 'removed')
  }
  // Plain lines are compared without their indentation and comments, which a script may depend on.
  for (const text of texts) {
    const isPlain = text.format.after === 'lines' && !isSame(text.before, text.after)
    if (isPlain && !found.has(text.path)) note(text, 'opaque')
  }
  for (const { node } of breaksOf(settings)) if (leavesAt.has(node.path)) note(node, 'related')
  return [...found.values()]
}

const rank = (why: BasisObstacle): number => obstacles.indexOf(why)

function obstacleAt(leaf: ChangedLeaf, edit: RiskEdit, known: Known): BasisObstacle | undefined {
  const { schemas, earlier } = known
  const { before, after } = leaf
  if (after === undefined || after === null || after === '') {
    if (before === undefined) return schemas.describes(edit.after, leaf, after) ? undefined : 'new'
    return schemas.describes(edit.before, leaf, before) ? undefined : 'removed'
  }
  if (typeof after === 'string' && after.trim().includes('\n')) return 'unopened'
  if (namesCode(leaf, after)) return 'code'
  const wasUsed = leaf.inside === '' && earlier.get(leaf.path)?.includes(after) === true
  const isFlipped = before !== undefined && isBoolean(String(after))
  if (isFlipped && !wasUsed && !isKnownSwitch(leaf.words.slice(-4).join(' '))) return 'switch'
  if (isMeasurable(leaf, after)) {
    if (before !== undefined && isMeasurable(leaf, before))
      return wasUsed || !isLeap(leaf) ? undefined : 'leap'
    return schemas.describes(edit.after, leaf, after) ? undefined : 'new'
  }
  if (wasUsed || schemas.listsChoices(edit.after, leaf, after)) return undefined
  return before === undefined ? 'new' : 'opaque'
}

/** Whether a system bears more than twice, or less than half, of an amount depends on what no file says. */
function isLeap({ name, before, after }: ChangedLeaf): boolean {
  const [from, to] = [before, after].map((side) => readQuantity(String(side), name))
  const [was = 0, is = 0] = (from && to && inSameUnit(from, to)) ?? []
  return is > was * 2 || was > is * 2
}

const codeWords = new Set(
  'version image tag digest sha sha256 commit revision ref build release checksum ami chart'.split(
    ' ',
  ),
)
const identifierWords = new Set('id uid gid port account number code pin key tls'.split(' '))
const digestOrVersion =
  /\bsha\d+:[0-9a-f]{8}|^[0-9a-f]{40,128}$|^v?\d{1,9}\.\d{1,9}\.\d{1,9}([+-][\w.+-]{1,80})?$/

/** A rule can compare two versions, but the risk is in what they stand for. */
function namesCode({ name }: DifferencePlace, value: ComparedScalar): boolean {
  if (typeof value === 'boolean' || isKnownWord(name)) return false
  return codeWords.has(name.at(-1) ?? '') || digestOrVersion.test(String(value))
}

/** Returns true for a setting whose valid words the rules know. */
function isKnownWord(name: readonly string[]): boolean {
  return formByName(name.join('.')) === 'log level'
}

const schedule = /^[\d*][\d*/,-]{0,60}( [\w*/,?#-]{1,60}){4,5}$/
const measurableLengthMax = 200

/** Returns true for a switch, an amount or a schedule. A port or an id is a name, even if it is written in digits. */
function isMeasurable({ name }: DifferencePlace, value: ComparedScalar): boolean {
  if (typeof value === 'boolean') return true
  const text = String(value)
  if (text.length > measurableLengthMax || identifierWords.has(name.at(-1) ?? '')) return false
  if (typeof value === 'number' || schedule.test(text) || isKnownWord(name)) return true
  return isBoolean(text) || readQuantity(text, name) !== undefined
}
