/** Approving all that waits in one step, on a phone. */
import t from 'tap'
import { partIds } from '../../src/core/approval/change-parts.js'
import { linkedId } from '../../src/core/approval/linked-change.js'
import { deploymentPath } from '../../src/domain/deployments/index.js'
import { encodeDetached } from '../../src/core/signing/index.js'
import { json, person, type ProposeFields } from '../support/state-machine/harness.js'
import type { ReviewHarness } from './review-harness.js'
import { button, checkOnPhone, onPhone, proposeStanding, shop } from './routine-harness.js'
import { approveLinked } from './values-steps.js'

/** `digit` makes up the digest and the commit. */
function deployment(target: string, digit: string): ProposeFields {
  const wanted = { target, digest: `sha256:${digit.repeat(64)}` } as const
  const source = { repository: 'https://git.example/shop/web', commit: digit.repeat(40) }
  const reason = encodeDetached('Commits since aaaaaaa:\nbbbbbbb Round the totals', '00'.repeat(16))
  return {
    by: 'alice',
    title: `Deploy shop to ${target}`,
    set: { [deploymentPath(wanted)]: { ...wanted, artifact: 'registry.example/shop', source } },
    rationaleDigest: reason.digest,
    detached: [reason.bytes],
  }
}

function linked(harness: ReviewHarness): readonly [staging: string, production: string] {
  const { changeId: first } = harness.propose(deployment('staging/shop', 'b'))
  const changeId = linkedId('f'.repeat(32), first)
  harness.propose({ ...deployment('prod/shop', 'b'), changeId, dependsOn: [first] })
  return [first, changeId]
}

const setting = (harness: ReviewHarness, service: string): string =>
  harness.propose({ by: 'alice', title: `Grow ${service}`, set: { [`/prod/${service}/pool`]: 60 } })
    .changeId

const approvedByCarol = (harness: ReviewHarness, ids: readonly string[]): boolean[] =>
  ids.map((id) => harness.change(id).decisions.some(({ person }) => person === 'carol'))

await t.test('one click approves what is shown and ticked, and nothing else', async (t) => {
  const harness = shop()
  harness.carry(deployment('prod/shop', 'a'), ['bob', 'carol'])
  const [staging, production] = linked(harness)
  for (const id of [staging, production]) harness.approve('bob', id)
  const cart = setting(harness, 'cart')
  const unticked = setting(harness, 'mail')
  harness.analyse(cart)
  const standing = proposeStanding(harness, 'checkout')
  const { page, node } = await onPhone(t, harness, '/')
  await page.getByRole('link', { name: 'Review all' }).click()
  await button(page, 'Sign: approve 3 of 3').waitFor()
  const [artifact, grown] = await page.getByRole('article').allInnerTexts()
  t.match(artifact, /staging\/shop[^]*Round the totals[^]*prod\/shop[^]*compare\/a{40}\.\.\.b{40}/)
  t.match(grown, /50 → 60[^]*Risk: (no findings|notes only)\. General rules checked 1 path/)
  t.match(
    await page.getByRole('list', { name: 'Not in this review' }).innerText(),
    /Allow checkout/,
  )
  await checkOnPhone(t, page, 'batch')

  const late = harness.propose({ by: 'alice', set: { '/prod/late': 1 } })
  node.applied(late.events)
  await page.getByRole('checkbox', { name: 'Grow mail' }).uncheck()
  await button(page, 'Sign: approve 2 of 3').click()
  await page.getByText('Approved 2 of 2.').waitFor()
  t.same(approvedByCarol(harness, [staging, production, cart]), [true, true, true])
  t.same(approvedByCarol(harness, [unticked, standing, late.changeId]), [false, false, false])
  t.equal(harness.state(staging), 'ACTIVE')
})

await t.test('Approve on either linked change shows and approves both', async (t) => {
  const harness = shop()
  const ids = [...linked(harness), setting(harness, 'cart')] as const
  const { page } = await onPhone(t, harness, `/changes/${ids[0]}`)
  await button(page, 'Approve only staging/shop').waitFor()
  await checkOnPhone(t, page, 'linked')
  await approveLinked(page, ids[1])
  t.same(approvedByCarol(harness, ids), [true, true, false])
})

await t.test('linked changes that need attention say so, and can be approved', async (t) => {
  const harness = shop()
  harness.reject('erin', harness.propose(deployment('prod/shop', 'b')).changeId)
  const ids = linked(harness)
  const { page } = await onPhone(t, harness, '/changes')
  await approveLinked(page, ids[0])
  await page.getByText('was rejected by erin').waitFor()
  await checkOnPhone(t, page, 'linked-warned')
  t.same(approvedByCarol(harness, ids), [true, true])
})

await t.test('the button to sign never appears before a warning', async (t) => {
  const harness = shop()
  harness.reject('erin', harness.propose(deployment('prod/shop', 'b')).changeId)
  const [staging] = linked(harness)
  const { page } = await onPhone(t, harness, '/changes')
  const firstWithButton = await page.evaluate<string>(`new Promise((resolve) => {
    new MutationObserver(() => {
      if (document.querySelector('.batch-sign')) resolve(document.body.innerText)
    }).observe(document.body, { childList: true, subtree: true })
    location.hash = '/review?change=${staging}'
  })`)
  t.match(firstWithButton, /was rejected by erin[^]*Sign: approve 1 of 1/)
})

