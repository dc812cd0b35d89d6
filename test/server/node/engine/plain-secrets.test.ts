// @integration
/** Under `secrets: sealed`, the leader keeps a plain secret out of the log, whichever client sends it. */
import { pino } from 'pino'
import t from 'tap'
import { composePropose, sign } from '../../../../src/client/api/index.js'
import type { ProposeInput } from '../../../../src/client/api/messages.js'
import { findSuspects } from '../../../../src/server/node/engine/plain-secrets.js'
import { command, InProcessCluster } from '../../../support/in-process-cluster.js'

const path = '/prod/db/password'
const old = 'an-older-0ne'
const secret = 'Zk3-uW8p-r41Tq'
const logged: string[] = []
const appended: string[] = []
const cluster = new InProcessCluster({
  nodes: 1,
  log: pino({ level: 'trace' }, { write: (line) => logged.push(line) }),
  logStore(_id, store) {
    const write = store.write.bind(store)
    store.write = (batch) => {
      appended.push(...batch.entries.map(({ payload }) => Buffer.from(payload).toString()))
      return write(batch)
    }
    return store
  },
})
t.teardown(() => cluster.stopAll())
await cluster.startAll()
const leader = await cluster.leader()

async function entry() {
  return (await leader.read('linearizable', (reads) => reads.get(path))).value
}

/** Signs and submits without the checks of the project's clients. */
async function submit(fields: Pick<ProposeInput, 'ops'> & Partial<ProposeInput>) {
  const signer = cluster.people.alice
  const composed = composePropose({
    clusterId: cluster.clusterId,
    person: 'alice',
    keyId: signer.keyId,
    title: 'A change',
    base: [{ path, modRevision: (await entry())?.modRevision ?? 0 }],
    ...fields,
  })
  const result = await leader.submit(command(sign(composed, signer)))
  return { result, changeId: composed.body.changeId, contentDigest: composed.digest }
}

async function activate(fields: Parameters<typeof submit>[0]) {
  const { result, changeId, contentDigest } = await submit(fields)
  if (result.kind !== 'accepted') throw new Error(JSON.stringify(result))
  for (const person of ['bob', 'carol'] as const) {
    await leader.submit(command(await cluster.approve(person, changeId, leader)))
  }
  return { changeId, contentDigest }
}

const put = (value: string) => [{ action: 'put', path, value }] as const
const refused = { kind: 'refused', index: 0, refusal: { code: 'SECRET_NOT_SEALED' } }

await activate({ ops: put(old) })
await cluster.govern({
  '/sys/policies/secrets': {
    format: 1,
    rules: [{ id: 'secrets', paths: ['/prod/**'], secrets: 'sealed' }],
  },
})

await t.test('a new secret is refused, however the proposal carries it', async (t) => {
  const ways: Readonly<Record<string, Parameters<typeof submit>[0]>> = {
    inline: { ops: put(secret) },
    detached: { ops: [{ action: 'put', path, value: secret, detach: true }] },
    emergency: { ops: put(secret), kind: 'emergency', rationale: 'An outage' },
    'a mark for another path': {
      ops: put(secret),
      rationale: `Not a secret: ${path}2\nNot a secret: /prod/**`,
    },
    'rollback plan': { ops: put('${PASSWORD}'), rollback: { plan: 'ops', ops: put(secret) } },
  }
  for (const [way, fields] of Object.entries(ways)) {
    const { result } = await submit(fields)
    t.match(result, refused, way)
    t.notMatch(JSON.stringify(result), secret)
  }
})

await t.test('large values are searched one by one, while the node does other work', async (t) => {
  const valueOf = (n: number) => ({ text: 'x '.repeat(5000), ...(n === 9 && { password: secret }) })
  const ops = Array.from(
    { length: 10 },
    (_, n) => ({ action: 'put', path: `/prod/large/${n}`, value: valueOf(n) }) as const,
  )
  const signer = cluster.people.alice
  const composed = composePropose({
    clusterId: cluster.clusterId,
    person: 'alice',
    keyId: signer.keyId,
    title: 'Large',
    ops,
    base: ops.map((op) => ({ path: op.path, modRevision: 0 })),
  })
  const large = command(sign(composed, signer))
  t.same(
    [...cluster.machines.values()].map((machine) => [...findSuspects(machine, large)].length),
    [ops.length],
  )
  const order: string[] = []
  setImmediate(() => order.push('other work'))
  t.match(await leader.submit(large), refused)
  t.same([...order, 'answer'], ['other work', 'answer'])
})

await t.test('a secret that is active passes, and so does a rollback to it', async (t) => {
  t.match((await submit({ ops: put(old) })).result, { kind: 'accepted' })
  const target = await activate({ ops: [{ action: 'delete', path }] })
  t.match((await submit({ ops: put(old) })).result, refused, 'it is no longer active')
  const forged = await submit({ ops: put(secret), kind: 'rollback', target })
  const mismatch = { ...refused, refusal: { message: /does not get back what stood there/ } }
  t.match(forged.result, mismatch, 'a rollback brings no new secret')
  await activate({ ops: put(old), kind: 'rollback', target })
  t.match(await entry(), { content: { value: old } })
})

await t.test('a value passes if the signed reason marks its path', async (t) => {
  const ops = put('ask-the-operator')
  t.match((await submit({ ops })).result, refused)
  t.match((await submit({ ops, rationale: `A hint\nNot a secret: ${path}` })).result, {
    kind: 'accepted',
  })
})

await t.test('no refused secret was appended or logged', (t) => {
  t.match(appended.join(), old, 'accepted values can be seen in the entries')
  t.notMatch(appended.join(), secret)
  t.not(logged.length, 0)
  t.notMatch(logged.join(), secret)
  t.end()
})
