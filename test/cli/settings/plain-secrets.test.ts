// @integration
/** The command line under `secrets: sealed`, which the example cluster has for /prod/. */
import { writeFile } from 'node:fs/promises'
import path from 'node:path'
import t from 'tap'
import {
  generateIdentity,
  type CountersignClient,
  type SignedMessage,
} from '../../../src/client/api/index.js'
import { loneMachine, tick } from '../lone-machine.js'
import { run } from '../terminal.js'

const secret = 'Zk3-uW8p-r41Tq'
const workingDirectory = t.testdir({
  'shop.env': `PORT=80\nDB_PASSWORD=${secret}\n`,
  'odd.env': `PORT=80\nLICENCE=${secret}\n`,
})
await run(['init', '--example'], { workingDirectory })
const directory = path.join(workingDirectory, '.countersign')
const lone = await loneMachine(directory)

/** The bodies that reached the node, and the findings that its previews report. */
const node = { previewed: [] as string[], proposed: [] as string[], findings: [] as Finding[] }
type Finding = Readonly<Record<'ruleId' | 'severity' | 'path' | 'message' | 'advice', string>>
const textOf = ({ envelope }: SignedMessage): string => Buffer.from(envelope.body).toString()
const client: CountersignClient = {
  ...lone,
  propose(message) {
    node.proposed.push(textOf(message))
    return lone.propose(message)
  },
  async preview(message) {
    node.previewed.push(textOf(message))
    const { value, revision } = await lone.preview(message)
    const risk = { tier: 'high', scorePpm: 0, findings: node.findings }
    return { value: { ...value, risk }, revision }
  },
}
t.beforeEach(() => {
  Object.assign(node, { previewed: [], proposed: [], findings: [] })
})

const cs = (line: string, person = 'alice') =>
  run([...line.split(' '), '--as', person, '--yes'], { workingDirectory, client })
const write = (name: string, document: object) =>
  writeFile(path.join(workingDirectory, name), JSON.stringify(document))

async function activate(line: string): Promise<string> {
  const { json, stdout } = await cs(`${line} --title x --json`)
  if (!json.ok) throw new Error(stdout)
  const id = String(json.result['changeId'])
  for (const person of ['bob', 'carol']) await cs(`approve ${id}`, person)
  await tick(lone, directory)
  return id
}

async function setLabRule(fields: object): Promise<void> {
  const need = [{ count: 2, group: 'operators' }]
  const rule = { id: 'lab', paths: ['/lab/**'], propose: { groups: ['operators'] }, need }
  await write('lab.json', { format: 1, rules: [{ ...rule, ...fields }] })
  await activate('propose --set-file /sys/policies/lab=lab.json')
}

await setLabRule({})
await activate(`propose --set /lab/password=${secret} --not-secret /lab/password`)
await setLabRule({ secrets: 'sealed', notSecret: ['/lab/open/**'] })

await t.test('propose and import refuse, and send nothing', async (t) => {
  const at = '/prod/shop/DB_PASSWORD'
  const rollback = { plan: 'ops', ops: [{ action: 'put', path: at, value: secret }] }
  await write('plan.json', { title: 'x', set: { [at]: '${PASSWORD}' }, rollback })
  for (const line of [
    `propose --title x --set ${at}=${secret}`,
    'propose --file plan.json',
    'preview --file plan.json',
    'import shop.env --below /prod/shop/',
  ]) {
    const { exit, stdout, stderr } = await cs(line)
    t.equal(exit, 4, line)
    t.match(stderr, /SECRET_NOT_SEALED.*\/prod\/shop\/DB_PASSWORD/)
    t.notMatch(stdout + stderr, secret)
  }
  t.same([...node.previewed, ...node.proposed], [])
})