await t.test('a warning that arrives beside a known one stops the signature', async (t) => {
  const harness = shop()
  harness.reject('erin', harness.propose(deployment('staging/shop', 'b')).changeId)
  const ids = linked(harness)
  const { page } = await onPhone(t, harness, `/review?change=${ids[0]}`)
  await button(page, 'Sign: approve 1 of 1').waitFor()
  harness.reject('erin', ids[0])
  await button(page, 'Sign: approve 1 of 1').click()
  await page.getByText('Somebody has rejected it.').waitFor()
  t.same(approvedByCarol(harness, ids), [false, false])
})

await t.test('one linked change can be approved alone, and then leads to the other', async (t) => {
  const harness = shop()
  const ids = linked(harness)
  const { page } = await onPhone(t, harness, `/changes/${ids[0]}`)
  await button(page, 'Approve only staging/shop').click()
  await button(page, 'Sign: approve').click()
  await page.getByRole('link', { name: 'Review prod/shop' }).waitFor()
  t.same(approvedByCarol(harness, ids), [true, false])
})

await t.test(
  "the page of one part offers its author's other parts, and ticks none of them",
  async (t) => {
    const harness = shop()
    const [add = '', copy = '', foreign = ''] = partIds('0123456789abcdef', 3)
    const store = json(person('store', { kind: 'service', scope: ['/prod/store/**'] }))
    const title = 'Rename cart to store (1 of 3): add store'
    harness.propose({
      by: 'alice',
      changeId: add,
      title,
      kind: 'identity',
      set: { '/sys/people/store': store },
    })
    harness.propose({
      by: 'alice',
      changeId: copy,
      dependsOn: [add],
      set: { '/prod/store/pool': 50 },
    })
    harness.propose({ by: 'bob', changeId: foreign, set: { '/prod/mail/pool': 1 } })
    for (const id of [add, copy]) harness.approve('bob', id)
    const { page } = await onPhone(t, harness, `/changes/${copy}`)
    await page.getByRole('link', { name: 'Review all 2 parts' }).click()
    await button(page, 'Sign: approve 1 of 2').waitFor()
    t.equal(await page.getByRole('heading', { level: 1 }).innerText(), 'Review all parts')
    t.match(
      (await page.getByRole('article').allInnerTexts()).join(),
      /\/prod\/store\/\*\*[^]*pool[^]*50/,
    )
    await checkOnPhone(t, page, 'parts')
    await page.getByRole('checkbox', { name: 'add store', checked: false }).check()
    await button(page, 'Sign: approve 2 of 2').click()
    await page.getByText('Approved 2 of 2.').waitFor()
    t.same(approvedByCarol(harness, [add, copy, foreign]), [true, true, false])
  },
)

await t.test('a change that is linked only by its id is not signed with the other', async (t) => {
  const harness = shop()
  const first = setting(harness, 'cart')
  const changeId = linkedId('f'.repeat(32), first)
  harness.propose({ by: 'alice', changeId, dependsOn: [first], set: { '/prod/mail/pool': 60 } })
  const { page } = await onPhone(t, harness, `/review?change=${first}`)
  await button(page, 'Sign: approve 1 of 2').click()
  await page.getByText('Approved 1 of 1.').waitFor()
  t.same(approvedByCarol(harness, [first, changeId]), [true, false])
})

await t.test('what moves while it is read is not signed, and the rest is', async (t) => {
  const harness = shop()
  const [staging, production] = linked(harness)
  const revised = setting(harness, 'cart')
  const nowLast = setting(harness, 'mail')
  const same = setting(harness, 'stock')
  const { page } = await onPhone(t, harness, '/review')
  await button(page, 'Sign: approve 4 of 4').waitFor()
  harness.revise(revised, { by: 'alice', title: 'Grow cart', set: { '/prod/cart/pool': 6000 } })
  harness.approve('bob', nowLast)
  harness.reject('erin', staging)
  await button(page, 'Sign: approve 4 of 4').click()
  await page.getByText('Approved 1 of 4. See above').waitFor()
  t.same(approvedByCarol(harness, [staging, production, revised, nowLast, same]), [
    false,
    false,
    false,
    false,
    true,
  ])
  t.match(await page.getByRole('alert').allInnerTexts(), [
    /rejected/,
    /60 -> 6000/,
    /Yours is the last/,
  ])

  await button(page, 'Review what waits now').click()
  await page.getByText('50 → 6000').waitFor()
})

await t.test('a batch goes on after a lost message and a lost answer', async (t) => {
  const harness = shop()
  const ids = ['cart', 'mail', 'stock'].map((service) => setting(harness, service))
  const { page } = await onPhone(t, harness, '/review')
  let sent = 0
  await page.route('**/messages', async (route) => {
    sent += 1
    if (sent === 4) await route.fetch()
    await (sent === 2 || sent === 4 ? route.abort() : route.continue())
  })
  await button(page, 'Sign: approve 3 of 3').click()
  await page.getByText('Approved 3 of 3.').waitFor()
  t.same(
    ids.map((id) => harness.change(id).decisions.length),
    [1, 1, 1],
  )
})

await t.test('two builds of unknown order are both offered, each with a warning', async (t) => {
  const harness = shop()
  const [one, other] = ['b', 'c'].map(
    (digit) =>
      harness.propose({ ...deployment('prod/shop', digit), changeId: digit.repeat(32) }).changeId,
  )
  const { page } = await onPhone(t, harness, '/')
  await page.getByRole('link', { name: 'Review all' }).click()
  await button(page, 'Sign: approve 2 of 2').waitFor()
  for (const id of [one, other]) {
    const warning = page.getByText(`Change ${id?.slice(0, 8) ?? ''} also waits`)
    t.match(await warning.innerText(), 'Nothing shows which of the two is newer')
  }
})
