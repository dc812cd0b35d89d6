/** Composes and sends the change that asks for a deployment, in a race with other jobs that ask for the same. */
import { randomUUID } from 'node:crypto'
import { isRestrictedBy, limits, type Hex16, type Hex32 } from '../../core/approval/index.js'
import { errorTable, type ErrorCode } from '../../base/error-table.js'
import { CountersignError } from '../../base/errors.js'
import { badInput } from '../../base/failures.js'
import { ancestorsMark, askedAgain, askedToRenew } from '../../base/stored-marks.js'
import { encodeCanonical, sha256Hex, type AsyncSigner } from '../../core/signing/index.js'
import {
  composeRoutine,
  readRestrictions,
  type Author,
  type ChangeRequest,
  type ComposedChange,
} from '../../client/changes/index.js'
import { signAsync, type CountersignClient } from '../../client/api/index.js'
import type { GateSubject, Unrequested } from './subject.js'

export interface GateProposal extends Unrequested {
  readonly changeId: Hex16
  readonly subject: GateSubject
  /** The change that it follows. */
  readonly first: Hex16 | undefined
  /** Ancestors of its commit, as the job's clone shows them. */
  readonly ancestors: readonly string[]
}

interface Terms extends Omit<ChangeRequest, 'ops' | 'asserts' | 'dependsOn' | 'reason'> {
  readonly reasons: readonly string[]
}

/** Errors that mean that another proposal took this id or path first. */
const conflictCodes: ReadonlySet<ErrorCode> = new Set([
  'WRONG_REVISION',
  'NOT_OPEN',
  'NOT_A_READER',
  'STALE_BASE',
])

const derivedIdsMax = 4

/**
 * Derives the change id. Jobs that see the same history derive the same id, so the cluster accepts only one of their
 * proposals. `taken` counts the refusals so far, since an unrelated change may hold an id. An attacker can predict
 * these ids and take them first, so after a few attempts the id is random.
 */
export function changeIdFor(
  clusterId: Hex32,
  { path, name, newest }: IdBasis,
  taken: number,
): Hex16 {
  const attempt = taken < derivedIdsMax ? taken : randomUUID()
  const named = ['countersign gate', clusterId, [path, name], newest, attempt]
  return sha256Hex(encodeCanonical(named)).slice(0, 32)
}

export type IdBasis = Pick<GateSubject, 'path' | 'name'> & Pick<Unrequested, 'newest'>

/**
 * Ids are public, and one that follows from a digest confirms a guess at it. So the id of a restricted deployment follows
 * from its target alone. Returns null for an open one.
 */
export async function readRestrictedBasis(
  client: Pick<CountersignClient, 'list' | 'listChanges'>,
  { path }: Pick<GateSubject, 'path'>,
): Promise<IdBasis | null> {
  if (!isRestrictedBy(await readRestrictions(client), path)) return null
  const target = path.slice(0, path.lastIndexOf('/') + 1)
  const { value: changes } = await client.listChanges({ prefix: target, limit: 1 })
  return { path: target, name: '', newest: changes[0]?.changeId ?? null }
}

/** Returns null if a path was written since the gate read it. */
export async function composeDeployment(
  client: CountersignClient,
  proposal: GateProposal,
  { reasons, ...terms }: Terms,
  author: Author,
): Promise<ComposedChange | null> {
  const { changeId, writes, asserts, first, ancestors } = proposal
  const dependsOn = first === undefined ? [] : [first]
  const ops = writes.map(({ path, value }) => ({ action: 'put', path, value }) as const)
  const ancestry = ancestors.length === 0 ? [] : [ancestorsMark(ancestors)]
  const reason = [...foreword(proposal), ...reasons, ...ancestry].join('\n')
  const request = { ...terms, ops, asserts, dependsOn, ...(reason !== '' && { reason }) }
  const composed = await composeRoutine(client, request, author, { changeId })
  const { body, bytes } = composed.message
  const base = new Map(body.base.map(({ path, modRevision }) => [path, modRevision]))
  if (writes.some(({ path, modRevision }) => base.get(path) !== modRevision)) return null
  if (bytes.length <= limits.bodyBytesMax) return composed
  throw badInput(
    `The change lists ${writes.length + asserts.length} paths in ${bytes.length} bytes, and people can sign ${limits.bodyBytesMax}.`,
    'Split the release into several targets, or shorten the names of the target and the images.',
  )
}

/** Returns false if another proposal won the race. */
export async function sendDeployment(
  client: CountersignClient,
  { message }: ComposedChange,
  signer: AsyncSigner,
): Promise<boolean> {
  try {
    await client.propose(await signAsync(message, signer))
    return true
  } catch (thrown) {
    if (await hasLostRace(client, message.body, CountersignError.from(thrown))) return false
    throw thrown
  }
}

/** Reports whether the refusal only means that another proposal was faster. */
export async function hasLostRace(
  client: CountersignClient,
  { changeId, revision }: ComposedChange['message']['body'],
  { code }: CountersignError,
): Promise<boolean> {
  if (conflictCodes.has(code)) return true
  // From feature level 11, the nodes refuse a proposal with the id of another person's change as a forbidden
  // revision.
  return revision === 1 && !errorTable[code].retryable && (await isTaken(client, changeId))
}

/** Approvers must see each earlier objection, and that they have approved this before. */
function foreword({ obstacles, isRenewal }: Unrequested): readonly string[] {
  if (obstacles.length > 0) return [`${askedAgain} ${obstacles.map(({ text }) => text).join('\n')}`]
  return isRenewal ? [askedToRenew] : []
}

async function isTaken(client: CountersignClient, id: Hex16): Promise<boolean> {
  const { value: changes } = await client.listChanges({ idPrefix: id, limit: 1 })
  return changes.some(({ changeId }) => changeId === id)
}
