import t from 'tap'
import { CountersignError } from '../../../../src/base/errors.js'
import {
  RepairMode,
  type RepairModeOptions,
} from '../../../../src/server/node/recovery/repair-mode.js'
import { ManualClock } from '../../../support/manual-clock.js'

await t.test('a peer port that cannot be opened leaves nothing behind', async (t) => {
  const calls: string[] = []
  const peers = {
    start: () => {
      calls.push('start')
      return Promise.reject(new CountersignError('CONFIG_INVALID', 'The port is taken.'))
    },
    stop: () => {
      calls.push('stop')
      return Promise.resolve()
    },
  }
  const mode = new RepairMode({
    peers,
    clock: new ManualClock(),
    report: { damages: [] },
    storage: { storedLog: () => null },
  } as unknown as RepairModeOptions)
  await t.rejects(mode.run(), { code: 'CONFIG_INVALID' })
  t.same(calls, ['start', 'stop'])
})
