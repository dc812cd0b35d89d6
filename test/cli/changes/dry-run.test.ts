// @integration
import { hash } from 'node:crypto'
import { once } from 'node:events'
import { createServer, type AddressInfo } from 'node:net'
import { readdirSync, readFileSync, statSync } from 'node:fs'
import path from 'node:path'
import { Command } from 'commander'
import t from 'tap'
import { CountersignError } from '../../../src/base/errors.js'
import { commandGroups, type CommandRows } from '../../../src/cli/command-table.js'
import { takesDryRun } from '../../../src/cli/dry-run.js'
import type { CliEnvironment } from '../../../src/cli/environment.js'
import { createSession } from '../../../src/cli/session.js'
import { pae, payloadType, previewBytes } from '../../../src/core/signing/index.js'
import type { ServiceDetail } from '../../../src/domain/queries/index.js'
import { sharingTeam } from '../sharing-team.js'
import { run, type Ran } from '../terminal.js'

interface Row {
  readonly summary: string
  readonly command: Command
}

async function rowsOf(rows: CommandRows, before = ''): Promise<[string, Row][]> {
  const all: [string, Row][] = []
  for (const [word, { summary, load, commands = {} }] of Object.entries(rows)) {
    const command = new Command(word)
    const module = await load?.()
    module?.define(command, () => {
      throw new Error('Nothing runs here.')
    })
    if (module !== undefined) all.push([before + word, { summary, command }])
    all.push(...(await rowsOf(commands, `${before}${word} `)))
  }
  return all
}

const table = new Map((await Promise.all(commandGroups.map((one) => rowsOf(one.commands)))).flat())
const proposing = [...table].flatMap(([name, { command }]) => (takesDryRun(command) ? name : []))

const team = await sharingTeam(t)
const workingDirectory = t.testdirName
const { cs, carry, write } = team
const shop = { name: 'shop', cells: [{ record: 'shop', states: {} }] } as unknown as ServiceDetail
const client = { ...team.client, getService: () => Promise.resolve({ value: shop, revision: 0 }) }
// `node move` looks for a certificate at the new address.
const moved = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1')
await once(moved, 'listening')
moved.unref()
const movedTo = `127.0.0.1:${(moved.address() as AddressInfo).port}:1:2`
await team.addServices(['shop'])
const active = await carry('propose --set /prod/shop/a=1 --title One')
const open = String(
  (await cs('propose --set /prod/b=1 --title Two --json')).json.result['changeId'],
)
await cs('key new erin')
await cs('key new bob --out bob2.key.pem')
await cs('key new bot')
await carry('person add bot --kind agent --sponsor alice --scope /prod/**')
await cs('key new idle')
await carry('person add idle --kind agent --sponsor alice --scope /prod/**')
await carry('person suspend idle')
const digest = (byte: string): string => `sha256:${byte.repeat(32)}`
await carry(`gate app@${digest('cd')} --for prod/till --wait 0`)
await carry('freeze add /prod/frozen/ --name launch --for 2h --reason Launch')
write('shop.env', 'NAME=1\n')

const variables = {
  COUNTERSIGN_AS: 'alice',
  XDG_CONFIG_HOME: path.join(workingDirectory, 'config'),
  XDG_STATE_HOME: path.join(workingDirectory, 'state'),
}

function everything(): string {
  const names = readdirSync(workingDirectory, { recursive: true, encoding: 'utf8' }).sort()
  const files = names.map((name) => {
    const file = path.join(workingDirectory, name)
    return `${name} ${statSync(file).isFile() ? hash('sha256', readFileSync(file)) : ''}`
  })
  return [...files, client.machine.status().appliedIndex].join('\n')
}

async function dry(line: string): Promise<Ran> {
  const before = everything()
  const argv = [...line.split(' '), '--dry-run', '--yes']
  const ran = await run(argv, { workingDirectory, client, environment: variables })
  t.equal(everything(), before, `${line} leaves the files and the log as they are`)
  return ran
}

