/** Finds secrets in plain text. Every reader of the configuration would see one, and the history keeps it forever. */
import { hasSecretWord, isSecretName } from '../../../base/secret-names.js'
import type { DifferencePlace, ComparedScalar } from '../changes/differences.js'
import { findingAt, shownPlace } from '../changes/wording.js'
import type { Finding, Severity } from '../subject.js'
import { hasAny, wordSet, type ChangedField } from './changed-fields.js'
import { holdsCredentials } from './credentials.js'
import { randomRuns } from './random-text.js'
import { isIndirect, isStoredElsewhere, withoutReferences } from './references.js'

/** A token of a well-known format in a new value. `node/` finds these with secretlint. */
export interface KnownSecret {
  readonly path: string
  /** The kind of secret, such as `GitHub token`. Never the secret itself. */
  readonly what: string
}

const advice =
  'Treat this secret as leaked and replace it. Seal the new one (`propose --seal`), or store only a reference to it.'

export function knownSecret({ path, what }: KnownSecret): Finding {
  const message = `the new value contains a secret in plain text: ${what}`
  return { ruleId: 'security.secret', severity: 'high', path, message, advice }
}

/** Goes by the field's name or the value's entropy. `judged` has random strings that were seen in a field of their own. */
export function findSecret(
  field: ChangedField,
  seenInFields?: ReadonlySet<string>,
): Finding | null {
  const texts = (field.after ?? []).filter(isScanned)
  // `secrets: sealed` is the field of a rule that forbids secrets in plain text.
  if (field.path.startsWith('/sys/policies/') && texts.every((text) => text === 'sealed'))
    return null
  const name = field.name.join('_')
  if (hasSecretWord(name) && texts.some(canBeSecret)) {
    return secretAt(field, 'security.secret', 'high', 'is named like a secret and is in plain text')
  }
  // The accounts of a person have the form SYSTEM:NAME, which looks like USER:PASSWORD.
  const isOfPerson = field.path.startsWith('/sys/people/')
  if (!isOfPerson && texts.some((text) => holdsCredentials(field.name, text)))
    return secretAt(field, 'security.secret', 'high', 'looks like credentials in plain text')
  // Released versions of `import` stop at `security.secret` where they cannot seal, so this has an id of its own.
  if (
    !field.path.startsWith('/sys/') &&
    texts.some((text) => isSecretName(name, text) && canBeSecret(text))
  )
    return secretAt(
      field,
      'security.secret-name',
      'high',
      'is named like a secret and is in plain text',
    )
  // Documents under /sys/ contain public keys and signatures, which look random.
  if (field.path.startsWith('/sys/') || isPublic(field)) return null
  const runs = texts.flatMap((text) => randomRuns(withoutReferences(text)))
  const old = new Set(runs.length === 0 ? [] : randomTextsIn(field.before))
  const added = runs.filter(({ text }) => !old.has(text) && seenInFields?.has(text) !== true)
  const run = added.find(({ mayBeId }) => mayBeId !== true) ?? added[0]
  if (run === undefined) return null
  const isDoubtful = run.mayBeId === true && !hasAny(field.name, calledWords)
  const measure = `${run.text.length} characters, ${run.bits.toFixed(1)} bits each`
  const what = `contains a random string that looks like a key (${measure})`
  const found = secretAt(field, 'security.random-text', isDoubtful ? 'low' : 'medium', what)
  return isDoubtful ? { ...found, advice: 'If knowing this URL gives access, seal it.' } : found
}

export function randomTextsIn(values: readonly ComparedScalar[] = []): readonly string[] {
  return values
    .flatMap((value) => randomRuns(withoutReferences(String(value))))
    .map(({ text }) => text)
}

function secretAt(
  place: DifferencePlace,
  ruleId: string,
  severity: Severity,
  what: string,
): Finding {
  const found = findingAt(place, { ruleId, severity, what, advice })
  const name = place.inside === '' ? 'the new value' : shownPlace(place.inside)
  return { ...found, message: `${name} ${what}` }
}

/** Shorter values, and these words, say how a secret is used. */
function canBeSecret(text: string): boolean {
  // A field of a dictionary in code keeps its separator.
  if (isIndirect(text.replace(/^(:|=>?) /, ''))) return false
  return text.length >= 6 && !/^((en|dis)abled|required|optional)$/i.test(text)
}

/** Fields with these words, or below them, are random-looking but public. */
const publicWords = wordSet(
  'digest sha sha1 sha256 sha512 hash checksum fingerprint etag commit revision image',
  'public pub cert certificate ca uuid id',
)
/** These words say the same, but only of their own field. */
const publicNames = wordSet('tag ref version branch logo icon favicon avatar')
/** A program calls the URL in such a field, so a random part of it is likely to be its credential. */
const calledWords = wordSet('webhook hook api rpc endpoint dsn ping callback')

function isPublic({ words, name }: DifferencePlace): boolean {
  return hasAny(words, publicWords) || hasAny(name, publicNames)
}

/** Markup, files, digests and ciphertexts look random, or have names like secrets, without being any. */
function isScanned(value: ComparedScalar): value is string {
  return (
    typeof value === 'string' && !/^(<|\.?\/|sha\d+[:-])/.test(value) && !isStoredElsewhere(value)
  )
}
