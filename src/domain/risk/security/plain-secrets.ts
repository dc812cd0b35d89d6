/**
 * Finds what the rule field `secrets: sealed` refuses (docs/guides/policies.md#refuse-secrets-in-plain-text). Clients and the leader run this before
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
} from '../../../core/approval/index.js'
import { refusal, type Refusal } from '../../../base/errors.js'
import {
  isCertainSecretName,
  isSecretName,
  mentionsPassword,
  secretNameEnd,
} from '../../../base/secret-names.js'
import { decodeDetached, detachedDigest, type Json } from '../../../core/signing/index.js'
import { falseAlarmsIn } from './false-alarms.js'
import {
  expressionLengthMax,
  hasSecretLiteral,
  hasSpelledOutFallback,
  isReference,
  isSpelledOut,
  startsWithCode,
} from './references.js'
import { replaceSubstitutions, type RiskySubstitution } from './substitutions.js'

type Scalar = string | number

export interface PlainWrite {
  readonly path: Path
  readonly value: Json
  /** True if a node's risk report names a secret in the value. It does not say which, so an active one counts too. */
  readonly isReported?: boolean
  /** True if its author's machine has found a new secret in it. That is refused without a rule too. */
  readonly isDetected?: boolean
}

export function isSuspect({ path, value, isReported, isDetected }: PlainWrite): boolean {
  return isReported === true || isDetected === true || plainSecretsIn(path, value).size > 0
}

/** Returns the plain values of a proposal and of its rollback plan, except those that its reason marks as no secrets. */
export function plainWritesOf(
  { ops, rollback, rationaleDigest }: Pick<ProposeBody, 'ops' | 'rollback' | 'rationaleDigest'>,
  detached: readonly Uint8Array[],
  decode: typeof decodeDetached = decodeDetached,
): readonly PlainWrite[] {
  const parts = new Map(detached.map((bytes) => [detachedDigest(bytes), bytes]))
  const planned = rollback?.ops ?? []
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
  const all = policies().flatMap(({ name, document }) =>
    document.rules.map((rule) => ({ name: `${name}/${rule.id}`, rule })),
  )
  const paths = new Set<Path>()
  const rules = new Set<string>()
  for (const { path, value, isReported, isDetected = false } of suspects) {
    const exempting = all.filter(({ rule }) =>
      rule.notSecret?.some((glob) => globMatches(glob, path)),
    )
    const binding = all.filter(
      (one) => one.rule.secrets && ruleMatches(one.rule, path) && !exempting.includes(one),
    )
    if (binding.length === 0 && (!isDetected || exempting.length > 0)) continue
    const active = secretsIn(path, activeAt(path) ?? null, 'certain')
    const isKnown = [...secretsIn(path, value, 'certain')].every((secret) => active.has(secret))
    if (isKnown && isReported !== true && !isDetected) continue
    paths.add(path)
    for (const { name } of binding) rules.add(name)
  }
  if (paths.size === 0) return null
  const named = [...paths].slice(0, namedMax)
  const more = paths.size > namedMax ? ` and ${paths.size - namedMax} more paths` : ''
  const place = `in plain text at ${named.join(', ')}${more}`
  return refusal(
    'SECRET_NOT_SEALED',
    rules.size === 0
      ? `There seems to be a secret ${place}. It would stay readable for ever.`
      : `The rules (${[...rules].join(', ')}) demand sealed secrets, and there is one ${place}.`,
    { paths: named, rules: [...rules] },
  )
}

const namedMax = 10

export function plainSecretsIn(path: Path, value: Json): ReadonlySet<Scalar> {
  return secretsIn(path, value, 'likely')
}

function secretsIn(path: Path, value: Json, names: Scan['names']): ReadonlySet<Scalar> {
  const found = new Set<Scalar>()
  const replace = (secret: Scalar): Scalar => {
    found.add(secret)
    return secret
  }
  replaceSecrets(path, value, { replace, names })
  return found
}

