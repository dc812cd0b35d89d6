/** Steps and kill switches of flags, their words in reviews, and malformed flags. */
import t, { type Test } from 'tap'
import type { Json } from '../../../src/core/signing/index.js'
import {
  colours,
  customers,
  flagPath,
  keeper,
  onOff,
  rulesPath,
  share,
} from '../../domain/flags/examples.js'
import { shopTeam } from './shop-team.js'

const set = (value: Json, path = flagPath): string[] => [
  '--set',
  `${path}=${JSON.stringify(value)}`,
]

async function flagTeam(t: Test, first?: Json) {
  const team = await shopTeam(t)
  const { carry, pass, json, valueOf } = team
  async function settle(line: string, ...words: string[]): Promise<string> {
    const changeId = await carry(line, ...words)
    await pass(20 * 60_000)
    return changeId
  }
  if (first !== undefined) await settle('propose --title Flag', ...set(first))
  /** Returns what the path holds afterwards. */
  async function use(word: string, name = 'flags/checkout'): Promise<unknown> {
    const answer = await json(`propose --set ${flagPath}=${word}`)
    if (!answer.ok || answer.result['state'] !== 'ACTIVE')
      throw new Error(`${word}: ${JSON.stringify(answer)}`)
    return valueOf(name)
  }
  return { ...team, settle, use }
}

const allowSteps = `allow checkout --by developers --set ${flagPath}=0%,10%,50%,100%,off`

await t.test('steps and a kill switch are approved once, and used by one word', async (t) => {
  const { settle, said, use } = await flagTeam(t, onOff(customers('acme'), share(10)))
  const approval = await settle(allowSteps)
  for (const line of [`show ${approval}`, 'allow']) {
    const shown = (await said(line)).replace(/\s+/g, ' ')
    t.match(shown, `on for 0 %, 10 %, 50 % or 100 % of users, or set ${flagPath} to false`, line)
    t.match(shown, 'All else is as last approved, also after later changes of the flag', line)
    t.notMatch(shown, 'acme', line)
  }

  const step = await said(`propose --set ${flagPath}=50%`)
  t.match(step, 'Flag checkout: 10 % to 50 % of users.')
  t.match(step, `To switch back: countersign propose --set ${flagPath}=10%`)
  t.match(
    await said(`propose --set ${flagPath}=off`),
    `To switch back: countersign propose --set ${flagPath}=50%`,
  )
  t.same(await use('100%'), onOff(customers('acme'), share(100)))
  t.equal(await use('false'), false)
  t.match(
    await said(`history ${flagPath}`),
    /turns it off for all users; before, [^]*checkout: 10 % to 50 % of users\n/,
  )
})

await t.test('a kill switch skips the stages that the steps go through', async (t) => {
  const { settle, said, client, write, pass } = await flagTeam(t, onOff(share(10)))
  write(
    'staged.yaml',
    'format: 1\nrules:\n  - {id: shop, paths: [/prod/shop/**], stages: [{share: 10, bake: 5m}, {share: 100, bake: 5m}]}',
  )
  await settle('propose --title Stages --set-file /sys/policies/staged=staged.yaml')
  await settle(`allow steps --by developers --set ${flagPath}=50%,100% --stages`)
  await settle(`allow kill --by developers --set ${flagPath}=off`)
  t.match(await said(`propose --set ${flagPath}=50%`), /in stages, first to 10[^]*ACTIVE/)
  const killed = await said(`propose --set ${flagPath}=off`)
  t.match(killed, /pauses its rollout[^]*ACTIVE/)
  t.notMatch(killed, /in stages|is a string here/)
  await pass(20 * 60_000)
  t.match(await said(`propose --set ${flagPath}=100%`), /in stages, first to 10[^]*ACTIVE/)
  t.same((await client.get(flagPath, { reader: 'tree' })).value.content, {
    kind: 'value',
    value: onOff(share(100)),
  })
})

