/**
 * Compares the queueing model of src/domain/risk/ with long simulations: `node dist/test/bench/evaluate/queues.js [requests]
 * [graph]`. It prints the largest error over all services, averaged over three seeds, for docs/reference/risk.md. There is no
 * public data of this kind.
 */
import { compareQueues } from '../../domain/risk/impact/compare-queues.js'
import { frequentTimeouts, queueCases } from '../../domain/risk/impact/queue-cases.js'

const requests = Number(process.argv[2] ?? 300_000)
const wanted = process.argv[3]
const loads = [0.5, 0.7, 0.8, 0.9]
const seeds = [1, 2, 3]

const percent = (share: number): string => `${(100 * share).toFixed(1)} %`

console.log(`${requests} requests, seeds ${seeds.join(', ')}: error of utilisation / of response`)
for (const [name, servicesAt] of Object.entries({
  ...queueCases,
  'frequent timeouts': frequentTimeouts,
})) {
  if (wanted !== undefined && name !== wanted) continue
  const cells = loads.map((load) => {
    const services = servicesAt(load)
    const runs = seeds.map((seed) => compareQueues(services, { seed, requests }))
    // Averaging over three seeds leaves the model's error and a third of the noise variance.
    const errors = services.map((_, at) => {
      const mean = (of: 'utilisationError' | 'responseError'): number =>
        Math.abs(runs.reduce((sum, run) => sum + run[at]![of], 0) / seeds.length)
      return { utilisation: mean('utilisationError'), response: mean('responseError') }
    })
    const worst = (of: 'utilisation' | 'response'): string =>
      percent(Math.max(...errors.map((error) => error[of])))
    return `${load}: ${worst('utilisation')} / ${worst('response')}`
  })
  console.log([name, ...cells].join('\n  '))
}
