/** Registers the analyser and the detector of a new node. */
import { openStates } from '../../core/approval/index.js'
import type { ProposedOp } from '../../client/api/index.js'
import { putKey, putPerson, readGovernance } from '../../client/changes/governed-documents.js'
import { withMember } from '../../tasks/people/index.js'
import {
  detectorsGroup,
  keyDocument,
  type AddedNodeRequests,
} from '../../tasks/provisioning/index.js'
import { proposeOps } from '../changes/propose-change.js'
import type { Session } from '../session.js'
import { proposeAside } from './companions.js'

export interface NodeServices extends AddedNodeRequests {
  readonly id: string
  readonly reason: string | undefined
  /** The change that adds the node, unless it is a member already. Its keys must not count without it. */
  readonly nodeChangeId: string | undefined
  /** The change is not a result of the command, and so not on stdout. */
  readonly isAside: boolean
}

/** Returns the id of the change, or undefined if they are registered already. */
export async function proposeServices(
  session: Session,
  { id, analyser, detector, reason, nodeChangeId, isAside }: NodeServices,
): Promise<string | undefined> {
  const client = await session.client()
  const { genesis } = await session.cluster()
  const prefix = `/sys/keys/${detector.keyId}`
  const [open] = (await client.listChanges({ states: openStates, prefix, limit: 1 })).value
  if (open !== undefined) return open.changeId
  const { governed } = await readGovernance(client, genesis)
  if ([analyser, detector].some(({ person }) => governed.person(person))) return undefined
  session.output.note(
    '',
    `Another change registers the keys with which ${id} signs risk reports and reports harm.`,
  )
  const plan: Parameters<typeof proposeOps>[1] = async () => {
    const group = (await readGovernance(client, genesis)).governed.group(detectorsGroup)
    const service = { kind: 'service', status: 'active' } as const
    const ops: ProposedOp[] = [
      putPerson({ ...service, id: analyser.person, displayName: analyser.person }),
      putPerson({ ...service, id: detector.person, displayName: detector.person, node: id }),
      ...[analyser, detector].map((key) => putKey(keyDocument(key))),
      ...(group === undefined ? [] : [withMember(group, detector.person)]),
    ]
    const dependsOn = nodeChangeId === undefined ? [] : [nodeChangeId]
    return { ops, title: `Add the analyser and the detector of ${id}`, reason, dependsOn }
  }
  return isAside ? proposeAside(session, plan) : (await proposeOps(session, plan))[0]?.changeId
}
