// @integration
/** `verify-artifact` with an approval under a standing approval, and with one that ends. */
import t from 'tap'
import { deploymentPath } from '../../../src/domain/deployments/index.js'
import { approving, byAgent, forms, pass } from '../../core/audit/receipt/standing-cases.js'
import {
  exampleAgent,
  hour,
  minute,
  person,
  policy,
  rule,
} from '../../support/state-machine/harness.js'
import { quorum, ReceiptHarness } from '../../support/state-machine/receipt-harness.js'
import { run } from '../terminal.js'

const paths = ['/deployments/**']
const harness = new ReceiptHarness(
  {
    people: [{ ...exampleAgent, scope: paths }, ...['alice', ...quorum].map((id) => person(id))],
    policies: [{ name: 'deployments', document: policy(rule('all', paths)) }],
    genesis: { floor: { config: 2, sys: 2, lowRisk: paths, lowRiskPipelines: 'allow' } },
  },
  16,
)
harness.tick(minute)
const deployment = { artifact: 'shop:2', digest: `sha256:${'ab'.repeat(32)}`, target: 'test' }
harness.carry(
  approving('shop', { ...forms, forms: [{ path: '/deployments/test', prefix: 'shop' }] }),
  quorum,
)
const set = { [deploymentPath(deployment)]: deployment }
const { changeId } = harness.carry({ ...byAgent, standing: 'shop', lasts: '1h', set }, ['bob'])
const approvedAt = harness.now

async function receiptNow(): Promise<Buffer> {
  harness.certify()
  return Buffer.from(await harness.receiptBytes(changeId))
}

const running = await receiptNow()
pass(harness, hour)
const workingDirectory = t.testdir({
  running,
  ended: await receiptNow(),
  genesis: JSON.stringify(harness.genesis),
  policy: `${harness.trustPolicy()}refuse standing\n`,
})
const verify = (options: string, wallMs = approvedAt) =>
  run(`verify-artifact ${deployment.digest} --for test ${options}`.split(' '), {
    workingDirectory,
    wallMs,
  })

await t.test(
  'a use of a form passes with its one human, unless the trust policy refuses it',
  async (t) => {
    t.match(await verify('--receipt running --genesis genesis'), {
      exit: 0,
      stdout: /by bob, .*\n.*the standing approval shop, approved by bob, carol\n.*ends .*in 1h/,
    })
    t.match(await verify('--receipt running --policy policy'), {
      exit: 10,
      stderr: /policy refuses/,
    })
  },
)

await t.test('a temporary approval ends, also for a receipt from before its end', async (t) => {
  const refusal = { exit: 16, stderr: /was temporary/ }
  t.match(await verify('--receipt running --genesis genesis', approvedAt + hour), refusal)
  t.match(await verify('--receipt ended --genesis genesis'), refusal)
})
