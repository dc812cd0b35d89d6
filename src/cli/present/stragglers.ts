import { timeText } from '../../base/time-text.js'
import { stragglerStateText } from '../../domain/rollouts/words/index.js'
import type { Straggler } from '../../domain/rollouts/index.js'
import { table } from '../columns.js'
import { escapeLine } from '../terminal-text.js'

/** Lists replicas with their reporter and whole reason. Any key can report, so the reporter tells whom to believe. */
export function stragglerLines(stragglers: readonly Straggler[]): string[] {
  return table(
    ['REPLICA', 'STATE', 'SINCE', 'REPORTER', 'REASON'],
    stragglers.filter(({ state }) => state !== 'unreporting').map(stragglerCells),
    { indent: 2 },
  )
}

export function stragglerCells({ unit, state, since, person, why = '' }: Straggler): string[] {
  return [unit, stragglerStateText(state), timeText(since), person, why].map(escapeLine)
}
