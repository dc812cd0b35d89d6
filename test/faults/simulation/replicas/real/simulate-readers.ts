/** The real level: plays a history on the state machine, and demands after each action that the real readers converge. */
import { mkdtemp, rm } from 'node:fs/promises'
import os from 'node:os'
import path from 'node:path'
import { SeededRandom } from '../../../../support/random.js'
import { actionsOf, type Past } from '../edits.js'
import { textOfWrite } from '../natures.js'
import type { Scenario } from '../scenario.js'
import { isFault, type Action } from '../vocabulary.js'
import { Findings, type Outcome } from '../witness.js'
import { Fleet } from './fleet.js'
import { People } from './people.js'

export function simulateReaders(scenario: Scenario, patienceMs?: number): Promise<Outcome> {
  function* actions(past: Past): Iterable<Action> {
    for (const { word, seed } of scenario.steps) {
      if (isFault(word)) yield { word: 'crash' }
      else yield* actionsOf(word, { scenario, past, dice: new SeededRandom(seed) })
    }
  }
  return playActions(scenario, actions, patienceMs)
}

export async function playActions(
  founding: Pick<Scenario, 'foundedAt' | 'featureLevel' | 'readers'>,
  actions: (past: Past) => Iterable<Action>,
  // A reader whose watch has failed pauses for up to four seconds.
  patienceMs = 10_000,
): Promise<Outcome> {
  const people = new People(founding)
  const findings = new Findings()
  const { cluster, notes } = people
  const story: string[] = []
  const root = await mkdtemp(path.join(os.tmpdir(), 'countersign-units-'))
  const parts = { cluster, notes, findings, patienceMs }
  const fleets = founding.readers.map(
    (reader, at) => new Fleet({ ...parts, reader, folder: path.join(root, String(at)) }),
  )
  try {
    await cluster.start()
    for (const action of actions(people)) {
      const result = await people.act(action)
      if (result === undefined) continue
      story.push(
        `${people.wasRefused ? `refused (${result})` : `#${notes.changes.length}`} ${tell(action)}`,
      )
      if (people.wasRefused || result === 'OPEN') continue
      await Promise.all(fleets.map((fleet) => fleet.deploy()))
      if (people.awaitsUpgrade) continue
      for (const objection of await Promise.all(fleets.map((fleet) => fleet.check(action))))
        if (objection !== undefined) findings.broken.set(...objection)
      if (findings.broken.size > 0) break
    }
    return { findings, story }
  } finally {
    for (const fleet of fleets) await fleet.stop()
    await cluster.stop()
    await rm(root, { recursive: true, force: true })
  }
}

const tell = (action: Action): string =>
  action.word === 'write'
    ? textOfWrite(action)
    : `${action.word}: ${JSON.stringify({ ...action, word: undefined })}`
