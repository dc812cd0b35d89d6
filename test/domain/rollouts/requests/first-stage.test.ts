/** A sample of the table in docs/reference/requests.md#how-well-it-works, and the forecast that approvers get. */
import t from 'tap'
import { msUntilNoticed } from '../../../../src/domain/rollouts/index.js'
import { isThorough } from '../../../support/thorough.js'
import { harmful, harmless, runFirstStages } from './first-stage.js'

const setting = { replicas: 4, perSecond: 5, firstSeed: 1, runs: isThorough ? 200 : 20 }

for (const [name, given] of Object.entries(harmful)) {
  await t.test(`a change is undone if ${name}`, async (t) => {
    const { undone } = runFirstStages(given, setting)
    t.ok(undone >= 0.95, `${undone}`)
  })
}

for (const [name, given] of Object.entries(harmless)) {
  await t.test(`a change stays: ${name}`, async (t) => {
    const { undone } = runFirstStages(given, setting)
    t.ok(undone <= 0.01, `${undone}`)
  })
}

await t.test('the forecast is near the simulated time', async (t) => {
  const given = harmful['errors rise from 0.1 % to 5 %'] ?? (() => () => ({}))
  for (const perSecond of [5, 20]) {
    const { seconds = 0 } = runFirstStages(given, { ...setting, perSecond })
    const forecast = (msUntilNoticed({ with: perSecond, without: 3 * perSecond }) ?? 0) / 1000
    t.ok(forecast > seconds / 1.6 && forecast < 1.6 * seconds, `${forecast} s for ${seconds} s`)
  }
  t.equal(msUntilNoticed({ with: 1, without: 9 }), undefined)
})
