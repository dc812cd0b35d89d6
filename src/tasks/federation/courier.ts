/**
 * The courier copies a followed cluster's changes into the local one as proposals. It decides nothing: the nodes verify
 * the proof, and people approve. In this folder, `here` is the local cluster and `there` the followed one.
 */
import {
  durationText,
  federationPath,
  type FederatedCluster,
  type Op,
  type Origin,
} from '../../core/approval/index.js'
import { replacedAtOrigin } from '../../base/stored-marks.js'
import {
  composeAction,
  composePropose,
  featureLevelMax,
  openRevision,
  readCurrent,
  requestOfInverse,
  signAsync,
  titleOf,
  type ProposedOp,
  type ProposeInput,
} from '../../client/api/index.js'
import { definedFields } from '../../base/defined-fields.js'
import { CountersignError } from '../../base/errors.js'
import {
  carriedOps,
  checkOrigin,
  pathHere,
  type ProvenOrigin,
} from '../../core/state-machine/index.js'
import type { ChangeSummary } from '../../domain/queries/index.js'
import { falseAlarmsIn, withFalseAlarms } from '../../domain/risk/index.js'
import { decodeReceiptFile, excerptOf, renderExcerpt } from '../../core/audit/receipt/index.js'
import { decodePersonKey, detachedDigest, type AsyncSigner } from '../../core/signing/index.js'
import { readSigners, type Followed, type Route } from './followed.js'
import type { Surveyed } from './survey.js'

export interface Author {
  readonly person: string
  readonly signer: AsyncSigner
  readonly nowMs: number
}

interface VerifiedOrigin {
  readonly proven: ProvenOrigin
  readonly origin: NonNullable<ProposeInput['origin']>
  /** The detached values that the original change wrote, keyed by digest. */
  readonly parts: ReadonlyMap<string, Uint8Array>
}

/**
 * Takes the next step for a change and returns the local change, or undefined if there is nothing to write. Throws
 * ORIGIN_INVALID, ORIGIN_STALE, ORIGIN_TOO_EARLY, or the refusal of the nodes.
 */
export async function takeStep(
  route: Route,
  followed: Followed,
  surveyed: Surveyed,
  author: Author,
): Promise<ChangeSummary | undefined> {
  const { here, name, clusterId } = route
  const { next, there } = surveyed
  const { person, signer } = author
  const own = { clusterId, person, keyId: signer.keyId, notAfter: await here.notAfter() }
  if (next === 'withdraw') {
    const { changeId = '', contentDigest = '' } = surveyed.here.last ?? {}
    const { value: change } = await here.getChange(changeId, { asker: person })
    const comment = surveyed.isReplaced ? replacedAtOrigin : `Rolled back in ${name}`
    const about = { ...own, change, contentDigest, comment }
    await here.withdraw(await signAsync(composeAction({ ...about, action: 'withdraw' }), signer))
    return (await here.getChange(changeId)).value
  }
  const verified = await fetchOrigin(route, followed, surveyed, author.nowMs)
  const change =
    next === 'propose'
      ? await carried(route, followed.cluster, verified)
      : await inverse(surveyed, route)
  if (change.ops.length === 0) return undefined
  const { nextId: changeId } = next === 'propose' ? surveyed.here : surveyed.back
  const asserts = [{ path: federationPath(name), modRevision: followed.modRevision }]
  const source = surveyed.note === undefined ? name : `${name} (${surveyed.note})`
  const message = composePropose({
    ...own,
    ...change,
    changeId,
    asserts,
    origin: verified.origin,
    // A local rule may require a ticket, and the courier has none but that of the original change.
    ...definedFields({ ticket: verified.proven.body.ticket }),
    title: titleOf({ reason: change.title ?? `${source}: ${there.title}` }) ?? name,
  })
  const signed = await signAsync(message, signer)
  // Preview first, because a refused proposal would be recorded in the log at every attempt.
  const { result } = (await here.preview(signed)).value
  if (result.kind === 'refused') throw CountersignError.fromRefusal(result.refusal)
  await here.propose(signed)
  return (await here.getChange(changeId)).value
}

