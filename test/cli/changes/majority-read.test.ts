// @integration
/** One node of three answers from the past or leaves something out, and it is the one that the command talks to. */
import { writeFile } from 'node:fs/promises'
import path from 'node:path'
import t from 'tap'
import { CountersignError } from '../../../src/base/errors.js'
import {
  generateIdentity,
  openSealed,
  type CountersignClient,
} from '../../../src/client/api/index.js'
import type { EntryView } from '../../../src/domain/queries/index.js'
import { loneMachine } from '../lone-machine.js'
import { run, type Ran } from '../terminal.js'

const workingDirectory = t.testdir({ 'shop.env': 'DB_PASSWORD=hunter2hunter2\n', token: 'hunter2' })
await run(['init', '--example', '--dir', 'c'], { workingDirectory })
const down = await loneMachine(path.join(workingDirectory, 'c'))
type Status = Awaited<ReturnType<CountersignClient['status']>>
const statusOf = (ready: boolean) => () =>
  Promise.resolve({ ready, lastIndex: 1, appliedIndex: 1 } as Status)
const honest: CountersignClient = { ...down, status: statusOf(true) }
const silent: CountersignClient = {
  ...down,
  status: (_address, options) =>
    new Promise((_resolve, reject) => {
      options?.signal?.addEventListener('abort', () =>
        reject(new CountersignError('UNREACHABLE', 'silent')),
      )
    }),
}

/** A node that has this entry at the path, or none. */
function claiming(at: string, entry?: EntryView): CountersignClient {
  return {
    ...honest,
    async get(asked, options) {
      if (asked !== at) return honest.get(asked, options)
      if (entry === undefined) throw new CountersignError('UNKNOWN_PATH', 'Nothing is set.')
      return { value: entry, revision: entry.modRevision }
    },
    async list(prefix, options) {
      const { value, revision } = await honest.list(prefix, options)
      return { value: value.flatMap((one) => (one.path === at ? (entry ?? []) : one)), revision }
    },
  }
}

function cs(
  words: readonly string[],
  nodes: readonly CountersignClient[] = [honest],
): Promise<Ran> {
  const clients = new Map(nodes.map((node, at) => [`127.0.0.1:${at + 1}`, node]))
  const addresses = [...clients.keys()].map((address) => `--address=${address}`)
  return run([...words, ...addresses, '--dir=c', '--yes'], { workingDirectory, clients })
}

const proposal = ['propose', '--as=alice', '--title=t']

async function carry(words: readonly string[], nodes?: readonly CountersignClient[]): Promise<Ran> {
  const ran = await cs([...proposal, ...words], nodes)
  const id = / ([0-9a-f]{32}) /.exec(ran.stdout)?.[1]
  if (id === undefined) throw new Error(ran.stderr)
  for (const by of ['bob', 'carol']) await cs(['approve', id, '--as', by])
  return ran
}

async function write(at: string, value: object): Promise<EntryView> {
  await writeFile(path.join(workingDirectory, 'value.json'), JSON.stringify(value))
  await carry(['--set-file', `${at}=value.json`])
  return (await honest.get(at)).value
}

const stolen = await generateIdentity()
const current = await generateIdentity()
const service = { name: 'shop', reads: [], calls: [] }
const old = await write('/sys/services/shop', { ...service, recipient: stolen.recipient })
await write('/sys/services/shop', { ...service, recipient: current.recipient })
const outdated = claiming(old.path, old)
const sealing = (name: string): string[] => ['--seal', `/prod/keys/${name}=token`, '--for=shop']

await t.test('a secret is sealed for the current key, whatever one node does', async (t) => {
  const rows = {
    outdated: [outdated, honest, honest],
    down: [honest, down, honest],
    silent: [honest, silent, honest],
  }
  for (const [name, nodes] of Object.entries(rows)) {
    await carry(sealing(name), nodes)
    const { path: at, content } = (await honest.get(`/prod/keys/${name}`)).value
    const opened = content.kind === 'sealed' ? await openSealed(at, content, current.secret) : []
    t.equal(Buffer.from(opened).toString(), 'hunter2', name)
  }
})

await t.test('without a majority, nothing is sealed', async (t) => {
  const cutOff = { ...outdated, status: statusOf(false) }
  for (const third of [down, cutOff])
    t.match(
      (await cs([...proposal, ...sealing('a')], [outdated, honest, third])).stderr,
      'NO_QUORUM',
    )
  t.match(
    (await cs([...proposal, ...sealing('a')], [outdated, down, down])).stderr,
    /NO_QUORUM.*Nothing was sealed/s,
  )
})

await t.test('one node cannot hide from import that a service reads the prefix', async (t) => {
  const person = {
    id: 'shop',
    displayName: 'shop',
    kind: 'service',
    status: 'active',
    scope: ['/prod/shop/**'],
  }
  const hiding = claiming((await write('/sys/people/shop', person)).path)
  const words = ['import', 'shop.env', '--below=/prod/shop/', '--as=alice', '--dry-run']
  const said = ({ stdout, stderr }: Ran): string => stdout + stderr
  t.notMatch(said(await cs(words, [hiding])), 'sealed for shop')
  t.match(said(await cs(words, [hiding, honest, honest])), 'sealed for shop')
})

await t.test('one node cannot hide a layout from an approver', async (t) => {
  const hiding = claiming((await write('/prod/geo/~layout', { bare: ['/land'] })).path)
  const { json } = await cs([...proposal, '--set', '/prod/geo/land="no"', '--json'])
  const approve = ['approve', json.result['changeId'] as string]
  t.notMatch((await cs([...approve, '--as=bob'], [hiding])).stderr, 'Files get these')
  t.match(
    (await cs([...approve, '--as=carol'], [hiding, honest, honest])).stderr,
    'Files get these strings without',
  )
})
