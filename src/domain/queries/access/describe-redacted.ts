/** What everybody may still know of a redacted change: who proposed and approved it, and who redacted it. */
import { changesRedactedBy, type Hex16 } from '../../../core/approval/index.js'
import { shortId } from '../../../base/short-id.js'
import type { ChangeRow } from '../../../core/state-machine/state/records.js'
import type { State } from '../../../core/state-machine/state/state.js'

export function describeRedacted(state: State, changeId: Hex16): string {
  const [name = ''] =
    [...state.governance.readers].find(([, one]) => changesRedactedBy(one).includes(changeId)) ?? []
  const redaction = state.changes.get(state.entries.get(`/sys/readers/${name}`)?.changeId ?? '')
  const change = state.changes.get(changeId)
  return [
    change && `It was ${signersOf(state, change)}.`,
    redaction &&
      `Its redaction was ${signersOf(state, redaction)}: countersign show ${shortId(redaction.changeId)}`,
  ]
    .filter((sentence) => sentence !== undefined)
    .join(' ')
}

function signersOf(state: State, change: ChangeRow): string {
  const approvers = state.activationOf(change)?.counted.map(({ person }) => person) ?? []
  const approved = approvers.length === 0 ? '' : ` and approved by ${approvers.join(', ')}`
  return `proposed by ${change.author}${approved}`
}
