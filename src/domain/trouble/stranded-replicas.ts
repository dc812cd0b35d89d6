/** A rollback cannot reach a replica that the change has ended. Without a supervisor, somebody has to start it. */
import { firstFew } from '../../base/wording.js'
import { changeMark, phrase, type Phrase } from '../wording/index.js'
import { wordText } from '../rollouts/words/index.js'
import { isRollbackHarmful } from './response.js'
import type { TroubleChangeFacts, TroubleFacts } from './types.js'

const namesMax = 4

/** Returns the replicas that fell silent after the change took effect, and before they had its rollback. */
function strandedBy(facts: TroubleChangeFacts): readonly string[] {
  const { state, activation, closed, end } = facts.change
  if (state !== 'ROLLED_BACK' || end?.state === 'ended' || !activation || !closed) return []
  // A replica that starts gets the old values, which then do harm.
  if (isRollbackHarmful(facts)) return []
  return (facts.adoption?.stragglers ?? [])
    .filter((one) => (one.state === 'silent' || one.isGone === true) && one.since >= activation.at)
    .filter(({ revision }) => revision < closed.index)
    .map(({ unit }) => unit)
}

export function strandedLines({ changes }: TroubleFacts): readonly Phrase[] {
  return changes.flatMap((facts) => {
    const replicas = strandedBy(facts)
    if (replicas.length === 0) return []
    const [has, it] = replicas.length === 1 ? ['has', 'it'] : ['have', 'them']
    return [
      phrase`${firstFew(replicas, namesMax, wordText)} ${has} been silent since ${changeMark(facts.change.changeId)}, which is rolled back. Start ${it} again: a rollback cannot reach a replica that has stopped.`,
    ]
  })
}

/** True if stranded replicas explain the trouble, and nothing speaks against this change. */
export function isBystander(
  { change, adoption, incident }: TroubleChangeFacts,
  { changes, worstUnit }: TroubleFacts,
): boolean {
  const stranded = changes.flatMap(strandedBy)
  if (change.state !== 'ACTIVE' || incident !== undefined || adoption === undefined) return false
  if (worstUnit === undefined || !stranded.includes(worstUnit.unit)) return false
  return adoption.failed <= adoption.stragglers.filter(({ unit }) => stranded.includes(unit)).length
}
