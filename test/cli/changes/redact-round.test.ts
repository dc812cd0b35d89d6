// @integration
/** A pasted secret is replaced and redacted in one round of approvals, and the last auditor does not go unnoticed. */
import t from 'tap'
import { CountersignError } from '../../../src/base/errors.js'
import { minute } from '../../support/state-machine/harness.js'
import { exampleTeam } from '../example-team.js'
import { run } from '../terminal.js'

const { cs, typed, carry, write, pass, client } = await exampleTeam(t, { certifies: true })
const workingDirectory = t.testdirName
const operators = (count: number) => [{ count, group: 'operators' }]
const rule = {
  id: 'staged',
  paths: ['/prod/**'],
  propose: { groups: ['operators'] },
  need: operators(2),
  stages: [
    { share: 10, bake: '5m' },
    { share: 100, bake: '5m' },
  ],
  bake: { for: '1h', overlap: 'allow' },
  rollback: { plan: 'inverse', by: operators(1) },
}
write('policy.json', JSON.stringify({ format: 1, rules: [rule] }))
write('secret', 'another')
await cs('sealed key shop --out shop.identity')
await carry('propose --title Key --set-file /sys/services/shop=shop.service.json')
await carry('person groups carol --create auditors')
await carry('propose --title Rules --set-file /sys/policies/staged=policy.json')

const stateOf = async (id: string): Promise<string> => (await client.getChange(id)).value.state
const countChanges = async (): Promise<number> => (await client.listChanges()).value.length

async function finishStages(): Promise<void> {
  for (let tick = 0; tick < 4; tick += 1) await pass(5 * minute)
}

async function paste(folder: string): Promise<string> {
  const id = await carry(`propose --title Oops --set ${folder}/word=pasted --set ${folder}/port=25`)
  await finishStages()
  return id
}

/** Returns the ids in the command that `redact` prints for the approvers. */
async function redact(id: string, folder: string): Promise<readonly string[]> {
  const replacing = `--seal ${folder}/word=secret --for shop --not-secret ${folder}/port`
  const { stderr, stdout } = await cs(`redact ${id} --reason Pasted ${replacing}`)
  if (!stderr.includes('review all in one step')) throw new Error(stderr)
  return stdout.match(/(?<=^change )\w{32}/gm) ?? []
}

await t.test('each approver answers once, and the redaction waits for the stages', async (t) => {
  const parts = await redact(await paste('/prod/shop'), '/prod/shop')
  for (const person of ['bob', 'carol']) {
    const { asked, exit } = await typed(`approve ${parts.join(' ')} --as ${person}`, ['y'])
    t.same([asked.length, exit], [1, 0], person)
  }
  t.same(await Promise.all(parts.map(stateOf)), ['ACTIVE', 'ACTIVE', 'APPROVED'])
  const { blocked } = (await client.getChange(parts[2] ?? '')).value.explanation
  t.same(
    blocked.map(({ code }) => code),
    ['DEP_NOT_READY'],
    'nobody is told to write the values again',
  )
  await finishStages()
  t.equal(await stateOf(parts[2] ?? ''), 'ACTIVE')
  t.match((await client.get('/prod/shop/word')).value.content, { kind: 'sealed' })
  t.match((await client.get('/prod/shop/port')).value.content, { value: 25 })
  t.not((await cs(`rollback ${parts[0] ?? ''}`)).exit, 0, 'nothing brings the secret back')
})

await t.test('if the replacement is aborted, the value stays available', async (t) => {
  const parts = await redact(await paste('/prod/mail'), '/prod/mail')
  for (const person of ['bob', 'carol']) await cs(`approve ${parts.join(' ')} --as ${person}`)
  t.equal((await cs(`rollback ${parts[0] ?? ''}`)).exit, 0)
  await finishStages()
  t.not(await stateOf(parts[2] ?? ''), 'ACTIVE')
  t.match((await client.get('/prod/mail/word')).value.content, { value: 'pasted' })
})

await t.test('the redaction needs approvals of its own', async (t) => {
  const parts = await redact(await paste('/prod/blog'), '/prod/blog')
  for (const person of ['bob', 'carol'])
    await cs(`approve ${parts.slice(0, 2).join(' ')} --as ${person}`)
  await finishStages()
  t.same(await Promise.all(parts.map(stateOf)), ['ACTIVE', 'ACTIVE', 'OPEN'])
})

await t.test('nothing is proposed while the secret would stay', async (t) => {
  const id = await paste('/prod/cart')
  const before = await countChanges()
  for (const [options, error] of [
    ['--set /prod/cart/wrod=new --not-secret /prod/cart/port', /cart\/word are still in use/],
    [
      '--set /prod/cart/word=pasted --not-secret /prod/cart/port',
      /is the one that is to be hidden/,
    ],
    ['--set /prod/cart/word=new --for 2h', /--for names a service/],
  ] as const)
    t.match((await cs(`redact ${id} --reason Pasted ${options}`)).stderr, error)
  t.equal(await countChanges(), before)
})

await t.test('an approver is warned of the loss of the last auditor', async (t) => {
  const { result } = (await cs('person groups carol --leave auditors --json')).json
  const { stderr } = await typed(`approve ${String(result['changeId'])} --as bob`, ['n'])
  t.match(stderr, /takes away the last auditor: carol\. Then no person/)
})

await t.test('an author whose answer is lost learns which change to look for', async (t) => {
  const propose: typeof client.propose = async (message) => {
    await client.propose(message)
    throw new CountersignError('UNKNOWN_OUTCOME', 'No answer came.')
  }
  const { stderr } = await run(
    'propose --title Lost --set /prod/lost=1 --as alice --yes'.split(' '),
    {
      workingDirectory,
      client: { ...client, propose },
    },
  )
  const [last] = (await client.listChanges({ limit: 1 })).value
  t.match(stderr, `countersign show ${last?.changeId.slice(0, 8) ?? '?'}`)
})