/** The rest of a command line, what it prints, and its exit code. */
const cases: Readonly<Record<string, readonly (readonly [string, RegExp, number?])[]>> = {
  propose: [
    ['--set /prod/c=1 --title Three --wait 1m', /\+ \/prod\/c\n[^]*rule .*: 2 /],
    ['--set /prod/eu/c=1 --title Three --then /prod/us/', /second change .* \/prod\/us\//],
    ['--set /prod/shop/flags/x=true --title X --allow operators', /: X\n[^]*Add the kill switch/],
  ],
  revise: [[`${open} --set /prod/b=2`, /revision 2/]],
  rollback: [
    [`${active} --propose`, /Roll back change/],
    [active, /The rollback sets/],
  ],
  redact: [[`${active} --reason Secret --not-secret /prod/`, /1 further change would follow/]],
  allow: [['scale --by operators --set /prod/shop/a=2..20', /\/sys\/standing\/scale/]],
  'freeze add': [['/prod/ --for 2h --reason Launch', /\/sys\/freezes\//]],
  'freeze lift': [['launch', /- \/sys\/freezes\/launch/]],
  import: [['shop.env --below /prod/till/ --wait 1m', /till\/NAME/]],
  'services retire': [['shop', /Retire shop/]],
  'services rename': [['shop store --identity shop.identity', /Rename shop to store/]],
  'sealed key': [['shop', /--dry-run need --fingerprint/, 2]],
  'sealed reseal': [['--identity shop.identity', /none is sealed/]],
  mcp: [['--read-only', /serving/]],
  gate: [
    [`app@${digest('ab')} --for prod/shop`, /needs an approval/, 15],
    [`app@${digest('cd')} --for prod/till --trust-one-node`, /writes no receipt/, 15],
  ],
  'deployments revoke': [[`${digest('cd')} --for prod/till --reason Leak`, /- \/deployments\//]],
  invite: [
    ['frank --group operators', /would invite the new person frank/],
    ['shop --reads /prod/shop/ --reads /prod/shared/', /\/prod\/shared\//],
  ],
  'person add': [['erin --group operators', /Add erin/]],
  'person remove': [['bot', /Person bot/]],
  'person groups': [['bob --create owners', /owners/]],
  'person rename': [['bob Robert', /Robert/]],
  'person suspend': [['bot', /suspended/]],
  'person resume': [['idle', /Person idle/]],
  'person sponsor': [['bot carol', /carol/]],
  'key add': [['bob --key-file bob2.key.pem', /of bob/]],
  'key replace': [['bob --key-file bob2.key.pem', /bob/]],
  'key revoke': [['bot', /revoked/]],
  'node add': [
    ['node-4 --peer 127.0.0.1:7104', /Add the node node-4/],
    ['node-4', /would invite/],
  ],
  'node replace': [['node-3 --with node-4 --peer 127.0.0.1:7104', /keys of node-4 would be/]],
  'node move': [[`node-3 --to ${movedTo}`, /Move the node node-3/]],
  'node remove': [['node-3', /Remove the node node-3/]],
  // These need real nodes to get further. A test of federation has a dry run of the courier.
  'clock set-back': [['', /NO_QUORUM/, 8]],
  federate: [['', /is not the folder of a courier/, 2]],
  'federation follow': [
    ['eu --carry /prod/shop/ --after 1h', /does not have the files of that cluster/, 2],
  ],
}

await t.test('each command that proposes is tried here', async (t) => {
  t.strictSame(Object.keys(cases).sort(), proposing.toSorted())
  for (const [name, { summary }] of table)
    if (summary.startsWith('propose ')) t.ok(proposing.includes(name), name)
})

for (const [name, lines] of Object.entries(cases)) {
  for (const [rest, printed, code = 0] of lines) {
    const { exit, stdout, stderr } = await dry(`${name} ${rest}`.trim())
    t.match({ exit, text: stderr + stdout }, { exit: code, text: printed }, `${name} ${rest}`)
  }
}

await t.test('the JSON has each change, and no id', async (t) => {
  const { result } = (await dry('propose --set /prod/c=1 --title Three --json')).json
  const diff = [{ path: '/prod/c', after: { value: 1 } }]
  t.match(result, { dryRun: true, changes: [{ title: 'Three', diff, rules: [Object] }] })
  t.notMatch(JSON.stringify(result), 'changeId')
})

await t.test('a dry run fails as the command would, and if nothing was checked', async (t) => {
  const line = 'propose --set /nowhere/c=1 --title Three --json'
  const real = await cs(line)
  t.match(await dry(line), { exit: real.exit, json: { error: { code: real.json.error.code } } })
  const silent = {
    ...client,
    preview: () => Promise.reject(new CountersignError('BUSY', 'Not now.')),
  }
  const argv = 'propose --set /prod/c=1 --title Three --dry-run --json --as alice'.split(' ')
  const ran = await run(argv, { workingDirectory, client: silent })
  t.equal(ran.json.error.code, 'BUSY')
})

await t.test('the key obeys the table, whatever the code of a command does', async (t) => {
  const sink = { write: () => undefined, isTerminal: false, columns: 80 }
  const environment = { workingDirectory, variables, stdout: sink, stderr: sink }
  const message = (word: 'propose' | 'approve') => pae(payloadType(word), Buffer.from('{}'))
  const signerOf = async (command: Command, options: { readonly dryRun?: true }) => {
    const session = createSession(environment as unknown as CliEnvironment, command, { options })
    t.teardown(session.close)
    return (await session.signer()).signer
  }
  for (const [name, { command }] of table) {
    if (!proposing.includes(name)) {
      const signer = await signerOf(command, {})
      t.throws(() => signer.sign(message('propose')), /marked with `proposing`/, name)
      continue
    }
    const signer = await signerOf(command, { dryRun: true })
    for (const word of ['propose', 'approve'] as const)
      t.throws(() => signer.sign(message(word)), /dry run/, name)
    t.equal((await signer.sign(previewBytes(message('propose')))).length, 64)
  }
})
