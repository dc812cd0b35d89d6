/** Runs hours of healthy metrics while one change after another goes live. No change should be rolled back. */
import { policy, rule } from '../../support/state-machine/harness.js'
import { byDetectors, DrilledCluster, metricOf } from './drilled-cluster.js'
import { rules } from './incidents.js'
import { forms, measuredValue, type Form } from './healthy-samples.js'

const services = 20
const changesEach = 25
/** How long each change is watched. Then the next change of its service goes live. */
const bakeMs = 3 * 60_000
/** The number of bake windows in one run. */
export const windowsInRun = services * changesEach

export async function runHealthyWindows(seed: number): Promise<{ readonly rolledBack: number }> {
  const names = Array.from({ length: services }, (_, at) => `service-${at}`)
  const formOf = new Map<string, Form>(names.map((name, at) => [name, forms[at % 2] ?? 'errors']))
  const cluster = new DrilledCluster({
    nodes: 3,
    seed,
    measure: (request) => measuredValue(formOf.get(request.query) ?? 'errors', seed, request),
    prod: { paths: ['/prod/nobody/**'] },
    policies: names.map((name) => ({
      name,
      document: policy(
        rule(name, [`/prod/${name}/**`], {
          bake: { for: '3m', watch: [name] },
          rollback: byDetectors,
        }),
      ),
    })),
  })
  await cluster.pass(1)
  const documents = names.map((name, at) => {
    const threshold = { milli: 1000, ...(rules[(at >> 1) % 2] ?? rules[0]) }
    return [`/sys/signals/${name}`, metricOf(name, { threshold })] as const
  })
  cluster.describe(Object.fromEntries(documents))
  for (let round = 0; round < changesEach; round += 1) {
    for (const name of names) {
      await cluster.pass(bakeMs / services)
      cluster.change(`/prod/${name}/setting`, round)
    }
  }
  await cluster.pass(bakeMs)
  return { rolledBack: cluster.rolledBack.size }
}
