// @integration
/** What a signer is shown does not rest on a node's word about the old values. */
import { Readable } from 'node:stream'
import t, { type Test } from 'tap'
import { CountersignError } from '../../../src/base/errors.js'
import type { CountersignClient } from '../../../src/client/api/index.js'
import { messageDigest } from '../../../src/core/signing/index.js'
import type { EntryView } from '../../../src/domain/queries/views.js'
import { loneMachine } from '../lone-machine.js'
import { run, type Ran } from '../terminal.js'

const rules = `format: 1
rules:
  - id: break-glass
    kind: emergency
    paths: [/prod/**]
    propose: {groups: [operators]}
    need: [{count: 1, group: operators}]
    ttl: 2h
    ratify: {need: [{count: 2, group: operators}], within: 24h, else: inverse}
`
const workingDirectory = t.testdir({ 'rules.yaml': rules })
await run(['init', '--example', '--dir', 'c'], { workingDirectory })
const honest = await loneMachine(`${workingDirectory}/c`)

const cs = (line: string, lies: Partial<CountersignClient> = {}): Promise<Ran> =>
  run([...line.split(' '), '--dir', 'c'], { workingDirectory, client: { ...honest, ...lies } })

async function propose(line: string): Promise<string> {
  const { json } = await cs(`propose --as alice --title x --yes --json ${line}`)
  return String(json.result['changeId'])
}

async function activate(line: string): Promise<string> {
  const id = await propose(line)
  for (const by of ['bob', 'carol']) await cs(`approve ${id} --as ${by} --yes --json`)
  return id
}

const mail = (relay: string, workers: number): string =>
  JSON.stringify({
    relay,
    ...Object.fromEntries(['s', 't', 'u', 'v'].map((name) => [name, name.repeat(20)])),
    workers,
  })
const at = '/prod/mail'
const entryAt = async (path: string): Promise<EntryView> => (await honest.get(path)).value

await activate(`--set ${at}=${mail('elsewhere', 1)}`)
const earlier = await entryAt(at)
await activate(`--set ${at}=${mail('ours', 1)} --set /prod/copy=${mail('elsewhere', 1)}`)
const current = await entryAt(at)
const copy = await entryAt('/prod/copy')
const wanted = `--set ${at}=${mail('elsewhere', 2)}`
const id = await propose(wanted)

/** A node that says this of the path; undefined: that it has no value. */
function claiming(entry: EntryView | undefined): Partial<CountersignClient> {
  return {
    async get(path, options) {
      if (path !== at) return honest.get(path, options)
      if (entry === undefined) throw new CountersignError('UNKNOWN_PATH', 'Nothing is set.')
      return { value: entry, revision: entry.modRevision }
    },
  }
}

const noHistory = { history: () => Promise.resolve({ value: [], revision: 1 }) }

function isWhole(t: Test, { stdout, stderr }: Ran, what: string): void {
  const text = stdout + stderr
  t.match(text, /^ +\+ +"relay": "elsewhere"/m, what)
  t.match(text, /The old value is not verified, so the whole new value is shown: \w/, what)
  t.notMatch(text, /unchanged|^ {4}- /m, what)
}

await t.test('a verified old value gives a difference', async (t) => {
  const { stdout } = await cs(`diff ${id}`)
  t.match(stdout, /- +"relay": "ours"/)
  t.notMatch(stdout, /not verified/)
})

await t.test('an old value that is not proven hides nothing', async (t) => {
  const { modRevision } = current
  const same = { kind: 'value', value: JSON.parse(mail('elsewhere', 2)) as never } as const
  const lies: Readonly<Record<string, Partial<CountersignClient>>> = {
    'another value': claiming({ ...current, content: earlier.content }),
    'the new value': claiming({ ...current, content: same }),
    'a true value of an earlier revision': claiming({ ...earlier, modRevision }),
    'a true value of another path': claiming({ ...copy, path: at }),
    'a value of genesis': claiming({ ...current, content: earlier.content, changeId: '' }),
    'an earlier revision, and no history': { ...claiming(earlier), ...noHistory },
    'no value, and no history': { ...claiming(undefined), ...noHistory },
    'no receipt': { receipt: () => Promise.reject(new CountersignError('NOT_CERTIFIED', 'No.')) },
    'a broken receipt': { receipt: () => Promise.resolve(new Uint8Array(3)) },
  }
  for (const [lie, node] of Object.entries(lies)) isWhole(t, await cs(`diff ${id}`, node), lie)
  const node = claiming({ ...current, content: earlier.content })
  for (const line of [
    `show ${id}`,
    `preview ${wanted} --as alice`,
    `approve ${id} --as bob`,
    `propose ${wanted} --title x --as alice`,
  ]) {
    isWhole(t, await cs(line, node), line)
  }
  t.match((await cs(`diff ${id} --json`, node)).json.result, {
    diff: [{ unverified: /does not match/ }],
  })
})

