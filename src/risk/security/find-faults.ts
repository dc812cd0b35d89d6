import type { Compared } from '../changes/compare.js'
import type { Finding } from '../subject.js'
import {
  changedFields,
  hasAny,
  openedTexts,
  randomRun,
  type ChangedField,
  type Scalar,
} from './changed-fields.js'
import { findSwitchedOff } from './switched-off.js'
import { findWidening } from './widening.js'

/** A token of a well-known format in a new value. `node/` finds these with secretlint. */
export interface KnownSecret {
  readonly path: string
  /** The kind of secret, such as `GitHub token`. Never the secret itself. */
  readonly what: string
}

/**
 * Reports widened access, disabled protections and leaked secrets. `known` lists the secrets that a scanner found in
 * the new values. Such a path gets only that finding, so that no other message quotes its value.
 */
export function findSecurityFaults(
  subject: Compared,
  known: readonly KnownSecret[] = [],
): readonly Finding[] {
  const reported = new Set(known.map(({ path }) => path))
  const findings = known.map(knownSecret)
  for (const field of changedFields(subject)) {
    if (reported.has(field.path)) continue
    const found = findSecret(field) ?? findSwitchedOff(field) ?? findWidening(field)
    if (found !== null) findings.push(found)
  }
  for (const { path, advice: given } of findings) if (given === advice) reported.add(path ?? '')
  for (const text of openedTexts(subject)) {
    const found = reported.has(text.path) ? null : findSecret(text)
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
 * Detects a plain-text secret by the field's name or the value's entropy. Every reader of the configuration would see
 * it, and the history keeps it forever.
 */
function findSecret(field: ChangedField): Finding | null {
  const { path, inside, after = [] } = field
  const place = inside === '' ? 'the new value' : inside
  const texts = after.filter(isSpelledOut)
  if (isNamedSecret(field) && texts.some((text) => text.length >= secretLengthMin)) {
    const message = `${place} is named like a secret and is in plain text`
    return { ruleId: 'security.secret', severity: 'high', path, message, advice }
  }
  // Documents under /sys/ contain public keys and signatures, which look random.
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

/** The minimum length of a secret. Shorter values are words such as `none` and `file`. */
const secretLengthMin = 6

const secretWords = [
  ...['password', 'passwd', 'pwd', 'passphrase', 'secret', 'secrets', 'token', 'tokens'],
  ...['credential', 'credentials', 'apikey'],
]
const keyWords = ['api', 'private', 'access', 'signing', 'encryption', 'secret', 'master']
/** These last words describe a secret without holding it, as in `password_file`, `token_ttl` and `secret_name`. */
const aboutWords = [
  ...['file', 'path', 'dir', 'name', 'ref', 'id', 'url', 'uri', 'endpoint', 'issuer', 'type'],
  ...['ttl', 'expiry', 'expires', 'timeout', 'policy', 'store', 'provider', 'header', 'algorithm'],
]
/** Fields with these words are random-looking but public. */
const harmlessWords = [
  ...['digest', 'sha', 'sha1', 'sha256', 'sha512', 'hash', 'checksum', 'fingerprint', 'etag'],
  ...['commit', 'revision', 'image', 'public', 'pub', 'cert', 'certificate', 'ca', 'uuid', 'id'],
]

function isNamedSecret({ name }: ChangedField): boolean {
  const last = name.at(-1)
  if (last === undefined || aboutWords.includes(last) || name.includes('public')) return false
  return hasAny(name, secretWords) || (last === 'key' && hasAny(name, keyWords))
}

/** Returns true for a string that is not a reference to a secret stored elsewhere. */
function isSpelledOut(value: Scalar): value is string {
  return typeof value === 'string' && !reference.test(value)
}

const reference =
  /^(\$|\{\{|<|\/|\.\/|ENC\[|arn:|sha\d+[:-]|(vault|secret|secrets|env|file|ref|op|ssm|awssm|gcpsm|kms)(\+[a-z]+)?:)/
