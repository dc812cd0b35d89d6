// @integration
/** No command sends a secret in plain text, not even for a preview, and whatever the rules say. */
import path from 'node:path'
import t from 'tap'
import {
  generateIdentity,
  openSealedJson,
  type CountersignClient,
  type SignedMessage,
} from '../../../src/client/api/index.js'
import {
  password,
  randomHex,
  secretSettings,
  token,
  webhook,
} from '../../support/made-up-secrets.js'
import { person } from '../../support/state-machine/harness.js'
import { loneMachine, tick } from '../lone-machine.js'
import { run, type Ran } from '../terminal.js'

const { secret: identity, recipient } = await generateIdentity()
const need = [{ count: 2, group: 'operators' }]
const rule = { id: 'lab', paths: ['/lab/**'], propose: { groups: ['operators'] }, need }
const workingDirectory = t.testdir({
  'lab.json': JSON.stringify({ format: 1, rules: [{ ...rule, notSecret: ['/lab/open/**'] }] }),
  'shop.json': JSON.stringify({ name: 'shop', reads: ['/lab/shop'], calls: [], recipient }),
  'person.json': JSON.stringify(person('shop', { kind: 'service', scope: ['/lab/shop/**'] })),
  'alerts.env': `ALERTS=${webhook}\n`,
  'plain.env': 'PORT=80\n',
  'pod.json': JSON.stringify({ env: [{ name: 'BASIC_AUTH', value: `shop:${password}` }] }),
  'reason.txt': `It needs ${token}\n`,
  'change.json': JSON.stringify({ title: token, set: { '/lab/a': 1 } }),
})
await run(['init', '--example'], { workingDirectory })
const directory = path.join(workingDirectory, '.countersign')
const lone = await loneMachine(directory)

/** All signed messages that have reached the node. */
let sent: string[] = []
const client: CountersignClient = { ...lone }
for (const call of ['propose', 'preview', 'decide', 'comment', 'withdraw', 'rollback'] as const) {
  Object.assign(client, {
    [call](message: SignedMessage) {
      sent.push(Buffer.concat([message.envelope.body, ...message.detached]).toString())
      return lone[call](message)
    },
  })
}
t.beforeEach(() => {
  sent = []
})

/** Each `%` in the line is replaced by one of the texts. */
function wordsOf(line: string, texts: readonly string[]): readonly string[] {
  const rest = [...texts]
  const words = line.split(' ').map((word) => word.replace('%', () => rest.shift() ?? ''))
  return words.includes('--as') ? words : [...words, '--as', 'alice']
}
const cs = (line: string, ...texts: readonly string[]): Promise<Ran> =>
  run([...wordsOf(line, texts), '--yes'], { workingDirectory, client })
const atTerminal = (line: string, text: string, answers: readonly string[]): Promise<Ran> =>
  run(wordsOf(line, [text]), { workingDirectory, client, answers })

function idIn({ stdout, stderr }: Ran): string {
  const id = /^change (\w{8})/m.exec(stdout)?.[1]
  if (id === undefined) throw new Error(stderr)
  return id
}

async function activate(ran: Ran): Promise<string> {
  for (const by of ['bob', 'carol']) await cs(`approve ${idIn(ran)} --as ${by}`)
  await tick(lone, directory)
  return idIn(ran)
}

await activate(await cs('propose --title x --set-file /sys/policies/lab=lab.json'))
await activate(
  await cs(
    'propose --title x --set-file /sys/services/shop=shop.json --set-file /sys/people/shop=person.json',
  ),
)
const open = idIn(await cs('propose --title x --set /lab/port=1'))

await t.test('a value is refused with and without a rule, and is not printed', async (t) => {
  for (const [name, value] of Object.entries(secretSettings)) {
    for (const at of [`/prod/shop/${name}`, `/lab/${name}`]) {
      const text = typeof value === 'string' ? value : JSON.stringify(value)
      const { exit, stdout, stderr } = await cs(`propose --title x --set ${at}=%`, text)
      t.equal(exit, 4, at)
      t.match(stderr, new RegExp(`SECRET_NOT_SEALED.*${at}[^]*--seal[^]*--not-secret`))
      t.notOk((stdout + stderr).includes(text))
    }
  }
  for (const line of [
    `revise ${open} --set /lab/ALERTS=%`,
    'import alerts.env --below /lab/none/',
    'allow alerts --set /lab/ALERTS=% --by alice',
  ])
    t.match(await cs(line, webhook), { exit: 4, stderr: /SECRET_NOT_SEALED/ }, line)
  t.same(sent, [])
})

