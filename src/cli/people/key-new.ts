import { mkdir } from 'node:fs/promises'
import path from 'node:path'
import type { Command } from 'commander'
import type { KeyUse } from '../../core/approval/index.js'
import type { CountersignError } from '../../base/errors.js'
import { generateSigner, writeKeyFile } from '../../core/signing/key-file.js'
import type { OpenSession } from '../command-module.js'
import { cancelled, failure, usage } from '../../base/failures.js'
import { exists } from '../../base/durable-files.js'
import type { JoinOptions } from '../join/options.js'
import { mayAsk, type Session } from '../session.js'
import {
  accountOption,
  clusterFor,
  keyFolder,
  ownerOf,
  usesOf,
  writeKeyRequest,
  usesOption,
  clusterIdOption,
} from './key-request-file.js'
import { readAccounts, usesArgument } from '../../tasks/provisioning/index.js'
import { openNamedKey } from './own-key.js'
import { agentPrefix } from './ssh-keys.js'
import { readPassphrase } from '../local-files.js'

interface Options extends JoinOptions {
  readonly uses: string
  readonly out?: string
  readonly clusterId?: string
}

export function define(command: Command, open: OpenSession): void {
  command
    .argument('[person]', 'owner of the key (default: --as)')
    .option(...usesOption)
    .option(
      '--out <file>',
      'key file (default: <dir>/people/<person>.key.pem, or ./<person>.key.pem without a cluster)',
    )
    .option('--encrypt', 'require a passphrase (type it, or use --passphrase-file)')
    .option(
      '--from-ssh [key]',
      'use an ssh key that you have: its file, or its public key, comment or fingerprint in the ssh-agent',
    )
    .option(...clusterIdOption)
    .option(...accountOption)
    .option(
      '--node <id=host[:peer:client:status]>',
      'create all keys of a node on its own machine; ports are 7100:7200:7300 unless given',
    )
    .option('--place <folder>', 'with --node: the folder of the node (default: ./<id>)')
    .option('--listen <address>', 'with --node: listen here instead of the host, e.g. 0.0.0.0')
    .addHelpText('after', remarks)
    .action(async (argument: string | undefined, options: Options) => {
      const session = open()
      const { node } = options
      if (node !== undefined) {
        const ofPeople = ['uses', 'out', 'encrypt', 'fromSsh', 'clusterId', 'account']
        if (
          argument !== undefined ||
          ofPeople.some((name) => command.getOptionValueSource(name) === 'cli')
        ) {
          throw usage(
            '--node goes only with --place and --listen.',
            "Create a person's key with another command.",
          )
        }
        const { newNodeKeys } = await import('../nodes/new-node-keys.js')
        await newNodeKeys(session, { ...options, node })
        return
      }
      if (options.place !== undefined || options.listen !== undefined) {
        throw usage('--place and --listen need --node.', 'To name a key file, use --out.')
      }
      const person = ownerOf(session, argument)
      const uses = usesOf(options.uses)
      const accounts = readAccounts(options.account)
      const cluster = await clusterFor(session, options.clusterId)
      const named = options.out ?? session.options.key
      const ssh = sshKeyNamed(options, named)
      if (ssh !== undefined) {
        const key = await openNamedKey(session, ssh, { person, option: '--from-ssh ' })
        await writeKeyRequest(session, { ...key, person, uses, accounts, isSsh: true }, cluster)
        return
      }
      const folder = keyFolder(session, cluster)
      const keyFile =
        named === undefined ? path.join(folder, `${person}.key.pem`) : session.resolve(named)
      // Fail before prompting for a passphrase.
      if (await exists(keyFile)) throw alreadyThere(keyFile, person, uses)
      const passphrase = await newPassphrase(session, options.encrypt === true)
      const signer = generateSigner()
      await mkdir(path.dirname(keyFile), { recursive: true, mode: 0o700 })
      await writeKeyFile(keyFile, signer, passphrase === undefined ? {} : { passphrase })
      const isProtected = passphrase !== undefined
      await writeKeyRequest(
        session,
        { person, signer, keyFile, uses, accounts, isProtected },
        cluster,
      )
    })
}

const remarks = `
Works offline and without a cluster. It writes a private key and a key request;
with --from-ssh, only the request; with --node, a folder with keys and a request.
The request contains no secret: send it to the person who adds you.
See docs/guides/people.md.`

/** Returns the ssh key in the form that `--key` takes, or undefined if a new key is to be generated. */
export function sshKeyNamed(
  { fromSsh, encrypt }: Pick<Options, 'fromSsh' | 'encrypt'>,
  out: string | undefined,
): string | undefined {
  if (fromSsh === undefined) return out?.startsWith(agentPrefix) ? out : undefined
  if (out !== undefined || encrypt) {
    throw usage('--from-ssh writes no key file.', 'Leave out --out, --key and --encrypt.')
  }
  if (fromSsh === true) return agentPrefix
  return fromSsh.startsWith(agentPrefix) ? fromSsh : `${agentPrefix}${fromSsh}`
}

function alreadyThere(file: string, person: string, uses: readonly KeyUse[]): CountersignError {
  return failure(
    'KEY_FILE',
    `${file} already exists. It was not changed.`,
    `For another key, add --out <file>. To write a new request for this key: \`countersign key request --as ${person} --key ${file}${usesArgument(uses)}\`.`,
    { path: file },
  )
}

/** Reads the passphrase from a file or a prompt. An empty answer means none, unless --encrypt is given. */
export async function newPassphrase(
  session: Session,
  encrypt: boolean,
): Promise<string | undefined> {
  const { options, environment } = session
  if (options.passphraseFile !== undefined) {
    return readPassphrase(session.resolve(options.passphraseFile))
  }
  if (!encrypt && !mayAsk(session)) return undefined
  if (!environment.stdinIsTerminal) {
    throw usage('Cannot ask for a passphrase without a terminal.', 'Use --passphrase-file.')
  }
  const first = await environment.ask(
    encrypt ? 'New passphrase: ' : 'New passphrase for the key file (empty for none): ',
    { hidden: true },
  )
  if (first === '' && !encrypt) return undefined
  const again = first === null ? null : await environment.ask('Again: ', { hidden: true })
  if (first === null || again === null)
    throw cancelled('No passphrase was given. No key was created.')
  if (first !== again) throw usage('The two passphrases differ. No key was created.')
  if (first === '') throw usage('The passphrase must not be empty. No key was created.')
  return first
}
