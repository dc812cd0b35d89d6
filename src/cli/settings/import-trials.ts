/** Shows an importer the trials of the changes that were just proposed. */
import { documentsIn, reachOf } from '../../core/approval/index.js'
import { mapInGroups } from '../../base/map-in-groups.js'
import { shortId } from '../../base/short-id.js'
import { awaitTrials } from '../../client/changes/index.js'
import type { CountersignClient } from '../../client/api/index.js'
import { trialAdvice } from '../../domain/trials/index.js'
import type { ChangeView } from '../../domain/queries/index.js'
import type { PreparedChange, ProposedChange } from '../../tasks/file-sync/index.js'
import type { Output } from '../output.js'
import { trialLines, trialsJson } from '../present/trials.js'

/** A node limits the concurrent requests of one caller. */
const changesAtOnce = 4
const briefly = { deadlineMs: 2_000 }

/** Waits for the trials, adds them to `changes`, and returns the lines about them. */
export async function addTrials(
  output: Output,
  client: CountersignClient,
  prepared: readonly PreparedChange[],
  changes: ProposedChange[],
): Promise<readonly string[]> {
  if (changes.every(({ state }) => state === 'ACTIVE')) return []
  // The proposals are made, so a read that fails is not this run's failure.
  const reaching = await readReaching(client, prepared).catch(() => [])
  const tried = await awaitTrials(client, reaching, {
    onWait: (line) => {
      output.progress(line)
    },
  })
  for (const [at, proposed] of changes.entries()) {
    changes[at] = {
      ...proposed,
      ...trialsJson(tried.find(({ changeId }) => changeId === proposed.changeId)),
    }
  }
  return tried.flatMap((change) => {
    const id = shortId(change.changeId)
    const lines = [
      ...trialLines(change, { style: output.remarkStyle, detail: output.detail }),
      ...trialAdvice(
        change,
        `Correct the files and import them again, or withdraw the change: countersign withdraw ${id}`,
      ),
    ]
    return changes.length === 1 ? lines : lines.map((line) => `${id} ${line}`)
  })
}

/** The changes of an import can be many and large, so only those that reach a service are read back. */
async function readReaching(
  client: CountersignClient,
  prepared: readonly PreparedChange[],
): Promise<readonly ChangeView[]> {
  const { value: entries } = await client.list('/sys/people/', briefly)
  const people = documentsIn('person', entries)
  const bodies = prepared
    .map(({ message }) => message.body)
    .filter(({ ops }) => people.some(reachOf(ops)))
  return mapInGroups(
    bodies,
    async ({ changeId }) => (await client.getChange(changeId, briefly)).value,
    changesAtOnce,
  )
}