await t.test('a step is made again if its flag is written while it is composed', async (t) => {
  const { settle, client, said } = await flagTeam(t, onOff(share(10)))
  const get = client.get.bind(client)
  const old = await get(flagPath)
  await settle('propose --title Acme', ...set(onOff(customers('acme'), share(10))))
  const answers = [old]
  Object.assign(client, {
    get: (...asked: Parameters<typeof get>) =>
      Promise.resolve((asked[0] === flagPath ? answers.pop() : undefined) ?? get(...asked)),
  })
  t.match(
    await said(`propose --title More --set ${flagPath}=50%`),
    'Flag checkout: 10 % to 50 % of users.',
  )
  t.same(answers, [])
})

await t.test('a flag with texts is found again after its kill switch', async (t) => {
  const { settle, use, json } = await flagTeam(t, colours(share(10, 'red')))
  await settle(`allow checkout --by developers --set ${flagPath}=50%,grey,green`)
  t.equal(await use('grey'), '#888')
  t.equal(await use('green'), '#0f0')
  t.same(await use('50%'), colours(share(50, 'red')))
  t.match((await json(`allow other --by developers --set ${flagPath}=7`)).error, {
    code: 'INPUT_INVALID',
    message: /no variant of the flag/,
  })
})

await t.test('a boolean gets steps, and elsewhere a percentage stays a text', async (t) => {
  const { settle, use, valueOf, said } = await flagTeam(t, false)
  await settle(allowSteps)
  t.same(await use('10%'), onOff(share(10)))
  await settle(
    'propose --title Texts --set /prod/shop/new_checkout=50% --set /prod/shop/flags/zoom="50%"',
    '--set-string',
    `${flagPath}=50%`,
  )
  for (const name of ['new_checkout', 'flags/zoom', 'flags/checkout'])
    t.equal(await valueOf(name), '50%')
  for (const command of ['propose --title Typo', 'allow typo --by developers']) {
    const refusal = await said(`${command} --set /prod/shop/flags/other=5%`)
    t.match(refusal, /INPUT_INVALID.*holds no flag/s, command)
  }
})

await t.test('steps follow the rules of their flag, without a renewal', async (t) => {
  const { settle, said, use, json } = await flagTeam(t, onOff(customers('acme'), share(10)))
  await settle(allowSteps)
  const edited = set(onOff(customers('globex'), share(10)))
  t.notMatch(await said('preview', ...edited), /renew/)
  await settle('propose --title Globex', ...edited)
  t.same(await use('50%'), onOff(customers('globex'), share(50)))
  await use('off')
  t.match((await json('propose', ...set(onOff(customers('acme'), share(10))))).error, {
    code: 'NOT_COVERED',
  })
  t.same(await use('10%'), onOff(customers('globex'), share(10)))
})

await t.test('a step passes over a rule that keeps a place', async (t) => {
  const { settle, use } = await flagTeam(t, colours(keeper('green'), share(10, 'red')))
  await settle(`allow checkout --by developers --set ${flagPath}=0%,50%`)
  t.same(await use('0%'), colours(keeper('green'), share(0, 'red')))
  t.same(await use('50%'), colours(keeper('green'), share(50, 'red')))
})

await t.test('the kill switch of a rate keeps it a float, and a step brings it back', async (t) => {
  const rate = { variants: { on: 0.5, off: 0 }, otherwise: 'off' }
  const at = (percent: number): Json => ({ ...rate, rules: [customers('acme'), share(percent)] })
  const { settle, use } = await flagTeam(t, at(10))
  await settle(allowSteps)
  t.same(await use('off'), rate)
  t.same(await use('50%'), at(50))
  t.same(await use('0'), rate)
})

await t.test('a flag with 10,000 customers has steps', async (t) => {
  const many = customers(...Array.from({ length: 10_000 }, (_, at) => `customer-${at}`))
  const { settle, use, json, write } = await flagTeam(t)
  write('flag.json', JSON.stringify(onOff(many, share(10))))
  await settle(`propose --title Flag --set-file ${flagPath}=flag.json`)
  await settle(allowSteps)
  await use('off')
  t.equal(JSON.stringify(await use('50%')).length, JSON.stringify(onOff(many, share(50))).length)
  t.match(JSON.stringify(await json(`get --verified ${flagPath}`)), '"percent":50')
})