await t.test('preview and a dry run report the refusal, and send placeholders', async (t) => {
  const preview = await cs(`preview --set /prod/shop/DB_PASSWORD=${secret} --json`)
  t.match(preview.json.result, { verdict: 'refused', refusal: { code: 'SECRET_NOT_SEALED' } })
  const dry = await cs('import shop.env --below /prod/shop/ --dry-run')
  t.match(dry.stderr, /would be refused.*\/prod\/shop\/DB_PASSWORD/)
  t.match(node.previewed, [/<secret>/, /<secret>/])
  const texts = [preview.stdout, preview.stderr, dry.stdout, dry.stderr, ...node.previewed]
  t.notMatch(texts.join(), secret)
  t.same(node.proposed, [])
})

await t.test('the placeholders that were sent for secrets are no findings', async (t) => {
  const finding = { ruleId: 'content.placeholder', severity: 'medium', advice: '' }
  node.findings = [
    { ...finding, path: '/prod/shop/DB_PASSWORD', message: 'about the mask' },
    { ...finding, path: '/prod/shop/PORT', message: 'about the port' },
  ]
  for (const line of [
    'import shop.env --below /prod/shop/ --dry-run',
    `preview --set /prod/shop/DB_PASSWORD=${secret} --set /prod/shop/PORT=80`,
  ]) {
    const { stdout, stderr } = await cs(line)
    t.match(stdout + stderr, 'about the port', line)
    t.notMatch(stdout + stderr, 'about the mask', line)
  }
})

await t.test('a dry run suggests a rule only if none refuses the secrets', async (t) => {
  const refused = await cs('import shop.env --below /prod/shop/ --dry-run')
  t.match(refused.stdout + refused.stderr, 'countersign invite <service> --reads')
  t.notMatch(refused.stdout + refused.stderr, 'A rule can refuse')
  const open = await cs('import shop.env --below /lab/open/shop/ --dry-run')
  t.match(open.stdout + open.stderr, 'A rule can refuse')
})

await t.test('an import says how its changes are approved', async (t) => {
  const { stdout, stderr } = await cs('import shop.env --below /lab/open/told/')
  const [, id = ''] = /^change (\w{8})/m.exec(stdout) ?? []
  t.match(stderr, `countersign approve ${id}\n`)
})

await t.test('a rollback may bring back a secret that was active', async (t) => {
  const deletion = await activate('propose --delete /lab/password')
  t.equal((await cs(`propose --title x --set /lab/password=${secret}`)).exit, 4)
  await activate(`rollback ${deletion} --propose`)
  t.match((await lone.get('/lab/password')).value.content, { value: secret })
})

await t.test('import does not sign a secret that only the nodes recognise', async (t) => {
  const importInto = (below: string, more = '', ruleId = 'security.secret') => {
    const finding = { ruleId, severity: 'high', message: 'a secret', advice: 'Seal it.' }
    node.findings = [{ ...finding, path: `${below}LICENCE` }]
    return cs(`import odd.env --below ${below}${more}`)
  }
  const refused = await importInto('/lab/a/')
  t.equal(refused.exit, 4)
  t.match(refused.stderr, /SECRET_NOT_SEALED.*\/lab\/a\/LICENCE/)
  t.match((await importInto('/lab/a/', ' --dry-run')).stderr, /would be refused.*\/lab\/a\/LICENCE/)
  t.same(node.proposed, [])

  const { recipient } = await generateIdentity()
  await write('service.json', { name: 'shop', reads: [], calls: [], recipient })
  await activate('propose --set-file /sys/services/shop=service.json')
  t.equal((await importInto('/lab/a/', ' --seal-secrets shop')).exit, 0)
  t.match(node.proposed.at(-1), '/lab/a/LICENCE')
  t.notMatch(node.proposed.join(), secret)

  t.equal((await importInto('/lab/open/')).exit, 0, 'notSecret')
  t.equal((await importInto('/lab/b/', '', 'security.random-text')).exit, 0, 'a guess passes')
})

