/** Below level 16, a receipt is made again until it no longer shows a restricted proposal. */
import t from 'tap'
import { Certifier } from '../../../../src/server/node/certification/certifier.js'
import { ExposedLeaf } from '../../../../src/server/node/certification/exposed-leaf.js'
import type { Clock } from '../../../../src/server/node/ports/index.js'
import { pino } from 'pino'
import { factsOf } from '../../../support/state-machine/audit-harness.js'
import { authorityHarness, Scene } from '../../../support/state-machine/authority-stories.js'
import { hideVault } from '../../../support/state-machine/guessing-stories.js'

/** No rule allows the proposal, so no later event follows its leaf. Time passes whenever somebody waits. */
function afterRefusal(level: number, path: string) {
  const scene = new Scene(authorityHarness(level), 'app')
  hideVault(scene)
  scene.propose({ [path]: 1 })
  const { harness } = scene
  const { machine, leaves } = harness
  let nowMs = 0
  const clock: Clock = {
    monotonicMs: () => nowMs,
    wallMs: () => nowMs,
    after(ms, then) {
      nowMs += ms
      const turn = setImmediate(then)
      return () => clearImmediate(turn)
    },
  }
  const exposed = new ExposedLeaf({
    machine,
    clock,
    auditLog: { entry: (at) => Promise.resolve(leaves[at]?.bytes ?? null) },
    coveredSize: () => factsOf(machine).certified?.size ?? 0,
  })
  const index = leaves.length - 1
  const receipt = Buffer.from(JSON.stringify({ state: { index } }))
  return { harness, clock, index, wait: () => exposed.waitForLater(receipt, index, nowMs + 2000) }
}

await t.test('the leader certifies the leaf of its checkpoint too, once', async (t) => {
  const { harness, clock, index, wait } = afterRefusal(15, 'vault/pin')
  const { machine } = harness
  const certifier = new Certifier({
    machine,
    clock,
    log: pino({ enabled: false }),
    leads: () => true,
    cosignatures: { collect: () => Promise.resolve(null) },
    cosigned: {
      ahead: () => null,
      covering: () => Promise.resolve({ ...factsOf(machine), note: '' }),
    },
    checkpointWait: { ask: () => null },
    previousVoters: { votersBefore: () => Promise.resolve([]) },
    propose: () => Promise.resolve(harness.apply(harness.checkpointCommand())),
  })
  t.teardown(() => certifier.stop())
  certifier.asked(index + 1)
  t.equal(await wait(), true)
  t.same(
    harness.fields.slice(index).map(({ type }) => type),
    ['refused', 'checkpoint', 'checkpoint'],
  )
})

await t.test('under an older leader, only the first receipt waits', async (t) => {
  const { clock, wait } = afterRefusal(15, 'vault/pin')
  t.same([await wait(), await wait(), clock.monotonicMs()], [false, false, 2000])
})

await t.test('nothing waits for an open proposal, or from level 16 on', async (t) => {
  for (const { clock, wait } of [afterRefusal(15, 'port'), afterRefusal(16, 'vault/pin')])
    t.same([await wait(), clock.monotonicMs()], [false, 0])
})
