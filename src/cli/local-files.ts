/** Reads the cluster folder and the key files in it. */
import { existsSync, readdirSync } from 'node:fs'
import { access, readFile, stat } from 'node:fs/promises'
import path from 'node:path'
import { writeFileSynced } from '../base/durable-files.js'
import { systemCodeOf } from '../base/errors.js'
import { decodeText, decodeLeniently } from '../base/text.js'
import type { Signer } from '../core/signing/index.js'
import {
  keyFileBytesMax,
  needsPassphrase,
  readKeyFile,
  type Passphrase,
} from '../core/signing/key-file.js'
import { readClusterDirectory, type ClusterDirectory } from '../client/api/index.js'
import { badInput, cancelled, failure, outputFailure, readFailure } from '../base/failures.js'
import { readBytes, readTextFile } from '../domain/formats/index.js'
import type { CliEnvironment } from './environment.js'
import { escapeLine, shellWord, shortPath } from './terminal-text.js'

/** `next` is the advice if the folder has no cluster files. */
export async function readClusterFolder(
  directory: string,
  next = 'Name the folder with --dir, or a cluster of yours with --cluster. To get one, run `countersign join` or `countersign init`.',
): Promise<ClusterDirectory> {
  const isMissing = await access(path.join(directory, 'cluster.json')).then(
    () => false,
    (error: unknown) => systemCodeOf(error) === 'ENOENT',
  )
  if (!isMissing) return readClusterDirectory(directory)
  throw badInput(`There are no cluster files in ${directory}.`, next)
}

interface KeySource {
  readonly file: string
  readonly passphraseFile?: string
}

export async function readSigner(
  environment: CliEnvironment,
  source: KeySource & { readonly person: string },
): Promise<Signer> {
  const { person } = source
  return readKey(environment, source, nextWithoutKey(environment, person, source.file))
}

/** Returns advice for a missing key file: it may be in the wrong folder, misspelt, or not created yet. */
function nextWithoutKey(environment: CliEnvironment, person: string, file: string): string {
  const made = `${person}${keyEnding}`
  if (existsSync(path.resolve(environment.workingDirectory, made))) {
    return putInPlace(environment, made, file)
  }
  const known = peopleWithKeys(path.dirname(file)).join(', ')
  const make = `Create a key with \`countersign key new --as ${person}\`, or give its file with --key. For a key in your ssh-agent, add \`--key ssh:\`.`
  return known === '' ? make : `There are keys for ${escapeLine(known)}. ${make}`
}

/** Returns advice for a missing `--as`. A single key in the working directory probably just needs moving. */
export function nextWithoutPerson(environment: CliEnvironment, directory: string): string {
  const name = 'Add `--as <person>`, or set COUNTERSIGN_AS.'
  const folder = path.join(directory, 'people')
  if (peopleWithKeys(folder).length > 0) return name
  const [owner, ...others] = peopleWithKeys(environment.workingDirectory)
  if (owner === undefined || others.length > 0) {
    return `${name} There is no key in ${shortPath(environment, folder)}. Create one with \`countersign key new <person>\`.`
  }
  const made = `${owner}${keyEnding}`
  return putInPlace(environment, made, path.join(folder, made))
}

function putInPlace(environment: CliEnvironment, made: string, file: string): string {
  const folder = path.dirname(file)
  const make = existsSync(folder) ? '' : `mkdir -p ${shellWord(shortPath(environment, folder))} && `
  return `${made} is in the current folder. Move it: \`${make}mv ${shellWord(made)} ${shellWord(shortPath(environment, file))}\``
}

const keyEnding = '.key.pem'

export function peopleWithKeys(folder: string): readonly string[] {
  const files = existsSync(folder) ? readdirSync(folder) : []
  return files.flatMap((name) => (name.endsWith(keyEnding) ? name.slice(0, -keyEnding.length) : []))
}

/** Reads a file to detect its kind of key. Returns '' if it cannot be a key file; opening it then reports why. */
export async function peekKeyFile(file: string): Promise<string> {
  const found = await stat(file).catch(() => undefined)
  if (found?.isFile() !== true || found.size > keyFileBytesMax) return ''
  return readFile(file).then(decodeLeniently, () => '')
}

/** Opens any key file. `next` is the advice if the file does not exist. */
export async function readKey(
  environment: CliEnvironment,
  source: KeySource,
  next?: string,
): Promise<Signer> {
  const bytes = await readFile(source.file).catch((error: unknown) => {
    if (systemCodeOf(error) !== 'ENOENT') throw readFailure(source.file, error)
    throw failure('KEY_FILE', `There is no key file ${source.file}.`, next, {
      missingFile: source.file,
    })
  })
  const encrypted = needsPassphrase(decodeLeniently(bytes))
  return readKeyFile(source.file, encrypted ? await passphraseOf(environment, source) : {})
}

/** Returns the passphrase, plus the variants that earlier versions may have encrypted the key with. */
async function passphraseOf(environment: CliEnvironment, source: KeySource): Promise<Passphrase> {
  if (source.passphraseFile !== undefined) return passphraseIn(source.passphraseFile)
  if (!environment.stdinIsTerminal) {
    throw failure(
      'KEY_FILE',
      `${source.file} needs a passphrase.`,
      'Use --passphrase-file. There is no terminal to ask for it.',
    )
  }
  const answer = await environment.ask(`Passphrase of ${source.file}: `, { hidden: true })
  if (answer === null) throw cancelled('No passphrase was given. Nothing was sent.')
  return { passphrase: answer, otherwise: [withByteOrderMark(answer)] }
}

/** Returns the first line of the file. */
export async function readPassphrase(file: string): Promise<string> {
  return firstLine(await readTextFile(file))
}

/** Earlier versions read the file as UTF-8 and kept a byte order mark as the first character. */
async function passphraseIn(file: string): Promise<Passphrase> {
  const bytes = await readBytes(file)
  const decoded = decodeText(bytes)
  const before = firstLine(Buffer.from(bytes).toString('utf8').replaceAll('\r\n', '\n'))
  if (decoded.kind === 'refused') return { passphrase: before }
  const passphrase = firstLine(decoded.text)
  return { passphrase, otherwise: [...new Set([withByteOrderMark(passphrase), before])] }
}

const firstLine = (text: string): string => text.split('\n', 1)[0] ?? ''
const withByteOrderMark = (passphrase: string): string => `\ufeff${passphrase}`

/** Never overwrites. `next` is the advice if the file exists. */
export async function writeNewFile(
  file: string,
  text: string,
  next: string,
  mode = 0o666,
): Promise<void> {
  await writeFileSynced(file, text, mode).catch((thrown: unknown) => {
    throw systemCodeOf(thrown) === 'EEXIST'
      ? badInput(`${file} already exists.`, next)
      : outputFailure(file, thrown)
  })
}
