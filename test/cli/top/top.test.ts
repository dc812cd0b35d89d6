// @integration
/** `countersign top`: what it shows, what keys do, and that the terminal is given back. */
import { EventEmitter } from 'node:events'
import { setTimeout as delay } from 'node:timers/promises'
import t from 'tap'
import stringWidth from 'string-width'
import { isObject } from '../../../src/base/unknown-json.js'
import { plainStyle } from '../../../src/cli/terminal-text.js'
import { drawTop } from '../../../src/cli/top/draw.js'
import { Rates, type ClusterSnapshot } from '../../../src/cli/top/cluster-watch.js'
import { openScreen, type Screen, type ScreenEvents } from '../../../src/cli/top/screen.js'
import { firstView, press, type TopView } from '../../../src/cli/top/view.js'
import type { CountersignClient } from '../../../src/client/api/index.js'
import { encodeCanonical, type Json } from '../../../src/core/signing/index.js'
import { grpcHarness } from '../../support/grpc-harness.js'
import { callClock, plentyMs } from '../../client/api/call-clock.js'
import { run } from '../terminal.js'

/**
 * `top` gives a node two seconds to answer, and a busy machine can need longer. The returned client ignores the deadline
 * of a call unless the call goes to a `stopped` address. It also stays open when a command ends.
 */
function withoutDeadlines(
  client: CountersignClient,
  stopped: ReadonlySet<unknown>,
): CountersignClient {
  const extended = (each: unknown): unknown =>
    isObject(each) && 'deadlineMs' in each ? { ...each, deadlineMs: plentyMs } : each
  return new Proxy(client, {
    get(target, name): unknown {
      if (name === 'close') return () => undefined
      const member: unknown = Reflect.get(target, name)
      if (typeof member !== 'function') return member
      return (...given: unknown[]): unknown =>
        Reflect.apply(member, target, stopped.has(given[0]) ? given : given.map(extended))
    },
  })
}

await t.test('a cluster with open changes, live, while a node goes away', async (t) => {
  const on = await grpcHarness(t, { deadlineMs: plentyMs })
  const { harness } = on.cluster
  const { changeId } = harness.propose({
    by: 'alice',
    set: { '/prod/a': 1 },
    title: 'First of all',
  })
  harness.propose({ by: 'alice', set: { '/prod/b': 1 }, title: 'Another one' })
  const cluster = {
    format: 1,
    clusterId: harness.clusterId,
    name: 'example',
    ca: 'ca.pem',
    nodes: on.addresses.map((client, i) => ({ id: `node-${i + 1}`, client, status: '' })),
  }
  const workingDirectory = t.testdir({
    '.countersign': {
      'cluster.json': JSON.stringify(cluster),
      'genesis.json': new TextDecoder().decode(encodeCanonical(harness.genesis as unknown as Json)),
      'ca.pem': '',
    },
  })
  const stopped = new Set<unknown>()
  const here = { workingDirectory, client: withoutDeadlines(on.client, stopped) }

  const { json } = await run('top --once --json --every 10ms'.split(' '), here)
  t.match(json.result, {
    leader: on.cluster.leader,
    changes: [{ title: 'Another one' }, { changeId, missing: /^\d of / }],
    nodes: on.cluster.nodes.map(({ id }) => ({ node: id, answers: true })),
  })

  const drawn: string[] = []
  const shows = async (text: RegExp): Promise<void> => {
    while (!text.test(drawn.at(-1) ?? '')) await delay(5)
  }
  let isClosed = false
  let press: ScreenEvents['pressed'] = () => undefined
  const screen = ({ pressed }: ScreenEvents): Screen => {
    press = pressed
    return {
      size: () => ({ rows: 24, columns: 80 }),
      draw: (lines) => drawn.push(lines.join('\n')),
      close: () => {
        isClosed = true
      },
    }
  }
  const terminal = {
    ...here,
    isTerminal: true,
    answers: [],
    screen,
    environment: { NO_COLOR: '1' },
  }
  const running = run('top --every 10ms'.split(' '), terminal)
  await shows(/> \w{8} +OPEN .* Another one/)
  press({ name: 'down', text: '' })
  await shows(/> \w{8} +OPEN .* First of all/)
  press({ name: 'return', text: '' })
  await shows(/by alice[^]*\+ \/prod\/a/)
  press({ name: 'escape', text: '' })
  const endCalls = callClock(t)
  stopped.add(on.addresses[1])
  await on.apis[1]?.stop()
  endCalls()
  await shows(/node-2 +no answer[^]*node-3 +follower/)
  press({ name: 'q', text: 'q' })
  t.equal((await running).exit, 0)
  t.ok(isClosed)
  t.notMatch(drawn.join(''), '\u001b')
})

