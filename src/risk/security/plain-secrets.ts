/**
 * Finds what the rule field `secrets: sealed` refuses (docs/policies.md#secrets). Clients and the leader run this before
 * a proposal reaches the log. The state machine never does, so it may change between builds. It loads no parser, and
 * takes linear time, because it runs in the page and on the leader's main thread.
 */
import {
  globMatches,
  isLayoutPath,
  ruleMatches,
  type NamedPolicy,
  type Path,
  type ProposeBody,
} from '../../approval/index.js'
import { refusal, type Refusal } from '../../base/errors.js'
import { decodeDetached, detachedDigest, type Json } from '../../signing/index.js'
import { falseAlarmsIn } from './false-alarms.js'
import {
  expressionLengthMax,
  hasSecretLiteral,
  hasSpelledOutFallback,
  isReference,
  isSpelledOut,
  startsWithCode,
} from './references.js'
import { replaceSubstitutions, type Substitution } from './substitutions.js'

type Scalar = string | number

export interface PlainWrite {
  readonly path: Path
  readonly value: Json
  /** True if a node's risk report names a secret in the value. It does not say which, so an active one counts too. */
  readonly isReported?: boolean
}

export function isSuspect({ path, value, isReported }: PlainWrite): boolean {
  return isReported === true || plainSecretsIn(path, value).size > 0
}

/** Returns the plain values of a proposal and of its rollback plan, except those that its reason marks as no secrets. */
export function plainWritesOf(
  { ops, rollback, rationaleDigest }: Pick<ProposeBody, 'ops' | 'rollback' | 'rationaleDigest'>,
  detached: readonly Uint8Array[],
  decode: typeof decodeDetached = decodeDetached,
): readonly PlainWrite[] {
  const parts = new Map(detached.map((bytes) => [detachedDigest(bytes), bytes]))
  const planned = rollback !== undefined && 'ops' in rollback ? (rollback.ops ?? []) : []
  const partOf = (digest = ''): Json | undefined => {
    const bytes = parts.get(digest)
    const part = bytes && decode(bytes)
    return part?.kind === 'ok' ? part.value : undefined
  }
  const reason = partOf(rationaleDigest)
  const marked = falseAlarmsIn(typeof reason === 'string' ? reason : '')
  return [...ops, ...planned].flatMap((op) => {
    if (marked.has(op.path)) return []
    if ('value' in op) return { path: op.path, value: op.value }
    const value = 'detached' in op ? partOf(op.detached.digest) : undefined
    return value === undefined ? [] : { path: op.path, value }
  })
}

/**
 * Refuses secrets that a rule wants sealed. A rule of any kind counts for every change, because the log keeps an
 * emergency too. A secret that is active at its path passes, because the log has it already.
 */
export function checkSecrets(
  writes: readonly PlainWrite[],
  policies: () => readonly NamedPolicy[],
  activeAt: (path: Path) => Json | undefined,
): Refusal | null {
  const suspects = writes.filter(isSuspect)
  if (suspects.length === 0) return null
  const demands = policies().flatMap(({ name, document }) =>
    document.rules.flatMap((rule) => (rule.secrets ? { name: `${name}/${rule.id}`, rule } : [])),
  )
  const [paths, rules] = [new Set<Path>(), new Set<string>()]
  for (const { path, value, isReported } of suspects) {
    const binding = demands.filter(
      ({ rule }) =>
        ruleMatches(rule, path) && !(rule.notSecret ?? []).some((glob) => globMatches(glob, path)),
    )
    if (binding.length === 0) continue
    const active = plainSecretsIn(path, activeAt(path) ?? null)
    const isKnown = [...plainSecretsIn(path, value)].every((secret) => active.has(secret))
    if (isKnown && isReported !== true) continue
    paths.add(path)
    for (const { name } of binding) rules.add(name)
  }
  if (paths.size === 0) return null
  const named = [...paths].slice(0, namedMax)
  const more = paths.size > namedMax ? ` and ${paths.size - namedMax} more paths` : ''
  return refusal(
    'SECRET_NOT_SEALED',
    `The rules (${[...rules].join(', ')}) demand sealed secrets, and there is one in plain text at ${named.join(', ')}${more}.`,
    { paths: named, rules: [...rules] },
  )
}

const namedMax = 10

export function plainSecretsIn(path: Path, value: Json): ReadonlySet<Scalar> {
  const found = new Set<Scalar>()
  replaceSecrets(path, value, (secret) => {
    found.add(secret)
    return secret
  })
  return found
}

/** Returns the value with a placeholder for each secret, so that it can be sent for a preview. */
export function withoutPlainSecrets(path: Path, value: Json): Json {
  return replaceSecrets(path, value, () => '<secret>')
}

function replaceSecrets(path: Path, whole: Json, replace: (secret: Scalar) => Scalar): Json {
  const walk = (name: string, value: Json): Json => {
    if (typeof value === 'string') return inText(name, value, replace)
    // A password of only digits is read as a number. Under other names, a number is a count.
    if (typeof value === 'number') {
      return isSecretName(name) && /pass|pwd/i.test(name) && value >= 1000 ? replace(value) : value
    }
    if (typeof value !== 'object' || value === null) return value
    if (Array.isArray(value)) return (value as readonly Json[]).map((item) => walk(name, item))
    const fields = Object.entries(value as Readonly<Record<string, Json>>)
    // Kubernetes lists variables as `{name, value}`.
    const label = fields.find(([key]) => key === 'name')?.[1]
    const nameOf = (key: string) => (key === 'value' && typeof label === 'string' ? label : key)
    return Object.fromEntries(fields.map(([key, one]) => [key, walk(nameOf(key), one)]))
  }
  // A layout holds names, and no values.
  return isLayoutPath(path) ? whole : walk(path.slice(path.lastIndexOf('/') + 1), whole)
}

