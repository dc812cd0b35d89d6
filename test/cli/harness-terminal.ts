/**
 * Runs the command line against a copy of a harness's current state. Messages that it sends are recorded, not applied.
 */
import { mkdirSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import type { CountersignClient, SignedMessage } from '../../src/client/api/index.js'
import { encodeCanonical, verifyStrict } from '../../src/core/signing/index.js'
import { writeKeyFile } from '../../src/core/signing/key-file.js'
import { day, json, signerOf, type StateMachineHarness } from '../support/state-machine/harness.js'
import { loneMachine } from './lone-machine.js'
import { run, type TerminalOptions } from './terminal.js'

export async function harnessTerminal(harness: StateMachineHarness, workingDirectory: string) {
  const directory = path.join(workingDirectory, '.countersign')
  mkdirSync(path.join(directory, 'people'), { recursive: true })
  const { clusterId, genesis } = harness
  const nodes = [{ id: 'node-1', client: 'lone:1', status: 'lone:2' }]
  const cluster = { format: 1, clusterId, name: genesis.name, ca: 'ca.pem', nodes }
  writeFileSync(path.join(directory, 'cluster.json'), JSON.stringify(cluster))
  writeFileSync(path.join(directory, 'genesis.json'), encodeCanonical(json(genesis)))
  writeFileSync(path.join(directory, 'ca.pem'), '')
  await writeKeyFile(path.join(directory, 'people', 'carol.key.pem'), signerOf('carol'))
  for (const { id } of genesis.nodes) {
    mkdirSync(path.join(directory, 'nodes', id), { recursive: true })
    for (const use of ['log', 'cosigner']) {
      await writeKeyFile(
        path.join(directory, 'nodes', id, `${use}.key.pem`),
        signerOf(`${id} ${use}`),
      )
    }
  }
  const lone = await loneMachine(directory)
  for (const [at, command] of harness.log.entries()) {
    if (command !== null) lone.machine.apply({ index: at + 1, term: 1, command }, verifyStrict)
  }
  const sent: SignedMessage[] = []
  const keep = (message: SignedMessage) => {
    sent.push(message)
    return Promise.resolve({ index: harness.index, repeated: false })
  }
  const client: CountersignClient = {
    ...lone,
    propose: keep,
    decide: keep,
    withdraw: keep,
    activate: keep,
    rollback: keep,
    stage: keep,
    acknowledge: keep,
    notAfter: () => Promise.resolve(harness.machine.logTime + day),
  }
  const cs = (argv: readonly string[], more: Partial<TerminalOptions> = {}) =>
    run(argv, { workingDirectory, client, environment: { COUNTERSIGN_AS: 'carol' }, ...more })
  return { cs, client, sent, directory }
}
