/** Reports a change that weakens encryption, certificate verification or authentication. */
import type { ComparedScalar } from '../changes/differences.js'
import { findingAt } from '../changes/wording.js'
import type { Finding } from '../subject.js'
import { finding, hasAny, wordOf, wordSet, type ChangedField } from './changed-fields.js'

export function findSwitchedOff(field: ChangedField): Finding | null {
  return plainScheme(field) ?? olderProtocol(field) ?? weakerProtection(field)
}

type Protection = 'tls' | 'certificate' | 'authentication' | 'protection'

/** The words that name a protection. Those in the last set do so only beside a word such as `require` or `skip`. */
const protections: readonly (readonly [Protection, ReadonlySet<string>, ReadonlySet<string>])[] = [
  [
    'certificate',
    wordSet('verify verification verified unauthorized'),
    wordSet('hostname certificate certificates cert certs'),
  ],
  [
    'tls',
    wordSet('tls mtls starttls ssl sslmode https encryption encrypt encrypted hsts'),
    wordSet('secure'),
  ],
  [
    'authentication',
    wordSet(
      'auth authn authz authentication authorization mfa 2fa rbac acl unauthenticated anonymous',
    ),
    wordSet('login'),
  ],
  [
    'protection',
    wordSet('csrf xsrf firewall waf seccomp selinux apparmor insecure unsafe plaintext cleartext'),
    wordSet('sandbox signature signatures'),
  ],
]

const labels: Readonly<Record<Protection, string>> = {
  tls: 'encryption',
  certificate: 'certificate verification',
  authentication: 'authentication',
  protection: 'a protection',
}

/** Words that name the unprotected state, as in `insecure: true`. */
const unprotected = wordSet('insecure unsafe anonymous unauthenticated plaintext cleartext')
/** Words that negate the words after them, as in `skip_tls_verify: true`. */
const negating = wordSet('skip disable disabled no without bypass ignore')
const switching = wordSet('enabled enable required require enforce enforced force mode disabled')
const checking = wordSet('check checks validate validation cookie')
/** After the name of a protection, these words still mean all of it: `encryption_at_rest`, `verify_peer`. */
const completing = wordSet(
  'on only strict type method profile protection access redirect at rest in transit',
  'peer host server client chain errors connection connections transport storage data user users',
)
/** After the name of a protection, these words mean something that protects nothing: `tls_debug`. */
const incidental = wordSet('debug log logs logging trace metrics cache stats telemetry banner')

interface Meaning {
  readonly protection: Protection
  /** Whether turning the field on protects. */
  readonly protects: boolean
  /** False if further words narrow it down, as in `auth.github.enabled`. */
  readonly isWhole: boolean
}

function meaningOf({ name, words }: ChangedField): Meaning | null {
  const isPlain = (word: string): boolean =>
    switching.has(word) || checking.has(word) || completing.has(word) || negating.has(word)
  // In `tls: { enabled: false }`, the enclosing names say what is enabled.
  const said = name.every(isPlain) ? words.slice(-name.length - 3) : name
  const isChecked = [switching, checking, negating].some((set) => hasAny(name, set))
  const protectionOf = (word: string): Protection | undefined =>
    protections.find(
      ([, sure, vague]) => sure.has(word) || (isChecked && vague.has(word) && name.includes(word)),
    )?.[0]
  const named = new Set(said.map(protectionOf))
  const protection = protections.find(([one]) => named.has(one))?.[0]
  const rest = said.slice(said.findLastIndex((word) => protectionOf(word) !== undefined) + 1)
  if (protection === undefined || hasAny(rest, incidental)) return null
  const state = said.findIndex((word) => unprotected.has(word))
  const negation = said.findIndex((word) => negating.has(word))
  const isNegated =
    negation >= 0 && (state < 0 || negation < state || said[negation] === 'disabled')
  return {
    protection,
    protects: state >= 0 === isNegated,
    isWhole: rest.every(isPlain) || said.includes('insecure') || said.includes('unsafe'),
  }
}

