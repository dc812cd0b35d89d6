// @integration
import t from 'tap'
import { readRepositoryFile } from '../../support/repository.js'
import { shopTeam } from './shop-team.js'

const scale = 'allow scale --by oncall --set /prod/shop/replicas=2..20'
const setReplicas = (count: number): string =>
  `propose --as carol --set /prod/shop/replicas=${count}`

await t.test('the commands of the manual work', async (t) => {
  const { carry, json, valueOf } = await shopTeam(t)
  const page = readRepositoryFile('docs/guides/standing-approvals.md').replaceAll('\\\n', '')
  const lines = [...page.matchAll(/```sh\n([^]*?)\n```/g)].flatMap(([, block = '']) =>
    block.split('\n'),
  )
  for (const line of lines) {
    const [, command = '', ...words] = [...line.matchAll(/"(.*?)"|\S+/g)].map(
      ([all, inner]) => inner ?? all,
    )
    if (/--(by|renew|remove)/.test(line)) await carry(command, ...words)
    else t.match(await json(command, ...words, '--as', 'carol'), { ok: true }, line)
  }
  const names = ['new_checkout', 'replicas', 'log_level', 'region']
  t.strictSame(await Promise.all(names.map(valueOf)), [false, 12, 'debug', 'us'])
  t.match((await json('allow scale')).error.message, 'There is no standing approval scale')
  const mixed = await json(
    'propose --as carol --set /prod/shop/region=eu --set /prod/shop/db_host=db.us.internal',
  )
  t.equal(mixed.error.code, 'NOT_COVERED', 'alternatives cannot be mixed')
})

await t.test('the review says what one person can do, and what a renewal alters', async (t) => {
  const { carry, said } = await shopTeam(t)
  const sheet = await said(scale)
  t.match(
    sheet,
    'any member of oncall may alone set /prod/shop/replicas to a whole number from 2 to 20.',
  )
  t.match(sheet, 'oncall today has carol.')
  t.match(sheet, 'skips promotion')
  await carry(scale)
  t.match(await said('allow scale --renew'), 'renewed on the same terms')
  const altered = await said('allow scale --renew --by oncall,bob --set /prod/shop/replicas=2..90')
  t.match(
    altered,
    /now also names bob[^]*before, a pre-approved change could .* 2 to 20[^]*now a pre-approved change can .* 2 to 90/,
  )
  const posing = await said('allow text --by bob --set', '/prod/shop/region=eu. Nobody may use it')
  t.match(posing, /to the listed value\.[^]*eu\. Nobody may use it/)
})

await t.test('values take the type that the path has', async (t) => {
  const { carry, json, valueOf } = await shopTeam(t)
  const sets = ['POOL=5..15', 'CACHE=false', 'share=0..1', 'region="a,b",c']
  await carry('allow env --by alice', ...sets.flatMap((one) => ['--set', `/prod/shop/${one}`]))
  for (const [name, value] of Object.entries({
    POOL: '12',
    CACHE: 'false',
    share: 0.25,
    region: 'a,b',
  })) {
    await json(`propose --set /prod/shop/${name}=${value}`)
    t.equal(await valueOf(name), value)
  }
})

await t.test('a proposal that is no use says why, and is ordinary only with a title', async (t) => {
  const { carry, json, said, valueOf } = await shopTeam(t)
  await carry(`${scale} --for 2h`)
  for (const [line, why] of [
    [setReplicas(21), 'only lets you set /prod/shop/replicas to a whole number from 2 to 20'],
    ['propose --set /prod/shop/replicas=5', 'is only for any member of oncall'],
    [`${setReplicas(5)} --set /prod/shop/region=us`, 'only lets you'],
    [`${setReplicas(5)} --manual`, 'take effect at once'],
    [`${setReplicas(5)} --not-before +2h`, 'take effect at once'],
    [`${setReplicas(5)} --for 3h`, 'at most 2h'],
    [`${setReplicas(5)} --for ever`, 'at most 2h'],
  ] as const) {
    t.match((await json(line)).error, { code: 'NOT_COVERED', message: why })
    t.match((await json(`${line} --title More`)).result, { state: 'OPEN', remarks: [why] })
  }
  t.match((await json('preview --as carol --set /prod/shop/replicas=5')).result, {
    standing: 'scale',
    lasts: '2h',
  })
  t.equal(await valueOf('replicas'), 4)
  t.match(
    await said(setReplicas(5)),
    /ends +2h after[^]*active as soon as you sign[^]*is not known[^]*ACTIVE/,
  )
})

