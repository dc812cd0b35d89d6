/**
 * Salts for the rows and leaves that depend on a value. Their hashes are public, and would otherwise confirm a guess at
 * a restricted value. `apply` has no randomness, so a salt is derived from a signature: only those who may read a
 * message see it, and nobody else can compute it. A row that holds its own signature needs no salt.
 */
import { predates } from '../../approval/bodies/features.js'
import { isSystemPath } from '../../approval/forms/path.js'
import type { Hex16, Path } from '../../approval/types.js'
import type { Envelope } from '../../signing/envelope.js'
import { sha256Hex, sha256OfText } from '../../signing/hash.js'
import { revisionRowId, writeRowId, type Salted } from '../state/records.js'
import type { State } from '../state/state.js'

const saltDigits = 32

export function saltOfMessage({ governance }: State, { signature }: Envelope): Salted {
  if (predates(governance, 'salts')) return {}
  return { salt: sha256Hex(signature).slice(0, saltDigits) }
}

/** Returns the salt of the change's current revision, also if that was proposed before rows had salts. */
export function saltOfChange(state: State, changeId: Hex16): Salted {
  if (predates(state.governance, 'salts')) return {}
  const change = state.changes.get(changeId)
  if (change === undefined) return {}
  if (change.salt !== undefined) return { salt: change.salt }
  const revision = state.revisions.get(revisionRowId(changeId, change.revision))
  return revision === undefined ? {} : saltOfMessage(state, revision.envelope)
}

/**
 * Returns the salt for a change's next write to the path. It includes the salt of the previous write, because a rollback
 * brings back a value that the change's author, who knows the signature, may not be allowed to read.
 */
export function saltOfWrite(state: State, path: Path, { salt }: Salted): Salted {
  if (salt === undefined || isSystemPath(path)) return {}
  const previous = state.entries.get(path) ?? findLastWrite(state, path)
  return { salt: sha256OfText(`${salt} ${previous?.salt ?? ''} ${path}`).slice(0, saltDigits) }
}

function findLastWrite({ writes, writeIndex }: State, path: Path): Salted | undefined {
  const last = writeIndex.lastRevision(path)
  return last === undefined ? undefined : writes.get(writeRowId(path, last))
}
