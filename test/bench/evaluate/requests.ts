/** `node dist/test/bench/evaluate/requests.js [RUNS [SEED]]` prints the table of docs/reference/requests.md#how-well-it-works. */
import { harmful, harmless, runFirstStages } from '../../domain/rollouts/requests/first-stage.js'
import { markdownTable } from '../markdown-table.js'

const [runs = 1000, firstSeed = 1_000_000] = process.argv.slice(2).map(Number)
const services = [
  { replicas: 10, perSecond: 5 },
  { replicas: 2, perSecond: 5 },
  { replicas: 10, perSecond: 1 },
  { replicas: 10, perSecond: 20 },
]

const head = services.map(({ replicas, perSecond }) => `${replicas} replicas, ${perSecond}/s each`)
const rows = Object.entries({ ...harmful, ...harmless }).map(([name, given]) => [
  name,
  ...services.map((service) => {
    const { undone, seconds } = runFirstStages(given, { ...service, runs, firstSeed })
    return `${Number((100 * undone).toFixed(1))} %${seconds === undefined ? '' : `, ${seconds} s`}`
  }),
])
console.log(markdownTable(['case', ...head], rows).join('\n'))
