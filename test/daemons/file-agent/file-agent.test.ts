// @slow
/** `countersign agent` with real files and a real command that reads them. */
import { once } from 'node:events'
import { chmod, link, readdir, readFile, rm, stat, symlink, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { homedir } from 'node:os'
import path from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import t, { type Test } from 'tap'
import { decodeReport, type ReplicaReport } from '../../../src/core/approval/index.js'
import type { CountersignClient, WatchEvent } from '../../../src/client/api/index.js'
import { isForeign, isMark } from '../../../src/daemons/file-marks.js'
import { AgentMemory } from '../../../src/daemons/file-agent/memory.js'
import { putBack, putInPlace } from '../../../src/daemons/file-agent/put-in-place.js'
import { commonPrefix, readPlan } from '../../../src/daemons/file-agent/read-plan.js'
import { parseTemplate } from '../../../src/daemons/file-agent/template.js'
import { CountersignError } from '../../../src/base/errors.js'
import type { EntryView } from '../../../src/domain/queries/views.js'
import type { Json } from '../../../src/core/signing/index.js'
import { loneMachine } from '../../cli/lone-machine.js'
import { run } from '../../cli/terminal.js'

const cluster = t.testdir()
await run(['init', '--example', '--dir', 'c'], { workingDirectory: cluster })
const lone = await loneMachine(path.join(cluster, 'c'))

/** A service that does not take what says "bad", and notes what it was called with and what it read. */
const service = `
import { appendFileSync, readFileSync } from 'node:fs'
const [, , file, ...others] = process.argv
let text = 'nothing'
try { text = readFileSync(file, 'utf8') } catch {}
appendFileSync('calls', JSON.stringify([text, ...others]) + '\\n')
process.exitCode = text.includes('bad') ? 3 : 0
`

async function shop(t: Test, more = '') {
  const folder = t.testdir({
    'service.mjs': service,
    'a.template': 'a = {{ /shop/a }}\n',
    'shop.yaml': `
service: shop
files: [{template: a.template, to: a.conf}]
reload: [${JSON.stringify(process.execPath)}, service.mjs, a.conf, '$(id) ; x']
${more}`,
  })
  const at = (name: string) => path.join(folder, name)
  return {
    folder,
    at,
    read: () => readFile(at('a.conf'), 'utf8'),
    calls: async () =>
      (await readFile(at('calls'), 'utf8'))
        .trimEnd()
        .split('\n')
        .map((line) => (JSON.parse(line) as string[])[0]),
    agent: (client: CountersignClient, ...options: string[]) =>
      run(['agent', at('shop.yaml'), '--dir', path.join(cluster, 'c'), ...options], {
        workingDirectory: folder,
        client,
      }),
  }
}

let revision = 1
const standing = (a: Json): CountersignClient => ({
  ...lone,
  list: (_prefix, options) => {
    // Each start finds a new revision. Its look for staged values finds the same one.
    if (options?.reader !== 'tree') revision += 1
    const entry = {
      path: '/shop/a',
      modRevision: revision,
      content: { kind: 'value', value: a },
    } as EntryView
    return Promise.resolve({ value: [entry], revision })
  },
})
const away: CountersignClient = {
  ...lone,
  list: () => Promise.reject(new CountersignError('UNREACHABLE', 'nobody answers')),
}

await t.test('it writes the files, and calls the service without a shell', async (t) => {
  const { agent, read, at, calls } = await shop(t)
  await writeFile(at('a.conf'), 'by hand')
  await chmod(at('a.conf'), 0o640)
  const { json } = await agent(standing(1), '--once', '--json')
  t.match(json.result, { event: 'placed', files: [at('a.conf')] })
  t.equal(await read(), 'a = 1\n')
  t.equal((await stat(at('a.conf'))).mode & 0o777, 0o640)
  t.match(await readFile(at('calls'), 'utf8'), /"\$\(id\) ; x"/)
  await agent(standing(1), '--once')
  await agent(standing(2), '--once', '--no-reload')
  t.equal(await read(), 'a = 2\n')
  t.same(await calls(), ['a = 1\n'], 'not when nothing changed, and not when it does not run yet')
})

await t.test(
  'a file that needs no new content is marked, and stays as it is',
  { skip: process.platform !== 'linux' && 'needs Linux' },
  async (t) => {
    const { agent, at, folder } = await shop(t)
    await writeFile(at('real.conf'), 'a = 1\n')
    await symlink('real.conf', at('a.conf'))
    const { mode, ctimeMs } = await stat(at('real.conf'))
    await agent(standing(1), '--once')
    t.has(await stat(at('real.conf')), { mode, ctimeMs })
    for (const name of ['real.conf', 'shop.yaml.memory'])
      t.same([isForeign(at(name), 'cart'), isForeign(at(name), 'shop')], [true, false], name)
    for (const mark of (await readdir(folder)).filter(isMark)) {
      t.same(await readdir(at(mark)), [], 'a mark has nothing that a program could include')
    }
  },
)

await t.test('a missing folder is made', async (t) => {
  const { agent, at } = await shop(t)
  const plan = await readFile(at('shop.yaml'), 'utf8')
  await writeFile(at('shop.yaml'), plan.replace('to: a.conf', 'to: run/shop/a.conf'))
  const { exit, stderr } = await agent(standing(1), '--once', '--no-reload')
  t.equal(exit, 0, stderr)
  t.equal(await readFile(at('run/shop/a.conf'), 'utf8'), 'a = 1\n')
})

await t.test('what a service does not take is rolled back', async (t) => {
  const { agent, read, calls } = await shop(t)
  await agent(standing(1), '--once')
  const ran = await agent(standing('bad'), '--once')
  t.equal(ran.exit, 4)
  t.match(ran.stderr, /failed with exit code 3\. Restored the previous files and reloaded shop/)
  t.match(ran.stderr, /RELOAD_FAILED/)
  t.equal(await read(), 'a = 1\n')
  t.same(await calls(), ['a = 1\n', 'a = bad\n', 'a = 1\n'])
})

await t.test('it follows, and a bad value stops neither the agent nor the service', async (t) => {
  const { agent, read } = await shop(t)
  const seen: string[] = []
  async function* watch(): AsyncGenerator<WatchEvent, void> {
    for (const value of ['bad', 3]) {
      seen.push(await read())
      yield batchOf(value)
    }
    yield { kind: 'resuming', error: new CountersignError('UNREACHABLE', 'gone') }
  }
  const ran = await agent({ ...standing(1), watch }, '--json')
  t.same([...seen, await read()], ['a = 1\n', 'a = 1\n', 'a = 3\n'])
  const events = ran.stdout.trimEnd().split('\n')
  t.match(
    events.map((line) => (JSON.parse(line) as { result: object }).result),
    [
      { event: 'placed' },
      { event: 'kept', error: { code: 'RELOAD_FAILED' } },
      { event: 'placed' },
      { event: 'resuming' },
    ],
  )
})

await t.test('without a cluster the last verified configuration serves', async (t) => {
  const { agent, read, at } = await shop(t)
  t.equal((await agent(away, '--once')).exit, 8, 'nothing was verified yet')
  await agent(standing(1), '--once')
  await rm(at('a.conf'))
  const ran = await agent(away, '--once')
  t.match(ran.stderr, /Using the values of index \d+\. nobody answers\. Check .* \(UNREACHABLE\)/)
  t.equal(await read(), 'a = 1\n')

  await agent(standing('bad'), '--once')
  await rm(at('a.conf'))
  t.match(await agent(away, '--once'), { exit: 4, stderr: 'RELOAD_FAILED' })
  t.equal(await read(), 'a = 1\n', 'the last one that the service took')
  t.equal((await agent(away, '--once')).exit, 4, 'also the second time')
  t.equal((await agent(away, '--once', '--no-reload')).exit, 0, 'the service may start')
  await agent(standing(1), '--once')
  t.equal((await agent(away, '--once')).exit, 0, 'the rejected value is gone')
})

await t.test('an agent that ends in the middle begins with the previous files', async (t) => {
  const { at, read, agent } = await shop(t)
  await agent(standing(1), '--once')
  const plan = await readPlan(at('shop.yaml'))
  const memory = await AgentMemory.open(plan.memory, ['x'])
  const configuration = { revision, values: new Map<string, Json>([['/shop/a', 2]]) }
  const run = () => Promise.reject(new Error('power cut'))
  await t.rejects(
    putInPlace({ plan, memory, run }, { ...configuration, secrets: new Map() }),
    /power cut/,
  )
  t.equal(await read(), 'a = 2\n')
  await putBack(await AgentMemory.open(plan.memory, ['another cluster']))
  t.equal(await read(), 'a = 1\n')
})

await t.test('after a sudden end and an emptied folder the previous files come back', async (t) => {
  const { at, agent } = await shop(t)
  const plan = await readFile(at('shop.yaml'), 'utf8')
  const to = at('run/shop/a.conf')
  await writeFile(at('shop.yaml'), plan.replace('to: a.conf', 'to: run/shop/a.conf, mode: "0600"'))
  await agent(standing(1), '--once', '--no-reload')
  const killed = async (value: Json): Promise<void> => {
    const plan = await readPlan(at('shop.yaml'))
    const memory = await AgentMemory.open(plan.memory, ['x'])
    const run = () => Promise.reject(new Error('killed'))
    const configuration = { revision, values: new Map([['/shop/a', value]]), secrets: new Map() }
    await t.rejects(putInPlace({ plan, memory, run }, configuration), /killed/)
  }
  const putBackAfterStart = async () => {
    await rm(at('run'), { recursive: true })
    await putBack(await AgentMemory.open(at('shop.yaml.memory'), ['x']))
    t.equal(await readFile(to, 'utf8'), 'a = 1\n')
    t.equal((await stat(to)).mode & 0o777, 0o600, 'for the same eyes')
  }
  await killed(2)
  await putBackAfterStart()
  await rm(to)
  await killed(3)
  await putBackAfterStart()
})

await t.test('a new mode is applied to a file that says the same', async (t) => {
  const { at, agent, calls } = await shop(t)
  await agent(standing(1), '--once')
  const plan = await readFile(at('shop.yaml'), 'utf8')
  await writeFile(at('shop.yaml'), plan.replace('to: a.conf', 'to: a.conf, mode: "0600"'))
  const modeNow = async () => (await stat(at('a.conf'))).mode & 0o777
  await agent(standing(1), '--once')
  t.equal(await modeNow(), 0o600)
  await agent(standing(1), '--once')
  t.equal((await calls()).length, 2, 'once')

  await writeFile(at('shop.yaml'), plan.replace('to: a.conf', 'to: a.conf, mode: "0640"'))
  const strict = "process.exitCode = (await import('node:fs')).statSync('a.conf').mode & 0o040"
  await writeFile(at('service.mjs'), strict)
  t.match((await agent(standing(1), '--once')).stderr, /RELOAD_FAILED/)
  t.equal(await modeNow(), 0o600, 'the service did not take it')
})

await t.test('a lost, empty or damaged memory is no reason not to start', async (t) => {
  const { at, read, agent } = await shop(t)
  const memory = at('shop.yaml.memory')
  const texts = ['', '\0\0\0\0', '{"of":"x","revision":3,"val', '[]', 'null', '{"revision":"x"}']
  for (const [value, text] of texts.entries()) {
    await writeFile(memory, text)
    const ran = await agent(standing(value), '--once')
    t.equal(ran.exit, 0, ran.stderr)
    t.match(ran.stderr, /shop\.yaml\.memory is (empty|damaged).*Starting without it/)
    t.equal(await read(), `a = ${value}\n`)
  }
  t.equal(await readFile(`${memory}.broken`, 'utf8'), texts.at(-1), 'it may be of somebody else')
  await rm(memory)
  t.equal((await agent(standing('new'), '--once')).stderr, '')
})

/** A second hard link keeps a file from being replaced, as a mount does. */
const mounted = async (file: string, content: string) => {
  await writeFile(file, content)
  await link(file, `${file}.link`)
  return (await stat(file)).ino
}

await t.test('a file that cannot be replaced is written in place', async (t) => {
  const { at, read, agent } = await shop(t)
  const inode = await mounted(at('a.conf'), 'before, and longer than what comes\n')
  for (const value of ['1', 'much longer than what stood there before it came', '2']) {
    const ran = await agent(standing(value), '--once')
    t.equal(ran.exit, 0, ran.stderr)
    t.equal(await read(), `a = ${value}\n`)
  }
  const ran = await agent(standing('bad'), '--once')
  t.match(ran.stderr, /RELOAD_FAILED/)
  t.equal(await read(), 'a = 2\n', 'put back in place, too')
  t.equal((await stat(at('a.conf'))).ino, inode)
})

await t.test('when one of several files cannot be written, none has changed', async (t) => {
  const { at, read, agent } = await shop(t)
  const plan = await readFile(at('shop.yaml'), 'utf8')
  const second = '{template: a.template, to: closed/b.conf}'
  await writeFile(at('shop.yaml'), plan.replace('a.conf}]', `a.conf}, ${second}]`))
  await writeFile(at('a.conf'), 'before')
  await symlink('missing/folder', at('closed'))
  for (const attempt of ['first', 'second']) {
    const ran = await agent(standing(1), '--once')
    t.equal(ran.exit, 2, attempt)
    t.match(ran.stderr, /b\.conf cannot be written/)
    t.match(ran.stderr, /INPUT_INVALID/)
    t.notMatch(ran.stderr, /The last run stopped/, 'it did not end in the middle')
    t.equal(await read(), 'before')
  }
})

await t.test('what a service has taken stays, also when it cannot be remembered', async (t) => {
  const { at, read, agent } = await shop(t, 'memory: m/')
  const breaking = `import { rmSync } from 'node:fs'
rmSync('m', { recursive: true })
writeFileSync('m', '')`
  await writeFile(at('service.mjs'), `import { writeFileSync } from 'node:fs'\n${breaking}`)
  const ran = await agent(standing(1), '--once')
  t.equal(ran.exit, 0, ran.stderr)
  t.match(ran.stderr, /warning: .*shop\.yaml\.memory cannot be written.*\(INPUT_INVALID\)/)
  t.equal(await read(), 'a = 1\n')
})

await t.test('without a place for its memory, it still writes and restores files', async (t) => {
  const { at, read, agent } = await shop(t, 'memory: m/memory')
  await writeFile(at('m'), 'no folder')
  const ran = await agent(standing(1), '--once')
  t.match(ran, { exit: 0, stderr: /memory cannot be written/ })
  t.match((await agent(standing('bad'), '--once')).stderr, /RELOAD_FAILED/)
  t.equal(await read(), 'a = 1\n')
})

await t.test('a memory that cannot be written does not bring old values back', async (t) => {
  const { at, read, agent } = await shop(t, 'memory: m/')
  await agent(standing(1), '--once')
  const plan = await readPlan(at('shop.yaml'))
  const memory = await AgentMemory.open(plan.memory, ['x'])
  await rm(at('m'), { recursive: true })
  await writeFile(at('m'), 'no folder')
  await agent(standing(2), '--once')
  await memory.checkWritable()
  const options = { plan, memory, run: () => Promise.resolve(null) }
  await putInPlace(options, { values: new Map([['/shop/a', 1]]), secrets: new Map() })
  t.equal(await read(), 'a = 2\n')
  const newer = { revision, values: new Map([['/shop/a', 3]]), secrets: new Map() }
  memory.noteCluster(revision)
  await putInPlace(options, newer)
  t.equal(await read(), 'a = 3\n')
})

await t.test('files have the line ends of their templates', async (t) => {
  const { at, read, agent } = await shop(t)
  await writeFile(at('a.template'), '\ufeff[a]\r\na = {{ /shop/a }}\r\n')
  await agent(standing(1), '--once')
  t.equal(await read(), '[a]\r\na = 1\r\n')
  await writeFile(at('a.template'), Buffer.from('\ufeff{{ /shop/a }}\r\n', 'utf16le'))
  await agent(standing(2), '--once')
  t.equal(await read(), '2\r\n')
})

await t.test('a template with a slip is refused before anything is written', async (t) => {
  const { at, agent } = await shop(t)
  await writeFile(at('a.template'), 'ok\na = {{ /shop/a\n or 3 }}\n')
  const ran = await agent(standing(1), '--once')
  t.equal(ran.exit, 2)
  t.match(ran.stderr, /a\.template, line 2: .*not closed/)
  await writeFile(at('a.template'), '\n')
  t.match((await agent(standing(1), '--once')).stderr, /a\.template is empty/)
  t.equal(await stat(at('a.conf')).catch(() => null), null)
})

await t.test('~ is the home folder, and no other sign of a shell is one', async (t) => {
  const { at } = await shop(t)
  const read = async (to: string, more = '') => {
    const text = `service: shop\nfiles: [{template: a.template, to: ${to}}]\n${more}`
    await writeFile(at('shop.yaml'), text)
    return readPlan(at('shop.yaml'))
  }
  const plan = await read('~/x/a.conf', 'reload: [~/bin/reload, -a, ~/x]\nmemory: ~/m')
  t.equal(plan.files[0]?.to, path.join(homedir(), 'x/a.conf'))
  t.equal(plan.memory, path.join(homedir(), 'm'))
  t.same(plan.reload?.program, path.join(homedir(), 'bin/reload'))
  t.equal((await read('./~/a.conf')).files[0]?.to, at('~/a.conf'))
  t.equal((await read('a.conf', `memory: ${at('')}`)).memory, at('shop.yaml.memory'))
  for (const to of ['~bob/a.conf', '$HOME/a.conf', '"${HOME}/a.conf"', '"%APPDATA%/a.conf"']) {
    await t.rejects(read(to), { code: 'INPUT_INVALID', message: /is not expanded here/ }, to)
  }
})

await t.test('a command that hangs is ended', async (t) => {
  const { agent, at } = await shop(t, 'timeout: 300ms')
  await writeFile(at('service.mjs'), 'setInterval(() => undefined, 1000)')
  const { stderr } = await agent(standing(1), '--once')
  t.match(stderr, /timed out after 0\.3 s\. .*, but the second reload also timed out/)
  t.equal(await stat(at('a.conf')).catch(() => null), null, 'there was none before')
})

await t.test('a mistake in the plan is named', async (t) => {
  const { agent, at } = await shop(t)
  const plan = await readFile(at('shop.yaml'), 'utf8')
  for (const [text, expected] of [
    [plan.replace(/reload: .*/, 'reload: nginx -s reload'), /does not run in a shell/],
    [plan.replace('to: a.conf', 'to: a.conf, mode: "999"'), /files\[0\]\.mode must be/],
    [plan.replace('to: a.conf', 'to: a.conf, mode: 0o640'), /files\[0\]\.mode must be/],
    [plan.replace('a.template', 'b.template'), /b\.template cannot be read/],
    [plan.replace('to: a.conf', 'to: a.template'), /a\.template is a template/],
    [plan.replace('to: a.conf', 'to: ./shop.yaml'), /shop\.yaml is this plan/],
    [
      plan.replace(/(\{.*\})/, '$1, $1'),
      /files\[1\]\.to: .* is already the target of another template/,
    ],
    ['service: shop', /at least one template/],
  ] as const) {
    await writeFile(at('shop.yaml'), text)
    const ran = await agent(standing(1), '--once')
    t.equal(ran.exit, 2)
    t.match(ran.stderr, expected)
  }
})

await t.test('it watches no more than its templates read', (t) => {
  const { reads, mayMean } = parseTemplate('{{ each /a/b }}{{ end }}', '')
  t.equal(commonPrefix([...reads, ...mayMean]), '/a/', 'what stands below tells a slip')
  t.equal(commonPrefix([]), '/')
  t.equal(commonPrefix(['/a/b', '/a/b']), '/a/b')
  t.equal(commonPrefix(['/a/b/c', '/a/b/']), '/a/b/')
  t.equal(commonPrefix(['/a/bc/x', '/a/b/x']), '/a/')
  t.equal(commonPrefix(['/a', '/b']), '/')
  t.end()
})

/** A cluster that notes the reports that it gets. */
function hearing(client: CountersignClient) {
  const reports: ReplicaReport[] = []
  let heard = (): void => undefined
  const report: CountersignClient['report'] = (sent) => {
    const decoded = 'envelope' in sent ? decodeReport(sent.envelope) : null
    if (decoded !== null && decoded.kind !== 'refused') reports.push(...decoded.body.units)
    heard()
    return Promise.resolve()
  }
  async function until(isIt: (last: ReplicaReport) => boolean): Promise<void> {
    while (!reports.slice(-1).some(isIt)) await new Promise<void>((resolve) => (heard = resolve))
  }
  const turn: CountersignClient['turn'] = () => Promise.resolve({ state: 'go', askAgainMs: 0 })
  return { reports, until, client: { ...client, report, turn } }
}

function batchOf(value: Json, path = '/shop/a'): WatchEvent {
  revision += 1
  const written = [{ path, modRevision: revision, content: { kind: 'value', value } }]
  const batch = { kind: 'batch', revision, at: 0, changeId: '', written, more: false }
  return batch as unknown as WatchEvent
}

await t.test('with a key it reports a refusal, its end, and that it has left', async (t) => {
  const { agent, calls } = await shop(t)
  const { client, reports, until } = hearing(standing(1))
  let bad = 0
  async function* watch(): AsyncGenerator<WatchEvent, void> {
    yield { kind: 'started', revision, address: '' }
    yield* [
      batchOf('bad, and rolled back'),
      batchOf(2),
      { kind: 'progress', revision, caughtUp: true },
    ]
    await until((last) => last.revision === revision)
    yield batchOf('bad')
    bad = revision
    await until(({ problem }) => problem !== undefined)
    yield batchOf(3)
    await until((last) => last.revision === revision)
  }
  const ran = await agent({ ...client, watch }, '--as', 'alice', '--unit', 'shop-1')
  t.equal(ran.exit, 0, ran.stderr)
  const why = 'the reload command failed with exit code 3'
  t.same(reports.find(({ problem }) => problem)?.problem, { kind: 'refused', revision: bad, why })
  const last = { unit: 'shop-1', reads: ['/shop/a'], revision, presence: 'left' }
  t.match(reports.at(-1), { ...last, problem: undefined })
  t.same(await calls(), ['a = 1\n', 'a = 2\n', 'a = bad\n', 'a = 2\n', 'a = 3\n'])
})

await t.test(
  'a running agent restores a mark that was deleted',
  { skip: process.platform !== 'linux' && 'needs Linux' },
  async (t) => {
    const { agent, at, folder } = await shop(t)
    const { client, until } = hearing(standing(1))
    async function* watch(): AsyncGenerator<WatchEvent, void> {
      yield { kind: 'started', revision, address: '' }
      yield* [batchOf(2), { kind: 'progress', revision, caughtUp: true }]
      await until((last) => last.revision === revision)
      for (const mark of (await readdir(folder)).filter(isMark))
        await rm(at(mark), { recursive: true })
      while (!isForeign(at('a.conf'), 'cart')) await delay(50)
    }
    const ran = await agent({ ...client, watch }, '--as', 'alice', '--unit', 'shop-1')
    t.same([ran.exit, isForeign(at('a.conf'), 'cart')], [0, true], ran.stderr)
  },
)

await t.test('new files count once the service is healthy, and a fix does not wait', async (t) => {
  let failedChecks = 0
  const server = createServer((_, response) => {
    void read()
      .catch(() => '')
      .then((text) => {
        if (text.includes('sick')) failedChecks += 1
        response.writeHead(text.includes('sick') ? 503 : 200).end()
      })
  }).listen(0, '127.0.0.1')
  t.teardown(() => server.close())
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  const { agent, read } = await shop(t, `health: http://127.0.0.1:${port}/\nstartTimeout: 1h`)
  const { client, reports, until } = hearing(standing(1))
  async function* watch(): AsyncGenerator<WatchEvent, void> {
    await until((last) => last.revision === revision)
    yield batchOf('sick')
    await until(() => failedChecks > 1)
    yield batchOf(2)
    await until((last) => last.revision === revision)
  }
  await agent({ ...client, watch }, '--as', 'alice')
  t.same([...new Set(reports.map((one) => one.revision))], [0, revision - 2, revision])
  t.notOk(reports.some(({ problem }) => problem))
})

const rollbackTo = (value: Json): WatchEvent =>
  ({ ...batchOf(value), isRollback: true }) as WatchEvent

await t.test('a rejected change that comes with a rollback leaves the rollback', async (t) => {
  const { agent, calls } = await shop(t)
  async function* watch(): AsyncGenerator<WatchEvent, void> {
    yield await Promise.resolve({ kind: 'started', revision, address: '' } as const)
    yield* [rollbackTo('old'), batchOf('bad'), { kind: 'progress', revision, caughtUp: true }]
  }
  await agent({ ...standing('harmful'), watch })
  t.same(await calls(), ['a = harmful\n', 'a = bad\n', 'a = old\n'])
})

await t.test('the rollback of a value that it never took leaves its good file', async (t) => {
  const { agent, read } = await shop(t)
  async function* watch(): AsyncGenerator<WatchEvent, void> {
    yield* await Promise.resolve([batchOf('bad'), batchOf('bad too'), rollbackTo('bad')])
  }
  await agent({ ...standing('good'), watch })
  t.equal(await read(), 'a = good\n')
})

await t.test('files that end a healthy service do not stay, also at a retry', async (t) => {
  const { agent, at, read } = await shop(t, "health: [test, '!', -e, dead]")
  await agent(standing(1), '--once')
  await writeFile(
    at('service.mjs'),
    "(await import('node:fs')).writeFileSync('dead', ''); process.exit(1)",
  )
  for (const attempt of ['first', 'second']) {
    await agent(standing(2), '--once')
    t.equal(await read(), 'a = 1\n', attempt)
  }
})

await t.test('a check that passes nothing installs nothing', async (t) => {
  for (const check of ['run: [./missing]', "run: ['false']", "run: ['true'], copy: [missing]"]) {
    await t.test(check, async (t) => {
      const { agent, at, read } = await shop(t, `check: {name: lint, ${check}}`)
      const refused = { exit: 4, stderr: 'The check lint' }
      t.match(await agent(standing(1), '--once', '--no-reload'), refused)
      await t.rejects(read(), { code: 'ENOENT' })
      await writeFile(at('a.conf'), 'from its package')
      t.match(await agent(standing(1), '--once', '--no-reload'), refused)
      t.equal(await read(), 'from its package')
    })
  }
})

await t.test('once its check breaks, a service still starts with its last files', async (t) => {
  for (const broken of ['#!/no/such/shell', '#!/bin/false']) {
    await t.test(broken, async (t) => {
      const { agent, at, read } = await shop(
        t,
        `check: {name: lint, run: ['${t.testdirName}/lint']}`,
      )
      await writeFile(at('lint'), '#!/bin/true', { mode: 0o755 })
      await agent(standing(1), '--once')
      await writeFile(at('lint'), broken)
      t.match(await agent(standing(2), '--once'), { exit: 4, stderr: 'The check lint' })
      for (const client of [standing(2), away]) {
        await rm(at('a.conf'))
        t.equal((await agent(client, '--once', '--no-reload')).exit, 0)
        t.equal(await read(), 'a = 1\n')
      }
    })
  }
})

await t.test('a change writes only the files whose content it changes', async (t) => {
  const { agent, at, read, calls } = await shop(t)
  const plan = await readFile(at('shop.yaml'), 'utf8')
  await writeFile(
    at('shop.yaml'),
    plan.replace('a.conf}]', 'a.conf}, {template: b.template, to: b}]'),
  )
  await writeFile(at('b.template'), '{{ if /shop/a }}on{{ else }}off{{ end }}')
  const seen: string[] = []
  async function* watch(): AsyncGenerator<WatchEvent, void> {
    await writeFile(at('b'), 'edited')
    for (const value of [2, false]) {
      yield batchOf(value)
      seen.push(await readFile(at('b'), 'utf8'))
    }
  }
  await agent({ ...standing(1), watch })
  t.same([seen, await read(), (await calls()).length], [['edited', 'off'], 'a = false\n', 3])
})

await t.test(
  'a template that would spoil a running value leaves the service its files',
  async (t) => {
    const { agent, at } = await shop(t)
    await writeFile(at('shop.yaml'), 'service: shop\nfiles: [{template: a.template, to: a.yaml}]')
    await writeFile(at('a.template'), 'a: {{ text /shop/a }}')
    await agent(standing('1.10'), '--once')
    await writeFile(at('a.template'), 'a: {{ /shop/a }}')
    for (const client of [standing('1.10'), away]) {
      await rm(at('a.yaml'))
      t.match(await agent(client, '--once'), { exit: 0, stderr: 'is not escaped' })
      t.equal(await readFile(at('a.yaml'), 'utf8'), 'a: 1.10')
    }
  },
)

await t.test('after a refusal by the check, a service starts with its last files', async (t) => {
  const { agent, at, read, calls } = await shop(t, 'check: {name: lint, run: [grep, good, a.conf]}')
  await agent(standing('good'), '--once')
  t.match(await agent(standing(2), '--once'), { exit: 4, stderr: 'The check lint failed' })
  await rm(at('a.conf'))
  t.equal((await agent(away, '--once', '--no-reload')).exit, 0)
  t.same([await read(), await calls()], ['a = good\n', ['a = good\n']])
})

await t.test('a run without a reload does not write what the last reload refused', async (t) => {
  const { agent, at, read } = await shop(t)
  await agent(standing('good'), '--once')
  t.match((await agent(standing('bad'), '--once')).stderr, 'Restored')
  await rm(at('a.conf'))
  const atBoot = (value: string) => agent(standing(value), '--once', '--no-reload')
  t.match(await atBoot('bad'), { exit: 0, stderr: 'previous files stay' })
  t.equal(await read(), 'a = good\n')
  await atBoot('fixed')
  t.equal(await read(), 'a = fixed\n')
})

await t.test('it starts from its memory, whatever the cluster answers', async (t) => {
  const { agent, at, read } = await shop(t)
  await agent(standing(1), '--once')
  await rm(at('a.conf'))
  const error = new CountersignError('TOKEN_REFUSED', 'The key is revoked.')
  async function* watch(): AsyncGenerator<WatchEvent, void> {
    yield await Promise.resolve({ kind: 'resuming', error } as const)
  }
  const ran = await agent({ ...lone, list: () => Promise.reject(error), watch })
  t.match(ran, { exit: 0, stderr: 'TOKEN_REFUSED' })
  t.equal(await read(), 'a = 1\n')
})

await t.test('a single update leaves its refusal behind', async (t) => {
  const { agent } = await shop(t)
  await agent(standing(1), '--once', '--as', 'alice')
  const good = revision
  const { client, reports } = hearing(standing('bad'))
  t.equal((await agent(client, '--once', '--as', 'alice')).exit, 4)
  t.match(reports, [{ revision: good, problem: { revision }, presence: undefined, run: undefined }])
})

await t.test('it goes back from a change after which the cluster is lost', async (t) => {
  // The agent's timers do not keep a process alive, and this watch has no connection that would.
  const alive = setInterval(() => undefined, 60_000)
  t.teardown(() => {
    clearInterval(alive)
  })
  const health = `health: [${JSON.stringify(process.execPath)}, -e, 'process.exit(7)']`
  const { agent, read } = await shop(t, `revertAfter: 1s\nstartTimeout: 1s\n${health}`)
  const { client, reports, until } = hearing(standing(1))
  const status = async (): Promise<never> => {
    throw new CountersignError((await read()) === 'a = cut\n' ? 'UNREACHABLE' : 'ASK_A_NODE', 'no')
  }
  const seen: string[] = []
  async function* watch(): AsyncGenerator<WatchEvent, void> {
    // It has missed the rollback of the value that it runs, and must not return to that value.
    yield { kind: 'started', revision, address: '' }
    yield { ...batchOf(2), isRollback: true } as WatchEvent
    yield* [batchOf('cut'), { kind: 'progress', revision, caughtUp: true }]
    await until(({ problem }) => problem?.kind === 'reverted')
    seen.push(await read())
    yield batchOf(2)
    await until(({ problem }) => problem?.kind === 'failing')
  }
  await agent({ ...client, status, watch }, '--as', 'alice')
  t.same(seen, ['a = 2\n'])
  t.equal(
    reports.at(-1)?.problem?.why,
    'the health check failed with exit code 7, 1 s after the start',
  )
})

await t.test('going back from one change does not undo the rollback of another', async (t) => {
  const alive = setInterval(() => undefined, 60_000)
  t.teardown(() => {
    clearInterval(alive)
  })
  const { agent, at, read } = await shop(t, 'revertAfter: 1h')
  await writeFile(at('a.template'), '{{ /shop/a }} {{ /shop/b or 0 }}')
  const { client, until } = hearing(standing('harmful'))
  let isLost = false
  const status = () =>
    Promise.reject(new CountersignError(isLost ? 'UNREACHABLE' : 'ASK_A_NODE', 'no'))
  async function* watch(): AsyncGenerator<WatchEvent, void> {
    yield batchOf('cut', '/shop/b')
    await until((last) => last.revision === revision)
    yield batchOf('bad', '/shop/b')
    await until(({ problem }) => problem?.kind === 'refused')
    yield rollbackTo('old')
    isLost = true
    while ((await read()) !== 'old 0') await delay(20)
  }
  await agent({ ...client, status, watch }, '--as', 'alice')
  t.equal(await read(), 'old 0')
})

await t.test('it finds a layout above its values, also without the cluster', async (t) => {
  const { agent, at, read } = await shop(t)
  await writeFile(at('a.template'), '{{ each /shop/web/a }}{{ name }}{{ end }}')
  const entries = Object.entries({
    '/shop/web/a': { x: 1, y: 2 },
    '/shop/~layout': { order: { '/web/a': ['y', 'x'] } },
  }).map(([path, value]) => ({ path, content: { kind: 'value', value } }) as unknown as EntryView)
  const client: CountersignClient = {
    ...lone,
    list: (prefix) =>
      Promise.resolve({ value: entries.filter(({ path }) => path.startsWith(prefix)), revision }),
    get(wanted) {
      const value = entries.find(({ path }) => path === wanted)
      return value === undefined
        ? Promise.reject(new CountersignError('UNKNOWN_PATH', 'not set'))
        : Promise.resolve({ value, revision })
    },
  }
  await agent(client, '--once')
  t.equal(await read(), 'yx')
  await rm(at('a.conf'))
  await agent({ ...away, get: (...given) => client.get(...given) }, '--once')
  t.equal(await read(), 'yx')
})

await t.test('a file that would become empty is reported, and a warning comes once', async (t) => {
  const { agent, at, read } = await shop(t)
  await writeFile(at('a.template'), '{{ each /shop/none }}x{{ end }}{{ if /shop/a }}on{{ end }}')
  const { client, reports, until } = hearing(standing('on'))
  async function* watch(): AsyncGenerator<WatchEvent, void> {
    yield* [batchOf('yes'), batchOf(false)]
    await until(({ problem }) => problem !== undefined)
  }
  const { stderr } = await agent({ ...client, watch }, '--as', 'alice')
  t.equal(stderr.split('finds nothing').length, 2, stderr)
  t.match(stderr, /a\.conf would become empty/)
  t.match(reports.find(({ problem }) => problem)?.problem, { kind: 'refused', why: /empty/ })
  t.equal(await read(), 'on')
})
