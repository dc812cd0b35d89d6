// @integration
/** A kill switch outlives the keys that approved it, and does not expire unnoticed. */
import t, { type Test } from 'tap'
import { CountersignError } from '../../../src/base/errors.js'
import { run } from '../terminal.js'
import { shopTeam } from './shop-team.js'

const dayMs = 86_400_000
const approveLine = (text: string): string =>
  /one step: countersign (approve .*)/.exec(text)?.[1] ?? 'nothing'

/** Bob and Carol have approved all three, and Bob has suspended `debug`. */
async function withSwitches(t: Test) {
  const team = await shopTeam(t)
  await team.cs('key new --as dave')
  await team.carry('person add dave --group operators')
  await team.cs('key ack --as dave')
  await team.pass(1000)
  await team.carry('allow off --by alice --set /prod/shop/new_checkout=false')
  await team.carry('allow scale --by alice --set /prod/shop/replicas=2..20 --until 60d')
  await team.carry('allow debug --by alice --set /prod/shop/log_level=debug')
  await team.cs('allow debug --suspend --as bob --reason Unsafe')
  async function approve(line: string): Promise<void> {
    for (const person of ['bob', 'dave']) {
      t.match(await team.cs(`${line} --as ${person}`), { exit: 0 })
    }
  }
  return { ...team, approve }
}

const renewed = /debug: suspended by bob[^]*off: in force[^]*scale: in force/

for (const command of ['key revoke carol', 'person remove carol', 'person suspend carol']) {
  await t.test(`${command} brings its renewals along`, async (t) => {
    const { approve, cs, said } = await withSwitches(t)
    const { stdout, stderr } = await cs(command)
    const [, id = ''] = /^change (\w{8})\w+ +OPEN\n$/.exec(stdout) ?? []
    t.match(approveLine(stderr), new RegExp(`^approve \\w{8} \\w{8} ${id}$`))
    t.match(stderr, 'Ask others than carol')
    await approve(approveLine(stderr))
    t.match(await said(`show ${id}`), 'ACTIVE')
    t.match(await said('allow'), renewed)
    t.match(await said('propose --set /prod/shop/new_checkout=false'), 'ACTIVE')
  })
}

await t.test('a revocation does not wait for its renewals', async (t) => {
  const { approve, json, said } = await withSwitches(t)
  t.strictSame((await json('key revoke dave')).result['renewals'], [], 'he approved none')
  const { result } = await json('key revoke carol')
  t.match(result, { person: 'carol', renewals: [{ name: 'off' }, { name: 'scale' }] })
  await approve(`approve ${String(result['changeId'])}`)
  t.match(await said('allow off'), 'not valid')
  t.match(await said('inbox'), /off lacks approvals.* is open/)
})

await t.test('renewals that fail leave the revocation alone, and can follow', async (t) => {
  const { approve, client, json, said } = await withSwitches(t)
  const propose = client.propose.bind(client)
  let room = 1
  const limited: typeof propose = (...given) =>
    room-- > 0 ? propose(...given) : Promise.reject(new CountersignError('QUOTA_EXCEEDED', 'Full.'))
  Object.assign(client, { propose: limited })
  const { result } = await json('key revoke carol')
  t.match(result, { state: 'OPEN', renewals: [{ error: { code: 'QUOTA_EXCEEDED' } }] })
  await approve(`approve ${String(result['changeId'])}`)
  t.equal((await json('allow --renew')).error.code, 'QUOTA_EXCEEDED')
  room = Infinity
  for (const person of ['alice', 'bob']) {
    const inbox = await said(`inbox --as ${person}`)
    t.match(inbox, /countersign allow --renew[^]*off lacks approvals/)
    t.notMatch(inbox, 'Nothing waits')
  }
  const text = await said('allow --renew')
  t.match(text, 'countersign allow debug --renew')
  t.strictSame((await json('allow --renew')).result['renewals'], [], 'none is proposed twice')
  await approve(approveLine(text))
  t.match(await said('allow'), renewed)
})

await t.test('the author can decline the renewals', async (t) => {
  const { client, said } = await withSwitches(t)
  const ran = await run(['key', 'revoke', 'carol', '--as', 'alice'], {
    workingDirectory: t.testdirName,
    client,
    answers: ['y', 'n'],
  })
  t.match(ran, { exit: 0, stdout: 'OPEN', stderr: 'stays proposed' })
  t.notMatch(await said('changes --open'), 'Renew')
})

await t.test('only those that expire soon are renewed', async (t) => {
  const { approve, carry, json, pass, said } = await withSwitches(t)
  await carry('allow debug --remove')
  await carry('allow brief --by alice --set /prod/shop/region=us --until 2d')
  t.match(await said('inbox'), 'Nothing waits')
  await carry('allow brief --remove')
  for (let day = 0; day < 25; day++) await pass(dayMs)
  const now = Date.now.bind(Date)
  t.capture(Date, 'now', () => now() + 25 * dayMs)
  t.match(await said('inbox'), /countersign allow --renew[^]*off expires in/)
  t.equal((await json('allow --renew --per-day 9')).ok, false, 'new terms need a name')
  const line = approveLine(await said('allow --renew'))
  t.match(line, /^approve \w{8}$/)
  await approve(line)
  t.match(await said('inbox'), 'Nothing waits')
})

for (const [option, sponsor] of [
  ['', 'alice'],
  [' --sponsor dave', 'dave'],
] as const) {
  await t.test(`the removal of a sponsor hands the agent over to ${sponsor}`, async (t) => {
    const { approve, carry, cs, json, said } = await withSwitches(t)
    await carry('person sponsor agent carol')
    for (const unfit of ['carol', 'agent', 'nobody'])
      t.equal((await json(`person remove carol --sponsor ${unfit}`)).ok, false)
    t.notMatch(await said('changes --open'), 'Remove')
    const { stdout, stderr } = await cs(`person remove carol${option}`)
    t.match(stdout, /^change \w+ +OPEN\n$/)
    await approve(approveLine(stderr))
    t.match(await said('get /sys/people/carol'), 'removed')
    t.match(await said('get /sys/people/agent'), sponsor)
    t.match(
      await said('propose --as agent --model none --title Next --set /prod/shop/tag=2'),
      'OPEN',
    )
    t.match(await said('allow'), renewed)
  })
}

await t.test('a handover that is declined leaves the removal alone', async (t) => {
  const { carry, client, json, said } = await withSwitches(t)
  await carry('person sponsor agent dave')
  const ran = await run(['person', 'remove', 'dave', '--as', 'alice'], {
    workingDirectory: t.testdirName,
    client,
    answers: ['y', 'n'],
  })
  t.match(ran, { exit: 0, stdout: 'OPEN', stderr: /stays proposed.*person sponsor/ })
  t.match(await said('person remove dave --as dave'), 'agent will not be able to propose')
  t.notMatch(await said('changes --open'), 'answers for')
  const handover = { sponsor: 'alice', changeId: /^\w{32}$/ }
  t.match((await json('person remove dave')).result, { person: 'dave', handover })
})
