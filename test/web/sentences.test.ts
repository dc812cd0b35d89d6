/** Links and times in words, without a browser. */
import t from 'tap'
import { statusView } from '../../src/server/api/status-port/status-view.js'
import { pageOf } from '../../src/web/nodes/other-pages.js'
import { ageText, momentText } from '../../src/web/parts/moments.js'
import { FakeNode } from '../support/fake-admin-node.js'

const fake = statusView(new FakeNode().status(), { nowMs: 0, tickMs: 10 })
const peer = fake.peers[0]!

await t.test('another node is linked only where the link can lead to it', async (t) => {
  const local = 'http://127.0.0.1:7301/#/audit'
  const remote = 'https://ops.example/a/#/audit'
  const cases = [
    ['http://127.0.0.1:7302/', local, 'http://127.0.0.1:7302/#/audit'],
    ['https://ops.example/b/', remote, 'https://ops.example/b/#/audit'],
    ['http://127.0.0.1:7302/', remote, null],
    ['http://[::1]:7302/', remote, null],
    ['http://127.0.0.1:7301/', local, null],
    ['javascript:void(0)', local, null],
    ['no address', local, null],
    [null, local, null],
  ] as const
  for (const [pageUrl, here, expected] of cases) {
    t.equal(pageOf({ ...peer, pageUrl }, new URL(here)), expected, String(pageUrl))
  }
})

await t.test('ages, and exact times with 24 hours and their zone', async (t) => {
  process.env['TZ'] = 'Asia/Kolkata'
  const now = Date.UTC(2026, 2, 3, 16, 9, 7)
  t.equal(momentText(now), '3 Mar 2026, 21:39:07 UTC+5:30')
  const minutes = [0, -5, 0.5, 119, -47 * 60, -3 * 1440, -40 * 1440, -90 * 1440]
  t.same(
    minutes.map((count) => ageText(now + count * 60_000, now)),
    [
      'just now',
      '5 min ago',
      'in under a minute',
      'in 1 h',
      '47 h ago',
      '3 d ago',
      'on 22 Jan',
      'on 3 Dec 2025',
    ],
  )
})