type Replace = (secret: Scalar) => Scalar

function inText(name: string, text: string, replace: Replace): Scalar {
  if (privateKey.test(text)) return replace(text)
  if (isSecretName(name) && isSpelledOut(text)) return replace(text)
  // Each substitution is folded into a number meanwhile, because `${DB_PASSWORD:?required}` reads like an assignment.
  const parts: string[] = []
  const folded = replaceSubstitutions(
    text.replace(knownToken, (token) => String(replace(token))),
    (found) => `\${${parts.push(inSubstitution(found, replace)) - 1}}`,
  )
  const unfold = (part: string): string =>
    part.replace(/\$\{(\d+)\}/g, (all, at: string) => parts[Number(at)] ?? all)
  const inPassword = (all: string, start: string, password: string, end: string): string =>
    isReference(unfold(password)) ? all : `${start}${replace(unfold(password))}${end}`
  const masked = folded
    .replace(passwordInUrl, inPassword)
    .replace(afterKeyword, (all, start: string, word: string) => {
      const secret = unfold(word)
      return isSpelledOut(secret) && /\d|=$/.test(secret) ? `${start}${replace(secret)}` : all
    })
    .replace(passwordInDsn, inPassword)
  return unfold(inAssignments(masked, replace, unfold))
}

function inSubstitution(found: Substitution, replace: Replace): string {
  const scan = (text: string, name: string, part: string): string => {
    const at = text.lastIndexOf(part)
    if (at < 0) return text
    return `${text.slice(0, at)}${inText(name, part, replace)}${text.slice(at + part.length)}`
  }
  const text = found.code === undefined ? found.text : scan(found.text, '', found.code)
  const { name, fallback = '' } = found
  return fallback === '' ? text : scan(text, hasSpelledOutFallback(found) ? name : '', fallback)
}

function inAssignments(text: string, replace: Replace, unfold: (part: string) => string): string {
  let masked = ''
  let done = 0
  for (const { index, 1: start = '', 2: key = '', 3: word = '' } of text.matchAll(assignment)) {
    if (!isSecretName(key)) continue
    const at = index + start.length
    const rest = restOfLine(text, at)
    const isQuoted = /["']$/.test(start)
    if (!isQuoted && startsWithCode(rest)) {
      if (hasSecretLiteral(unfold(rest))) return String(replace(unfold(text)))
      continue
    }
    // The bracket in `{password: ${A}}` closes what is around the assignment.
    const secret = unfold(word.replace(/^(\$\{\d+\})[)\]}\\`]+$/, '$1'))
    if (!isSpelledOut(secret) || !/[^a-z.]/i.test(secret)) continue
    if (isReference(unfold(isQuoted ? rest.replace(/["'].*/, '') : rest))) continue
    masked += `${text.slice(done, at)}${replace(secret)}`
    done = at + word.length
  }
  return masked + text.slice(done)
}

function restOfLine(text: string, from: number): string {
  return text.slice(from, from + expressionLengthMax).replace(/[\r\n].*/s, '')
}

/** Code that only looks for the first line, and a template that fills in the rest, have no key. */
const privateKey =
  /-----BEGIN [A-Z ]{0,20}PRIVATE KEY(?!-----(?:["'](?:\)| in )|\s{0,80}(?:\{\{|\$\{)))/
const knownToken =
  /AGE-SECRET-KEY-1\w+|\b(?:gh[opsur]_|github_pat_|glpat-|xox[abprs]-|[sr]k_live_)[\w-]{10,}|\bnpm_[A-Za-z\d]{36}|\b(?:AKIA|ASIA)[0-9A-Z]{16}\b|(?<![\w-])eyJ[\w-]{10,}\.eyJ[\w-]{10,}\.[\w-]*/g
const passwordInUrl = /(:\/\/[^\s/:@]{0,100}:)([^\s/@]{1,200})(@)/g
/** HTTP's header, and the lines of Redis and nginx, which have no `=`. Without a digit, the word is too often prose. */
const afterKeyword =
  /((?:Authorization["':= \t]{1,8}(?:Basic|Bearer)|\b(?:requirepass|masterauth)|\bset \$\w{0,40}(?:password|secret|token))[ \t]{1,40}["']?)([^\s"';]+)/gi
/** Go's driver for MySQL takes `user:password@tcp(host)`. */
const passwordInDsn = /(\w:)([^\s:@]{1,200})(@(?:tcp|unix)\()/g
/** A line of a file, an option, or a part of a connection string. A plain word there is too often prose. */
const assignment =
  /(?<![\w.-])(([\w.-]{0,80}(?:pass|password|passwd|passphrase|pwd|secret|token|key))["']?[ \t]{0,40}[=:][ \t]{0,40}["']?)([^\s"';&,]+)/gi

/** Matches `dbPassword` or `token_old`, but not `bypass`, `max_token` or `existingSecret`. */
function isSecretName(whole: string): boolean {
  const name = whole.slice(-100)
  return secretName.test(name) && !aboutSecret.test(name)
}

const secretName =
  /(passwords?|passwd|passphrase|pwd|pass|secret|token|credentials?|(api|private|access|signing|encryption|secret|master)[-_.]?key|secret_key_base)([-_.]?(\d+|old|new|previous|next|prod|staging|test|dev))?$/i
const aboutSecret =
  /public|^(old)?pwd$|(by|com|proxy_|cgi_)pass$|(existing|external|from|pull|tls|max)[-_.]?(secret|token)$/i