await t.test('a preview and an import send no secret', async (t) => {
  t.match((await cs('preview --set /lab/ALERTS=% --json', webhook)).json.result, {
    verdict: 'refused',
  })
  t.match((await cs('import alerts.env --below /lab/none/ --dry-run')).stderr, 'would be refused')
  t.equal((await cs('import pod.json --below /lab/shop/pod/ --seal-secrets shop')).exit, 0)
  t.ok(sent.length >= 3)
  t.notOk([webhook, password].some((secret) => sent.join().includes(secret)))
})

await t.test('every text is refused, with the way to overrule that', async (t) => {
  for (const [line, name] of [
    ['propose --set /lab/a=1 --title %', 'title'],
    ['propose --set /lab/a=1 --reason %', 'reason'],
    ['propose --set /lab/a=1 --reason-file reason.txt', 'reason'],
    ['propose --file change.json', 'title'],
    ['preview --set /lab/a=1 --reason %', 'reason'],
    ['import plain.env --below /lab/b/ --reason %', 'reason'],
    ['freeze add /lab/ --for 1h --reason %', 'reason'],
    ['person remove carol --reason %', 'reason'],
    [`comment ${open} %`, 'comment'],
    [`approve ${open} --as bob --comment %`, 'comment'],
    [`reject ${open} --as bob --reason %`, 'reason'],
    [`withdraw ${open} --comment %`, 'comment'],
    [`rollback ${open} --reason %`, 'reason'],
    [`stage pause ${open} --comment %`, 'comment'],
  ] as const) {
    const { exit, stdout, stderr } = await cs(line, `Use ${token}`)
    t.equal(exit, 4, line)
    t.match(stderr, new RegExp(`SECRET_NOT_SEALED.*in the ${name}[^]*--not-secret ${name}`))
    t.notMatch(stdout + stderr, token)
  }
  t.same(sent, [])
  const asked = await atTerminal(`reject ${open} --as bob`, '', [token, 'n'])
  t.match(asked, { exit: 4, asked: [/Reason/, /false alarm/] })
  t.notMatch(sent.join(), token)
})

await t.test('the author can say that it is no secret, and copies then pass', async (t) => {
  const line = 'propose --title % --set /lab/hook=% --not-secret title --not-secret /lab/hook'
  const id = await activate(await cs(line, token, webhook))
  t.equal((await cs(`comment ${open} % --not-secret comment`, token)).exit, 0)
  t.equal(
    (await cs('import plain.env --below /lab/c/ --title % --not-secret title', token)).exit,
    0,
  )
  t.equal((await atTerminal(`comment ${open} %`, token, ['y', 'y'])).exit, 0)
  t.equal((await cs('propose --title x --set /lab/hook=% --set /lab/d=1', webhook)).exit, 0)
  const deletion = await activate(await cs('propose --title x --delete /lab/hook'))
  t.equal((await cs(`propose --like ${id}`)).exit, 0)
  t.equal((await cs(`rollback ${deletion} --propose`)).exit, 0)
})

await t.test('what a pipeline proposes passes, and so does what a rule exempts', async (t) => {
  const commit = randomHex(40)
  t.equal((await cs('propose --title % --set /lab/RELEASE=%', `Deploy ${commit}`, commit)).exit, 0)
  t.equal((await cs('propose --title x --set /lab/open/hook=%', webhook)).exit, 0)
})

await t.test('at a terminal, it offers to seal', async (t) => {
  const at = '/lab/shop/alerts'
  const line = `propose --title x --set ${at}=%`
  const value = { to: webhook }
  t.equal((await atTerminal(line, webhook, ['n', 'n'])).exit, 4)
  t.same(sent, [])
  const ran = await atTerminal(line, JSON.stringify(value), ['', 'y'])
  t.match(ran.asked[0], 'Seal it for shop?')
  await activate(ran)
  t.notOk([ran.stdout, ran.stderr, ...sent].join().includes(webhook))
  const { content } = (await lone.get(at)).value
  t.same(content.kind === 'sealed' && (await openSealedJson(at, content, identity)), value)
})

await t.test('at a terminal, a false alarm is marked for the approvers', async (t) => {
  const ran = await atTerminal(`revise ${open} --set /lab/ping=%`, webhook, ['y', 'y'])
  t.match(ran, { exit: 0, stderr: /countersign invite/ })
  t.match(sent.at(-1), 'Not a secret: /lab/ping')
})
