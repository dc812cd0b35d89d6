// @slow
/** One signed message through a real cluster: one trace, and one id in the logs of all nodes. */
import { readFile, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import t from 'tap'
import { ProcessCluster } from '../../../cluster/testing/harness/process-cluster.js'
import { collector } from '../../server/node/tracing/collector.js'

await t.test('it has one trace, and one id in every log', async (t) => {
  const on = await collector(t)
  const ids = ['node-1', 'node-2', 'node-3']
  const stage = await ProcessCluster.open({
    prepare: async (directory) => {
      for (const id of ids) {
        const file = path.join(directory, 'nodes', id, 'node.json')
        const config = JSON.parse(await readFile(file, 'utf8')) as object
        const more = { tracing: { url: on.url }, log: { level: 'debug' } }
        await writeFile(file, JSON.stringify({ ...config, ...more }))
      }
    },
  })
  t.teardown(() => stage.close())

  const set = ['propose', '--as', 'alice', '--set', '/prod/a=1', '--title', 'Try it']
  const proposed = await stage.countersign(...set)
  const requestId = proposed.ok ? String(proposed.result['requestId']) : ''
  t.match(requestId, /^[0-9a-f]{32}$/)

  const from = (name: string): readonly string[] =>
    on.spans.filter((span) => span.traceId === requestId && span.name === name).map((s) => s.from)
  const isWhole = () => from('apply').length === 3 && from('commit').length === 1
  for (let i = 0; i < 200 && !isWhole(); i += 1) await delay(50)
  const leader = from('commit')
  t.same([...from('persist')].sort(), ids)
  t.same([...from('apply')].sort(), ids)
  t.same(from('replicate'), leader)
  t.same(from('admit'), leader)
  t.same(from('countersign.v1.Changes/Propose'), leader)

  for (const id of ids) {
    const log = await readFile(path.join(stage.directory, 'logs', `${id}.log`), 'utf8')
    t.match(log, `"requestId":"${requestId}"`, id)
  }
})
