/** Says whether a value is sealed for the current recipients of its services. */
import { markOf, readSealedFor } from '../../approval/index.js'

export interface SealStatus {
  /** `unknown`: the reference names a key outside of the cluster. */
  readonly state: 'current' | 'seal-again' | 'unknown'
  readonly services: readonly string[]
  /** Services whose recipient has changed or was removed. */
  readonly changed: readonly string[]
}

export function sealStatusOf(
  keyReference: string,
  recipients: ReadonlyMap<string, string>,
): SealStatus {
  const sealedFor = readSealedFor(keyReference)
  if (sealedFor === null) return { state: 'unknown', services: [], changed: [] }
  const changed = sealedFor.filter(({ service, mark }) => {
    const recipient = recipients.get(service)
    return recipient === undefined || markOf(recipient) !== mark
  })
  return {
    state: changed.length === 0 ? 'current' : 'seal-again',
    services: sealedFor.map(({ service }) => service),
    changed: changed.map(({ service }) => service),
  }
}
