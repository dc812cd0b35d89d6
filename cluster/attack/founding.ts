/** What is set up before the nodes start: a witness, and their configuration. */
import { readFile, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { loopbackHosts } from '../harness/loopback.js'
import { runProgram } from '../harness/program.js'
import { startWitness, type WitnessProcess } from '../harness/witness-process.js'

/** So few that a short run has snapshots. */
const raftSettings = { snapshotEntries: 30, keptEntries: 60 }

/** A witness of the cluster in this directory, beside it. */
export async function foundWitness(directory: string): Promise<WitnessProcess> {
  const folder = path.join(directory, '..', 'witness')
  const [host = ''] = loopbackHosts(1)
  const made = await runProgram([
    ...['witness', 'init', folder, '--name', 'witness.example/w1', '--listen', `${host}:7400`],
    ...['--genesis', path.join(directory, 'genesis.json')],
  ])
  if (made.code !== 0) throw new Error(`countersign witness init failed:\n${made.stderr}`)
  return startWitness(path.join(folder, 'witness.yaml'))
}

/** As operators would write it into the configuration of each node. */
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
