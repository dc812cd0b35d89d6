/** Finds the paths of secrets, and the others at which they may have been, without a scan of values or of the history. */
import { isAtOrBelow, type Path } from '../../../core/approval/index.js'
import type { Steps } from '../../../base/steps.js'
import type { ReadContext } from '../../../core/state-machine/apply-context.js'
import { indexOfActivationRowId, writeRowId } from '../../../core/state-machine/state/records.js'
import type { SealedProposal } from '../../../core/state-machine/state/sealed-index.js'
import type { ReadFilter } from '../access/read-filter.js'
import type { Restricted } from '../views.js'

export interface NamesakeQuery {
  readonly path: Path
  /** Absent if every path is readable. */
  readonly access?: ReadFilter
}

const linesInStep = 64

/** Returns the paths whose latest write is sealed, in code-unit order. */
export function* sealedPaths(
  current: () => ReadContext,
  { prefix, access }: { readonly prefix: string } & Restricted,
): Steps<readonly Path[]> {
  const found: Path[] = []
  for (let after = ''; ; yield 0) {
    const { sealedIndex, entries } = current().state
    const path = sealedIndex.pathAfter(prefix, after)
    if (path === undefined) return found
    const isWanted = isAtOrBelow(path, prefix) && access?.sees(path) !== false
    if (isWanted && entries.get(path)?.content.kind === 'sealed') found.push(path)
    after = path
  }
}

/** Returns the sealed values that were ever proposed at paths with the same last name. */
export function* sealedNamesakes(
  current: () => ReadContext,
  { path, access }: NamesakeQuery,
): Steps<readonly SealedProposal[]> {
  const found: SealedProposal[] = []
  // With a filter, each line may need a row.
  const linesMax = access === undefined ? linesInStep : 1
  for (let behind = ''; ; yield 0) {
    let lines = 0
    for (const [position, one] of current().state.sealedIndex.namedLike(path, behind)) {
      if (access === undefined || isShown(current(), one, access)) found.push(one)
      behind = position
      if (++lines === linesMax) break
    }
    if (lines < linesMax) return found
  }
}

/** Of a hidden change, the reader may learn only what the history of the path shows. */
function isShown(
  { state }: ReadContext,
  { path, changeId, keyReference }: SealedProposal,
  access: ReadFilter,
): boolean {
  if (!access.sees(path)) return false
  if (access.seesChange(changeId)) return true
  const { activation, takenBack: rollback } = state.changes.get(changeId) ?? {}
  return [activation, rollback].some((id) => {
    if (id === undefined) return false
    const write = state.writes.get(writeRowId(path, indexOfActivationRowId(id)))
    const content = write && access.past(write).content
    return content?.kind === 'sealed' && content.keyReference === keyReference
  })
}

/** Returns the paths that were ever written and that differ from this one at most in their top folder. */
export function* writtenTwins(
  current: () => ReadContext,
  { path, access }: NamesakeQuery,
): Steps<readonly Path[]> {
  const found: Path[] = []
  const cut = path.indexOf('/', 1)
  if (cut < 0) return found
  for (let top = ''; ; yield 0) {
    const { writeIndex } = current().state
    const next = writeIndex.topFolderAfter(top)
    if (next === undefined) return found
    top = next
    const twin = top + path.slice(cut)
    if (access?.sees(twin) !== false && writeIndex.lastRevision(twin) !== undefined)
      found.push(twin)
  }
}
