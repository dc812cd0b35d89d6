/** Stand-ins for sealed values. They follow from what every reader sees: the path, the type and the length. */
import { isSealedBinary, isSealedJson, listOfPart } from '../../core/approval/index.js'
import { sealedSetting } from '../../client/api/secrets/sealed-mark.js'
import type { OpenedValues } from '../../client/api/secrets/secret-opener.js'
import type { GuardedSecret } from '../../domain/formats/settings/deliver.js'
import type { Json } from '../../core/signing/index.js'
import { withMadeUpKey } from './certificates.js'
import { credentialContent, credentialKindOf, wordsOf } from './credentials.js'
import { madeUpWord } from './words.js'

export interface SecretStandIns extends OpenedValues {
  readonly count: number
  /** The paths of whole files, lists, mappings and binaries. Their stand-ins do not resemble them, so they are not tried. */
  readonly opaque: readonly string[]
}

export function withSecretStandIns(stored: ReadonlyMap<string, Json>): SecretStandIns {
  const values = new Map(stored)
  const secrets = new Map<string, GuardedSecret>()
  const opaque: string[] = []
  let hasKey = false
  for (const [path, value] of stored) {
    const ciphertext = sealedSetting(path, value)?.ciphertext
    if (ciphertext === undefined) continue
    const length = contentLengthOf(ciphertext)
    if (isSealedBinary(ciphertext)) {
      secrets.set(path, { kind: 'binary', bytes: Buffer.alloc(length, madeUpWord(path)) })
      if (length > wordLengthMax) opaque.push(path)
      continue
    }
    const isJson = isSealedJson(ciphertext)
    const standIn = isJson ? scalarFor(path, length) : textFor(path, length)
    if (standIn === undefined) opaque.push(path)
    hasKey ||= typeof standIn === 'string' && standIn.includes('PRIVATE KEY')
    secrets.set(path, { kind: 'opened', isStandIn: true })
    values.set(path, standIn ?? (isJson ? emptyValueFor(path) : emptyFileFor(path)))
  }
  if (hasKey) matchCertificates(values)
  return { values, secrets, count: secrets.size, opaque }
}

/** A longer secret is taken for a file, unless its name says otherwise. */
const wordLengthMax = 128
/** An Ed25519 key is the shortest PEM text. */
const pemLengthMin = 110
/** Each certificate costs a signature. */
const certificatesMax = 200

/** After the last line of its header, an age file has a nonce, the content and a tag. */
function contentLengthOf(ciphertext: string): number {
  const file = Buffer.from(ciphertext, 'base64')
  const lastLine = file.indexOf('\n--- ')
  return lastLine < 0 ? 32 : Math.max(0, file.length - file.indexOf('\n', lastLine + 1) - 1 - 32)
}

/** An item of a list, and the `value` of a `{name, value}`, go by the name above them. */
function nameOf(path: string): string {
  return wordsOf(
    path.split('/').findLast((step) => !/^(~sealed|value|\d+(~~\w+)?)$/.test(step)) ?? '',
  )
}

function scalarFor(path: string, length: number): Json | undefined {
  const name = nameOf(path)
  if (/^(is|use|enable) |\b(en|dis)abled$/.test(name) && length <= 5) return false
  const isNumber = listOfPart(path) !== undefined || length <= (/[^s]s$/.test(name) ? 4 : 12)
  return isNumber ? Number('123456789012345'.slice(0, length)) : undefined
}

const emptyValueFor = (path: string): Json =>
  /(?<!s|credential|secret|setting|header)s$/.test(nameOf(path)) ? [] : {}

const emptyFileFor = (path: string): string =>
  path.endsWith('json') ? '{}' : `# ${madeUpWord(path)}`

function textFor(path: string, length: number): string | undefined {
  const name = nameOf(path)
  const kind = credentialKindOf(name)
  const word = madeUpWord(path, length)
  if (
    /\b(conf|config|cfg|cnf|ini|ya?ml|json|toml|xml|properties|acl|\w+(?<!key|cert|token|password) file)$|\benv$/.test(
      name,
    ) &&
    length > 16
  )
    return undefined
  if (kind === 'users') return undefined
  if (kind === undefined && /conninfo$|\/databases\/[^/]+$/.test(path))
    return `host=localhost password=${word}`
  if (/\b(urls?|uris?|dsn|endpoint|webhook|proxy|broker|connection( string)?)$/.test(name))
    return urlFor(path)
  const isWord = kind === 'token' || kind === 'password'
  if (kind !== undefined && !isWord && length >= pemLengthMin && length !== wordLengthMax) {
    // A certificate is seldom sealed unless its key is in the same text.
    return credentialContent(kind === 'certificate' ? 'combined' : kind, path)
  }
  if (length > wordLengthMax && !isWord && listOfPart(path) === undefined) return undefined
  if (/\b(host|hostname)$/.test(name)) return 'localhost'
  if (/\b(port|pin)$/.test(name)) return '1234567890'.slice(0, length)
  if (/\be?mail$/.test(name)) return `${madeUpWord(path, 8)}@example.com`
  // These are the lengths of a bcrypt hash, and of 32 and 64 bytes in base64.
  if (length === 60 && /hash|users|password/i.test(path)) return `$2b$04$${madeUpWord(path, 53)}`
  if (length === 44) return `${word.slice(0, -2)}A=`
  if (length === 88) return `${word.slice(0, -3)}A==`
  return word
}

const schemes: readonly (readonly [RegExp, string])[] = [
  [/\b(redis|valkey|cache)\b/, 'redis'],
  [/\bmongo/, 'mongodb'],
  [/\b(mysql|maria)/, 'mysql'],
  [/\b(amqp|rabbit|broker)/, 'amqp'],
  [/\b(smtp|mail)\b/, 'smtp'],
  [/\b(jdbc|datasource)\b/, 'jdbc:postgresql'],
  [/\b(postgres\w*|pg|database|db)\b/, 'postgresql'],
]

function urlFor(path: string): string {
  const schemeIn = (words: string): string | undefined =>
    schemes.find(([name]) => name.test(words))?.[1]
  const scheme =
    schemeIn(nameOf(path)) ?? schemeIn(wordsOf(path.split('/').at(-2) ?? '')) ?? 'https'
  const word = madeUpWord(path, 16)
  return `${scheme}://${word}:${word}@localhost/1`
}

/** A plain certificate would not match the stand-in for its sealed key. */
function matchCertificates(values: Map<string, Json>): void {
  let left = certificatesMax
  const matched = (name: string, value: Json): Json => {
    if (typeof value === 'string') {
      const isLeaf =
        value.startsWith('-----BEGIN CERT') && credentialKindOf(nameOf(name)) !== 'authority'
      return isLeaf && left-- > 0 ? withMadeUpKey(value) : value
    }
    // Lists stay as they are, because the path of a sealed part can hold a digest of its item.
    if (typeof value !== 'object' || value === null || Array.isArray(value)) return value
    return Object.fromEntries(Object.entries(value).map(([key, one]) => [key, matched(key, one)]))
  }
  for (const [path, value] of values)
    if (sealedSetting(path, value) === null && JSON.stringify(value).includes('"-----BEGIN CERT'))
      values.set(path, matched(path, value))
}
