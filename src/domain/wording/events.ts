/** Words what happens to a change or a standing approval, for the terminal, the page, warnings and notices. Nothing is escaped. */
import { replicaReportsTrigger } from '../../core/approval/index.js'
import { shortId } from '../../base/short-id.js'

/** Completes "the change ...". */
export const harmText = (isBlamed: boolean): string =>
  isBlamed ? 'was blamed for an incident' : 'was rolled back'

interface Suspension {
  readonly why: 'person' | 'rollback' | 'incident'
  readonly by?: string
  readonly changeId?: string
}

/** Completes "suspended ...". */
export function suspensionText({ why, by = '', changeId = '' }: Suspension): string {
  if (why === 'person') return `by ${by}`
  return `because change ${shortId(changeId)} ${harmText(why === 'incident')}`
}

export const renewalCommand = (name: string): string => `countersign allow ${name} --renew`

/** `stage` counts from 0. */
export function stageNumberText({
  stage,
  stages,
}: {
  readonly stage: number
  readonly stages: number
}): string {
  return `stage ${stage + 1} of ${stages}`
}

export const earlyEndText = (people: string): string => `ended early by ${people}`

/** Names what a detector has seen: a signal, or the reports of replicas. */
export const triggerText = (trigger: string): string =>
  trigger === replicaReportsTrigger ? 'harmed replicas' : trigger
