// @integration
import path from 'node:path'
import t from 'tap'
import type {
  CountersignClient,
  ListSignalsResponse,
  SampleOutcome,
  UnitsComparisonView,
} from '../../../src/client/api/index.js'
import { decodeDocument } from '../../../src/core/approval/index.js'
import { parseYaml } from '../../../src/domain/formats/documents/read-document.js'
import { badMetricsOf } from '../../../src/cli/incidents/bad-metrics.js'
import { plotText, valueText } from '../../../src/cli/incidents/metrics.js'
import { CountersignError } from '../../../src/base/errors.js'
import type { Json } from '../../../src/core/signing/index.js'
import { readRepositoryFile } from '../../support/repository.js'
import { loneMachine } from '../lone-machine.js'
import { run, type Ran } from '../terminal.js'

const workingDirectory = t.testdir()
await run(['init', '--example', '--dir', 'c'], { workingDirectory })
const machine = await loneMachine(path.join(workingDirectory, 'c'))

const nowMs = 1_700_000_000_000
const compared: UnitsComparisonView = {
  changeId: '5c1f09aa'.repeat(4),
  source: 'prom',
  stage: 0,
  verdict: 'worse',
  units: { with: 2, without: 18 },
  rounds: 3,
  shift: 1.25,
  usual: 0.5,
  p: 0.004,
}
const viewOf = (nodeId: string, values: readonly number[]): ListSignalsResponse => ({
  nodeId,
  nowMs,
  signals: [
    {
      name: 'errors',
      unit: '1/s',
      direction: 'up',
      critical: true,
      intervalMs: 5000,
      state: values.length === 0 ? 'missing' : 'fresh',
      sources: [
        {
          id: 'prom',
          kind: 'prometheus',
          state: values.length === 0 ? 'missing' : 'fresh',
          problem: values.length === 0 ? 'it does not answer: refused' : null,
          units: values.length === 0 ? 0 : 20,
          samples: values.map((value, i) => ({
            at: nowMs - 5000 * (values.length - i) + 1000,
            value,
          })),
        },
      ],
      comparisons: values.length === 0 ? [] : [compared],
      alert: values.length === 0 ? '' : 'prom: too many',
      alertSince: values.length === 0 ? 0 : nowMs - 9000,
    },
  ],
})

const unreachable = new CountersignError('UNREACHABLE', 'c:1 refuses connections.')
const views = new Map([
  ['a:1', viewOf('node-1', [1, 2, 3.14159])],
  ['b:1', viewOf('node-2', [])],
])
const posted: string[] = []
let outcomes: readonly SampleOutcome[] = ['taken']
const client: CountersignClient = {
  ...machine,
  addresses: ['a:1', 'b:1', 'c:1'],
  signals: (address) => {
    const view = views.get(address)
    return view === undefined ? Promise.reject(unreachable) : Promise.resolve(view)
  },
  postSamples: (address, { envelope }) => {
    if (address === 'c:1') return Promise.reject(unreachable)
    posted.push(Buffer.from(envelope.body).toString())
    return Promise.resolve(outcomes)
  },
}

const cs = (line: string, by = client): Promise<Ran> =>
  run([...line.split(' '), '--dir', 'c'], { workingDirectory, client: by })

await t.test('list: the latest of all nodes, and a failure where one hears nothing', async (t) => {
  const { stdout, stderr } = await cs('signal list')
  t.same(stdout.trimEnd().split('\n'), [
    'METRIC  BAD WHEN  LATEST     AGE     NODES   STATE',
    'errors  up        3.142 1/s  4s ago  1 of 2  FAILING: critical metric without data',
  ])
  t.match(stderr, /c:1: c:1 refuses/)
  t.match((await cs('signal list --json')).json.result, {
    failing: ['errors'],
    nodes: [{ nodeId: 'node-1', nowMs }, { nodeId: 'node-2' }, { error: { code: 'UNREACHABLE' } }],
  })
  const none = { ...client, signals: () => Promise.reject(unreachable) }
  t.match((await cs('signal list --json', none)).json.error, { code: 'UNREACHABLE' })
})

