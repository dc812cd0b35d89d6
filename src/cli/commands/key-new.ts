import { mkdir } from 'node:fs/promises'
import path from 'node:path'
import type { Command } from 'commander'
import { CountersignError } from '../../base/errors.js'
import { generateSigner, writeKeyFile } from '../../signing/key-file.js'
import type { OpenSession } from '../command-module.js'
import { cancelled, usage } from '../failures.js'
import { exists } from '../founding/draft.js'
import { clusterFor, defaultUses, handOnKey, ownerOf, usesOf } from '../people/key-request.js'
import { readPassphrase } from '../read-material.js'
import type { Session } from '../session.js'

interface Options {
  readonly uses: string
  readonly out?: string
  readonly encrypt?: true
  readonly clusterId?: string
}

export function define(command: Command, open: OpenSession): void {
  command
    .argument('[person]', 'whose key it is; else --as')
    .option('--uses <list>', 'propose, approve, detect, analyse', defaultUses)
    .option(
      '--out <file>',
      'key file; else <dir>/people/<person>.key.pem, and ./<person>.key.pem without a cluster',
    )
    .option('--encrypt', 'insist on a passphrase (or give it with --passphrase-file)')
    .option('--cluster-id <id>', 'the cluster that the key is for; else that of --dir, if any')
    .addHelpText('after', remarks)
    .action(async (argument: string | undefined, options: Options) => {
      const session = open()
      const person = ownerOf(session, argument)
      const uses = usesOf(options.uses)
      const cluster = await clusterFor(session, options.clusterId)
      const folder =
        cluster?.material === undefined
          ? session.resolve('.')
          : path.join(session.directory, 'people')
      const named = options.out ?? session.options.key
      const keyFile =
        named === undefined ? path.join(folder, `${person}.key.pem`) : session.resolve(named)
      // Before anybody thinks of a passphrase.
      if (await exists(keyFile)) throw alreadyThere(keyFile, person)
      const passphrase = await newPassphrase(session, options.encrypt === true)
      const signer = generateSigner()
      await mkdir(path.dirname(keyFile), { recursive: true, mode: 0o700 })
      await writeKeyFile(keyFile, signer, passphrase === undefined ? {} : { passphrase })
      const isProtected = passphrase !== undefined
      await handOnKey(session, { person, signer, keyFile, uses, isProtected }, cluster)
    })
}

const remarks = `
Works without a cluster and without a network. The request holds no secret: give it to whoever
proposes you. What happens then: docs/operating.md#people-and-keys.`

function alreadyThere(file: string, person: string): CountersignError {
  return new CountersignError('KEY_FILE', `${file} is there already, and is left as it is.`, {
    details: {
      path: file,
      next: `For a further key name another file: --out <file>. To hand on the public half of this one again: \`countersign key request --as ${person} --key ${file}\`.`,
    },
  })
}

/** At a terminal it is asked for; there an empty answer is a choice, unless --encrypt says that one is wanted. */
async function newPassphrase(session: Session, encrypt: boolean): Promise<string | undefined> {
  const { options, output, environment } = session
  if (options.passphraseFile !== undefined) {
    return readPassphrase(session.resolve(options.passphraseFile))
  }
  const mayAsk = environment.stdinIsTerminal && !output.json && options.yes !== true
  if (!encrypt && !mayAsk) return undefined
  if (!environment.stdinIsTerminal) {
    throw usage('There is no terminal to ask for a passphrase at.', 'Use --passphrase-file.')
  }
  const first = await environment.ask(
    encrypt ? 'New passphrase: ' : 'New passphrase for the key file (empty for none): ',
    { hidden: true },
  )
  if (first === '' && !encrypt) return undefined
  const again = first === null ? null : await environment.ask('Again: ', { hidden: true })
  if (first === null || again === null)
    throw cancelled('No passphrase was given. Nothing was made.')
  if (first !== again) throw usage('The two passphrases differ; no key was made.')
  if (first === '') throw usage('An empty passphrase protects nothing; no key was made.')
  return first
}
