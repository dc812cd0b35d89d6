/**
 * The nearest layout applies, so an inner one hides the marks of those above it, and its deletion uncovers them. Those
 * are not part of a change's signed base, so its effect cannot count their marks. It is refused where they would matter.
 */
import { predates } from '../approval/bodies/features.js'
import { isLayoutPath, layoutPathOf } from '../approval/layout-path.js'
import { limits } from '../approval/limits.js'
import { isRestrictedBy, restrictionsAgainst } from '../approval/read-rights.js'
import {
  describeMark,
  Effect,
  findMarkedSegments,
  isOrdinary,
  type Inside,
} from '../approval/rules/effect.js'
import type { Path, ProposeBody } from '../approval/types.js'
import { refusal, type Refusal } from '../../base/errors.js'
import type { Json } from '../signing/json.js'
import type { BindingRules } from './apply-context.js'
import { valueIn } from './state/config-tree.js'
import { inOwnSlice } from './state/large-change.js'
import { writeRowId } from './state/records.js'
import type { State } from './state/state.js'

/** Runs at proposal and before activation. */
export function checkInnerLayouts(
  state: State,
  body: ProposeBody,
  { effect, digest }: BindingRules,
): Refusal | null {
  if (predates(state.governance, 'markedSpellings')) return null
  // A proposed rollback brings back a layout that was approved before.
  if (body.kind === 'rollback') return null
  if (!body.ops.some(({ path }) => isLayoutPath(path))) return null
  const name = `outer marks of ${body.changeId} under ${digest}`
  return inOwnSlice(state, name, body.ops, () => checkOuterMarks(state, body, effect))
}

function checkOuterMarks(
  state: State,
  { ops, person }: ProposeBody,
  effect: Effect,
): Refusal | null {
  const { governance } = state
  const hidden = restrictionsAgainst(governance, person)
  const written = new Set(ops.map(({ path }) => path).filter(isLayoutPath))
  for (const [folder, inner] of groupByOuterFolder(written)) {
    const outer = layoutPathOf(folder)
    if (written.has(outer)) continue
    const content = state.writes.get(writeRowId(outer, state.modRevision(outer)))?.content
    if (content === undefined) continue
    // Otherwise the answer would confirm a guess at a layout that the author may not read.
    const marks = isRestrictedBy(hidden, outer)
      ? new Map<Path, Inside[]>([...inner].map((path) => [path, ['any']]))
      : findMarksUnder(inner, folder, valueIn(content))
    if (marks.size === 0) continue
    const wider = new Effect([...marks.keys()], governance, (path) => marks.get(path) ?? [])
    const rules = [...governance.policies()].flatMap(({ document }) => document.rules)
    const further = [...rules.filter(isOrdinary), ...governance.freezes.values()].filter(
      ({ paths }) => wider.reaches(paths) && !effect.reaches(paths),
    )
    const [path] = wider.pathsReaching(further.flatMap(({ paths }) => paths))
    if (path === undefined) continue
    const message = `${path} takes the place of ${outer}, which can mark a setting that a rule or freeze guards under another spelling. Keep these settings in the outer file, or write ${outer} in the same change, even unaltered.`
    return refusal('BODY_INVALID', message, { field: 'ops', path })
  }
  return null
}

/** The folders end in "/". */
function groupByOuterFolder(layouts: Iterable<Path>): Map<string, Set<Path>> {
  const groups = new Map<string, Set<Path>>()
  for (const path of layouts) {
    let folder = ''
    for (const segment of path.split('/').slice(0, -2)) {
      folder += `${segment}/`
      groups.set(folder, (groups.get(folder) ?? new Set<Path>()).add(path))
    }
  }
  return groups
}

/** Returns the marks of the folder's layout, by the inner layouts that they lie under. */
function findMarksUnder(
  inner: ReadonlySet<Path>,
  folder: string,
  layout: Json | undefined,
): Map<Path, Inside[]> {
  const found = new Map<Path, Inside[]>()
  for (const segments of findMarkedSegments(layout)) {
    let prefix = folder
    for (const [at, segment] of segments.slice(0, limits.pathSegmentsMax).entries()) {
      prefix += `${segment}/`
      const path = layoutPathOf(prefix)
      if (!inner.has(path)) continue
      const marks = found.get(path) ?? []
      marks.push(describeMark(segments.slice(at + 1)))
      found.set(path, marks)
    }
  }
  return found
}
