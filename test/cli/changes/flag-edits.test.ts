/** Editing the rules of a flag with `propose`. */
import t from 'tap'
import type { Json } from '../../../src/core/signing/index.js'
import { colours, customers, flagPath, keeper, onOff, share } from '../../domain/flags/examples.js'
import { shopTeam } from '../standing/shop-team.js'

const set = (value: Json): string[] => ['--set', `${flagPath}=${JSON.stringify(value)}`]

await t.test('a rule for the staff moves nobody else, and the review says so', async (t) => {
  const { carry, pass, said, valueOf } = await shopTeam(t)
  const test = [share(20, 'red'), share(20, 'green')]
  await carry('propose --title Test', ...set(colours(...test)))
  await pass(20 * 60_000)
  const staff = { match: { staff: true }, ...share(50, 'green') }
  const changeId = await carry('propose --title Staff', ...set(colours(staff, ...test)))
  await pass(20 * 60_000)
  t.same(await valueOf('flags/checkout'), colours(keeper('red'), staff, ...test))
  const review = (await said(`show ${changeId}`)).replace(/\s+/g, ' ')
  t.match(review, '30 % of users with staff true move from grey to green.')
  t.equal(review.split('move from').length, 2)
})

await t.test('rules that would not do what they say are refused', async (t) => {
  const { json } = await shopTeam(t)
  const rows: readonly (readonly [Json, RegExp])[] = [
    [
      colours(share(60, 'red'), share(60, 'green')),
      /add up to 120 %, so only 40 % of them get green/,
    ],
    [onOff(customers('*@acme.com')), /exactly the text "\*@acme.com"/],
  ]
  for (const [flag, message] of rows) {
    const answer = await json('propose --title Test', ...set(flag))
    t.match(answer, { ok: false, error: { code: 'INPUT_INVALID', message } })
  }
})
