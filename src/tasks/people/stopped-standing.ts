/** Finds the standing approvals that a change of people, keys or groups would stop. */
import {
  evaluateQuorum,
  isActiveHuman,
  minimumForStanding,
  type Genesis,
  type Governed,
} from '../../core/approval/index.js'
import { standingIfKnown, type ClusterReads } from '../../client/changes/index.js'
import type { ChangeView, StandingView } from '../../domain/queries/index.js'
import { isStandingValid } from '../../domain/changes/index.js'
import type { Effects } from './effects.js'

export async function findStoppedStanding(
  client: ClusterReads,
  genesis: Genesis,
  { after, losers }: Pick<Effects, 'after' | 'losers'>,
): Promise<readonly StandingView[]> {
  if (losers.length === 0) return []
  const minimum = minimumForStanding(genesis.floor)
  const stopped: StandingView[] = []
  for (const view of (await standingIfKnown(client, {}))?.approvals ?? []) {
    if (!isStandingValid(view) || !view.approvers.some((id) => losers.includes(id))) continue
    const { value: change } = await client.getChange(view.changeId)
    if (!keepsQuorum(change, after, minimum)) stopped.push(view)
  }
  return stopped
}

function keepsQuorum(
  { rules, activation }: ChangeView,
  governed: Governed,
  approversMin: number,
): boolean {
  if (activation === undefined) return false
  const approvers = activation.counted.flatMap(({ person, keyId }) =>
    isActiveHuman(governed.person(person)) && governed.key(keyId)?.status === 'active'
      ? person
      : [],
  )
  const tier = activation.tier === 'none' ? 'high' : activation.tier
  return evaluateQuorum({ rules, tier, governed, approvers, approversMin }).reached
}
