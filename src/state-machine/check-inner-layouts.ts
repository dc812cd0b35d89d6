/**
 * The nearest layout applies, so an inner one hides the marks of those above it, and its deletion uncovers them. Those
 * are not part of a change's signed base, so its effect cannot count their marks. It is refused where they would matter.
 */
import { hasFeature } from '../approval/bodies/features.js'
import { splitWords } from '../approval/forms/flat-name.js'
import { isLayoutPath, layoutPathOf } from '../approval/layout-path.js'
import { namesOfPlace, parseLayout, placesWithOwnText } from '../approval/layouts/layout.js'
import { segmentsOfName } from '../approval/layouts/names.js'
import { limits } from '../approval/limits.js'
import { isRestrictedBy, restrictionsAgainst } from '../approval/read-rights.js'
import { Effect, isOrdinary, type Members } from '../approval/rules/effect.js'
import type { Path, ProposeBody } from '../approval/types.js'
import { refusal, type Refusal } from '../base/errors.js'
import type { Json } from '../signing/json.js'
import { valueIn } from './state/config-tree.js'
import { inOwnTurn } from './state/large-change.js'
import { writeRowId } from './state/records.js'
import type { State } from './state/state.js'

export function checkInnerLayouts(state: State, body: ProposeBody, effect: Effect): Refusal | null {
  const { governance } = state
  // A proposed rollback brings back a layout that was approved before.
  if (!hasFeature(governance, 'markedSpellings') || body.kind === 'rollback') return null
  if (!body.ops.some(({ path }) => isLayoutPath(path))) return null
  const marked = inOwnTurn(state, 'outer marks', body.ops, () => findOuterMarks(state, body))
  if (marked.size === 0) return null
  const wider = new Effect([...marked.keys()], governance, (path) => marked.get(path) ?? [])
  const rules = [...governance.policies()].flatMap(({ document }) => document.rules)
  // Sorting makes the refusal independent of the order in which a node has loaded the documents.
  const [path] = [...rules.filter(isOrdinary), ...governance.freezes.values()]
    .filter(({ paths }) => wider.reaches(paths) && !effect.reaches(paths))
    .flatMap(({ paths }) => wider.pathsReaching(paths))
    .sort()
  if (path === undefined) return null
  const message = `${path} takes the place of a layout above it, which can mark a setting that a rule or freeze guards under another spelling. Write that layout in the same change, for example by importing its file.`
  return refusal('BODY_INVALID', message, { field: 'ops', path })
}

/** Returns, for each written layout, the names under its folder that the layouts above it mark. */
function findOuterMarks(state: State, { ops, person }: ProposeBody): Map<Path, Members[]> {
  const hidden = restrictionsAgainst(state.governance, person)
  const written = ops.map(({ path }) => path).filter(isLayoutPath)
  const found = new Map<Path, Members[]>()
  for (const [folder, inner] of groupByOuterFolder(written)) {
    const outer = layoutPathOf(folder)
    const content = state.writes.get(writeRowId(outer, state.modRevision(outer)))?.content
    if (content === undefined) continue
    // Otherwise the answer would confirm a guess at a layout that the author may not read.
    const marked = isRestrictedBy(hidden, outer)
      ? [...inner].map((path) => [path, 'any'] as const)
      : findMarkedWords(folder, valueIn(content), inner)
    for (const [path, members] of marked) found.set(path, [...(found.get(path) ?? []), members])
  }
  return found
}

/** The folders end in "/". */
function groupByOuterFolder(layouts: readonly Path[]): Map<string, Set<Path>> {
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

function findMarkedWords(
  folder: string,
  value: Json | undefined,
  inner: ReadonlySet<Path>,
): Map<Path, Set<string>> {
  const found = new Map<Path, Set<string>>()
  for (const place of placesWithOwnText(parseLayout(value))) {
    const segments = namesOfPlace(place).flatMap(segmentsOfName)
    let prefix = folder
    for (const [at, segment] of segments.slice(0, limits.pathSegmentsMax).entries()) {
      prefix += `${segment}/`
      const path = layoutPathOf(prefix)
      if (!inner.has(path)) continue
      const words = found.get(path) ?? new Set()
      for (const word of segments.slice(at + 1).flatMap(splitWords)) words.add(word)
      found.set(path, words)
    }
  }
  return found
}
