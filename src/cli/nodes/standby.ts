/** A standby is of use only with the autopilot, so the first one brings it along. */
import { autopilotPath, openStates, votersOf, type Autopilot } from '../../core/approval/index.js'
import { putDocument, readGovernance, readNodes } from '../../client/changes/governed-documents.js'
import { detectorsGroup, majorityOfDetectors } from '../../tasks/provisioning/index.js'
import type { Session } from '../session.js'
import { proposeAside, type Companion } from './companions.js'

export function autopilotFor(session: Session, standby: string): Companion {
  return {
    field: 'autopilot',
    propose: (changeId) => proposeAutopilot(session, standby, changeId),
    subject: 'The autopilot',
    otherwise: `Without it, ${standby} replaces no dead node. See docs/reference/detectors.md#autopilot-for-unhealthy-nodes`,
  }
}

async function proposeAutopilot(
  session: Session,
  standby: string,
  nodeChangeId: string,
): Promise<string | undefined> {
  const client = await session.client()
  const query = { states: openStates, prefix: autopilotPath, limit: 1 }
  if ((await client.listChanges(query)).value.length > 0) return undefined
  // People who have deleted the autopilot do not want it.
  if ((await client.history(autopilotPath, { limit: 1 })).value.length > 0) return undefined
  const voters = votersOf(await readNodes(client)).length
  const { governed } = await readGovernance(client, (await session.cluster()).genesis)
  // With fewer voters, the loss of one leaves no majority that could replace it.
  if (voters < 3 || governed.group(detectorsGroup) === undefined) return undefined
  const autopilot: Autopilot = {
    standby: [standby],
    after: '30m',
    by: [majorityOfDetectors(voters)],
    safe: ['isolate', 'replace'],
  }
  session.output.note('', `Another change lets ${standby} take the place of a dead node.`)
  return proposeAside(session, {
    ops: [putDocument(autopilotPath, autopilot)],
    title: 'Turn on the autopilot',
    reason: undefined,
    dependsOn: [nodeChangeId],
  })
}
