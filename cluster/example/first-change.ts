/** The change that waits in a new example cluster, so that there is something to approve at once. */
import { existsSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import path from 'node:path'
import { connect } from '../../src/client/api/index.js'
import { exampleKeys } from '../../src/server/node/config/index.js'
import type { LauncherFile } from '../../src/tasks/provisioning/launcher/index.js'
import { runProgram } from '../testing/harness/program.js'

/** It leaves /prod/payments/ alone, which the README has its reader change. */
const proposal = [
  '--as',
  'alice',
  '--set',
  '/prod/checkout/retries=3',
  '--title',
  'Retry a failed checkout 3 times',
  '--reason',
  'An example. It takes effect once bob and carol have approved it.',
]

export function isExample({ nodes }: LauncherFile): boolean {
  return nodes.some(({ config }) => existsSync(path.join(path.dirname(config), exampleKeys.folder)))
}

/** Only a cluster that has this file is filled further, because an older one has become its owner's. */
export const unfinishedMarkOf = ({ directory }: LauncherFile): string =>
  path.join(directory, 'example-unfinished')

/** Proposes the change if the cluster has never had one. Returns whether it did. */
export async function proposeFirstChange(file: LauncherFile): Promise<boolean> {
  const { directory, nodes, ca } = file
  const client = connect({ addresses: nodes.map((node) => node.client), ca })
  try {
    if ((await client.listChanges({ limit: 1 })).value.length > 0) return false
  } finally {
    client.close()
  }
  await writeFile(unfinishedMarkOf(file), '')
  const { code, stderr } = await runProgram(['propose', '--dir', directory, ...proposal, '--yes'])
  if (code !== 0) throw new Error(stderr.trim())
  return true
}
