/**
 * Why a signature would be refused, in the order in which a person can fix it. This only spares a useless signature:
 * the nodes check every message again.
 */
import { isKeyAdmitted, type KeyUse } from '../../core/approval/index.js'
import type { ChangeAction } from '../../domain/changes/index.js'
import type { ChangeView } from '../../domain/queries/index.js'
import { momentText } from '../parts/moments.js'
import type { KeyStatus, RegisteredKey } from './key-status.js'

/** What a person signs. */
export type SigningAct = ChangeAction | 'propose' | 'comment'

export type SignedChange = Pick<ChangeView, 'openedAt' | 'rules'>

export interface SigningObstacle {
  /** `checking` has no text: it lasts until the node has answered about the key. `too new` is nothing to mend. */
  readonly kind: 'no key' | 'checking' | 'key' | 'too new' | 'cluster'
  /** What is wrong, and the next step. */
  readonly text: string
  /** The link to the next step. It leads to "Your key", unless it names a change. */
  readonly link?: { readonly label: string; readonly changeId?: string }
}

const either: readonly KeyUse[] = ['propose', 'approve']
const usesOf: Partial<Record<SigningAct, readonly KeyUse[]>> = {
  propose: ['propose'],
  withdraw: either,
  activate: either,
  comment: either,
}

const anotherKey = { label: 'Use another key' }

const ofKey = (text: string, link?: SigningObstacle['link']): SigningObstacle => ({
  kind: 'key',
  text,
  ...(link && { link }),
})

/** Returns what keeps this key from signing anything but its acknowledgement. */
export function keyObstacle(status: KeyStatus, signsAs: string): SigningObstacle | null {
  if (status.kind === 'checking') return { kind: 'checking', text: '' }
  // A failed lookup must not lock out a key that works.
  if (status.kind === 'unreadable') return null
  if (status.kind === 'unregistered') {
    const { changeId } = status
    return changeId === undefined
      ? ofKey('Your key is not registered in this cluster. A colleague has to add it.', {
          label: 'Get it registered',
        })
      : ofKey('Your key waits for its registration. Acknowledge it once that has taken effect.', {
          label: 'See the change that registers it',
          changeId,
        })
  }
  const { key, standing, person } = status
  if (key.person !== signsAs) {
    return ofKey(
      `This key is registered for ${key.person}, but this browser signs as ${signsAs}. Remove it here and open it again.`,
      { label: 'Go to your key' },
    )
  }
  if (person !== undefined && person.status !== 'active') {
    return ofKey(
      `${signsAs} is ${person.status}, and cannot sign with any key. Ask a colleague who manages people.`,
    )
  }
  if (standing.state === 'revoked') return ofKey('Your key has been revoked.', anotherKey)
  if (standing.state === 'pending') {
    return ofKey('Your key is registered, but cannot sign until you acknowledge it.', {
      label: 'Acknowledge it',
    })
  }
  return null
}

/** Returns what keeps a working key from this act. An approval or a ratification needs its `change`. */
export function actObstacle(
  { key, standing, person }: RegisteredKey,
  act: SigningAct,
  change?: SignedChange,
): SigningObstacle | null {
  const uses = usesOf[act]
  if (uses === undefined && person !== undefined && person.kind !== 'human') {
    return ofKey(`Only a human can decide, and ${key.person} is not one.`, anotherKey)
  }
  const needed = uses ?? ['approve']
  if (!needed.some((use) => key.uses.includes(use))) {
    return ofKey(
      `Your key is registered to ${key.uses.join(' and ')}, but not to ${needed.join(' or ')}.`,
      anotherKey,
    )
  }
  if (change === undefined || (act !== 'approve' && act !== 'ratify' && act !== 'waive'))
    return null
  const { countsFrom, state } = standing
  if (countsFrom === undefined ? state === 'waiting' : countsFrom > change.openedAt) {
    const from = countsFrom === undefined ? 'after its cool-off' : `from ${momentText(countsFrom)}`
    const text = `Your key is too new to ${act} this change. It counts for changes that are proposed ${from}.`
    return { kind: 'too new', text }
  }
  if (isKeyAdmitted(key, change.rules)) return null
  return ofKey(
    `Only a device-bound key can ${act} this change, and yours can be copied. Use a security key or a device-bound passkey.`,
    anotherKey,
  )
}
