/**
 * The courier copies a followed cluster's changes into the local one as proposals. It decides nothing: the nodes verify
 * the proof, and people approve. In this folder, `here` is the local cluster and `there` the followed one.
 */
import {
  durationText,
  federationPath,
  hasFeature,
  limits,
  pathHere,
  type FederatedCluster,
  type Origin,
  type OriginReport,
  type ProposeBody,
  type RequestSummary,
} from '../../core/approval/index.js'
import {
  composeAction,
  composeProposal,
  featureLevelMax,
  openRevision,
  readLevel,
  requestOfInverse,
  signAsync,
  titleOf,
  type Composed,
  type ProposalRequest,
  type ProposeInput,
} from '../../client/api/index.js'
import { exactOps, previewMessage, quotableReason, tierIn } from '../../client/changes/index.js'
import { definedFields } from '../../base/defined-fields.js'
import { CountersignError } from '../../base/errors.js'
import { maxOf } from '../../base/lists.js'
import { checkOrigin, listedNodesOf, type ProvenOrigin } from '../../core/state-machine/index.js'
import type { ChangeSummary } from '../../domain/queries/index.js'
import { falseAlarmsIn, withFalseAlarms } from '../../domain/risk/index.js'
import { checkCheckpoint } from '../../core/audit/index.js'
import {
  decodeReceiptFile,
  excerptOf,
  handoversIn,
  renderExcerpt,
} from '../../core/audit/receipt/index.js'
import { decodePersonKey, type AsyncSigner } from '../../core/signing/index.js'
import { readSigners, type Followed, type FederationRoute } from './followed.js'
import { findLocalWrites } from './local-writes.js'
import type { Surveyed } from './surveyed.js'

export interface CourierAuthor {
  readonly person: string
  readonly signer: AsyncSigner
  readonly nowMs: number
}

interface VerifiedOrigin {
  readonly proven: ProvenOrigin
  readonly origin: NonNullable<ProposeInput['origin']>
  /** The detached values that the original change wrote. */
  readonly parts: readonly Uint8Array[]
}

/**
 * Takes the next step for a change and returns the local change, or undefined if there is nothing to write. Throws
 * ORIGIN_INVALID, ORIGIN_STALE, ORIGIN_TOO_EARLY, or the refusal of the nodes.
 */
export async function takeStep(
  route: FederationRoute,
  followed: Followed,
  surveyed: Surveyed,
  author: CourierAuthor,
): Promise<ChangeSummary | undefined> {
  const { here, clusterId } = route
  const { person, signer } = author
  if (surveyed.next === 'withdraw') {
    const { changeId = '', contentDigest = '' } = surveyed.here.last ?? {}
    const { value: change } = await here.getChange(changeId, { asker: person })
    const own = { clusterId, person, keyId: signer.keyId, notAfter: await here.notAfter() }
    const about = { ...own, change, contentDigest, comment: withdrawalComment(route, surveyed) }
    await here.withdraw(await signAsync(composeAction({ ...about, action: 'withdraw' }), signer))
    return (await here.getChange(changeId)).value
  }
  const request = await requestOfStep(route, followed, surveyed, author.nowMs)
  if (request === undefined) return undefined
  const message = await composeAccepted(route, surveyed, request, author)
  await here.propose(await signAsync(message, signer))
  return (await here.getChange(message.body.changeId)).value
}

function withdrawalComment({ name }: FederationRoute, { there, here, note }: Surveyed): string {
  if (there.state !== 'ACTIVE') return `Rolled back in ${name}`
  const why = here.isStranded === true ? 'a change that it depends on has ended here' : note
  return `Held back from ${name}: ${why ?? ''}`
}

/** Returns the change that a step proposes, with its verified proof. Undefined if there is nothing to write. */
export async function requestOfStep(
  route: FederationRoute,
  followed: Followed,
  surveyed: Surveyed,
  nowMs: number,
): Promise<ProposalRequest | undefined> {
  const verified = await fetchOrigin(route, followed, surveyed, nowMs)
  const change =
    surveyed.next === 'propose'
      ? await carried(route, followed.cluster, surveyed, verified)
      : await inverse(surveyed, route)
  if (change.ops.length === 0) return undefined
  return {
    origin: verified.origin,
    ...change,
    asserts: [{ path: federationPath(route.name), modRevision: followed.modRevision }],
    // A local rule may require a ticket, and the courier has none but that of the original change.
    ...definedFields({ ticket: verified.proven.body.ticket }),
  }
}

/** Adds the stages of the local rules. It previews the result, because a refusal would be recorded at every attempt. */
export async function composeAccepted(
  { here, clusterId }: FederationRoute,
  surveyed: Surveyed,
  request: ProposalRequest,
  { person, signer }: Omit<CourierAuthor, 'nowMs'>,
): Promise<Composed<ProposeBody>> {
  const preview = (draft: Composed<ProposeBody>) => previewMessage(here, draft, signer)
  const { message } = await composeProposal(here, request, {
    clusterId,
    person,
    keyId: signer.keyId,
    changeId: (surveyed.next === 'propose' ? surveyed.here : surveyed.back).nextId,
    rate: async (draft) => tierIn((await preview(draft)).risk),
    isAccepted: async (draft) => (await preview(draft)).result.kind === 'accepted',
  })
  const { result } = await preview(message)
  if (result.kind === 'refused') throw CountersignError.fromRefusal(result.refusal)
  return message
}