await t.test('the signed base counts, whatever revision a node calls current', async (t) => {
  for (const node of [claiming(earlier), claiming(undefined)]) {
    t.match((await cs(`diff ${id}`, node)).stdout, /- +"relay": "ours"/)
  }
  const fresh = await propose('--set /prod/fresh=1')
  const get: CountersignClient['get'] = async (path, options) =>
    path === '/prod/fresh'
      ? { value: { ...current, path, content: { kind: 'value', value: 1 } }, revision: 1 }
      : honest.get(path, options)
  t.match((await cs(`diff ${fresh}`, { get })).stdout, /^\+ \/prod\/fresh\n +\+ 1\n/)
})

await t.test('a value that the node keeps back is no deletion, and is not approved', async (t) => {
  const large = await propose(`--set-string /prod/copy=${'x'.repeat(40_000)}`)
  const getChange: CountersignClient['getChange'] = async (...given) => {
    const { value, revision } = await honest.getChange(...given)
    const revisions = value.revisions.map((each) => ({ ...each, detached: [] }))
    return { value: { ...value, revisions }, revision }
  }
  t.match((await cs(`diff ${large}`, { getChange })).stdout, /^\? \/prod\/copy .*did not send/)
  const { json } = await cs(`approve ${large} --as bob --yes --json`, { getChange })
  t.equal(json.error.code, 'CONTENT_MISMATCH')
  t.same((await honest.getChange(large)).value.decisions, [])
})

await t.test('an earlier revision is the one that the latest names', async (t) => {
  const revised = await propose('--set /prod/twice=1')
  await cs(`revise ${revised} --as alice --set /prod/twice=2 --yes --json`)
  const { envelope } = honest.machine.reads.change(revised)!.revisions[0]!
  const body = Buffer.from(Buffer.from(envelope.body).toString().replace('"value":1', '"value":2'))
  const getChange: CountersignClient['getChange'] = async (...given) => {
    const { value, revision } = await honest.getChange(...given)
    const forged = {
      envelope: { ...envelope, body },
      contentDigest: messageDigest(envelope.type, body),
    }
    const revisions = value.revisions.map((each) =>
      each.revision === 1 ? { ...each, ...forged } : each,
    )
    return { value: { ...value, revisions }, revision }
  }
  t.match((await cs(`diff ${revised} --revision 1`)).stdout, /\+ 1\n/)
  const { json } = await cs(`diff ${revised} --revision 1 --json`, { getChange })
  t.match(json.error, { code: 'CONTENT_MISMATCH', details: { field: 'previousDigest' } })
})

await t.test('those who ratify an emergency see its verified difference', async (t) => {
  await activate('--set-file /sys/policies/break-glass=rules.yaml')
  const emergency = await propose(`${wanted} --emergency --reason down`)
  await cs(`approve ${emergency} --as bob --yes --json`)
  t.match(
    (await cs(`ratify ${emergency} --as carol`)).stderr,
    /What it wrote:[^]*- +"relay": "ours"/,
  )
  isWhole(t, await cs(`ratify ${emergency} --as carol`, noHistory), 'ratify')
})

await t.test(
  'a model gets no unverified old value, and is told of look-alike letters',
  async (t) => {
    const host = 'b\u0430nk.example'
    await activate('--set /prod/host="bank.example"')
    const change = await propose(`--set /prod/host="${host}"`)
    const explain = async (lies: Partial<CountersignClient> = {}) => {
      const messages = [
        { id: 1, method: 'initialize', params: { protocolVersion: '2025-11-25' } },
        { id: 2, method: 'tools/call', params: { name: 'explain_change', arguments: { change } } },
      ]
      const input = Readable.from(messages.map((one) => Buffer.from(`${JSON.stringify(one)}\n`)))
      const client = { ...honest, ...lies }
      const { stdout } = await run(['mcp', '--as', 'agent', '--dir', 'c'], {
        workingDirectory,
        client,
        input,
      })
      const { result } = JSON.parse(stdout.trim().split('\n').at(-1) ?? '') as {
        result: { content: [{ text: string }]; structuredContent: Record<string, unknown> }
      }
      return result
    }
    const { content, structuredContent } = await explain()
    t.same(structuredContent['diff'], [{ path: '/prod/host', before: 'bank.example', after: host }])
    t.match(structuredContent['misleadingText'], { count: 1, texts: ['"b\\u{430}nk.example"'] })
    t.match(content[0].text, '"after":"b\\u0430nk.example"')
    const doubted = await explain({ receipt: () => Promise.resolve(new Uint8Array(3)) })
    t.match(doubted.structuredContent['diff'], [{ after: host, unverified: /not verified/ }])
    t.notMatch(JSON.stringify(doubted.structuredContent['diff']), '"before"')

    for (const by of ['bob', 'carol']) await cs(`approve ${change} --as ${by} --yes --json`)
    t.equal(JSON.parse((await cs('get /prod/host')).stdout), host, 'a pipe still gets JSON')
  },
)
