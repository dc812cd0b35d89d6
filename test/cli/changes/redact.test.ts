// @integration
/** What `redact` asks and names, and what an auditor's folder and a mirror show afterwards. */
import { chmod, mkdir, readdir, readFile, stat, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import t from 'tap'
import { serveCluster } from '../../server/api/access/served-cluster.js'
import { run, type Ran } from '../terminal.js'

const operators = (count: number) => [{ count, group: 'operators' }]
const undo = {
  id: 'undo',
  paths: ['/prod/**'],
  propose: { groups: ['operators'] },
  need: operators(2),
  bake: { for: '1h', overlap: 'allow' },
  rollback: { plan: 'inverse', by: operators(1) },
}
const workingDirectory = t.testdir({ 'policy.json': JSON.stringify({ format: 1, rules: [undo] }) })
const { client, tried, countersign, propose, carry, startEdge } =
  await serveCluster(workingDirectory)
const inFolder = (...names: readonly string[]): string => path.join(workingDirectory, ...names)
const typed = (line: string, answers?: readonly string[]): Promise<Ran> =>
  run([...line.split(' '), '--timeout=2m'], { workingDirectory, ...(answers && { answers }) })
const redacting = (id: string): string => `redact ${id} --reason=Pasted --as=alice`
const set = (...values: readonly string[]): readonly string[] => [
  'propose',
  '--title=Edit',
  ...values.map((one) => `--set=/prod/${one}`),
]
const countChanges = async (): Promise<number> => (await client.listChanges()).value.length

await carry('propose', '--title=Rules', '--set-file=/sys/policies/prod=policy.json')

await t.test('without the group auditors, it says that nobody could read it', async (t) => {
  const id = await propose(...set('early=1'))
  await countersign('withdraw', id, '--as=alice')
  t.match(
    (await typed(redacting(id), ['n'])).stderr,
    /auditors does not exist, so nobody .* export evidence.*person groups PERSON --create auditors/,
  )
})

await carry('person', 'groups', 'carol', '--create=auditors')
await typed('audit monitor --once --mirror=older')
await typed('audit export --evidence=open --with-proof --since=2020-01-01')

const withModes = { skip: process.platform === 'win32' && 'Windows has no modes' }
const modeOf = async (...names: readonly string[]): Promise<number> =>
  (await stat(inFolder(...names))).mode & 0o777

let marks = 0

/** Runs an edge until it has caught up. */
async function runEdge(name: string): Promise<void> {
  const mark = `marks/m${++marks}`
  await carry(...set(`${mark}=1`))
  const stop = new AbortController()
  let output = ''
  const ran = run(['edge', `--data=${name}`, '--http=127.0.0.1:0'], {
    workingDirectory,
    interrupt: stop.signal,
    reader: (text) => (output += text),
  })
  while (!output.includes('edge at')) await delay(20)
  const url = /edge at (\S+)\/config/.exec(output)?.[1] ?? ''
  while (!(await fetch(`${url}/config/prod/${mark}`)).ok) await delay(50)
  stop.abort()
  await ran
}

await t.test('--yes does not copy a value that is still in use', async (t) => {
  const id = await carry(...set('mail/to=jane-at-home', 'mail/port=25'))
  const before = await countChanges()
  for (const more of ['', ' --not-secret=/prod/mail/port'])
    t.match((await typed(`${redacting(id)} --yes${more}`)).stderr, /mail\/to are still in use/)
  t.match((await typed(redacting(id), ['n'])).asked, [/stay readable/])
  t.equal(await countChanges(), before)
  await carry(...set('mail/to=desk'))
  t.equal((await typed(`${redacting(id)} --yes --not-secret=/prod/mail/`)).exit, 0)
})

await t.test('an open change is refused before anything else', async (t) => {
  const { stderr } = await typed(`${redacting(await propose(...set('open=1')))} --yes`)
  t.match(stderr, /^error TRANSITION_NOT_ALLOWED.*still open.*countersign withdraw/s)
})

await t.test('it names every change with the same value', async (t) => {
  const withdrawn = await propose(...set('a/user=john-at-home'))
  await countersign('withdraw', withdrawn, '--as=alice')
  const rejected = await propose(...set('b/users=["root","john-at-home"]'))
  await countersign('reject', rejected, '--reason=No', '--as=bob')
  const revised = await propose(...set('a/user=john-at-home'))
  await countersign('revise', revised, '--set=/prod/c/other=1', '--as=alice')
  const active = await carry(...set('a/user=john-at-home'))
  const other = await propose(...set('a/user=somebody-else'))
  const { stderr } = await typed(`${redacting(withdrawn)} --yes`)
  for (const id of [rejected, revised, active])
    t.match(stderr, `countersign redact ${id.slice(0, 8)}`)
  t.notMatch(stderr, other.slice(0, 8))
})

await t.test('evidence hides a redacted change, which only a requested proof has', async (t) => {
  const pasted = await carry(
    'propose',
    '--set=/prod/d/note=canary',
    '--title=Canary',
    '--reason=canary',
  )
  await countersign('rollback', await carry(...set('d/note=undone')), '--as=alice')
  await carry(...set('d/note=replaced'))
  await client.receipt(await carry('redact', pasted, '--reason=Pasted'), { level: 'certified' })
  const listed = await typed('audit export --evidence=list --since=2020-01-01 --as=carol')
  t.match(listed.stdout, /Redacted changes: 1\.(?!.*proof\.jsonl)/)
  const names = await readdir(inFolder('list'))
  t.same(names.sort(), ['changes.csv', 'differences.csv', 'report.html'])
  for (const name of names) t.notMatch(await readFile(inFolder('list', name), 'utf8'), /canary/i)

  const { stdout } = await typed(
    'audit export --evidence=q1 --with-proof --since=2020-01-01 --as=carol',
  )
  t.match(stdout, /Redacted changes: 1\..*proof\.jsonl still has/s)
  for (const name of ['changes.csv', 'differences.csv', 'report.html']) {
    const text = await readFile(inFolder('q1', name), 'utf8')
    t.notMatch(text, /canary/i, name)
    t.match(text, /\(redacted\).*replaced/s, name)
  }
  t.equal((await tried('audit', 'verify', 'q1')).exit, 0)

  const [first = '', ...rest] = (await readFile(inFolder('q1', 'proof.jsonl'), 'utf8')).split('\n')
  const head = JSON.parse(first) as { readonly reasons: string[]; readonly redactions: string[] }
  t.notMatch(head.reasons.map((part) => Buffer.from(part, 'base64').toString()).join(), 'canary')
  const edited = JSON.stringify({ ...head, redactions: ['null'] })
  await writeFile(inFolder('q1', 'proof.jsonl'), [edited, ...rest].join('\n'))
  t.match((await tried('audit', 'verify', 'q1')).json.error, { code: 'PROOF_INVALID' })
})

await t.test('a mirror of a closed log is private, also an older one', withModes, async (t) => {
  for (const mirror of ['newer', 'older']) {
    t.equal((await typed(`audit monitor --once --mirror=${mirror} --as=carol`)).exit, 0)
    t.equal(await modeOf(mirror), 0o700, mirror)
  }
  await chmod(inFolder('older'), 0o755)
  await typed('audit monitor --once --mirror=older --as=carol')
  t.equal(await modeOf('older'), 0o700, 'even if there is nothing to fetch')
})

await t.test('evidence is private once the log is closed', withModes, async (t) => {
  await mkdir(inFolder('usual'))
  await writeFile(inFolder('usual', 'file'), '')
  t.equal(await modeOf('open'), await modeOf('usual'))
  t.equal(await modeOf('open', 'proof.jsonl'), await modeOf('usual', 'file'))
  t.equal(await modeOf('q1'), 0o700)
  await typed('audit export newer --evidence=usual --with-proof --since=2020-01-01 --as=carol')
  t.equal(await modeOf('usual'), await modeOf('open'), 'an existing folder keeps its mode')
  for (const folder of ['q1', 'usual'])
    for (const name of ['proof.jsonl', 'changes.csv', 'differences.csv', 'report.html'])
      t.equal(await modeOf(folder, name), 0o600, `${folder}/${name}`)
})

await t.test("an edge's folder is private, also an older one", withModes, async (t) => {
  await mkdir(inFolder('shared'))
  await chmod(inFolder('shared'), 0o755)
  for (const folder of ['edges/new', 'shared']) {
    await runEdge(folder)
    t.equal(await modeOf(folder), 0o700, folder)
  }
})

await t.test('the history at an edge takes no redacted change for a rollback', async (t) => {
  const { grpc } = await startEdge('history')
  // The edge must have seen the change before it is redacted.
  const read = async (): Promise<string> =>
    (await typed(`history /prod/e/note --local --address=${grpc}`)).stdout
  const pasted = await carry(...set('e/note=pasted'))
  await carry(...set('e/note=replaced'))
  while (!(await read()).includes('replaced')) await delay(50)
  await carry('redact', pasted, '--reason=Pasted')
  while ((await read()).includes('pasted')) await delay(50)
  t.notMatch(await read(), 'rolled back')
})
