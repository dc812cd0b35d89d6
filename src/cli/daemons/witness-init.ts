import { mkdir } from 'node:fs/promises'
import path from 'node:path'
import type { Command } from 'commander'
import { stringify } from 'yaml'
import { makeCosignerKey } from '../../core/audit/index.js'
import { encodeVerifierKey } from '../../core/signing/index.js'
import { generateSigner, writeKeyFile } from '../../core/signing/key-file.js'
import { WitnessState } from '../../server/storage/index.js'
import type { OpenSession } from '../command-module.js'
import { createFolder, refuseExisting, writeFileSynced } from '../../base/durable-files.js'
import { badInput } from '../../base/failures.js'
import { readPassphrase } from '../local-files.js'
import { gather } from '../shared-options.js'
import { listenOf, logKeyOf, readLogKeys } from '../../daemons/witness/index.js'

interface Options {
  readonly name: string
  readonly listen: string
  readonly log?: readonly string[]
  readonly genesis?: readonly string[]
}

export function define(command: Command, open: OpenSession): void {
  command
    .argument('<folder>', 'new folder for its key, configuration and state')
    .requiredOption('--name <name>', 'name of its key, e.g. witness.example/w1')
    .option('--listen <host:port>', 'address to listen on', '127.0.0.1:7400')
    .option('--log <vkey>', 'verifier key of a log to witness (repeatable)', gather)
    .option('--genesis <file>', 'genesis.json of a cluster to witness (repeatable)', gather)
    .addHelpText('after', remarks)
    .action(async (folder: string, options: Options) => {
      const session = open()
      const target = session.resolve(folder)
      const logs = new Map<string, string[]>()
      const clusters = options.genesis ?? []
      const ofClusters = await Promise.all(
        clusters.map((file) => readLogKeys(session.resolve(file))),
      )
      for (const vkey of [...(options.log ?? []), ...ofClusters.flat()]) {
        const { name } = logKeyOf(vkey, '--log')
        logs.set(name, [...(logs.get(name) ?? []), vkey])
      }
      const signer = generateSigner()
      const vkey = vkeyOf(options.name, () => makeCosignerKey(options.name, signer))
      const { passphraseFile } = session.options
      const passphrase =
        passphraseFile === undefined
          ? {}
          : { passphrase: await readPassphrase(session.resolve(passphraseFile)) }
      await refuseExisting([target])
      await createFolder(target, configName, async (at) => {
        const data = path.join(at, names.data)
        await mkdir(data, { mode: 0o700 })
        await WitnessState.create(data)
        await writeKeyFile(path.join(at, names.keyFile), signer, passphrase)
        const config = {
          name: options.name,
          ...names,
          listen: listenOf(options.listen),
          logs: [...logs.values()].map((keys) => ({ keys })),
        }
        await writeFileSynced(path.join(at, configName), stringify(config, { lineWidth: 0 }))
      })
      const config = path.join(target, configName)
      session.output.result({ name: options.name, vkey, config, logs: [...logs.keys()] }, () => [
        `witness ${options.name}`,
        `  verifier key   ${vkey}`,
        `  configuration  ${config}`,
      ])
      session.output.note(
        clusters.length === 0 ? [] : forNodes(vkey, options.listen),
        logs.size === 0 ? ['No log is configured yet. Add one under `logs` in witness.yaml.'] : [],
        `Next: countersign witness --config ${config}`,
      )
    })
}

const configName = 'witness.yaml'
/** Paths relative to the configuration file, so that the folder can be moved. */
const names = { keyFile: 'cosigner.key.pem', data: 'data' }

const remarks = `
Creates the key and the state of a witness. They belong together: if the state
is lost, create a new witness with a new key. --passphrase-file encrypts the
key.

--genesis adds the audit log of a cluster, with the log keys of its founding
nodes. The witness learns later ones by itself. Give the verifier key to the
operators of the cluster. They add it to the configuration of every node.`

function forNodes(vkey: string, listen: string): readonly string[] {
  const witnesses = [{ key: vkey, url: `http://${listen}` }]
  return [
    'Add this to node.json of every node, with a URL that the nodes can reach:',
    `  "witnesses": ${JSON.stringify(witnesses)}`,
  ]
}

function vkeyOf(name: string, key: () => Parameters<typeof encodeVerifierKey>[0]): string {
  try {
    return encodeVerifierKey(key())
  } catch (thrown) {
    if (!(thrown instanceof RangeError)) throw thrown
    throw badInput(`"${name}" is not a valid key name.`, 'Use a name without spaces and "+".')
  }
}
