/** What a unit tells its log and the cluster about the changes that it holds back. */
import { CountersignError } from '../base/errors.js'
import { shortId } from '../base/short-id.js'
import type { HeldBack, HeldChange } from './hold-back.js'

/** A stage may deliver a change long after it was written, and the nodes know a unit's changes by their delivery. */
export const deliveryOf = ({ write }: HeldChange): number => write.deliveredAt ?? write.revision

/** Nodes of release 0.3 take a change as applied once a unit reports its revision, so the unit stays just below it. */
export function revisionWithout({ changes }: HeldBack, received: number): number {
  const held = new Set(changes.map(deliveryOf))
  let revision = received
  while (held.has(revision)) revision -= 1
  return revision
}

/** Returns an error for each change that was not held back before. */
export function newlyHeld(before: HeldBack, now: HeldBack): readonly CountersignError[] {
  const known = new Set(before.changes.map(({ write }) => write.revision))
  return now.changes
    .filter(({ write }) => !known.has(write.revision))
    .map(({ write: { changeId, revision, path }, fault }) => {
      const id = shortId(changeId)
      const unset = now.unproven.includes(path)
        ? ` No earlier value of ${path} can be verified, so it is not set.`
        : ''
      const message = `The service has refused the values of index ${revision}: ${fault.message} It runs without change ${id}, and still gets other changes.${unset}`
      const restart =
        fault.code === 'CANNOT_OPEN'
          ? 'If the service has got a new identity, restart it. Otherwise correct'
          : 'Correct'
      const next = `${restart} the value, or roll that change back. See: countersign show ${id}`
      const details = { why: fault.message, cause: fault.code, changeId, next }
      return new CountersignError('VALUES_REFUSED', message, { details, cause: fault })
    })
}
