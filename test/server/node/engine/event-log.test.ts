import { pino } from 'pino'
import t from 'tap'
import { logEvent } from '../../../../src/server/node/engine/applied-feed.js'
import type { Applied } from '../../../../src/core/state-machine/index.js'
import { StateMachineHarness, day } from '../../../support/state-machine/harness.js'

await t.test('what somebody may look for later has a line, and no line a value', async (t) => {
  const lines: string[] = []
  const log = pino(
    { level: 'debug', base: null, timestamp: false },
    { write: (s) => lines.push(s) },
  )
  const harness = new StateMachineHarness()
  const seen = ({ events }: Applied): unknown[] => {
    lines.length = 0
    const entry = { index: harness.index, term: 1, requestId: () => ({ requestId: 'f00d' }) }
    for (const event of events) logEvent(log, entry, event)
    t.ok(lines.every((line) => !line.includes('s3cret') && !line.includes('/prod/')))
    return lines.map((line) => JSON.parse(line) as unknown)
  }
  const secret = (): ReturnType<StateMachineHarness['propose']> =>
    harness.propose({ by: 'alice', set: { '/prod/a': 's3cret', '/prod/b': 's3cret' } })

  const first = secret()
  const rival = secret()
  t.same(seen(first), [], 'a proposal is no event of the system')
  t.match(seen(harness.approve('alice', first.changeId)), [
    { level: 20, person: 'alice', changeId: first.changeId, code: 'SELF_APPROVAL' },
  ])
  t.same(seen(harness.approve('bob', first.changeId)), [])
  t.match(seen(harness.approve('carol', first.changeId)), [
    {
      level: 30,
      changeId: first.changeId,
      revision: harness.index,
      requestId: 'f00d',
      mode: 'auto',
    },
    { level: 30, changeId: rival.changeId, from: 'OPEN', to: 'STALE', code: 'STALE_BASE' },
  ])
  const late = harness.propose({ by: 'bob', set: { '/prod/c': 's3cret' } })
  // Its deadline counts from the first Tick after it.
  harness.tick()
  t.match(seen(harness.tick(4 * day)), [
    { level: 30, changeId: late.changeId, to: 'EXPIRED', code: 'EXPIRED' },
  ])
  t.match(seen(harness.submit({ ...first.command.envelope, signature: new Uint8Array(64) })), [
    { level: 50, term: 1, code: 'BAD_SIGNATURE' },
  ])
})
