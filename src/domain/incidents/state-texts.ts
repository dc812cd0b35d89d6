/** Puts the state and the end of an incident into words. */
import { shortId } from '../../base/short-id.js'

/** Says what ended the incident, as a clause. Returns undefined if that is not known. */
export function endingText({
  endedBy,
  endedByChange = '',
}: {
  readonly endedBy?: string
  readonly endedByChange?: string
}): string | undefined {
  const id = shortId(endedByChange)
  switch (endedBy ?? '') {
    case 'rollback':
      return 'the replicas run the old values again'
    case 'change':
      return `the replicas came back with change ${id}`
    case 'emergency':
      return `the replicas came back with the emergency change ${id}`
    case 'other-rollback':
      return `the replicas came back when another change, ${id}, was rolled back`
    case 'units':
      return 'the replicas came back later, and no rollback or change is known to have helped'
    case 'loss':
      return 'the failed replicas did not come back, and the others are healthy'
    default:
      return undefined
  }
}

export function rollbackHarmText({
  failedWith,
}: {
  readonly failedWith?: string
}): string | undefined {
  const hasHarmed = failedWith === 'rollback' || failedWith === 'both'
  return hasHarmed ? 'healthy replicas began to fail after the rollback' : undefined
}

/** Takes the evidence of a detection by reports. If that names no failed replica, its sentence has the counts of requests. */
export function quotedCounts(evidence: {
  readonly why: string
  readonly stragglers: readonly unknown[]
}): string | undefined {
  return evidence.stragglers.length === 0 && evidence.why !== '' ? evidence.why : undefined
}

export const requestHarmText = (harm: string): string =>
  harm === 'slowness' ? 'slower answers than before' : 'more failed requests than before'

interface Ongoing {
  readonly state: string
  readonly failing: number
  readonly silent: number
  readonly hasEnded?: boolean
  readonly verdict?: string
  readonly requestHarm?: string
}

/** Returns the rest of a sentence whose subject is the change. */
export function ongoingText(ongoing: Ongoing): string {
  const { state, failing, silent, hasEnded, verdict, requestHarm } = ongoing
  const counted = (count: number, what: string): readonly string[] =>
    count === 0 ? [] : [`${count} ${what} ${count === 1 ? 'replica' : 'replicas'}`]
  const replicas = [
    ...counted(failing, 'failing'),
    ...counted(silent, 'silent'),
    ...(requestHarm === undefined ? [] : [requestHarmText(requestHarm)]),
  ].join(' and ')
  if (hasEnded === true)
    return `was temporary and has ended${replicas === '' ? '' : `, but has ${replicas}`}`
  if (state === 'unblamed' && (verdict === 'forward' || verdict === 'unrelated'))
    return `has not reached ${replicas} yet`
  if (state === 'unblamed') return `has ${replicas}, and is still active`
  if (state === 'rolled-back') {
    return `was rolled back, but ${replicas === '' ? 'the service has not recovered yet' : `has ${replicas}`}`
  }
  return `${replicas === '' ? '' : `has ${replicas}, `}was blamed, and is still active`
}