await t.test('an author marks a false alarm, and approvers see it', async (t) => {
  const at = '/prod/maps/api_key'
  const line = `propose --title x --set ${at}=public-1`
  t.match((await cs(line)).stderr, '--not-secret <path>')
  t.match((await cs(`${line} --not-secret api_key`)).stderr, 'names none of the values')
  t.equal((await cs(`${line} --not-secret ${at} --set /prod/password=${secret}`)).exit, 4)
  t.match((await cs(`preview --set ${at}=public-1 --not-secret ${at} --json`)).json.result, {
    verdict: 'accepted',
  })
  const id = String((await cs(`${line} --not-secret ${at} --json`)).json.result['changeId'])
  t.equal(
    (await cs(`revise ${id} --set ${at}=${secret}`)).exit,
    4,
    'another value needs a new mark',
  )
  t.equal((await cs(`revise ${id} --set ${at}=public-1 --set /prod/maps/zoom=3`)).exit, 0)
  t.equal((await cs(`revise ${id} --reason ${'long\n'.repeat(40)}`)).exit, 0)
  const { stderr } = await cs(`approve ${id}`, 'bob')
  t.match(stderr, `Not a secret: ${at}`)
  t.match(stderr, 'public-1')
})

await t.test('import neither refuses nor seals a marked value', async (t) => {
  const at = '/lab/maps/api_key'
  await write('maps.json', { api_key: 'public-1', password: secret })
  node.findings = [
    { ruleId: 'security.secret', severity: 'high', message: '', advice: '', path: at },
  ]
  const line = `import maps.json --below /lab/maps/ --not-secret ${at}`
  t.match((await cs(line)).stderr, 'plain text at /lab/maps/password.')
  t.equal((await cs(`${line} --seal-secrets shop`)).exit, 0)
  t.match(node.proposed.join(), 'public-1')
  t.notMatch(node.proposed.join(), secret)
})

await t.test('an abbreviated password that its author enters is refused', async (t) => {
  const set = `--set /lab/typed/MAIL_PW=${secret}`
  t.match(await cs(`propose --title x ${set}`), { exit: 4, stderr: /SECRET_NOT_SEALED/ })
  t.match((await cs(`preview ${set} --json`)).json.result, { verdict: 'refused' })
  const { json } = await cs('propose --title x --set /lab/typed/port=1 --json')
  t.equal((await cs(`revise ${String(json.result['changeId'])} ${set}`)).exit, 4)
  t.notMatch([...node.previewed, ...node.proposed].join(), secret)
  await activate(`propose ${set} --not-secret /lab/typed/MAIL_PW`)
  await write('typed.json', { MAIL_PW: secret })
  t.notMatch((await cs('drift typed.json --below /lab/typed/')).stderr, 'plain text')
})

await t.test(
  'an abbreviated password is not imported, and an active one warns until it is sealed',
  async (t) => {
    const place = 'mail.json --below /lab/mail/'
    const importWith = async (password: string, more = ''): Promise<string> => {
      await write('mail.json', { MAIL_PW: password })
      const { exit, stdout, stderr } = await cs(`import ${place}${more}`)
      t.equal(exit, 0)
      t.notMatch(stdout + stderr, password)
      const [, id = ''] = /^change (\w{8})/m.exec(stdout) ?? []
      for (const person of ['bob', 'carol']) await cs(`approve ${id}`, person)
      await tick(lone, directory)
      return stderr
    }
    await setLabRule({ notSecret: ['/lab/mail/**'] })
    t.match(await importWith('Alder7-fig'), 'would stay readable')
    await setLabRule({})
    await write('mail.json', { MAIL_PW: 'Birch8-fig' })
    t.match(await cs(`import ${place}`), { exit: 4, stderr: /SECRET_NOT_SEALED[^]*invite/ })
    await write('mail.json', { MAIL_PW: 'Alder7-fig' })
    node.proposed = []
    for (const command of ['import', 'drift', 'pull']) {
      const stderr = /stored in plain text.*MAIL_PW\n.*Rotate/
      t.match(await cs(`${command} ${place}`), { exit: 0, stderr }, command)
    }
    t.same(node.proposed, [])
    await importWith('Cedar9-fig', ' --seal-secrets shop')
    t.equal((await lone.get('/lab/mail/MAIL_PW')).value.content.kind, 'sealed')
    t.notMatch((await cs(`drift ${place}`)).stderr, 'plain text')
  },
)
