/** Reports a change that weakens encryption, certificate verification or authentication. */
import type { Finding } from '../subject.js'
import { finding, hasAny, type ChangedField, type Scalar } from './changed-fields.js'

export function findSwitchedOff(field: ChangedField): Finding | null {
  return plainScheme(field) ?? olderProtocol(field) ?? weakerProtection(field)
}

type Subject = 'tls' | 'certificate' | 'authentication' | 'protection'

const protecting: readonly (readonly [subject: Subject, words: readonly string[]])[] = [
  [
    'certificate',
    ['verify', 'verification', 'verified', 'unauthorized', 'hostname', 'certificate', 'cert'],
  ],
  ['tls', ['tls', 'mtls', 'ssl', 'sslmode', 'https', 'encryption', 'encrypt', 'encrypted', 'hsts']],
  [
    'authentication',
    [
      ...['auth', 'authn', 'authz', 'authentication', 'authorization', 'login', 'mfa', '2fa'],
      ...['rbac', 'acl', 'unauthenticated', 'anonymous'],
    ],
  ],
  ['protection', ['csrf', 'firewall', 'sandbox', 'seccomp', 'selinux', 'apparmor', 'signature']],
]

const names: Readonly<Record<Subject, string>> = {
  tls: 'turns encryption off',
  certificate: 'turns certificate verification off',
  authentication: 'turns authentication off',
  protection: 'turns a protection off',
}

const weakened: Readonly<Record<Subject, string>> = {
  tls: 'encryption',
  certificate: 'certificate verification',
  authentication: 'authentication',
  protection: 'a protection',
}

/** Words that name the unprotected state, as in `insecure: true`. */
const unprotected = ['insecure', 'unsafe', 'anonymous', 'unauthenticated', 'plaintext', 'cleartext']
/** Words that negate the words after them, as in `skip_tls_verify: true`. */
const negating = ['skip', 'disable', 'disabled', 'no', 'without', 'bypass', 'ignore']

/** Returns which protection a field controls, and whether turning the field on protects. Null for other fields. */
function meaningOf({
  name,
  words,
}: ChangedField): { readonly subject: Subject; readonly protects: boolean } | null {
  const subject = protecting.find(([, known]) => hasAny(name, known))?.[0]
  const state = name.findIndex((word) => unprotected.includes(word))
  const negation = name.findIndex((word) => negating.includes(word))
  if (state >= 0) {
    return { subject: subject ?? 'protection', protects: negation >= 0 && negation < state }
  }
  if (subject !== undefined) return { subject, protects: negation < 0 }
  // In `tls: { enabled: false }`, the enclosing name says what is enabled.
  const switches = ['enabled', 'enable', 'required', 'require', 'mode', 'disabled']
  const above = protecting.find(([, known]) => hasAny(words, known))?.[0]
  if (above === undefined || !hasAny(name, switches)) return null
  return { subject: above, protects: negation < 0 }
}

function weakerProtection(field: ChangedField): Finding | null {
  const meaning = meaningOf(field)
  if (meaning === null) return null
  const [before, after] = [strengthOf(field.before), strengthOf(field.after)]
  if (after === null) return null
  // A number counts as a switch only if the old value was one too: `auth_timeout: 0` turns nothing off.
  if (typeof field.after?.[0] === 'number' && before === null) return null
  const { subject, protects } = meaning
  // An unset field is assumed to be safe, so that a new field with an unsafe value is reported too.
  const weaker = protects ? after < (before ?? full) : after > (before ?? 0)
  if (!weaker) return null
  const off = protects ? after === 0 : true
  return finding(field, {
    rule: `security.${subject}-off`,
    severity: off ? 'high' : 'medium',
    what: off ? names[subject] : `weakens ${weakened[subject]}`,
    advice: 'Keep it on. If it causes errors, fix their cause.',
  })
}

/** Values from the weakest to the strictest. The steps follow libpq's `sslmode`, which has the most. */
const strengths: readonly (readonly string[])[] = [
  ['false', 'off', 'no', 'none', 'never', 'disable', 'disabled', '0', 'noverify', 'permissive'],
  ['allow', 'optional', 'request', 'want'],
  ['prefer', 'preferred'],
  ['true', 'on', 'yes', 'require', 'required', 'enable', 'enabled', '1', 'always', 'enforcing'],
  ['verify-ca'],
  ['verify-full', 'strict', 'verify', 'need'],
]
const full = 3

function strengthOf(values: readonly Scalar[] | undefined): number | null {
  if (values?.length !== 1 || values[0] === null) return null
  const word = String(values[0]).toLowerCase()
  const strength = strengths.findIndex((words) => words.includes(word))
  return strength < 0 ? null : strength
}

const versions = ['ssl2', 'ssl3', 'tls1', 'tls11', 'tls12', 'tls13']

function olderProtocol(field: ChangedField): Finding | null {
  if (!hasAny(field.words, ['tls', 'ssl'])) return null
  const oldest = (values: readonly Scalar[] | undefined): number | null => {
    const known = (values ?? []).map(versionOf).filter((version) => version >= 0)
    return known.length === 0 ? null : Math.min(...known)
  }
  const [before, after] = [oldest(field.before), oldest(field.after)]
  const oldestSafe = versions.indexOf('tls12')
  if (after === null || after >= Math.min(before ?? oldestSafe, oldestSafe)) return null
  return finding(field, {
    rule: 'security.old-protocol',
    severity: 'high',
    what: 'allows an insecure protocol version (RFC 8996)',
    advice: 'Require TLS 1.2 or newer.',
  })
}

/** `TLSv1.2`, `tls1_2` and `1.2` are equivalent. A bare `1` is a switch, not a version. */
function versionOf(value: Scalar): number {
  const written = String(value).toLowerCase()
  if (written === '1') return -1
  const text = written.replace(/[^a-z0-9]/g, '').replace('v', '')
  const named = /^\d/.test(text) ? `tls${text}` : text
  return versions.indexOf(named.replace(/^tls10$/, 'tls1'))
}

function plainScheme(field: ChangedField): Finding | null {
  const [before, after] = [field.before, field.after].map((values) =>
    values?.length === 1 ? schemeOf(values[0] ?? null) : null,
  )
  if (before == null || after == null || before !== `${after}s`) return null
  // The URL may contain a password, so only its scheme is shown.
  const spoken = { ...field, before: [`${before}://`], after: [`${after}://`] }
  return finding(spoken, {
    rule: 'security.tls-off',
    severity: 'high',
    what: names.tls,
    advice: `Keep ${before}://.`,
  })
}

function schemeOf(value: Scalar): string | null {
  return typeof value === 'string' ? (/^([a-z][a-z0-9+]*):\/\//.exec(value)?.[1] ?? null) : null
}
