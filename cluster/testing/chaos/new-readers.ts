/** Checks that whatever the faults have left can be verified from genesis: by a new replica, a new edge and a backup. */
import path from 'node:path'
import { messageOf } from '../../../src/base/errors.js'
import { runProgram } from '../harness/program.js'
import { startServer } from '../harness/server-process.js'
import type { ChaosCluster } from './chaos-cluster.js'
import type { Check } from './check.js'
import { waitFor } from './nemesis.js'

/** An edge verifies each change of the run. */
const followsWithinMs = 180_000

const placeOf = ({ directory }: ChaosCluster): string[] => ['--dir', directory, '--as', 'alice']

async function run(chaos: ChaosCluster, ...words: readonly string[]): Promise<void> {
  const { code, stdout, stderr } = await runProgram([
    '--timeout',
    '60s',
    ...placeOf(chaos),
    ...words,
  ])
  if (code !== 0) throw new Error(`${stderr}${stdout}`.trim())
}

async function follow(chaos: ChaosCluster): Promise<void> {
  const place = ['--data', path.join(chaos.directory, 'edge'), '--http', '127.0.0.1:0']
  const edge = await startServer<{ readonly url: string }>(['edge', ...placeOf(chaos), ...place])
  try {
    const isReady = async (): Promise<boolean> => (await fetch(`${edge.url}/readyz`)).ok
    await waitFor('it has not caught up', followsWithinMs, isReady)
  } finally {
    await edge.kill('SIGTERM')
  }
}

/** `prefix` has the values of the run. */
export async function newReaderChecks(
  chaos: ChaosCluster,
  prefix: string,
): Promise<readonly Check[]> {
  const backup = path.join(chaos.directory, 'backup')
  const readers: Readonly<Record<string, () => Promise<void>>> = {
    'a new replica starts': () =>
      run(chaos, 'exec', prefix, '--once', '--', process.execPath, '-v'),
    'a new edge follows': () => follow(chaos),
    'a backup verifies': () =>
      run(chaos, 'backup', backup).then(() => run(chaos, 'backup', 'verify', backup)),
  }
  const checks: Check[] = []
  for (const [name, read] of Object.entries(readers)) {
    const fault = await read().then(() => undefined, messageOf)
    checks.push({ name, holds: fault === undefined, fact: fault ?? 'from genesis' })
  }
  return checks
}
