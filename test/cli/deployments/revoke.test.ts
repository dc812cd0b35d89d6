// @integration
/** What people read when an approval of a deployment ends. */
import path from 'node:path'
import t from 'tap'
import { loneMachine, tick } from '../lone-machine.js'
import { run } from '../terminal.js'

const workingDirectory = t.testdir()
const directory = path.join(workingDirectory, '.countersign')
await run(['init', '--example'], { workingDirectory })
const lone = await loneMachine(directory, { certifies: false })
await tick(lone, directory)
const status = () => Promise.resolve(lone.machine.status())
const client = { ...lone, status } as unknown as typeof lone

const cs = (...argv: string[]) => run([...argv, '--yes'], { workingDirectory, client })
const imageOf = (digit: string) => [`till@sha256:${digit.repeat(64)}`, '--for', 'prod/till']

async function approved(digit: string): Promise<string> {
  const { json } = await cs('gate', ...imageOf(digit), '--as', 'pipeline', '--wait', '0', '--json')
  const changeId = String(json.error.details['changeId'])
  for (const person of ['bob', 'carol']) await cs('approve', changeId, '--as', person)
  return changeId
}

await t.test('a revocation says that the version keeps running, and so does `show`', async (t) => {
  const changeId = await approved('a')
  const revoked = await cs('deployments', 'revoke', ...imageOf('a'), '--as', 'carol')
  t.match(revoked, { exit: 0, stdout: /ROLLED_BACK/, stderr: /keeps running/ })
  t.match((await cs('show', changeId)).stdout, /keeps running/)
  t.match((await cs('incident', 'show', changeId)).stdout, /keeps running/)
})

await t.test('a revocation that needs approvals says so too', async (t) => {
  await approved('b')
  await tick(client, directory)
  await tick(client, directory, client.machine.logTime + 86_400_000)
  const proposed = await cs('deployments', 'revoke', ...imageOf('b'), '--as', 'carol')
  t.match(proposed, { exit: 0, stdout: /OPEN/, stderr: /keeps running/ })
})