await t.test('rules that were rolled back beneath the kill switch stay away', async (t) => {
  const { settle, use, carry, said } = await flagTeam(t, onOff(share(10)))
  await settle(allowSteps)
  const edit = await carry(
    'propose --title Edit --set /prod/shop/replicas=5',
    ...set(onOff(customers('acme'), share(10))),
  )
  await use('100%')
  await use('off')
  t.match(await said(`rollback ${edit} --as bob`), 'ROLLED_BACK')
  t.same(await use('50%'), onOff(share(50)))
})

await t.test('a flag, its steps and its kill switch take one command and one round', async (t) => {
  const { said, use, json, settle, pass } = await flagTeam(t)
  const create = async (): Promise<void> => {
    const printed = await said(
      'propose --title Flag --allow developers',
      ...set(onOff(customers('acme'))),
    )
    const [, approve = ''] = /in one step: countersign (approve(?: \w+){3})\n/.exec(printed) ?? []
    for (const person of ['bob', 'carol']) await said(`${approve} --as ${person}`)
    await pass(20 * 60_000)
  }
  await create()
  t.same(await use('10%'), onOff(customers('acme'), share(10)))
  t.equal(await use('off'), false)
  t.match(await said('allow'), /prod-shop-checkout-kill[^]*prod-shop-checkout-steps/)
  t.match(
    await said('propose --title Edit --allow developers', ...set(onOff(share(1)))),
    'No switch was added',
  )

  t.match(
    (await said(`preview --delete ${flagPath}`)).replace(/\s+/g, ' '),
    /Deleting a flag ends its switches.*checkout-kill/,
  )
  await settle(`propose --title Done --delete ${flagPath}`)
  t.match((await json(`propose --set ${flagPath}=false`)).error, {
    message: /has ended for a flag that was deleted/,
  })
  await pass(29 * 86_400_000)
  t.match(await said('allow'), 'ended, because its flag was deleted')
  for (const line of ['allow', 'inbox']) t.notMatch(await said(line), /renew/i, line)
  t.match(await said('allow --renew'), 'There is no renewal to propose.')
  await create()
  t.equal(await use('off'), false, 'a new flag of that name gets new switches')
  t.match(
    (await json('propose --title Other --allow developers --set /prod/shop/replicas=5')).error,
    { code: 'USAGE' },
  )
})

await t.test('a change that lets the steps reach all users says so', async (t) => {
  const { said, settle } = await flagTeam(t)
  const staff = (percent: number): Json => onOff({ ...customers('staff'), percent })
  await settle(`propose --title Flag --set ${flagPath}=${JSON.stringify(staff(10))}`)
  await settle(`allow steps --by developers --set ${flagPath}=10%,100%`)
  const warning = /one\s+person\s+can\s+give\s+the\s+flag\s+to\s+all\s+users/
  for (const value of [false, onOff(share(20))])
    t.match(await said('preview', ...set(value)), warning)
  t.notMatch(await said('preview', ...set(staff(20))), warning)
})

await t.test('a kill switch may write null, and a step brings the flag back', async (t) => {
  const at = (percent: number): Json => ({
    variants: { blue: 'b', disabled: null },
    otherwise: 'disabled',
    rules: [share(percent, 'blue')],
  })
  const { settle, use } = await flagTeam(t, at(10))
  await settle(`allow checkout --by developers --set ${flagPath}=50%,disabled`)
  t.equal(await use('disabled'), null)
  t.same(await use('50%'), at(50))
})

