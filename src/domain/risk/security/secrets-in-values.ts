/**
 * Decides whether a value holds a secret, for `import` and for everything that people propose. It joins the scanner of
 * the rule `secrets: sealed`, the rules of the risk report and the formats of tokens, so that an author's machine
 * knows whatever a node would say later.
 */
import {
  isLayoutPath,
  isSystemPath,
  parseLayout,
  spelledValues,
  standingWrittenBy,
  type Path,
} from '../../../core/approval/index.js'
import { caches } from '../../../base/caches.js'
import { isPasswordRule, isSealedName, isSecretName } from '../../../base/secret-names.js'
import type { Json } from '../../../core/signing/index.js'
import type { RiskEdit, Finding } from '../subject.js'
import { findSecurityFaults } from './find-faults.js'
import { withoutIdentifiers } from './identifiers.js'
import { plainSecretsIn, withoutPlainSecrets } from './plain-secrets.js'
import { isIndirect } from './references.js'
import { spellsOutSecret } from './secrets-in-prose.js'
import { hasTokenFormat } from './token-formats.js'

type Scalar = string | number

/**
 * Returns the scalars that may be secrets. `import` seals all of these, because a value that is sealed in vain still
 * reaches its service. Each is checked under its full path, so that the other fields of an object stay readable.
 */
export function possibleSecretsIn(path: Path, value: Json | undefined): ReadonlySet<Scalar> {
  const found = fieldsOf(path, value).filter((field) => mayBeSecret(field.path, field.scalar))
  return new Set(found.map(({ scalar }) => scalar))
}

/**
 * Returns true if writing the value would put a secret into the log. Two kinds of possible secrets pass: those that
 * are in the `active` value already, and identifiers such as the hash of a commit or a short word.
 */
export function addsSecret(path: Path, value: Json, active?: Json): boolean {
  if (isSystemPath(path)) return documentAddsSecret(path, value, active)
  if (isLayoutPath(path)) return false
  const known = plainSecretsIn(path, active ?? null)
  if ([...plainSecretsIn(path, value)].some((secret) => !known.has(secret))) return true
  const [before, after] = [active, value].map((side) =>
    side === undefined ? undefined : mapFields(path, side, withoutIdentifier),
  )
  const newPartOf = comparedWith(path, before)
  const isAdded = ({ path: at, scalar }: Field): boolean => {
    const part = newPartOf(scalar)
    return part !== '' && mayBeSecret(at, scalar) && (part === scalar || mayBeSecret(at, part))
  }
  if (fieldsOf(path, after).some(isAdded)) return true
  // A new scalar has just been checked whole, and a first import has thousands.
  if (before === undefined && typeof after !== 'object') return false
  // Some names are not on the path of their value, as in a list of `{name, value}`.
  return isReported([{ path, before, after }])
}

/** Returns the value with a placeholder for each secret, so that it can be sent for a preview. */
export function withoutSecrets(path: Path, value: Json): Json {
  const masks: readonly ((field: Field) => Scalar)[] = [
    (field) => (addsSecret(field.path, field.scalar) ? placeholder : field.scalar),
    ({ scalar }) => (typeof scalar === 'string' ? placeholder : scalar),
  ]
  return masks.reduce(
    (masked, mask) => (addsSecret(path, masked) ? mapFields(path, masked, mask) : masked),
    withoutPlainSecrets(path, value),
  )
}

const placeholder = '<secret>'

/** Documents have public keys, and fields such as `secrets`. Only the choices of a standing approval are settings. */
function documentAddsSecret(path: Path, value: Json, active: Json | undefined): boolean {
  const newPartOf = comparedWith(path, active)
  const isNew = (one: Json): boolean => typeof one !== 'string' || newPartOf(one) !== ''
  const choices = standingWrittenBy([{ path, value }])?.choices?.flat() ?? []
  return (
    choices.some((allowed) =>
      spelledValues(allowed).some((one) => isNew(one) && addsSecret(allowed.path, one)),
    ) || fieldsOf(path, value).some(({ scalar }) => spellsOutSecret(String(newPartOf(scalar))))
  )
}