/** Fetches the proof of origin and verifies it as the local nodes will, so that a bad one is never sent. */
async function fetchOrigin(
  { name: from, there }: FederationRoute,
  { cluster, versions }: Followed,
  { there: { changeId, contentDigest }, time, next }: Surveyed,
  now: number,
): Promise<VerifiedOrigin> {
  const decoded = decodeReceiptFile(await there.receipt(changeId))
  if (decoded.kind === 'refused' || decoded.value.kind !== 'receipt') {
    throw new CountersignError('ORIGIN_INVALID', `${from} did not send a valid receipt.`)
  }
  const { receipt } = decoded.value
  const hasArrived = next === 'take-back'
  // A key that was revoked there brings no more changes, but those that it brought can still be rolled back.
  const { people } = hasArrived ? cluster : await readSigners(there)
  const keys = cluster.people
    .filter(({ publicKey }) => people.some((one) => one.publicKey === publicKey))
    .map((person) => decodePersonKey(person))
  const known = new Set(keys.flatMap((key) => (key.kind === 'ok' ? [key.keyId] : [])))
  const excerpt = excerptOf(receipt, ({ keyId }) => known.has(keyId))
  // Below feature level 19 the nodes here refuse handovers, so they are sent only if the listed nodes are not enough.
  const isEnough = checkCheckpoint(excerpt.proof, listedNodesOf(cluster)).verdict === 'valid'
  const proof = isEnough ? excerpt : { ...excerpt, handovers: handoversIn(receipt, cluster) }
  const named = { from, changeId, contentDigest }
  const origin: Origin = { ...named, stood: '0s', proofDigest: '' }
  const claim = { cluster, versions, origin, proof, now, hasArrived }
  const verdict = checkOrigin({ ...claim, level: featureLevelMax })
  if (verdict.kind === 'refused') throw CountersignError.fromRefusal(verdict.refusal)
  const { proven } = verdict
  const stoodMs = time ? Math.min(proven.stoodMs, Math.min(time.until, now) - time.from) : 0
  return {
    proven,
    origin: { ...named, stood: durationText(stoodMs), proof: renderExcerpt(proof) },
    parts: receipt.parts,
  }
}

const pathsOf = (ops: readonly { readonly path: string }[]): string[] => ops.map(({ path }) => path)

async function carried(
  route: FederationRoute,
  cluster: FederatedCluster,
  { there, note, adoption, dependsOn = [] }: Surveyed,
  { proven, parts, origin }: VerifiedOrigin,
): Promise<ProposalRequest> {
  const { here, name } = route
  const { ops, secrets } = await findLocalWrites(route, cluster, proven.body)
  const leftOut = pathsOf(proven.body.ops).filter((path) => pathHere(path, cluster.carry) === null)
  const mayReport = hasFeature(await readLevel(here), 'wholeImports')
  const source = note === undefined ? name : `${name} (${note})`
  return {
    title: titleOf({ reason: `${source}: ${there.title}` }) ?? name,
    ...definedFields({ reason: await quoteReason(route, cluster, proven.body, pathsOf(ops)) }),
    ops: exactOps(ops, parts),
    asserts: [],
    dependsOn,
    origin: {
      ...origin,
      ...(secrets.length > 0 && { secrets }),
      ...(mayReport && { report: reportOf(adoption, leftOut) }),
    },
  }
}

/** The proof has only the digest of the reason. */
async function quoteReason(
  { there, sourceId }: FederationRoute,
  { carry }: FederatedCluster,
  { changeId, rationaleDigest }: ProposeBody,
  written: readonly string[],
): Promise<string | undefined> {
  if (rationaleDigest === undefined) return undefined
  const original = openRevision((await there.getChange(changeId)).value, { clusterId: sourceId })
  if (original.body.rationaleDigest !== rationaleDigest) return undefined
  // Quoted, its links to promotions and pull requests there are not taken for local ones.
  const quoted = quotableReason(original.rationale).replace(/^(?!> )(?=.)/gm, '> ')
  // Without its marks, a false alarm of the secret scanner would stop the change here.
  const marked = [...falseAlarmsIn(original.rationale)]
    .flatMap((path) => pathHere(path, carry) ?? [])
    .filter((path) => written.includes(path))
  return withFalseAlarms(quoted === '' ? undefined : quoted, marked)
}

export function reportOf(adoption: Surveyed['adoption'], leftOut: readonly string[]): OriginReport {
  const services = adoption?.requests ?? []
  return definedFields({
    replicas: adoption && {
      reached: adoption.reached,
      applied: adoption.applied,
      failed: adoption.failed,
    },
    requests: addUp(services.map((one) => one.with)),
    requestsBefore: addUp(services.map((one) => one.before)),
    leftOut: leftOut.length === 0 ? undefined : leftOut.slice(0, limits.originLeftOutMax),
  })
}

/** The time is that of the slowest service. */
function addUp(summaries: readonly RequestSummary[]): RequestSummary | undefined {
  const sum = (field: 'total' | 'errors'): number =>
    Math.round(summaries.reduce((all, one) => all + one[field], 0))
  const times = summaries.flatMap(({ typicalMs }) => typicalMs ?? [])
  if (sum('total') === 0) return undefined
  return {
    total: sum('total'),
    errors: sum('errors'),
    ...(times.length > 0 && { typicalMs: Math.ceil(maxOf(times)) }),
  }
}

/** Builds the change that restores the local values from before the carried change. */
async function inverse(
  { here: { last } }: Surveyed,
  { here }: FederationRoute,
): Promise<ProposalRequest> {
  return requestOfInverse(here, (await here.getChange(last?.changeId ?? '')).value)
}