await t.test('--allow takes a folder for one flag, which has steps only with rules', async (t) => {
  const { json, said } = await flagTeam(t)
  const folder = ['variants/on=true', 'variants/off=false', 'otherwise="off"']
  async function allowedBy(members: readonly string[]): Promise<readonly string[]> {
    const sets = members.flatMap((one) => ['--set', `${flagPath}/${one}`])
    const printed = await said('propose --title Flag --allow developers', ...sets)
    return printed.match(/(?<=may alone set ).*/g) ?? []
  }
  const killing = `${rulesPath} to off for all users.`
  t.strictSame(await allowedBy(folder), [killing])
  t.strictSame(await allowedBy([...folder, 'rules=[]']), [
    `${rulesPath} to on for 0 %, 10 %, 50 % or 100 % of users.`,
    killing,
  ])
  const part = await json(`propose --title Part --allow developers --set ${flagPath}/${folder[0]}`)
  t.match(part.error, { code: 'USAGE' })
})

await t.test('--allow counts on no switch that has expired or may have ended', async (t) => {
  const { settle, said, use, pass } = await flagTeam(t, onOff(share(10)))
  async function create(): Promise<void> {
    const printed = await said('propose --title Flag --allow developers', ...set(onOff(share(1))))
    const [, approve = ''] = /in one step: countersign (approve.*)/.exec(printed) ?? []
    for (const person of ['bob', 'carol']) await said(`${approve} --as ${person}`)
    await pass(20 * 60_000)
  }
  await settle(`allow all --by developers --set ${flagPath}=off --set /prod/shop/replicas=5`)
  await settle(`propose --title Done --delete ${flagPath}`)
  await create()
  t.equal(await use('off'), false)
  await pass(31 * 86_400_000)
  await create()
  t.same(await use('50%'), onOff(share(50)))
  t.notMatch(await said('allow'), 'steps-2')
})

await t.test(
  'steps that are copies work until the rules change, and a renewal makes them shares',
  async (t) => {
    const { settle, said, use, json, cs, pass } = await flagTeam(
      t,
      onOff(customers('acme'), share(10)),
    )
    const values = [...[10, 50].map((percent) => onOff(customers('acme'), share(percent))), false]
    await settle(
      'allow checkout --by developers --set',
      `${flagPath}=${values.map((one) => JSON.stringify(one)).join()}`,
    )
    t.same(await use('50%'), values[1])
    await use('10%')
    await pass(20 * 60_000)
    const edit = await json(
      'propose --title Globex',
      ...set(onOff(customers('acme', 'globex'), share(10))),
    )
    const id = String(edit.result['changeId'])
    const review = (await said(`approve ${id} --as bob`)).replace(/\s+/g, ' ')
    t.match(review, 'Flag checkout: adds the customer globex.')
    t.notMatch(review, '"variants"')
    t.match(review, /standing approval checkout needs renewing, because.*allow checkout --renew/)
    await cs(`approve ${id} --as carol`)
    await pass(20 * 60_000)
    t.match(await said(`show ${id}`), 'Flag checkout: adds the customer globex.')

    const outdated = {
      code: 'NOT_COVERED',
      message: /need renewing.*countersign allow checkout --renew/,
    }
    t.match((await json(`propose --set ${flagPath}=50%`)).error, outdated)
    t.equal(await use('off'), false, 'the kill switch still works')
    t.match((await json(`propose --set ${flagPath}=50%`)).error, outdated)

    const renewal = await settle('allow checkout --renew')
    t.match((await said(`show ${renewal}`)).replace(/\s+/g, ' '), 'on for 10 % or 50 % of users')
    t.same(await use('50%'), onOff(customers('acme', 'globex'), share(50)))
  },
)

await t.test('the end of a temporary change does not bring its rules back later', async (t) => {
  const { settle, use, carry, pass, valueOf } = await flagTeam(t, onOff(share(10)))
  await settle(allowSteps)
  await use('off')
  await pass(20 * 60_000)
  await carry('propose --title Demo --for 2h', ...set(onOff(customers('demo'), share(10))))
  await pass(1000)
  await pass(3 * 3_600_000)
  t.equal(await valueOf('flags/checkout'), false)
  t.same(await use('50%'), onOff(share(50)))
})

