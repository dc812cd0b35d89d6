import type { Finding, Subject } from '../subject.js'
import {
  changedFields,
  hasAny,
  randomRun,
  type ChangedField,
  type Scalar,
} from './changed-fields.js'
import { findSwitchedOff } from './switched-off.js'
import { findWidening } from './widening.js'

/** A token of a well-known form in a new value: `node/` looks for them with secretlint. */
export interface KnownSecret {
  readonly path: string
  /** What it is: `GitHub token`. Never the token itself. */
  readonly what: string
}

/**
 * What a change opens, switches off or gives away. `known` are secrets of well-known form that a scanner
 * found in the new values; a value with a secret is spoken of once, and never repeated.
 */
export function findSecurityFaults(
  { edits }: Pick<Subject, 'edits'>,
  known: readonly KnownSecret[] = [],
): readonly Finding[] {
  const reported = new Set(known.map(({ path }) => path))
  const findings = known.map(knownSecret)
  for (const field of changedFields(edits)) {
    if (reported.has(field.path)) continue
    const found = findSecret(field) ?? findSwitchedOff(field) ?? findWidening(field)
    if (found !== null) findings.push(found)
  }
  return findings
}

const advice =
  'Treat this secret as leaked and replace it. Seal the new one (`propose --seal`), or store only a reference to it.'

function knownSecret({ path, what }: KnownSecret): Finding {
  const message = `the new value contains a secret in plain text: ${what}`
  return { ruleId: 'security.secret', severity: 'high', path, message, advice }
}

/**
 * In plain text every reader of the configuration has it, and the history keeps it for ever. Found by the name
 * of the field, and by how random the text is.
 */
function findSecret(field: ChangedField): Finding | null {
  const { path, inside, after = [] } = field
  const place = inside === '' ? 'the new value' : inside
  const texts = after.filter(isSpelledOut)
  if (isNamedSecret(field) && texts.some((text) => text.length >= secretLengthMin)) {
    const message = `${place} is named like a secret and is in plain text`
    return { ruleId: 'security.secret', severity: 'high', path, message, advice }
  }
  // Public keys, and signatures by those who hold them.
  if (path.startsWith('/sys/') || hasAny(field.words, harmlessWords)) return null
  for (const text of texts) {
    const run = randomRun(text)
    if (run === undefined) continue
    const measure = `${run.length} characters, ${run.bits.toFixed(1)} bits each`
    const message = `${place} contains a random string that looks like a key (${measure})`
    return { ruleId: 'security.random-text', severity: 'medium', path, message, advice }
  }
  return null
}

/** Shorter texts are words such as `none` and `file`. */
const secretLengthMin = 6

const secretWords = [
  ...['password', 'passwd', 'pwd', 'passphrase', 'secret', 'secrets', 'token', 'tokens'],
  ...['credential', 'credentials', 'apikey'],
]
const keyWords = ['api', 'private', 'access', 'signing', 'encryption', 'secret', 'master']
/** `password_file`, `token_ttl`, `secret_name` say where it is or how it is used. */
const aboutWords = [
  ...['file', 'path', 'dir', 'name', 'ref', 'id', 'url', 'uri', 'endpoint', 'issuer', 'type'],
  ...['ttl', 'expiry', 'expires', 'timeout', 'policy', 'store', 'provider', 'header', 'algorithm'],
]
/** Random by nature, and meant to be seen. */
const harmlessWords = [
  ...['digest', 'sha', 'sha1', 'sha256', 'sha512', 'hash', 'checksum', 'fingerprint', 'etag'],
  ...['commit', 'revision', 'image', 'public', 'pub', 'cert', 'certificate', 'ca', 'uuid', 'id'],
]

function isNamedSecret({ name }: ChangedField): boolean {
  const last = name.at(-1)
  if (last === undefined || aboutWords.includes(last) || name.includes('public')) return false
  return hasAny(name, secretWords) || (last === 'key' && hasAny(name, keyWords))
}

/** Not a number, and not the name of a place where the secret lies. */
function isSpelledOut(value: Scalar): value is string {
  return typeof value === 'string' && !reference.test(value)
}

const reference =
  /^(\$|\{\{|<|\/|\.\/|ENC\[|arn:|sha\d+[:-]|(vault|secret|secrets|env|file|ref|op|ssm|awssm|gcpsm|kms)(\+[a-z]+)?:)/
