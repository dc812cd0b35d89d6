// @integration
/** What commands say when a use or an end does not go as usual. */
import t from 'tap'
import { run } from '../terminal.js'
import { shopTeam } from './shop-team.js'

const allowOff = 'allow off --by oncall --set /prod/shop/new_checkout=false'
const switchOff = 'propose --as carol --set /prod/shop/new_checkout=false'

await t.test('a freeze is named with its end', async (t) => {
  const { carry, json, said } = await shopTeam(t)
  await carry(allowOff)
  await carry('freeze add /prod/** --for 3h --name audit --reason Audit')
  const message = /The freeze audit stops changes of \/prod\/shop\/new_checkout until \d{4}-/
  t.match((await json(switchOff)).error, { code: 'FROZEN', message })
  t.match(await said('allow off'), 'off: stopped by a freeze')
  t.match(await said('allow off'), message)
  await carry('freeze lift audit')
  t.match(await said('allow off'), 'off: in force')
})

await t.test('only those who may propose are told to add a title', async (t) => {
  const { carry, said, write } = await shopTeam(t)
  const beyond = `${switchOff} --set /prod/shop/replicas=9`
  await carry(allowOff)
  t.match(await said(beyond), 'add --title')
  await carry('person groups alice --create owners')
  write(
    'p.yaml',
    'format: 1\nrules:\n  - {id: shop, paths: [/prod/shop/**], propose: {groups: [owners]}, need: [{count: 2, group: operators}]}',
  )
  await carry('propose --title Owners --set-file /sys/policies/owners=p.yaml')
  const text = await said(beyond)
  t.match(text, /NOT_COVERED[^]*Ask somebody who may/)
  t.notMatch(text, '--title')
})

await t.test('a choice that is set already succeeds, and writes nothing', async (t) => {
  const { carry, cs, json } = await shopTeam(t)
  await carry(allowOff)
  await cs(switchOff)
  const result = { state: 'ACTIVE', unchanged: true, standing: 'off' }
  t.match(await cs(switchOff), { exit: 0, stdout: 'is set already' })
  await cs('propose --title On --set /prod/shop/new_checkout=true')
  t.match(await json(switchOff), { result }, 'beside an open change')
  t.match((await json('allow off')).result, { approvals: [{ usesLeft: 49 }] })
  await cs('allow off --suspend --as bob --reason Unsafe')
  t.match(await json(switchOff), { result }, 'while it is suspended')
  const ordinary = await json('propose --title Off --set /prod/shop/new_checkout=false')
  t.equal(ordinary.error.code, 'INPUT_INVALID')
})

await t.test('a value that only some units have is not set already', async (t) => {
  const { carry, json } = await shopTeam(t)
  await carry(allowOff)
  for (const value of [false, true]) {
    await carry(
      `propose --title Slow --set /prod/shop/new_checkout=${value} --stage 10%:1h --stage 100%:1h`,
    )
    t.match((await json(switchOff)).result, { state: 'ACTIVE', changeId: /^\w{32}$/ })
  }
})

await t.test('withdrawing an extended change names its extension', async (t) => {
  const { carry, said, valueOf } = await shopTeam(t)
  const first = await carry('propose --title Debug --set /prod/shop/log_level=debug --for 1h')
  await carry(`propose --extend ${first} --for 2h`)
  const refusal = await said(`withdraw ${first}`)
  t.match(refusal, 'was extended')
  t.match(await said(/next: .*countersign (withdraw \w+)/.exec(refusal)?.[1] ?? ''), 'ENDED')
  t.equal(await valueOf('log_level'), 'info')
})

await t.test('the inbox advises --all only for changes that it takes', async (t) => {
  const { cs, said } = await shopTeam(t)
  for (const name of ['one', 'two']) await cs(allowOff.replace('off', name))
  t.match(await said('inbox --as bob'), /one step: countersign approve \w{8} \w{8}\n/)
  for (const name of ['one', 'two']) await cs(`propose --title New --set /prod/shop/${name}=1`)
  t.match(await said('inbox --as bob'), 'approve --all')
})

await t.test('switching back keeps the standing approval', async (t) => {
  const { carry, said, valueOf } = await shopTeam(t)
  await carry('allow pool --by alice --set /prod/shop/POOL=5..15')
  const text = await said('propose --set /prod/shop/POOL=12')
  t.match(text, /To switch back[^]*If it did harm.*countersign rollback/)
  await said(/To switch back: countersign (.*)/.exec(text)?.[1] ?? '')
  t.equal(await valueOf('POOL'), '10')
  t.match(await said('allow pool'), 'in force')
  await carry(allowOff)
  t.match(
    await said(switchOff),
    /usual approvals: .* --set \/prod\/shop\/new_checkout=true --title/,
  )
})

await t.test('an author in a hurry learns of --emergency where a rule allows it', async (t) => {
  const { said } = await shopTeam(t)
  const scale = 'propose --set /prod/shop/replicas=6'
  t.match(await said(scale), /title is missing[^]*--emergency --reason/)
  t.notMatch(await said(`${scale} --title More`), '--emergency')
  t.notMatch(await said('propose --set /sys/cluster/featureLevel=16'), '--emergency')
  t.match(await said(`${scale} --emergency --reason Overload`), 'OPEN')
})

await t.test('a use shows the old value, and its rollback the harmless alternative', async (t) => {
  const { carry, client, json, said, valueOf } = await shopTeam(t)
  await carry('allow pool --by alice --set /prod/shop/POOL=5..15')
  const use = 'propose --set /prod/shop/POOL=12'
  const text = await said(use)
  t.match(text, /"12"\n +was "10"[^]*active as soon as you sign/)
  const { stderr } = await run(
    ['rollback', /rollback (\w{8})\n/.exec(text)?.[1] ?? '', '--as=alice'],
    {
      workingDirectory: t.testdirName,
      client,
      answers: ['n'],
    },
  )
  t.match(stderr, /suspends these standing approvals[^]*suspends nothing/)
  await said(/To switch back: countersign (.*)/.exec(stderr)?.[1] ?? '')
  t.equal(await valueOf('POOL'), '10')
  await said(`rollback ${String((await json(use)).result['changeId'])}`)
  t.match(await said('history /prod/shop/'), 'POOL "12" undone (before it: "10")')
  t.match(await said(use), /allow pool --renew[^]*--title[^]*--emergency/)
  t.match(await said(`${use} --emergency --reason Overload`), 'OPEN')
})

await t.test('a new flag and its standing approval are approved together', async (t) => {
  const { json, said } = await shopTeam(t)
  const set = '--set /prod/shop/new_search'
  const ids = [
    await json(`propose ${set}=false --title Flag`),
    await json(`allow new-search --by developers ${set}=true,false --until 90d`),
  ].map(({ result }) => String(result['changeId']))
  for (const person of ['bob', 'carol']) await said(`approve ${ids.join(' ')} --as ${person}`)
  t.match((await json(`propose ${set}=true`)).result, { state: 'ACTIVE', standing: 'new-search' })
})
