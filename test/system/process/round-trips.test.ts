// @integration
/** People far from the nodes wait for each round trip. They are counted here, because time would tell of the machine. */
import t from 'tap'
import { startLyingProxy } from '../../../cluster/testing/attack/lying-proxy.js'
import { ProcessCluster } from '../../../cluster/testing/harness/process-cluster.js'
import { connect, type ConnectOptions } from '../../../src/client/api/index.js'
import { run, type Ran } from '../../cli/terminal.js'

const nodes = await ProcessCluster.open()
t.teardown(() => nodes.close())
const home = t.testdir()
const { ca, nodes: members } = nodes.cluster.file
const addresses = members.map(({ client }) => client)

interface Counted extends Ran {
  readonly calls: readonly string[]
  readonly connections: number
}

async function cs(...words: readonly string[]): Promise<Counted> {
  const calls: string[] = []
  let connections = 0
  const counting: Partial<ConnectOptions> = {
    nodeCertified() {
      connections += 1
    },
    tracing: {
      began({ name }) {
        calls.push(name.replace('countersign.v1.', ''))
        return null
      },
    },
  }
  const { exit, stdout, stderr, asked } = await run([...words, '--dir', nodes.directory], {
    workingDirectory: home,
    environment: { HOME: home },
    connectOptions: counting,
  })
  return {
    exit,
    stdout,
    stderr,
    asked,
    calls,
    connections,
    get json() {
      return JSON.parse(stdout) as Ran['json']
    },
  }
}

async function propose(set: string): Promise<string> {
  const { json } = await cs('propose', '--as=alice', '--set', set, '--title=t', '--yes', '--json')
  return json.result['changeId'] as string
}

const count = ({ calls }: Counted, name: string): number =>
  calls.filter((call) => call === name).length

async function moveLeaderTo(at: number): Promise<void> {
  const id = members[at]?.id ?? ''
  if ((await nodes.leader()) !== id) await nodes.countersign('transfer', '--to', id)
  await nodes.until(
    `${id} to lead`,
    () => nodes.leader(),
    (leader) => leader === id,
  )
}

await nodes.carry('Old values', { '/prod/shop/host': 'old-host', '/prod/shop/port': 8080 })
await nodes.client.receipt((await nodes.client.get('/prod/shop/host')).value.changeId)

await t.test(
  'one call brings the change, its old values, their proof and linked changes',
  async (t) => {
    const id = await propose('/prod/shop/host=new-host')
    const approved = await cs('approve', id.slice(0, 6), '--as=bob', '--yes')
    t.match(approved, { exit: 0, stderr: /- "?old-host/ })
    t.notMatch(approved.stderr, /not verified|unverified/i)
    t.equal(count(approved, 'Changes/GetReview'), 1)
    t.equal(count(approved, 'Changes/List') + count(approved, 'Audit/GetReceipt'), 0)
    t.equal(count(approved, 'Changes/Get'), 1, 'only to say what the change needs afterwards')
    t.ok(approved.connections <= members.length, 'the majority is asked over the same connections')
    t.match(await cs('approve', id, '--as=carol', '--yes'), { stdout: /ACTIVE/ })
  },
)

await t.test('an old value that a node has forged in that call is not believed', async (t) => {
  await moveLeaderTo(0)
  const id = await propose('/prod/shop/host=next-host')
  const liar = await startLyingProxy(nodes, '"new-host"', '"bad-host"')
  t.teardown(() => liar.close())
  const shown = await cs('show', id, '--address', liar.address)
  t.equal(count(shown, 'Changes/GetReview'), 1)
  t.match(shown.stdout, /does not match its proof|is not accepted/)
  await cs('withdraw', id, '--as=alice', '--yes')
})

await t.test('a prefetched answer serves once, and only the call that it stands for', async (t) => {
  const client = connect({ addresses, ca })
  t.teardown(() => client.close())
  const id = await propose('/prod/shop/port=9090')
  const query = { idPrefix: id, asker: 'bob', withReceipts: false }
  const forget = await client.prefetchReview?.(query)
  const forgetLater = await client.prefetchReview?.(query)
  for (const person of ['bob', 'carol']) await cs('approve', id, `--as=${person}`, '--yes')
  const stateFor = async (asker: string) => (await client.getChange(id, { asker })).value.state
  forgetLater?.()
  t.equal(await stateFor('carol'), 'ACTIVE', 'another asker')
  t.equal(await stateFor('bob'), 'OPEN')
  t.equal(await stateFor('bob'), 'ACTIVE', 'the second read')
  t.match(await client.get('/prod/shop/port'), { value: { content: { value: 9090 } } })
  forget?.()
  t.match(await client.get('/prod/shop/port', { reader: 'tree' }), {
    value: { content: { value: 9090 } },
  })
})

await t.test('an id that names no change, or is no id, gets its usual error', async (t) => {
  for (const id of ['0000', '0'.repeat(32)])
    t.match(await cs('approve', id, '--as=bob', '--yes'), { stderr: /UNKNOWN_CHANGE/ })
  t.match(await cs('show', 'xyz'), { stderr: /is not a change id/ })
})

await t.test(
  'a command begins with the leader of the last one, and goes on without it',
  async (t) => {
    await moveLeaderTo(2)
    const get = () => cs('get', '/prod/shop/port')
    await get()
    t.match(await get(), { stdout: '9090\n', connections: 1 })
    await nodes.cluster.node(members[2]?.id ?? '').kill()
    t.match(await get(), { stdout: '9090\n' })
    t.match(await get(), { stdout: '9090\n', connections: 1 })
  },
)