/** Fetches the proof of origin and verifies it as the local nodes will, so that a bad one is never sent. */
async function fetchOrigin(
  { name: from, there }: Route,
  { cluster, versions }: Followed,
  { there: { changeId, contentDigest }, time, next }: Surveyed,
  now: number,
): Promise<VerifiedOrigin> {
  const decoded = decodeReceiptFile(await there.receipt(changeId))
  if (decoded.kind === 'refused' || decoded.value.kind !== 'receipt') {
    throw new CountersignError('ORIGIN_INVALID', `${from} did not send a valid receipt.`)
  }
  const { receipt } = decoded.value
  // A key that was revoked there brings no more changes, but those that it brought can still be rolled back.
  const { people } = next === 'propose' ? await readSigners(there) : cluster
  const keys = cluster.people
    .filter(({ publicKey }) => people.some((one) => one.publicKey === publicKey))
    .map((person) => decodePersonKey(person))
  const known = new Set(keys.flatMap((key) => (key.kind === 'ok' ? [key.keyId] : [])))
  const proof = excerptOf(receipt, ({ keyId }) => known.has(keyId))
  const named = { from, changeId, contentDigest }
  const origin: Origin = { ...named, stood: '0s', proofDigest: '' }
  const verdict = checkOrigin({ cluster, versions, origin, proof, now, level: featureLevelMax })
  if (verdict.kind === 'refused') throw CountersignError.fromRefusal(verdict.refusal)
  const { proven } = verdict
  const stoodMs = time ? Math.min(proven.stoodMs, Math.min(time.until, now) - time.from) : 0
  return {
    proven,
    origin: { ...named, stood: durationText(stoodMs), proof: renderExcerpt(proof) },
    parts: new Map(receipt.parts.map((part) => [detachedDigest(part), part])),
  }
}

const pathsOf = (ops: readonly { readonly path: string }[]): string[] => ops.map(({ path }) => path)

type Carried = Pick<ProposeInput, 'ops' | 'base' | 'kind' | 'target' | 'rationale'> & {
  readonly title?: string
}

async function carried(
  { here, there, sourceId }: Route,
  cluster: FederatedCluster,
  { proven, parts }: VerifiedOrigin,
): Promise<Carried> {
  const ops = carriedOps(proven.body.ops, cluster)
  const { base } = await readCurrent(here, pathsOf(ops))
  const isHere = new Set(base.flatMap(({ path, modRevision }) => (modRevision > 0 ? [path] : [])))
  // Like the nodes, skip the deletion of a path that does not exist locally.
  const able = ops.filter(({ action, path }) => action === 'put' || isHere.has(path))
  const written = new Set(pathsOf(able))
  // Without its marks, a false alarm of the secret scanner would stop the change here. The proof has no reason.
  const { changeId, rationaleDigest } = proven.body
  const original =
    rationaleDigest === undefined
      ? undefined
      : openRevision((await there.getChange(changeId)).value, { clusterId: sourceId })
  const reason =
    original?.body.rationaleDigest === rationaleDigest ? original?.rationale : undefined
  const marked = [...falseAlarmsIn(reason)]
    .flatMap((path) => pathHere(path, cluster.carry) ?? [])
    .filter((path) => written.has(path))
  return {
    ...definedFields({ rationale: withFalseAlarms(undefined, marked) }),
    ops: able.map((op) => proposedOp(op, parts)),
    base: base.filter(({ path }) => written.has(path)),
  }
}

function proposedOp(op: Op, parts: VerifiedOrigin['parts']): ProposedOp {
  if (op.action === 'delete' || 'sealed' in op) return op
  if ('value' in op) return { ...op, detach: false }
  const part = parts.get(op.detached.digest)
  if (part !== undefined) return { action: 'put', path: op.path, part }
  throw new CountersignError('ORIGIN_INVALID', `The value of ${op.path} is not in the receipt.`)
}

/** Builds the change that restores the local values from before the carried change. */
async function inverse({ here: { last } }: Surveyed, { here }: Route): Promise<Carried> {
  const { value: change } = await here.getChange(last?.changeId ?? '')
  const { ops, target, title } = await requestOfInverse(here, change)
  const { base } = await readCurrent(here, pathsOf(ops))
  return { ops, base, kind: 'rollback', ...definedFields({ target, title }) }
}
