import { randomUUID } from 'node:crypto'
import { limits, type Hex16, type Hex32 } from '../../approval/index.js'
import { errorTable, type ErrorCode } from '../../base/error-table.js'
import { CountersignError } from '../../base/errors.js'
import { badInput } from '../../base/failures.js'
import { shortDigest, type Deployment } from '../../client/deployments/index.js'
import { readCurrent, signAsync, valueOf, type CountersignClient } from '../../client/index.js'
import { plainWords } from '../../client/review/index.js'
import { encodeCanonical, sha256Hex } from '../../signing/index.js'
import { composeChange, verifiedSheet } from '../../client/changes/index.js'
import { ratingAuthor } from '../changes/rating-author.js'
import { explainUnsatisfiable, lookUpRequesters } from '../changes/requesters.js'
import type { Output } from '../output.js'
import { proposalQuestion, reviewLines, signatoryLines } from '../present/review.js'
import type { Session } from '../session.js'
import { askedAgain, askedToRenew } from './deployment-status.js'
import { commitLines } from './commit-list.js'
import type { Subject, Unrequested } from './subject.js'

export interface DeploymentRequest {
  readonly subject: Subject
  readonly title?: string
  readonly ticket?: string
  readonly reasons: readonly string[]
  /** Accounts of the people who requested the deployment. */
  readonly requesters: readonly string[]
  /** Time to collect approvals, if shorter than the policy's. */
  readonly open?: string
  /** The model name, if an AI agent runs the gate. */
  readonly model?: string
}

/** Errors that mean that another proposal took this id or path first. */
const conflictCodes: ReadonlySet<ErrorCode> = new Set(['WRONG_REVISION', 'NOT_OPEN', 'STALE_BASE'])

const derivedIdsMax = 4

/**
 * Derives the change id. Jobs that see the same history derive the same id, so the cluster accepts only one of their
 * proposals. `taken` counts the refusals so far, since an unrelated change may hold an id. An attacker can predict
 * these ids and take them first, so after a few attempts the id is random.
 */
export function changeIdFor(
  clusterId: Hex32,
  { path, name }: Pick<Subject, 'path' | 'name'>,
  { newest }: Pick<Unrequested, 'newest'>,
  taken: number,
): Hex16 {
  const attempt = taken < derivedIdsMax ? taken : randomUUID()
  const named = ['countersign gate', clusterId, [path, name], newest, attempt]
  return sha256Hex(encodeCanonical(named)).slice(0, 32)
}

/** Returns false if another proposal won the race. The caller should then read the state again. */
export async function proposeDeployment(
  { session, client, log }: { session: Session; client: CountersignClient; log: Output },
  { subject, title, ticket, reasons, requesters, open, model }: DeploymentRequest,
  { changeId, status }: { readonly changeId: Hex16; readonly status: Unrequested },
): Promise<boolean> {
  const author = await ratingAuthor(session)
  const { signer } = await session.signer()
  const isAgent = await isAgentIn(client, author.person)
  const asked = await lookUpRequesters(session, client, requesters, isAgent || undefined)
  const { writes, asserts } = status
  const commits = await commitLines(client, status, session.environment)
  const reason = [...forewordOf(status), ...reasons, ...asked.caveats, ...commits].join('\n')
  const { message, reviewed } = await composeChange(
    client,
    {
      ops: writes.map(({ path, value }) => ({ action: 'put', path, value })),
      title: title ?? subject.title,
      asserts,
      dependsOn: [],
      requestedBy: asked.requestedBy,
      ...(reason !== '' && { reason }),
      ...(ticket !== undefined && { ticket }),
      ...(open !== undefined && { open }),
      ...(isAgent && { provenance: { model: model ?? 'none', tool: 'countersign gate' } }),
    },
    author,
    { changeId },
  )
  const base = new Map(message.body.base.map(({ path, modRevision }) => [path, modRevision]))
  if (writes.some(({ path, modRevision }) => base.get(path) !== modRevision)) return false
  if (message.bytes.length > limits.bodyBytesMax) {
    throw badInput(
      `The change lists ${writes.length + asserts.length} paths in ${message.bytes.length} bytes, and people can sign ${limits.bodyBytesMax}.`,
      'Split the release into several targets, or shorten the names of the target and the images.',
    )
  }
  const signsAs = isAgent ? [] : signatoryLines(message.body, (await session.cluster()).name)
  log.note(...reviewLines(await verifiedSheet(session, reviewed), log.remarkStyle), ...signsAs, '')
  // An agent is never prompted, even if its CI runner provides a terminal.
  if (!isAgent) await session.confirm(proposalQuestion([{ title: message.body.title }]))
  try {
    await client.propose(await signAsync(message, signer))
    return true
  } catch (thrown) {
    const error = explainUnsatisfiable(thrown, asked)
    if (conflictCodes.has(error.code)) return false
    // From feature level 11, the nodes refuse a proposal with the id of another person's change as a forbidden
    // revision.
    if (!errorTable[error.code].retryable && (await isTaken(client, changeId))) return false
    if (error.code !== 'AUTHOR_NOT_ALLOWED') throw error
    const next = `Check --for, and that a rule lets ${author.person} propose on ${subject.path.replace(/[^/]+$/, '')}. See docs/deployments.md#set-it-up.`
    throw new CountersignError(error.code, plainWords(error.message), {
      cause: error,
      details: { ...error.details, next },
    })
  }
}

/** Approvers must see each earlier objection, and that they have approved this before. */
function forewordOf({ obstacles, isRenewal }: Unrequested): readonly string[] {
  if (obstacles.length > 0) return [`${askedAgain} ${obstacles.map(({ text }) => text).join('\n')}`]
  return isRenewal ? [askedToRenew] : []
}

async function isTaken(client: CountersignClient, id: Hex16): Promise<boolean> {
  const { value: changes } = await client.listChanges({ idPrefix: id, limit: 1 })
  return changes.some(({ changeId }) => changeId === id)
}

async function isAgentIn(client: CountersignClient, person: string): Promise<boolean> {
  const path = `/sys/people/${person}`
  const entry = (await readCurrent(client, [path])).entries.get(path)
  const document = (entry && valueOf(entry.content)) as { readonly kind?: unknown } | undefined
  return document?.kind === 'agent'
}

/** Two names of this length, the short digest and the connecting words fit into the 200 bytes of a title. */
const nameBytesMax = 76

/** For example `Deploy payments:1.4 (sha256:3f2a9c01b7de) to prod/payments`. The full name is in the value. */
export function titleFor(verb: 'Deploy' | 'Revoke', deployment: Deployment): string {
  const { artifact, digest, target } = deployment
  const short = shortDigest(digest)
  const name = endOf(artifact.replace(/^.*\/(?=.)/, ''))
  const what = artifact === short ? short : `${name} (${short})`
  return `${verb} ${what} ${verb === 'Deploy' ? 'to' : 'for'} ${endOf(target)}`
}

function endOf(text: string): string {
  if (Buffer.byteLength(text) <= nameBytesMax) return text
  const kept = Array.from(text)
  while (Buffer.byteLength(`…${kept.join('')}`) > nameBytesMax) kept.shift()
  return `…${kept.join('')}`
}
