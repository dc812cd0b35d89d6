// @integration
/** `verify-artifact --max-age` with an approval from before a restore. */
import t from 'tap'
import { deploymentPath } from '../../../src/domain/deployments/index.js'
import { ReceiptHarness } from '../../support/state-machine/receipt-harness.js'
import { minute, policy, rule } from '../../support/state-machine/harness.js'
import { run } from '../terminal.js'

await t.test('the refusal names the earlier receipt, which still passes', async (t) => {
  const document = policy(rule('all', ['/deployments/**']))
  const harness = new ReceiptHarness({ policies: [{ name: 'deployments', document }] }, 8)
  harness.tick(minute)
  const deployment = { artifact: 'shop', digest: `sha256:${'ab'.repeat(32)}`, target: 'prod' }
  const changeId = harness.activated({ [deploymentPath(deployment)]: deployment })
  const earlier = Buffer.from(await harness.receiptBytes(changeId))
  harness.restore()
  const later = Buffer.from(await harness.receiptBytes(changeId))
  const workingDirectory = t.testdir({ earlier, later, genesis: JSON.stringify(harness.genesis) })
  const line = `verify-artifact ${deployment.digest} --for prod --genesis genesis --max-age 1h --restore ${harness.restores.join()}`
  const verify = (receipt: string) =>
    run([...line.split(' '), '--receipt', receipt], { workingDirectory, wallMs: harness.now })
  t.match(await verify('later'), {
    exit: 13,
    stderr: /receipt from before the restore.*gate` with --max-age 1h/s,
  })
  t.match(await verify('earlier'), { exit: 0 })
})
