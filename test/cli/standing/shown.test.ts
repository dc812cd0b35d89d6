/** How the reading commands show uses, suspensions and ends. */
import t from 'tap'
import { standingListLines } from '../../../src/cli/present/standing-state.js'
import { plainStyle } from '../../../src/cli/terminal-text.js'
import { shopTeam } from './shop-team.js'

await t.test('a temporary choice, from its approval to its end', async (t) => {
  const { carry, said, client, pass } = await shopTeam(t)
  await carry('allow debug --by oncall --set /prod/shop/log_level=debug --until 5d')
  await said('propose --as carol --set /prod/shop/log_level=debug --for 1m')
  await pass(1000)
  const { value: list } = await client.listStanding()
  const [approval = '', use = ''] = [...list.approvals, ...list.temporary].map(
    ({ changeId }) => changeId,
  )
  t.match(standingListLines(list, { style: plainStyle, nowMs: client.machine.logTime }), [
    'standing approval debug for oncall on /prod/shop/log_level: in force',
    'warning: The standing approval debug expires in',
    'countersign allow debug --renew',
    /^temporary change .* ends in/,
  ])
  t.match(await said('list /prod/'), '/prod/shop/log_level: the temporary change')
  t.match(await said(`show ${use}`), /in advance[^]*To end it now .*carol.*countersign withdraw/)
  t.notMatch(await said('policy what-if --without bob'), use.slice(0, 8))

  t.match(await said(`show ${use}`), /suspends these standing approvals.*: debug/)

  await pass(60_000)
  for (const [line, text] of [
    [`show ${use}`, /ENDED[^]*It ended/],
    [`show ${use} --wait 0`, /was temporary, and has ended/],
    ['changes', /ENDED +standing +carol/],
    ['history /prod/', /ended[^]*used the standing approval debug/],
    [
      'history /prod/shop/log_level',
      /its time was over[^]*by carol, under the standing approval debug/,
    ],
  ] as const) {
    const shown = await said(line)
    t.match(shown, text, line)
    t.notMatch(shown, /rolled.back|incident/i, line)
  }

  await said('allow debug --suspend --as bob --reason Noisy')
  const suspended = await said(`show ${approval}`)
  t.match(suspended, /is suspended by bob[^]*bob suspends it/)
  t.notMatch(suspended, 'replaced below', 'his approval stands')
  t.notMatch(await said('policy what-if --without pipeline'), approval.slice(0, 8))
})