const many: ClusterSnapshot = {
  nodes: Array.from({ length: 5 }, (_, i) => ({
    name: `node-${i}`,
    address: `10.0.0.${i}:7200`,
    status: null,
    problem: 'UNREACHABLE',
  })),
  perSecond: { entries: 12.34, changes: 0 },
  changes: Array.from({ length: 30 }, (_, i) => ({
    summary: {
      changeId: i.toString(16).padStart(32, '0'),
      state: 'OPEN',
      author: 'alice',
      title: `変更 ${'long '.repeat(30)}`,
      paths: [`/prod/${i}`],
      openedAt: 0,
    } as unknown as ClusterSnapshot['changes'][number]['summary'],
    missing: '2 of operators',
  })),
  incidents: [],
  problem: null,
}

await t.test('it fills any size and never more', (t) => {
  const style = { ...plainStyle, bold: (text: string) => `\u001b[1m${text}\u001b[22m` }
  for (const [rows, columns] of [
    [24, 80],
    [12, 40],
    [3, 10],
    [1, 1],
    [60, 300],
  ] as const) {
    const lines = drawTop(many, firstView, { rows, columns, style, nowMs: 60_000 })
    t.equal(lines.length, rows)
    t.ok(
      lines.every((line) => stringWidth(line) <= columns),
      `${columns} columns`,
    )
    for (const line of lines) {
      t.equal(line.split('\u001b[1m').length, line.split('\u001b[22m').length, 'colours end')
    }
  }
  const filtered = drawTop(
    many,
    { ...firstView, filter: '/PROD/29' },
    {
      rows: 24,
      columns: 80,
      style: plainStyle,
      nowMs: 0,
    },
  )
  t.match(filtered.join('\n'), /OPEN CHANGES 1\n/)
  t.end()
})

await t.test('keys', (t) => {
  const on = { ids: ['a', 'b', 'c'], pageRows: 10 }
  const after = (view: TopView, ...names: readonly string[]): TopView =>
    names.reduce(
      (now, name) => press(now, { name, text: name.length === 1 ? name : '' }, on).view,
      view,
    )
  t.equal(after(firstView, 'down', 'down', 'down', 'up').selected, 'b')
  t.equal(after(firstView, 's').sort, 'lag')
  t.equal(after(firstView, 's', 's', 's').sort, 'name')
  t.match(after(firstView, '/', 'q', 's', 'x', 'backspace'), { filter: 'qs', isTyping: true })
  t.match(after(firstView, '/', 'q', 'return', 'escape'), { filter: '', isTyping: false })
  t.equal(press(firstView, { name: 'return', text: '' }, { ...on, ids: [] }).action, undefined)
  const page = { ...firstView, page: Array.from({ length: 25 }, String) }
  t.equal(after(page, 'space', 'space', 'space').scrolled, 15)
  t.equal(after(page, 'up').scrolled, 0)
  t.equal(after({ ...page, page: ['short'] }, 'down').scrolled, 0)
  t.equal(after(page, 'q').page, null)
  t.end()
})

await t.test('rates are those of the last ten seconds, and never negative', (t) => {
  const rates = new Rates()
  rates.add(0, { entries: 100, changes: 1 })
  t.equal(rates.perSecond(), null)
  rates.add(1_000, { entries: 110, changes: 1 })
  rates.add(1_500, { entries: 105, changes: 1 })
  t.same(rates.perSecond(), { entries: 10, changes: 0 })
  rates.add(21_000, { entries: 110, changes: 3 })
  t.same(rates.perSecond(), { entries: 0, changes: 0.1 })
  t.end()
})

await t.test('only what differs is written, and the terminal is given back', (t) => {
  let written = ''
  let isRaw = false
  const stdout = Object.assign(new EventEmitter(), {
    rows: 24,
    columns: 80,
    write: (text: string) => (written += text),
  }) as unknown as NodeJS.WriteStream
  const stdin = Object.assign(new EventEmitter(), {
    resume: () => undefined,
    pause: () => undefined,
    setRawMode: (mode: boolean) => (isRaw = mode),
  }) as unknown as NodeJS.ReadStream
  const keys: string[] = []
  const listeners = () =>
    ['exit', 'SIGTSTP', 'SIGCONT', 'SIGHUP'].map((e) => process.listenerCount(e))
  const before = listeners()
  const screen = openScreen(
    { stdin, stdout },
    {
      pressed: ({ name, text }) => keys.push(`${name}:${text}`),
      cleared: () => keys.push('cleared'),
      interrupted: () => keys.push('interrupted'),
    },
  )
  t.equal(isRaw, true)
  screen.draw(['a', 'b'])
  written = ''
  screen.draw(['a', 'c'])
  t.match(written, /\[2;1Hc/)
  t.notMatch(written, /\[1;1H/)
  written = ''
  screen.draw(['a', 'c'])
  t.equal(written, '')
  stdin.emit('data', Buffer.from('x\u001b[A\u0003'))
  stdout.emit('resize')
  t.same(keys, ['x:x', 'up:', 'interrupted', 'cleared'])
  screen.draw(['a', 'c'])
  t.match(written, /\[1;1Ha/, 'after a resize all of it')
  // What a crash comes to: the process ends without a word to the screen.
  process.listeners('exit').at(-1)?.(1)
  t.match(written, /\u001b\[\?25h\u001b\[\?1049l$/)
  t.equal(isRaw, false)
  screen.close()
  t.same(listeners(), before)
  t.end()
})
