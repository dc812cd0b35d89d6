/** Cuts a failing history down, and tells what is left. */
import { play } from './play.js'
import type { Scenario } from './scenario.js'
import type { Property, Outcome } from './witness.js'

/** Too short a wait for a real reader can only spoil the story of a fault that is known. */
const patienceOfCutsMs = 300

function* smaller(scenario: Scenario): Iterable<Scenario> {
  const { level, steps, readers, size, frozen, takesTurns, listings } = scenario
  if (level === 'virtual') {
    if (size > 1) yield { ...scenario, size: size - 1 }
    if (frozen !== 'none') yield { ...scenario, frozen: 'none' }
    if (takesTurns) yield { ...scenario, takesTurns: false }
    if (listings > 0) yield { ...scenario, listings: 0 }
  } else if (readers.length > 1) for (const one of readers) yield { ...scenario, readers: [one] }
  for (const [at, { word }] of [...steps.entries()].reverse())
    if (word !== 'first values') yield { ...scenario, steps: steps.toSpliced(at, 1) }
}

/** `from` skips the cuts that have just failed. They are tried again once no other is left. */
export async function shortestStory(
  scenario: Scenario,
  failure: Outcome,
  property: Property,
  from = 0,
): Promise<string> {
  const cuts = [...[...smaller(scenario)].entries()]
  for (const [at, cut] of [...cuts.slice(from), ...cuts.slice(0, from)]) {
    const outcome = await play(cut, patienceOfCutsMs)
    if (outcome.findings.broken.has(property)) return shortestStory(cut, outcome, property, at)
  }
  const why = `${property}: ${failure.findings.broken.get(property) ?? ''}`
  return [why, JSON.stringify({ ...scenario, steps: undefined }), ...failure.story].join('\n')
}
