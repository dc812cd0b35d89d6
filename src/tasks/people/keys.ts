/** The state of a key, and the change that revokes it. */
import {
  isTrialKey,
  serviceScopeOf,
  type Person,
  type PersonKey,
} from '../../core/approval/index.js'
import { shortId } from '../../base/short-id.js'
import { revokeKey, type Governance } from '../../client/changes/governed-documents.js'
import type { KeyStanding } from '../../domain/queries/index.js'
import { activeKeysOf, type IdentityChange } from './identity-change.js'

/** Returns `pending` and `waiting` only if they keep the key from its work. */
export function shownKeyState(
  key: PersonKey,
  owner: Person,
  standing: KeyStanding | undefined,
): KeyStanding['state'] {
  if (key.status !== 'active') return 'revoked'
  // A key that reports needs no acknowledgement, and a trial gives its own.
  if (standing?.state === 'pending' && serviceScopeOf(owner) === undefined) return 'pending'
  return standing?.state === 'waiting' && key.uses.includes('approve') ? 'waiting' : 'active'
}

/** A service's trial keys and its other keys cannot stand in for each other. */
export function keysByPurpose(
  found: Governance,
  person: Person,
): Readonly<Record<'main' | 'trial', readonly PersonKey[]>> {
  const keys = activeKeysOf(found, person)
  const trial = keys.filter((key) => isTrialKey(key, person))
  return { main: keys.filter((key) => !trial.includes(key)), trial }
}

export interface Revocation extends IdentityChange {
  /** Set if the owner has no other key of this kind. `running`: a service keeps only a trial key. */
  readonly last?: 'key' | 'running' | 'trial'
}

export function planRevocation(
  found: Governance,
  owner: Person,
  keys: readonly [PersonKey, ...PersonKey[]],
): Revocation {
  const { id } = owner
  const [key] = keys
  const { main, trial } = keysByPurpose(found, owner)
  const hasTrialLeft = trial.some((one) => !keys.includes(one))
  const change = {
    ops: keys.map(revokeKey),
    title: `Revoke the ${keys.length === 1 ? `key ${shortId(key.keyId)}` : `${keys.length} keys`} of ${id}`,
  }
  const ending = (last: keyof typeof remarks): Revocation => ({
    ...change,
    last,
    remarks: [remarks[last]],
  })
  const remarks = {
    key: `This is the last key of ${id}. Without a new key, ${id} cannot sign anything.`,
    running: `This is the last key with which ${id} can run. Its trial key can still read.`,
    trial: `This is the last trial key of ${id}. Changes that require its trial will wait for a new one.`,
  }
  if (!isTrialKey(key, owner) && main.length === 1) return ending(hasTrialLeft ? 'running' : 'key')
  return trial.length > 0 && !hasTrialLeft ? ending('trial') : change
}
