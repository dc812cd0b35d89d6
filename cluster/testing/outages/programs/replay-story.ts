/** Replays one story on a fleet of its own. */
import { writeFile } from 'node:fs/promises'
import path from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import type { ProcessCluster } from '../../harness/process-cluster.js'
import { Replay, type Replayed } from '../replay.js'
import { approve, carry, prefixes, run } from '../shop-cluster.js'
import { ProgramFleet } from './program-fleet.js'
import { firstValues, type Story } from './stories.js'

export interface StoryResult {
  readonly story: Story
  readonly outage: Replayed | undefined
  /** Its harmless changes, how many of them went through, and the replicas that they harmed. */
  readonly harmless: number
  readonly through: number
  readonly harmed: number
  readonly mostDown: number
}

/** A person gives `exec` the time to find that a program does not become healthy. */
const usualPace = { below: prefixes.programs, personAfterMs: 60_000, pastMs: 0 }
/** The store first serves for a while, so that it has a past. The person comes after its first stage. */
const storePace = { below: prefixes.requests, personAfterMs: 180_000, pastMs: 45_000 }

export async function replayStory(
  harness: ProcessCluster,
  keyFile: string,
  story: Story,
): Promise<StoryResult> {
  const { name, bad, harmless = 0 } = story
  const { below, personAfterMs, pastMs } = story.program === 'store' ? storePace : usualPace
  const prefix = `${below}${name}/`
  const ids = [await importFirstValues(harness, prefix, story)]
  const fleet = new ProgramFleet(story, { directory: harness.directory, keyFile, prefix })
  const replay = new Replay(harness, fleet, { prefix, personAfterMs })
  const addHarmless = async (): Promise<void> => {
    ids.push(await carry(harness, prefix, { [`BANNER_${ids.length}`]: 'sale' }))
  }
  const meanwhile = async (): Promise<void> => {
    if (story.meanwhile === 'deployment') await fleet.deploy()
    if (story.meanwhile === 'scale-down') fleet.scaleTo(fleet.size / 2)
    if (story.meanwhile === 'harmless change') await addHarmless()
  }
  try {
    await replay.settle(ids)
    await delay(story.pastMs ?? pastMs)
    for (let n = 0; n < harmless; n++) await addHarmless()
    await Promise.all([replay.settle(ids), bad ? undefined : meanwhile()])
    const harmed = fleet.harm.units
    const outage = bad && (await replay.outage([bad], meanwhile))
    await replay.settle(ids)
    const rolledBack = await Promise.all(ids.map((id) => replay.isRolledBack(id)))
    const through = rolledBack.filter((isSo) => !isSo).length
    return { story, outage, harmless: ids.length, through, harmed, mostDown: fleet.mostDown }
  } finally {
    await fleet.stop()
  }
}

async function importFirstValues(
  harness: ProcessCluster,
  prefix: string,
  story: Story,
): Promise<string> {
  const file = path.join(harness.directory, `${story.name}.env`)
  await writeFile(file, firstValues(story))
  await run(harness, 'import', file, '--below', prefix, '--as', 'alice')
  const { value } = await harness.client.listChanges({ states: ['OPEN'] })
  return approve(harness, { changeId: value[0]?.changeId })
}
