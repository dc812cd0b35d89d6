/** The requests with and without a change, for the terminal. */
import { requestFindingText, requestRows, requestTones } from '../../domain/rollouts/words/index.js'
import type { Adoption } from '../../domain/rollouts/index.js'
import { table } from '../columns.js'
import type { Style } from '../terminal-text.js'
import { fact } from './review.js'

/** The table stands under the text of the fact. */
const indent = 14

export function requestLines({ requests = [] }: Adoption, style: Style): string[] {
  const colours = { bad: style.red, warning: style.yellow, good: String, neutral: String }
  return requests.flatMap((one) => [
    ...fact('requests', colours[requestTones[one.finding]](requestFindingText(one))),
    ...table(
      ['REPLICAS', 'REQUESTS', 'ERRORS', 'TYPICAL TIME'],
      requestRows(one).map((row) => [row.group, row.requests, row.errors, row.typicalTime]),
      { indent },
    ),
  ])
}
