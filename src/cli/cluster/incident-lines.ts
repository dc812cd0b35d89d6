/** What the units of the incidents in `status` report, as far as the caller may read it. */
import { shortId } from '../../base/short-id.js'
import { adoptionIfKnown } from '../../client/changes/index.js'
import type { CountersignClient } from '../../client/index.js'
import { nextStepTexts } from '../../client/review/index.js'
import type { OngoingIncident } from '../../queries/index.js'
import { adoptionSentence } from '../present/adoption.js'
import { escapeLine } from '../terminal-text.js'

/** Each answer makes a node look at all its units. */
const explainedMax = 5

export async function readIncidentLines(
  client: CountersignClient,
  incidents: readonly OngoingIncident[],
  nowMs: number,
): Promise<readonly string[]> {
  const adoptions = await Promise.all(
    incidents
      .slice(0, explainedMax)
      .map(({ changeId }) => adoptionIfKnown(client, changeId, { local: true })),
  )
  return incidents.flatMap(({ changeId, title }, at) => {
    const adoption = adoptions[at]
    const name = escapeLine(`incident with change ${shortId(changeId)} "${title}"`)
    const units =
      adoption === undefined || adoption.units === 0 ? '' : `: ${adoptionSentence(adoption, nowMs)}`
    return [name + units, ...nextStepTexts(adoption).map((step) => `  ${step}`)]
  })
}