/** Returns a function that leaves out the lines that the earlier value has too. */
function comparedWith(path: Path, earlier: Json | undefined): (scalar: Scalar) => Scalar {
  const known = new Set(fieldsOf(path, earlier).flatMap(({ scalar }) => String(scalar).split('\n')))
  return (scalar) => {
    const lines = String(scalar).split('\n')
    const added = lines.filter((line) => !known.has(line))
    return added.length === lines.length ? scalar : added.join('\n')
  }
}

function withoutIdentifier({ path, scalar }: Field): Scalar {
  if (typeof scalar === 'number' || hasTokenFormat(scalar)) return scalar
  // A word such as `old` selects a secret, and is too short to be one.
  if (/^[a-z]{1,3}$/i.test(scalar)) return ''
  const name = nameOf(path)
  // `existingSecret` mostly has the name of a Kubernetes Secret, and `proxy_pass` that of a server.
  const isPointer = isSealedName(name, scalar) && !isSecretName(name, scalar)
  return isPointer && /^[a-z][a-z\d._-]{0,62}(:\d+)?$/.test(scalar)
    ? ''
    : withoutIdentifiers(name, scalar)
}

/** An import asks about each value at five of its steps. The bound counts characters. */
const scanned = caches.bounded<string, { readonly value: Scalar; readonly isSecret: boolean }>(
  16 * 1024 * 1024,
  ({ value }, path) => path.length + String(value).length,
)

function mayBeSecret(path: string, value: Scalar): boolean {
  const known = scanned.get(path)
  if (known?.value === value) return known.isSecret
  const isSecret = scan(path, value)
  scanned.set(path, { value, isSecret })
  return isSecret
}

function scan(path: string, value: Scalar): boolean {
  const isNamed = isSealedName(nameOf(path), String(value)) || isAmongPasswords(path, value)
  // A secret of only digits is parsed as a number.
  if (typeof value === 'number') return isNamed && String(value).length >= 4
  if (plainSecretsIn('', value).size > 0 || hasTokenFormat(value)) return true
  const edits = [{ path, before: undefined, after: value }]
  // The risk rules skip short strings and some names, so check again as a long password to be safe.
  if (isNamed && !noSecret.test(value) && !isIndirect(value)) {
    edits.push({ path: '/password', before: undefined, after: value.padEnd(8, '.') })
  }
  return isReported(edits)
}

/** The members of `passwords` are named after their users. Such a mapping can also hold rules, as `algorithm: argon2id`. */
const isAmongPasswords = (path: string, value: Scalar): boolean =>
  /\/passwords\/[^/]+$/i.test(path) &&
  !isPasswordRule(nameOf(path)) &&
  /^(?=.*\d)(?=.*[a-z])\S{8,}$/i.test(String(value).slice(0, 200))

/** Values that are no secret even under a secret's name. */
const noSecret = /^(none|null|file|env|vault|yes|no|on|off|true|false)?$/i

const isReported = (edits: readonly RiskEdit[]): boolean =>
  findSecurityFaults({ edits }).some(isAboutSecret)

export function isAboutSecret({ ruleId }: Pick<Finding, 'ruleId'>): boolean {
  return ['security.secret', 'security.secret-name', 'security.random-text'].includes(ruleId)
}

/** A text or a number in a value. The items of a list have the path of the list. */
interface Field {
  readonly path: string
  readonly scalar: Scalar
}

const nameOf = (path: string): string => path.slice(path.lastIndexOf('/') + 1)

function fieldsOf(path: string, value: Json | undefined): readonly Field[] {
  // A layout holds names, and no values.
  if (value === undefined || (isLayoutPath(path) && parseLayout(value) !== undefined)) return []
  const fields: Field[] = []
  mapFields(path, value, (field) => fields.push(field))
  return fields
}

function mapFields(path: string, value: Json, replace: (field: Field) => Scalar): Json {
  if (typeof value === 'string' || typeof value === 'number')
    return replace({ path, scalar: value })
  if (typeof value !== 'object' || value === null) return value
  if (Array.isArray(value))
    return (value as readonly Json[]).map((item) => mapFields(path, item, replace))
  return Object.fromEntries(
    Object.entries(value).map(([name, one]) => [name, mapFields(`${path}/${name}`, one, replace)]),
  )
}
