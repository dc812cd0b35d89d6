/**
 * Reads what an approver must check about a new key, and presents a deployment approval as a list of named facts. A
 * value that is not exactly such a document gets neither.
 */
import { membersOf } from '../../base/unknown-json.js'
import {
  decodePersonKey,
  shortCode,
  type Json,
  type KeyDescription,
} from '../../core/signing/index.js'
import { checkDeployment, deploymentAt } from '../deployments/index.js'
import type { WrittenContent } from '../differences/index.js'
import { escapeLine, type Fact } from '../wording/index.js'

const keysPrefix = '/sys/keys/'

interface ShownKey {
  readonly owner: string
  /** A short code for people to compare. It is computed from the public key, so a swapped key is noticed. */
  readonly code: string
  readonly uses: readonly string[]
  readonly description: KeyDescription
}

function keyIn(path: string, content: WrittenContent | undefined): ShownKey | undefined {
  if (!path.startsWith(keysPrefix) || content === undefined || !('value' in content))
    return undefined
  const document = membersOf(content.value) as Readonly<Record<string, Json>>
  const { person, publicKey, keyId, uses } = document
  if (typeof person !== 'string' || typeof publicKey !== 'string' || !isTexts(uses))
    return undefined
  const description = document as unknown as KeyDescription
  const decoded = decodePersonKey(description)
  if (decoded.kind === 'refused') return undefined
  if (decoded.keyId !== keyId || path !== keysPrefix + decoded.keyId) return undefined
  return { owner: escapeLine(person), code: shortCode(decoded.keyId), uses, description }
}

function isTexts(value: Json | undefined): value is readonly string[] {
  return Array.isArray(value) && value.every((item) => typeof item === 'string')
}

/** Returns what an approver must check about a key that a change registers. */
export function newKeyCheck(
  path: string,
  content: WrittenContent | undefined,
  confirmedKeyId?: string,
):
  | (Pick<ShownKey, 'owner' | 'code'> & { readonly check: string; readonly isConfirmed: boolean })
  | undefined {
  const key = keyIn(path, content)
  if (key === undefined) return undefined
  const { owner, code, uses, description } = key
  const { deviceBound } = description.authenticator ?? {}
  // A key that can neither approve nor propose may be a node's service key, which `key new` does not create.
  const mayBeOfNode = !uses.includes('approve') && !uses.includes('propose')
  const isConfirmed = path === `/sys/keys/${confirmedKeyId ?? ''}`
  const compared = mayBeOfNode
    ? 'If `key new` or `join` created it, check that it showed the same.'
    : `Ask ${owner} whether they were shown the same.`
  const check = isConfirmed ? 'The login confirms it.' : compared
  const claim =
    deviceBound === 'yes'
      ? ' It claims to be device-bound. Nothing proves that, so ask which device holds it.'
      : ''
  return { owner, code, check: check + claim, isConfirmed }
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