/** Returns the value with a placeholder for each secret that this scanner knows. */
export function withoutPlainSecrets(path: Path, value: Json): Json {
  return replaceSecrets(path, value, { replace: () => '<secret>', names: 'likely' })
}

interface Scan {
  readonly replace: (secret: Scalar) => Scalar
  readonly names: 'certain' | 'likely'
}

const isNamed = ({ names }: Scan, name: string, value?: string): boolean =>
  names === 'likely' ? isSecretName(name, value) : isCertainSecretName(name)

function replaceSecrets(path: Path, whole: Json, scan: Scan): Json {
  const walk = (name: string, value: Json): Json => {
    if (typeof value === 'string') return inText(name, value, scan)
    // A password of only digits is read as a number. Under other names, a number is a count.
    if (typeof value === 'number') {
      return value >= 1000 && mentionsPassword(name) && isNamed(scan, name)
        ? scan.replace(value)
        : value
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

function inText(name: string, text: string, scan: Scan): Scalar {
  const { replace } = scan
  if (privateKey.test(text)) return replace(text)
  if (isNamed(scan, name, text) && isSpelledOut(text)) return replace(text)
  // Each substitution is folded into a number meanwhile, because `${DB_PASSWORD:?required}` reads like an assignment.
  const parts: string[] = []
  const folded = replaceSubstitutions(
    text.replace(knownToken, (token) => String(replace(token))),
    (found) => `\${${parts.push(inSubstitution(found, scan)) - 1}}`,
  )
  const unfold = (part: string): string =>
    part.replace(/\$\{(\d+)\}/g, (all, at: string) => parts[Number(at)] ?? all)
  const inPassword = (all: string, start: string, password: string, end: string): string =>
    isReference(unfold(password)) ? all : `${start}${replace(unfold(password))}${end}`
  const inWord = (all: string, start: string, word: string): string => {
    const secret = unfold(word)
    return isSpelledOut(secret) && /\d|=$/.test(secret) ? `${start}${replace(secret)}` : all
  }
  const masked = folded
    .replace(passwordInUrl, inPassword)
    .replace(afterKeyword, inWord)
    .replace(directive, (all, start: string, key: string, word: string) =>
      // nginx passes requests on to a `host:port` with directives such as `grpc_pass`.
      scan.names !== 'certain' && isNamed(scan, key, word) && !/:[\d/]|^[\d.]+$/.test(word)
        ? inWord(all, start, word)
        : all,
    )
    .replace(passwordInDsn, inPassword)
  return unfold(inAssignments(masked, scan, unfold))
}

function inSubstitution(found: RiskySubstitution, scan: Scan): string {
  const inPart = (text: string, name: string, part: string): string => {
    const at = text.lastIndexOf(part)
    if (at < 0) return text
    return `${text.slice(0, at)}${inText(name, part, scan)}${text.slice(at + part.length)}`
  }
  const text = found.code === undefined ? found.text : inPart(found.text, '', found.code)
  const { name, fallback = '' } = found
  return fallback === '' ? text : inPart(text, hasSpelledOutFallback(found) ? name : '', fallback)
}

function inAssignments(text: string, scan: Scan, unfold: (part: string) => string): string {
  const { replace } = scan
  let masked = ''
  let done = 0
  for (const { index, 1: start = '', 2: key = '', 3: word = '' } of text.matchAll(assignment)) {
    if (!isNamed(scan, key, word)) continue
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
const assignment = new RegExp(
  String.raw`(?<![\w.-])(([\w.-]{1,100})(?![\w.-])(?<=${secretNameEnd})["']?[ \t]{0,40}[=:][ \t]{0,40}["']?)([^\s"';&,]+)`,
  'gi',
)
/** A line with only a name and its value, as `rootpw` has in slapd.conf. */
const directive =
  /^([ \t]{0,40}([\w.-]{1,100})[ \t]{1,40}["']?)([^\s"';=:][^\s"';]*)(?=["']?;?[ \t]{0,40}$)/gm
