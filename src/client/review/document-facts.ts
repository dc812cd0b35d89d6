/**
 * Presents keys and deployment approvals, which are hard to review as JSON, as lists of named facts. A value that is
 * not exactly such a document gets no facts and is shown as JSON.
 */
import { membersOf } from '../../base/unknown-json.js'
import {
  canonicalText,
  decodePersonKey,
  isWebAuthn,
  shortCode,
  type Json,
  type KeyDescription,
} from '../../signing/index.js'
import { deploymentAt, checkDeployment } from '../deployments/index.js'
import type { WrittenContent } from './content.js'
import { escapeLine } from './escape.js'

export interface Fact {
  readonly name: string
  /** One line, safe to print. */
  readonly text: string
}

const keysPrefix = '/sys/keys/'

interface ShownKey {
  readonly owner: string
  /** A short code for people to compare. It is computed from the public key, so a swapped key is noticed. */
  readonly code: string
  readonly uses: readonly string[]
  readonly description: KeyDescription
  readonly others: Readonly<Record<string, Json>>
}

function keyIn(path: string, content: WrittenContent | undefined): ShownKey | undefined {
  if (!path.startsWith(keysPrefix) || content === undefined || !('value' in content))
    return undefined
  const document = membersOf(content.value) as Readonly<Record<string, Json>>
  // The short code covers the public key and its id. The proof is a signature, which the nodes check.
  const {
    person,
    publicKey,
    keyId,
    uses,
    proof: _proof,
    authenticator: _authenticator,
    ...others
  } = document
  if (typeof person !== 'string' || typeof publicKey !== 'string' || !isTexts(uses))
    return undefined
  const description = document as unknown as KeyDescription
  const decoded = decodePersonKey(description)
  if (decoded.kind === 'refused') return undefined
  if (decoded.keyId !== keyId || path !== keysPrefix + decoded.keyId) return undefined
  return { owner: escapeLine(person), code: shortCode(decoded.keyId), uses, description, others }
}

/** Returns a text such as `passkey, device-bound`, or undefined for a plain key. */
export function keyKindText({
  algorithm = 'ed25519',
  authenticator,
}: KeyDescription): string | undefined {
  if (authenticator === undefined) return undefined
  const kind = isWebAuthn(algorithm) ? 'passkey' : 'security key'
  return `${kind}, ${authenticator.deviceBound === 'yes' ? 'device-bound' : 'can be copied'}`
}

/** Leaves out a passkey's credential id, which means nothing to a reader and is covered by the short code. */
function authenticatorFacts(description: KeyDescription): readonly Fact[] {
  if (description.authenticator === undefined) return []
  const { rpId, origins } = description.authenticator
  return [
    fact('kind', keyKindText(description) ?? ''),
    fact(origins === undefined ? 'application' : 'domain', rpId),
    ...(origins === undefined ? [] : [fact('signs on', origins.join(', '))]),
  ]
}

function isTexts(value: Json | undefined): value is readonly string[] {
  return Array.isArray(value) && value.every((item) => typeof item === 'string')
}

/** Lists the facts of a key document, including fields that this build does not know: they are signed too. */
export function keyFacts(
  path: string,
  content: WrittenContent | undefined,
): readonly Fact[] | undefined {
  const key = keyIn(path, content)
  if (key === undefined) return undefined
  return [
    { name: 'key of', text: key.owner },
    { name: 'key code', text: key.code },
    fact('can', key.uses.join(', ')),
    ...authenticatorFacts(key.description),
    ...Object.entries(key.others).map(([name, value]) =>
      fact(name, typeof value === 'string' ? value : canonicalText(value)),
    ),
  ]
}

/** Returns what an approver must check about a key that a change registers. */
export function newKeyCheck(
  path: string,
  content: WrittenContent | undefined,
): (Pick<ShownKey, 'owner' | 'code'> & { readonly check: string }) | undefined {
  const key = keyIn(path, content)
  if (key === undefined) return undefined
  const { owner, code, uses, description } = key
  const { origins, deviceBound } = description.authenticator ?? {}
  // A key that can neither approve nor propose may be a node's service key, which `key new` does not create.
  const mayBeOfNode = !uses.includes('approve') && !uses.includes('propose')
  const check = mayBeOfNode
    ? 'If `key new` created it, check that it showed the same.'
    : `Ask ${owner} whether ${origins === undefined ? '`key new`' : 'the web page'} showed the same.`
  const claim =
    deviceBound === 'yes'
      ? ' It claims to be device-bound. Nothing proves that, so ask which device holds it.'
      : ''
  return { owner, code, check: check + claim }
}

/** Lists the facts of a value that a gate would accept as a deployment approval. */
export function deploymentFacts(
  path: string,
  content: WrittenContent | undefined,
): readonly Fact[] | undefined {
  const key = deploymentAt(path)
  if (key === null || content === undefined || content.kind === 'missing') return undefined
  const checked = checkDeployment({ path, content }, key)
  if (checked.kind !== 'approved') return undefined
  const { artifact, target, digest, source: { repository, commit } = {} } = checked.deployment
  return [
    fact('artifact', artifact),
    fact('target', target),
    fact('digest', digest),
    ...(repository === undefined ? [] : [fact('repository', repository)]),
    ...(commit === undefined ? [] : [fact('commit', commit)]),
  ]
}

function fact(name: string, text: string): Fact {
  return { name: escapeLine(name), text: escapeLine(text) }
}
