/**
 * A plain mark of a layout changes the type of whatever value its place holds. A rollback or a lapse puts a value there
 * without a review, so a new plain mark is refused wherever one could.
 */
import { predates } from '../approval/bodies/features.js'
import { isPath } from '../approval/forms/path.js'
import { isLayoutPath, layoutPathOf } from '../approval/layout-path.js'
import { emptyLayout, namesOfPlace, parseLayout } from '../approval/layouts/layout.js'
import { pathOfName } from '../approval/layouts/names.js'
import { limits } from '../approval/limits.js'
import { isRestrictedBy, restrictionsAgainst } from '../approval/read-rights.js'
import type { Path, ProposeBody } from '../approval/types.js'
import { refusal, type Refusal } from '../../base/errors.js'
import type { Json } from '../signing/json.js'
import type { ReadContext } from './apply-context.js'
import { grantInForce } from './rollback/grant.js'
import { isUnderReview, isTemporary } from './state/change-index.js'
import { contentAfter, valueIn, type Parts } from './state/config-tree.js'
import { inOwnSlice } from './state/large-change.js'
import { writeRowId } from './state/records.js'
import type { State } from './state/state.js'

/** Each costs a read of the state. `import` binds its marks, so it needs none. */
const markedPathsMax = 2500
/** A path with more rollbacks in a row counts as one that can have another. */
const rollbacksMax = 8

const advice =
  'Bind the mark to its value, as in "/debug/=no", or write the value in the same change.'

export function checkMarks(context: ReadContext, body: ProposeBody, parts: Parts): Refusal | null {
  const { state } = context
  if (predates(state.governance, 'boundMarks')) return null
  // A proposed rollback brings back a layout that was approved before.
  if (body.kind === 'rollback') return null
  if (!body.ops.some(({ path }) => isLayoutPath(path))) return null
  const paths = inOwnSlice(state, 'marks', body.ops, () => findMarkedPaths(state, body, parts))
  if (paths.length > markedPathsMax) {
    const message = `A layout adds marks for any value at more than ${markedPathsMax} other paths. ${advice}`
    return refusal('TOO_LARGE', message, { most: markedPathsMax })
  }
  const path = paths.find((each) => mayGoBack(context, each))
  if (path === undefined) return null
  const message = `A layout adds a mark for any value at ${path}, so it could change the type of what a rollback brings back there. ${advice}`
  return refusal('BODY_INVALID', message, { field: 'ops', path })
}

/** Returns the paths at which a new plain mark can meet a value that the change does not write. */
function findMarkedPaths(state: State, body: ProposeBody, parts: Parts): readonly Path[] {
  const { ops, person } = body
  const hidden = restrictionsAgainst(state.governance, person)
  const written = new Set(ops.flatMap(({ action, path }) => (action === 'put' ? path : [])))
  const found = new Set<Path>()
  const active = new Map<string, PlainMarks>()
  const marksOver = (folder: string): PlainMarks => {
    const known = active.get(folder)
    if (known !== undefined) return known
    const path = layoutPathOf(`${folder}/`)
    // Otherwise the answer would confirm a guess at a layout that the author may not read.
    if (isRestrictedBy(hidden, path)) return new Map()
    const content = state.writes.get(writeRowId(path, state.modRevision(path)))?.content
    const isInherited = content === undefined && folder !== ''
    const marks = isInherited ? marksOver(folderOf(folder)) : plainMarks(folder, valueIn(content))
    active.set(folder, marks)
    return marks
  }
  for (const op of ops.filter(({ path }) => isLayoutPath(path))) {
    const folder = folderOf(op.path)
    for (const [key, paths] of plainMarks(folder, valueIn(contentAfter(op, parts)))) {
      if (paths.some((path) => written.has(path)) || marksOver(folder).has(key)) continue
      for (const path of paths) if (isPath(path)) found.add(path)
      if (found.size > markedPathsMax) return [...found]
    }
  }
  return [...found]
}

/** By the field and the whole place of a mark: the paths that can hold its value. */
type PlainMarks = ReadonlyMap<string, readonly string[]>

function plainMarks(folder: string, value: Json | undefined): PlainMarks {
  const layout = parseLayout(value) ?? emptyLayout
  const found = new Map<string, readonly string[]>()
  for (const field of ['bare', 'float'] as const) {
    const marks = [...layout[field]]
    // Beside a bound mark, the plain one does nothing.
    const bound = new Set(marks.filter(isBound).map(folderOf))
    for (const mark of marks.filter((each) => !isBound(each) && !bound.has(each))) {
      const steps = namesOfPlace(mark).map((name) => pathOfName('', name))
      const paths = [folder]
      for (const step of steps.slice(0, limits.pathSegmentsMax))
        paths.push(`${paths.at(-1) ?? ''}${step}`)
      found.set(`${field} ${folder}${steps.join('')}`, paths)
    }
  }
  return found
}

const isBound = (mark: string): boolean => /\/=[^/]*$/.test(mark)

const folderOf = (path: string): string => path.slice(0, path.lastIndexOf('/'))

/** Reports whether a rollback or a lapse can still put a value at the path. It looks at no value, so it reveals none. */
function mayGoBack(context: ReadContext, path: Path): boolean {
  const { state, reader } = context
  let undone = 0
  for (const revision of state.writeIndex.revisionsBefore(path)) {
    const write = state.writes.get(writeRowId(path, revision))
    const change = write && state.changes.get(write.changeId)
    if (write === undefined || change === undefined) return false
    if (change.state === 'ACTIVE') {
      if (isTemporary(change)) return true
      if (!isUnderReview(change) && grantInForce(context, change).kind === 'refused') return false
      return write.previousModRevision !== 0 || reader.body(change).rollback?.plan === 'ops'
    }
    // A change that was rolled back has written twice, and the one before it can be next.
    undone += 1
    if (undone > 2 * rollbacksMax) return true
  }
  return false
}