function weakerProtection(field: ChangedField): Finding | null {
  const before = strengthOf(field.before)
  const after = strengthOf(field.after)
  const meaning = after === null ? null : meaningOf(field)
  if (meaning === null || after === null) return null
  const { protection, protects, isWhole } = meaning
  // A number is a switch only if the old value was one too, and the default of a part may well be off.
  if (before === null && (!isWhole || typeof field.after?.[0] === 'number')) return null
  // An unset field is assumed to be safe, so that a new field with an unsafe value is reported too.
  if (protects ? after >= (before ?? full) : after <= (before ?? 0)) return null
  const isOff = isWhole && (after === 0 || !protects)
  const isSwitch = isWhole || hasAny(field.name, switching) || hasAny(field.name, negating)
  return finding(field, {
    ruleId: `security.${protection}-off`,
    severity: isOff ? 'high' : isSwitch ? 'medium' : 'low',
    what: isOff
      ? `turns ${labels[protection]} off`
      : `${isWhole ? 'weakens' : 'may weaken'} ${labels[protection]}`,
    advice: 'Keep it on. If it causes errors, fix their cause.',
  })
}

/** Values from the weakest to the strictest. The steps follow libpq's `sslmode`, which has the most. */
const strengths: readonly ReadonlySet<string>[] = [
  wordSet('false off no none never disable disabled 0 noverify permissive unconfined'),
  wordSet('allow optional request want'),
  wordSet('prefer preferred'),
  wordSet('true on yes require required enable enabled 1 always enforcing'),
  wordSet('verify-ca'),
  wordSet('verify-full strict verify need'),
]
const full = 3

function strengthOf(values: readonly ComparedScalar[] | undefined): number | null {
  const word = wordOf(values) ?? ''
  const strength = strengths.findIndex((words) => words.has(word))
  return strength < 0 ? null : strength
}

const versions = ['ssl2', 'ssl3', 'tls1', 'tls11', 'tls12', 'tls13']
const tlsWords = wordSet('tls ssl')
const versionWords = wordSet('version versions protocol protocols min minimum')
const excluding = wordSet('disable disabled exclude excluded deny denied no')

function olderProtocol(field: ChangedField): Finding | null {
  if (!hasAny(field.words, tlsWords) || hasAny(field.name, excluding)) return null
  // A bare number is a version only if the name says so: `ssl_session_timeout: 10` is none.
  const isVersion = hasAny(field.name, versionWords) || tlsWords.has(field.name.at(-1) ?? '')
  const oldest = (values: readonly ComparedScalar[] = []): number =>
    values
      .flatMap((value) =>
        String(value)
          .toLowerCase()
          .split(/[\s,]+/),
      )
      .filter((word) => (isVersion ? /^[^!-]/ : /^(tls|ssl)/).test(word))
      .map(versionOf)
      .reduce((least, version) => (version < 0 ? least : Math.min(least, version)), Infinity)
  if (oldest(field.after) >= Math.min(oldest(field.before), versions.indexOf('tls12'))) return null
  return finding(field, {
    ruleId: 'security.old-protocol',
    severity: 'high',
    what: 'allows an insecure protocol version (RFC 8996)',
    advice: 'Require TLS 1.2 or newer.',
  })
}

/** `tlsv1.2`, `tls1_2` and `1.2` are equivalent. A bare `1` is a switch, not a version. */
function versionOf(written: string): number {
  if (written === '1') return -1
  const text = written.replace(/^version|[^a-z0-9]/g, '').replace('v', '')
  const named = /^\d/.test(text) ? `tls${text}` : text
  return versions.indexOf(named.replace(/^tls10$/, 'tls1'))
}

function plainScheme(field: ChangedField): Finding | null {
  const [before, after] = [field.before, field.after].map(
    (values) => /^([a-z][a-z0-9+]{0,20}):\/\/([^/]*)/.exec(wordOf(values) ?? '') ?? [],
  )
  const [, old] = before ?? []
  const [, now, host = ''] = after ?? []
  if (now === undefined || old !== `${now}s`) return null
  // The URL may contain a password, so only its scheme is shown.
  return findingAt(field, {
    ruleId: 'security.tls-off',
    severity: isInternal(host) ? 'medium' : 'high',
    what: `${old}:// -> ${now}:// turns encryption off`,
    advice: `Keep ${old}://.`,
  })
}

/** A name without a domain, or one of the cluster, is reached without leaving the local network. */
function isInternal(host: string): boolean {
  return /^[a-z][\w-]*(:\d+)?$|\.(svc|local)(:\d+)?$/.test(host)
}
