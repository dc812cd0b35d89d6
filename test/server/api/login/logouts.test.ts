/** Logouts between three nodes that stop, restart and lose each other. */
import { setImmediate } from 'node:timers/promises'
import t from 'tap'
import { logoutOf, type Logout } from '../../../../src/server/api/login/ended-sessions.js'
import { logoutsOfReaderMax, sessionLifeMs } from '../../../../src/server/api/login/limits.js'
import { Logouts } from '../../../../src/server/api/login/logouts.js'
import type { ToldLogouts } from '../../../../src/server/node/ports/index.js'
import { readLogouts } from '../../../../src/server/storage/index.js'

const ids = ['a', 'b', 'c']

function network() {
  const time = { nowMs: 1_800_000_000_000 }
  const timers = new Set<() => void>()
  const listeners = new Map<string, (from: string, told: ToldLogouts) => void>()
  const disks = new Map<string, readonly Logout[]>()
  const unreachable = new Set<string>()
  const older = new Set<string>()
  const after = (_ms: number, callback: () => void) => {
    timers.add(callback)
    return () => void timers.delete(callback)
  }
  const start = (nodeId: string): Logouts => {
    time.nowMs += 1000
    return new Logouts({
      nodeId,
      voters: () => ids,
      clock: { wallMs: () => time.nowMs, after },
      saved: disks.get(nodeId) ?? [],
      save: (all) => Promise.resolve(void disks.set(nodeId, all)),
      peers: {
        ids: () => ids.filter((id) => id !== nodeId),
        keepsNone: (id) => older.has(id),
        listen: (listener) => void listeners.set(nodeId, listener),
        send(to, told) {
          if (!listeners.has(to) || unreachable.has(to) || unreachable.has(nodeId)) return false
          queueMicrotask(() => listeners.get(to)?.(nodeId, told))
          return true
        },
      },
    })
  }
  const tick = async (): Promise<void> => {
    const due = [...timers]
    timers.clear()
    for (const callback of due) callback()
    await setImmediate()
  }
  const logIn = (node: string) => ({
    node,
    email: 'dana@corp.example',
    notAfter: ++time.nowMs + sessionLifeMs,
  })
  return { time, disks, unreachable, older, start, tick, logIn }
}

async function running() {
  const net = network()
  const nodes = { a: net.start('a'), b: net.start('b'), c: net.start('c') }
  await net.tick()
  return { ...net, ...nodes }
}

await t.test('a logout ends that session on every node, and no other', async (t) => {
  const { a, b, c, logIn } = await running()
  const laptop = logIn('a')
  const phone = logIn('a')
  await b.end(laptop)
  for (const node of [a, b, c])
    t.strictSame([node.allows(laptop), node.allows(phone)], [false, true])
})

await t.test('a node that was cut off hears of it, also from a third one', async (t) => {
  const { a, c, logIn, unreachable, tick } = await running()
  const session = logIn('a')
  unreachable.add('c')
  await a.end(session)
  unreachable.clear()
  unreachable.add('a')
  await tick()
  t.notOk(c.allows(session))
})

await t.test('a node that was down takes no earlier session until it has caught up', async (t) => {
  const { a, c, logIn, unreachable, start, tick } = await running()
  const ended = logIn('c')
  const other = logIn('c')
  await c.stop()
  unreachable.add('c')
  await a.end(ended)
  const again = start('c')
  await tick()
  t.strictSame(
    [ended, other, logIn('c')].map((one) => again.allows(one)),
    [false, false, true],
  )
  unreachable.clear()
  await tick()
  t.strictSame([again.allows(ended), again.allows(other)], [false, true])
})

await t.test('a logout outlasts a restart of all nodes, and not its session', async (t) => {
  const { a, b, c, logIn, start, tick, time, disks } = await running()
  const session = logIn('a')
  await a.end(session)
  for (const node of [a, b, c]) await node.stop()
  const again = ids.map(start)
  await tick()
  for (const node of again) t.notOk(node.allows(session))
  time.nowMs += 2 * sessionLifeMs
  const later = { ...logIn('a'), email: 'erin@corp.example' }
  await again[0]?.end(later)
  t.strictSame(disks.get('c'), [logoutOf(later)])
})

await t.test('many logouts of one address take little room, and revive nothing', async (t) => {
  const { a, c, logIn, disks } = await running()
  const sessions = Array.from({ length: 3 * logoutsOfReaderMax }, () => logIn('a'))
  for (const session of sessions) await a.end(session)
  t.strictSame(
    sessions.filter((one) => c.allows(one)),
    [],
  )
  t.equal(disks.get('c')?.length, logoutsOfReaderMax)
  t.ok(c.allows(logIn('a')))
})

await t.test('the first node of an upgrade waits for no answer of older ones', (t) => {
  const { logIn, older, start } = network()
  const session = logIn('b')
  older.add('b')
  t.ok(start('a').allows(session))
  t.end()
})

await t.test('the file of 0.7 is read', async (t) => {
  const recorded = '[{"reader":"wZLnZzfOVlQhlpYaRjRfWd","notAfterMs":1800000000000}]'
  t.strictSame(await readLogouts(t.testdir({ 'logouts.json': recorded })), [
    logoutOf({ email: 'dana@corp.example', notAfter: 1_800_000_000_000 }),
  ])
})

await t.test('two logins with one address have their own logouts', async (t) => {
  const session = { email: 'dana@corp.example', notAfter: 1 }
  t.not(
    logoutOf({ ...session, account: 'login:1' }).reader,
    logoutOf({ ...session, account: 'login:2' }).reader,
  )
})
