/** Cuts a failing history down, and tells what is left. */
import type { Scenario } from './scenario.js'
import { simulateUnits } from './simulate-units.js'
import type { Property } from './witness.js'

function* smaller(scenario: Scenario): Iterable<Scenario> {
  const { steps, size, frozen, takesTurns, listings } = scenario
  if (size > 1) yield { ...scenario, size: size - 1 }
  if (frozen !== 'none') yield { ...scenario, frozen: 'none' }
  if (takesTurns) yield { ...scenario, takesTurns: false }
  if (listings > 0) yield { ...scenario, listings: 0 }
  for (const at of [...steps.keys()].reverse()) yield { ...scenario, steps: steps.toSpliced(at, 1) }
}

export async function shortestStory(scenario: Scenario, property: Property): Promise<string> {
  for (const cut of smaller(scenario))
    if ((await simulateUnits(cut)).findings.broken.has(property))
      return shortestStory(cut, property)
  const { node, findings } = await simulateUnits(scenario)
  const why = `${property}: ${findings.broken.get(property) ?? ''}`
  return [why, JSON.stringify({ ...scenario, steps: undefined }), ...node.story].join('\n')
}
