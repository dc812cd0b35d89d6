/**
 * The signature counters of passkeys and security keys. An authenticator with a counter raises it with each signature.
 * A counter that does not rise means either a cloned key or a message that a later one overtook. Nodes cannot tell
 * these apart and refuse both; the owner of the real key signs again.
 */
import type { PersonKey } from '../approval/documents/types.js'
import { refusal, type Refusal } from '../../base/errors.js'
import { invariant } from '../../base/invariant.js'
import { readCounter } from '../signing/assertion.js'
import { envelopeFromJson } from '../signing/envelope.js'
import type { Admitted } from './admit.js'
import type { State } from './state/state.js'

/** Records the counter of a new message, or refuses the message. */
export function takeCounter(state: State, { key, envelope }: Admitted): Refusal | null {
  if (key.authenticator === undefined) return null
  const { keyId, person } = key
  const row = state.keys.get(keyId)
  invariant(row !== undefined, 'A registered key has no key record.', { keyId })
  const counter = readCounter(envelope.signature)
  const last = row.counter ?? counterOfProof(key)
  // The authenticator has no counter, like most synced passkeys.
  if (counter === 0 && last === 0) return null
  if (counter <= last) {
    return refusal(
      'KEY_COUNTER',
      `The key of ${person} has signed with counter ${last} before, and now with ${counter}.`,
      { keyId, counter, last },
    )
  }
  state.keys.put(keyId, { ...row, counter })
  return null
}

function counterOfProof({ proof }: PersonKey): number {
  const decoded = envelopeFromJson(proof ?? null)
  return decoded.kind === 'ok' ? readCounter(decoded.envelope.signature) : 0
}