await t.test('somebody who was removed is told so, and not to add a title', async (t) => {
  const { carry, cs, json, pass } = await shopTeam(t)
  await carry(scale)
  await cs('key new --as dave')
  await carry('person add dave --group operators')
  await cs('key ack --as dave')
  await pass(1000)
  await carry('person remove alice')
  const { error } = await json('propose --set /prod/shop/replicas=5')
  t.match(error, { code: 'NOT_COVERED' })
  t.match(JSON.stringify(error), 'can propose nothing')
  t.notMatch(JSON.stringify(error), '--title')
})

await t.test('one person suspends it, and a renewal brings it back', async (t) => {
  const { carry, json, said } = await shopTeam(t)
  await carry(scale)
  t.match(await said('allow scale --suspend --as bob --reason Unsafe'), 'scale is suspended')
  t.match(await said('allow'), 'scale: suspended by bob')
  t.equal((await json(setReplicas(5))).error.code, 'SUSPENDED')
  await carry('allow scale --renew --until 90d')
  t.match((await json(setReplicas(5))).result, { state: 'ACTIVE', standing: 'scale' })
})

await t.test('a use has the stages of the rules only if its approval asks for them', async (t) => {
  const { carry, said, write } = await shopTeam(t)
  write(
    'staged.yaml',
    'format: 1\nrules:\n  - {id: shop, paths: [/prod/shop/**], stages: [{share: 10, bake: 5m}, {share: 100, bake: 5m}]}',
  )
  await carry('propose --title Stages --set-file /sys/policies/staged=staged.yaml')
  await carry(scale)
  t.match(await said(setReplicas(5)), /is not known[^]*ACTIVE/)
  await carry('allow scale --renew --stages')
  t.match(await said(setReplicas(6)), /in stages, first to 10[^]*ACTIVE/)
})

await t.test(
  'a copy with another value does not keep a title that names the old one',
  async (t) => {
    const { carry, json, said } = await shopTeam(t)
    await carry(scale)
    const id = String((await json(setReplicas(5))).result['changeId'])
    t.match(await said(`${setReplicas(6)} --like ${id}`), 'Set /prod/shop/replicas to 6')
  },
)

await t.test('mistakes are refused with the next step', async (t) => {
  const { carry, said } = await shopTeam(t)
  await carry(scale)
  const set = 'allow x --by carol --set /prod/shop/'
  for (const [line, text] of [
    [scale, 'add --renew'],
    ['allow scael --renew', 'These exist: scale'],
    ['allow --by carol', 'needs a name'],
    ['allow x --by carol', 'Nothing to allow'],
    ['allow x --set /prod/shop/replicas=2', 'Add --by'],
    [`${set}replicas=2 --by nobody`, 'Groups: '],
    [`${set}replicas=20..2`, 'Write 2..20'],
    [`${set}replicas=2..`, 'two plain numbers'],
    [`${set}replicas=2,`, 'a value is missing'],
    [`${set}region=1..2`, 'List the values'],
    [`${set}new_checkout=off`, 'Write true or false'],
    [`${set}*=1`, 'names each path exactly'],
    [`${set}replicas=2 --until 91d`, 'at most 90 days'],
    [`${set}replicas=2 --per-day 1001`, 'at most 1000'],
    ['allow x --by carol --set /sys/cluster/featureLevel=1', 'under /sys/'],
    ['allow x --by carol --form staging/shop=registry.example/shop:1.2', 'without a tag'],
  ] as const) {
    t.match(await said(line), text, line)
  }
})