await t.test('show: each node and source, with its past and what went wrong', async (t) => {
  const lines = (await cs('signal show errors')).stdout.trimEnd().split('\n')
  t.equal(
    lines[0],
    'errors: bad when it goes up, every 5 s, critical (missing data counts as a failure)',
  )
  t.match(lines[3], /^node-1 {2}prom +prometheus, 20 replicas {2}fresh +3.142 1\/s {2}4s ago +▁▄█$/)
  t.match(lines[4], /^node-2 {2}prom +prometheus +FAILING/)
  t.equal(lines[5], 'node-2, prom: it does not answer: refused')
  t.match(lines[7], /^NODE +SOURCE +CHANGE +STAGE +REPLICAS WITH +WITHOUT +RESULT$/)
  t.match(
    lines[8],
    /^node-1 +prom +5c1f09aa +1 +2 +18 +worse: 1.25 1\/s more than before \(usual: 0.5 1\/s\)$/,
  )
})

await t.test('status names a bad signal, and the nodes that see it', async (t) => {
  const found = await badMetricsOf(client, client.addresses, 1000)
  t.strictSame(found, [
    { name: 'errors', why: 'prom: too many', since: nowMs - 9000, nodes: ['node-1'] },
  ])
})

await t.test('post: one message for every node', async (t) => {
  const ran = await cs('signal post errors=0.25 latency=12 --source probe --as alice')
  t.equal(ran.stdout, 'accepted by 2 of 3 nodes\n', ran.stderr)
  t.equal(posted.length, 2)
  t.equal(posted[0], posted[1])
  t.match(JSON.parse(posted[0] ?? ''), {
    person: 'alice',
    samples: [
      { signal: 'errors', source: 'probe', value: 0.25 },
      { signal: 'latency', value: 12 },
    ],
  })
  await cs('signal post errors=0.25 --source probe --replica payments-7 --as alice')
  t.match(JSON.parse(posted.at(-1) ?? ''), { samples: [{ unit: 'payments-7', value: 0.25 }] })
  outcomes = ['soon']
  const soon = await cs('signal post errors=1 --source probe --as alice')
  t.match(soon.stdout, /accepted by 0 of 3/)
  t.match(soon.stderr, /a:1: too soon: a node accepts one sample per interval/)
  const json = async (line: string) => (await cs(`${line} --as alice --json`)).json.error.code
  t.equal(await json('signal post errors'), 'USAGE')
  t.equal(await json('signal post errors=many'), 'USAGE')
  t.equal(await json('signal post errors=1'), 'UNKNOWN_SIGNAL', 'there is no document to look into')
})

await t.test(
  'the documents of docs/guides/rollback.md and docs/reference/detectors.md are good',
  (t) => {
    const page = ['docs/guides/rollback.md', 'docs/reference/detectors.md']
      .map(readRepositoryFile)
      .join('')
    const documents = [...page.matchAll(/```yaml\n(.*?)```/gs)].map(([, text = '']) => {
      const parsed = parseYaml(text)
      return parsed.kind === 'ok' ? parsed.value : null
    })
    const [bake, metric, policy, sources, replicas, autopilot, ...more] = documents
    const put = (at: string, value: Json = null) =>
      decodeDocument({ action: 'put', path: at, value }).kind
    t.equal(put('/sys/signals/error-rate', metric), 'ok')
    for (const part of [sources, replicas]) {
      t.equal(put('/sys/signals/error-rate', { ...(metric as object), ...(part as object) }), 'ok')
    }
    t.equal(put('/sys/policies/payments', policy), 'ok')
    const { rules } = policy as { readonly rules: readonly object[] }
    const baking = rules.map((rule) => ({ ...rule, ...(bake as object) }))
    t.equal(put('/sys/policies/payments', { ...(policy as object), rules: baking }), 'ok')
    t.equal(put('/sys/cluster/autopilot', autopilot), 'ok')
    t.same(more, [])
    t.end()
  },
)

await t.test('a value as people read it, and a plot with its gaps', (t) => {
  const texts = [0, 0.123456, 12.5, 123456.7, 1e-9].map((value) => valueText(value, ''))
  t.same(texts, ['0', '0.1235', '12.5', '123457', '1.000e-9'])
  const at = (ago: number, value: number) => ({ at: nowMs - ago, value })
  const columns = { intervalMs: 1000, nowMs, columns: 5 }
  t.equal(plotText([at(9000, 1), at(3500, 1), at(500, 8)], columns), ' ▁  █')
  t.equal(plotText([at(0, 5)], columns), '    ▁')
  t.equal(plotText([], columns), '     ')
  t.end()
})
