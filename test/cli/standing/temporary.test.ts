// @integration
import t from 'tap'
import { shopTeam } from './shop-team.js'

const hour = 3_600_000
const debug = 'propose --title Debug --set /prod/shop/log_level=debug --for 2h'

await t.test('an extension moves the end, at which the first value returns', async (t) => {
  const { carry, pass, said, valueOf } = await shopTeam(t)
  const first = await carry(debug)
  await pass(1000)
  const second = await carry(`propose --extend ${first} --for 4h`)
  await pass(1000)
  await pass(3 * hour)
  t.equal(await valueOf('log_level'), 'debug')
  t.match(await said(`propose --extend ${first}`), `extended by change ${second.slice(0, 8)}`)
  await pass(2 * hour)
  t.equal(await valueOf('log_level'), 'info')
  t.match(await said(`propose --extend ${second}`), 'propose --like')
  const again = await said(`propose --like ${second}`)
  t.match(again, /ends +4h after/)
  t.notMatch(again, 'was rolled back')
})

await t.test('an extension leaves a later write alone', async (t) => {
  const { carry, pass, valueOf } = await shopTeam(t)
  const first = await carry(`${debug} --set /prod/shop/replicas=8`)
  await pass(1000)
  await pass(hour)
  await carry('propose --title More --set /prod/shop/replicas=9')
  await carry(`propose --extend ${first} --for 4h`)
  await pass(2 * hour)
  t.same([await valueOf('log_level'), await valueOf('replicas')], ['debug', 9])
})

await t.test('an extension of a large value takes the place of its change too', async (t) => {
  const { carry, pass, valueOf } = await shopTeam(t)
  const first = await carry(debug.replace('=debug', `=${'verbose,'.repeat(2000)}`))
  await pass(1000)
  await carry(`propose --extend ${first} --for 10m`)
  await pass(1000)
  await pass(hour)
  t.ok((await valueOf('log_level')) === 'info')
})

await t.test('--for ever makes the values permanent', async (t) => {
  const { carry, pass, valueOf } = await shopTeam(t)
  const first = await carry(debug)
  await pass(1000)
  await carry(`propose --extend ${first} --for ever`)
  await pass(hour)
  await pass(2 * hour)
  t.equal(await valueOf('log_level'), 'debug')
})

await t.test('one person extends a use, and ends it without suspending anything', async (t) => {
  const { carry, json, said, valueOf } = await shopTeam(t)
  await carry('allow debug --by developers --set /prod/shop/log_level=debug --for 2h')
  await json(debug)
  const { result } = await json(debug)
  t.match(result, { state: 'ACTIVE', remarks: ['has set these values already'] })
  t.match(
    await said(`withdraw ${String(result['changeId'])} --as carol`),
    /return at once[^]*ENDED/,
  )
  t.equal(await valueOf('log_level'), 'info')
  t.match(await said(`withdraw ${String(result['changeId'])}`), 'was ended early by carol')
  t.match(await said('allow'), 'debug: in force')
})

await t.test('a revision keeps the duration, unless it is given another', async (t) => {
  const { json } = await shopTeam(t)
  const id = String((await json(debug)).result['changeId'])
  const revised = async (more: string) => (await json(`revise ${id} ${more}`)).result
  t.match(await revised('--title Other'), { lasts: '2h' })
  t.match(await revised('--for 1week'), { lasts: '7d' })
  t.has(await revised('--for ever'), { revision: 4, lasts: undefined })
})

await t.test('a freeze that is lifted for an hour returns', async (t) => {
  const { carry, pass, said } = await shopTeam(t)
  await carry('freeze add /prod/ --name launch --for 3d --reason Launch')
  await carry('freeze lift launch --for 1h')
  await pass(1000)
  t.match(await said('freeze list'), 'Nothing is frozen')
  await pass(2 * hour)
  t.match(await said('freeze list'), 'launch')
})

await t.test('a wrong duration is refused', async (t) => {
  const { said } = await shopTeam(t)
  for (const [length, text] of [
    ['0s', 'from 1 second to 90 days'],
    ['91d', 'from 1 second to 90 days'],
    ['1m --stage 10%:5m --stage 100%:5m', '--for must be longer than the 5m'],
    ['2', 'not a duration'],
    ['2h --seal /prod/shop/token', 'No service was invited to read /prod/shop/token'],
    ['shop', 'needs --seal'],
    ['1h --for 2h', 'only one end'],
  ] as const) {
    t.match(await said(debug.replace('2h', length)), text)
  }
})
