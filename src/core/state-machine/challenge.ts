/**
 * Checks the field `seen` of a message. A passkey signs whatever its web page requests, and a node serves that page. So
 * from feature level 11 on, a passkey's approval must name the revision's challenge: a hash that exists only once the
 * revision is in the log. A modified page thus cannot collect approvals for a change that is not visible yet.
 */
import { predates } from '../approval/bodies/features.js'
import type { Seen } from '../approval/types.js'
import { refusal, type Refusal } from '../../base/errors.js'
import { machineText } from '../../base/refusals/machine-texts.js'
import { isWebAuthn } from '../signing/assertion.js'
import { toHex } from '../signing/base64.js'
import { sha256Hex, sha256OfText } from '../signing/hash.js'
import type { Admitted } from './admit.js'
import type { ApplyContext } from './apply-context.js'
import { computeTreeRoot } from './audit/leaves.js'
import type { State } from './state/state.js'

/** The empty log, which every signer can name. */
const genesisHead: Seen = { size: 0, root: sha256Hex() }

/** The challenge covers the audit log so far, the log index and the log time. */
export function newChallenge({ state, index }: ApplyContext): Seen | undefined {
  if (predates(state.governance, 'safeguards')) return undefined
  const text = `${toHex(computeTreeRoot(state.tree))} ${index} ${state.logTime}`
  return { size: index, root: sha256OfText(text) }
}

export function checkSeen(state: State, { message, key }: Admitted): Refusal | null {
  const { word, body } = message
  if (!('seen' in body)) return null
  const { size, root } = body.seen
  const change = 'changeId' in body ? state.changes.get(body.changeId) : undefined
  const challenge = change?.challenge
  if (challenge === undefined) {
    if (isSame(body.seen, genesisHead)) return null
    return refusal('SEEN_UNKNOWN', machineText.seenUnknown({ size }), { size, root, genesisHead })
  }
  // A later check refuses a decision about another revision, with a better message.
  if ('revision' in body && body.revision !== change?.revision) return null
  const needsChallenge = isWebAuthn(key.algorithm) && (word === 'approve' || word === 'ratify')
  if (isSame(body.seen, challenge)) return null
  if (!needsChallenge && isSame(body.seen, genesisHead)) return null
  return refusal('SEEN_UNKNOWN', 'The field `seen` must be the challenge of this revision.', {
    size,
    root,
    challenge,
  })
}

function isSame(one: Seen, other: Seen): boolean {
  return one.size === other.size && one.root === other.root
}
