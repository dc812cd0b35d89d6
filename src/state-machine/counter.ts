/**
 * The signature counters of passkeys and security keys (feature level 10). An authenticator that counts raises its
 * number with each signature, so a number that does not rise means a copy of the key, or a message that a later one
 * has overtaken. Nodes cannot tell the two apart, and refuse both. Whoever has the real key signs again.
 */
import type { PersonKey } from '../approval/index.js'
import { refusal, type Refusal } from '../base/errors.js'
import { invariant } from '../base/invariant.js'
import { counterOf, envelopeFromJson } from '../signing/index.js'
import type { Admitted } from './admit.js'
import type { State } from './state/state.js'

/** Notes the counter of a message that is here for the first time, or refuses it. */
export function takeCounter(state: State, { key, envelope }: Admitted): Refusal | null {
  if (key.authenticator === undefined) return null
  const { keyId, person } = key
  const row = state.keys.get(keyId)
  invariant(row !== undefined, 'A registered key has no key record.', { keyId })
  const counter = counterOf(envelope.signature)
  const last = row.counter ?? counterOfProof(key)
  // It does not count, like most passkeys that are synced.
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
  return decoded.kind === 'ok' ? counterOf(decoded.envelope.signature) : 0
}