await t.test('a folder gets steps only once it has rules', async (t) => {
  const { settle, use, json } = await flagTeam(t)
  const parts = { 'variants/on': true, 'variants/off': false, otherwise: 'off' }
  await settle(
    'propose --title Flag',
    ...Object.entries(parts).flatMap(([name, value]) => set(value, `${flagPath}/${name}`)),
  )
  const { error } = await json(allowSteps)
  t.match(error, { code: 'INPUT_INVALID', message: /has no approved rules/ })
  t.match(JSON.stringify(error), `propose --title Rules --set '${rulesPath}=[]'`)
  await settle('allow copies --by developers', ...set([share(10)], rulesPath))
  t.match((await json('allow copies --renew')).error, { message: /has no approved rules/ })
  await settle(`propose --title Rules --set ${rulesPath}=[]`)
  await settle(allowSteps)
  t.same(await use('50%', 'flags/checkout/rules'), [share(50)])
})

const yaml = (rules: string): string =>
  `flags:\n  checkout:\n    variants: {on: true, off: false}\n    otherwise: "off"\n    rules: ${rules}\n`

await t.test('a flag that was imported as a folder takes the same words', async (t) => {
  const { settle, said, use, write, json } = await flagTeam(t)
  const importing = 'import flags.yaml --below /prod/shop/ --title Flags'
  write('flags.yaml', yaml('[{percent: 10, variant: of}]'))
  t.match((await json(importing)).error, {
    code: 'INPUT_INVALID',
    message: /checkout is malformed/,
  })
  write(
    'flags.yaml',
    yaml('[{match: {customer: [acme]}, variant: "on"}, {percent: 10, variant: "on"}]'),
  )
  const { result } = await json(importing)
  for (const { changeId } of result['changes'] as readonly { readonly changeId: string }[])
    for (const person of ['bob', 'carol']) await said(`approve ${changeId} --as ${person}`)
  await settle(allowSteps)

  const rules = 'flags/checkout/rules'
  t.same(await use('false', rules), [{ variant: 'off' }])
  t.same(await use('50%', rules), [customers('acme'), share(50)])
  const step = await said(`propose --set ${flagPath}=100%`)
  t.match(step, 'Flag checkout: 50 % to 100 % of users.')
  t.match(step, `To switch back: countersign propose --set ${flagPath}=50%`)
  t.match(
    await said('preview', ...set([customers('acme', 'globex'), share(100)], rulesPath)),
    'Flag checkout: adds the customer globex.',
  )

  t.match((await json(`propose --title Typo --set ${flagPath}/otherwise=of`)).error, {
    message: /malformed/,
  })
  const broken = await json(`propose --title Less --delete ${flagPath}/otherwise`)
  t.match(await said(`show ${String(broken.result['changeId'])}`), /checkout is malformed/)
})

await t.test('a malformed flag is refused before anybody signs', async (t) => {
  const { json, said } = await flagTeam(t, onOff(share(10)))
  const malformed = onOff(share(10, 'of'))
  for (const line of ['propose --title Typo', 'preview', 'allow typo --by developers'])
    t.match(
      (await json(line, ...set(malformed))).error,
      { code: 'INPUT_INVALID', message: /must name one of the variants/ },
      line,
    )
  t.ok((await json('propose --title Others', ...set(malformed, '/prod/shop/shirts'))).ok)
  t.match(
    (await said('preview --set /prod/shop/public-flags/checkout=true')).replace(/\s+/g, ' '),
    'anybody who reaches an edge can then get the results of the flag checkout; its rules stay private',
  )
})

await t.test('a restricted flag has steps, which show nothing of it', async (t) => {
  const { settle, said } = await flagTeam(t, onOff(customers('acme'), share(10)))
  await settle('propose --private')
  const readers = { paths: [flagPath], people: ['alice', 'bob', 'carol'], groups: [] }
  await settle('propose --title Restrict', ...set(readers, '/sys/readers/flags'))
  const approval = await settle(allowSteps)
  t.notMatch(await said(`show ${approval} --json`), 'acme')
  t.match(await said(`propose --set ${flagPath}=50%`), /^change \w+ +ACTIVE/m)
  t.match(await said(`get --verified ${flagPath} --as alice`), /"percent": ?50/)
})
