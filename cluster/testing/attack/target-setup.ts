/** Sets up the witness and the node configuration of the attacked cluster, before its nodes start. */
import { readFile, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { loopbackHosts } from '../harness/loopback.js'
import { runProgram } from '../harness/program.js'
import { startWitness, type WitnessProcess } from '../harness/witness-process.js'

/** Low thresholds, so that a short run produces snapshots. */
const raftSettings = { snapshotEntries: 30, keptEntries: 60 }

/** Creates and starts a witness for the cluster in `directory`, in a sibling folder. */
export async function createWitness(directory: string): Promise<WitnessProcess> {
  const folder = path.join(directory, '..', 'witness')
  const [host = ''] = loopbackHosts(1)
  const made = await runProgram([
    'witness',
    'init',
    folder,
    '--name',
    'witness.example/w1',
    '--listen',
    `${host}:7400`,
    '--genesis',
    path.join(directory, 'genesis.json'),
  ])
  if (made.code !== 0) throw new Error(`countersign witness init failed:\n${made.stderr}`)
  return startWitness(path.join(folder, 'witness.yaml'))
}

/** Adds the witness and the Raft settings to each node's configuration file. */
export async function configureNodes(
  directory: string,
  { vkey, url }: WitnessProcess,
): Promise<void> {
  const { nodes } = JSON.parse(await readFile(path.join(directory, 'cluster.json'), 'utf8')) as {
    readonly nodes: readonly { readonly id: string }[]
  }
  for (const { id } of nodes) {
    const file = path.join(directory, 'nodes', id, 'node.json')
    const before = JSON.parse(await readFile(file, 'utf8')) as object
    const after = { ...before, witnesses: [{ key: vkey, url }], raft: raftSettings }
    await writeFile(file, `${JSON.stringify(after, null, 2)}\n`)
  }
}
