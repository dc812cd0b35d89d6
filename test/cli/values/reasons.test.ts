// @integration
/** A reason is shown wherever its write is met again. */
import t from 'tap'
import { CountersignError } from '../../../src/base/errors.js'
import { exampleTeam } from '../example-team.js'

const { cs, carry, pass, client } = await exampleTeam(t)

await t.test('history has the reason of a change, and of its rollback', async (t) => {
  const id = await carry('propose --title Pool --set /prod/a=1 --reason', 'Queues\ngrow\u001b')
  await cs(`rollback ${id} --as bob --reason`, 'Too many connections')
  t.match((await cs('history /prod/a --json')).json.result['writes'], [
    { reason: 'bob: Too many connections' },
    { reason: 'Queues\ngrow\u001b' },
  ])
  for (const place of ['/prod/a', '/prod/']) {
    const { stdout } = await cs(`history ${place}`)
    t.match(stdout, 'reason: Queues grow\\u{1b}')
    t.match(stdout, 'bob: Too many connections')
  }
})

await t.test(
  'a reason that is forged or restricted is not shown, and history says so',
  async (t) => {
    const getChange = client.getChange.bind(client)
    t.teardown(() => Object.assign(client, { getChange }))
    const forged = (part: Uint8Array) =>
      Buffer.from(Buffer.from(part).toString().replace('Qu', 'Xx'))
    client.getChange = async (id) => {
      const { value, revision } = await getChange(id)
      const revisions = value.revisions.map((one) => ({
        ...one,
        detached: one.detached.map(forged),
      }))
      return { value: { ...value, revisions }, revision }
    }
    t.match((await cs('history /prod/a')).stdout, 'reason: (not available)')
    client.getChange = () => Promise.reject(new CountersignError('NOT_A_READER', 'No.'))
    t.match(await cs('history /prod/a'), { exit: 0, stdout: /reason: \(restricted\)/ })
  },
)

await t.test('a copy of a change comes with what was said against it', async (t) => {
  const id = await carry('propose --title Cache --set /prod/cache=1')
  await cs(`rollback ${id} --comment Stale`)
  t.match((await cs(`propose --like ${id}`)).stderr, /warning: .*rolled back.*Stale/)
  const copy = String((await cs(`propose --like ${id} --json`)).json.result['changeId'])
  await cs(`reject ${copy} --as bob --reason Never`)
  t.match((await cs(`propose --like ${copy}`)).stderr, /warning: .*rejected by bob.*Never/)
})

await t.test('a revoked digest that is asked for again', async (t) => {
  for (const [digit, ageMs] of [
    ['a', 1],
    ['b', 7_200_000],
  ] as const) {
    const image = `till@sha256:${digit.repeat(64)} --for prod/till`
    const gate = `gate ${image} --as pipeline --wait 0`
    const reason = `CVE-${digit}`
    await carry(gate)
    await pass(ageMs)
    const revoking = await carry(`deployments revoke ${image} --reason ${reason}`)
    t.match((await cs(gate)).stderr, reason, 'the job is told')
    t.match((await cs('deployments')).stderr, reason, 'the list has it')
    const { error } = (await cs(`${gate} --again ${revoking} --reason Fine --json`)).json
    const { result } = (await cs(`show ${String(error.details['changeId'])} --json`)).json
    t.match(result['rationale'], reason, 'the new change keeps it')
    t.match(
      JSON.stringify({ ...result, rationale: '' }),
      reason,
      'approvers get it from the node too',
    )
  }
})

await t.test('a promotion keeps the reason, unless fewer people may read it', async (t) => {
  const need = [{ count: 2, group: 'operators' }]
  const rules = [
    { id: 'staging', paths: ['/staging/**'], propose: { groups: ['operators'] }, need },
    {
      id: 'shop',
      paths: ['/prod/shop/**'],
      promote: { from: '/staging/shop/', to: '/prod/shop/', stood: '1m' },
    },
  ]
  await carry(
    `propose --title Rules --set /sys/policies/shop=${JSON.stringify({ format: 1, rules })}`,
  )
  const id = await carry('propose --title Pool --set /staging/shop/a=1 --reason Queues')
  const promoted = async (line: string) => {
    const { changeId } = (await cs(`${line} --json`)).json.result
    return (await cs(`show ${String(changeId)} --json`)).json.result['rationale']
  }
  const link = `Promotes change ${id}`
  for (const given of [id, '/prod/shop/', '/prod/shop/a']) {
    t.equal(await promoted(`propose --promote ${given}`), `${link}: Pool\nQueues`, given)
  }
  const own = (await cs('propose --promote /prod/shop/ --reason Mine --json')).json.result
  const revise = `revise ${String(own['changeId'])} --promote /prod/shop/ --set /prod/b=1`
  t.equal(
    await promoted(revise),
    `Mine\n${link}: Pool\nQueues`,
    'a revision loses and repeats nothing',
  )
  await carry(
    'propose --title Hide --set /sys/readers/a={"paths":["/staging/**"],"people":["alice"],"groups":[]}',
  )
  for (const given of [id, '/prod/shop/'])
    t.equal(await promoted(`propose --promote ${given}`), link)
})

await t.test('a frozen change has the reason of the freeze', async (t) => {
  await carry('freeze add /prod/ --for 12h --reason', 'Black Friday')
  const id = await carry('propose --title Late --set /prod/c=1')
  t.match((await cs(`show ${id}`)).stdout, 'Black Friday')
})
