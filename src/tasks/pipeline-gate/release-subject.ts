/** A release as what the gate asks for: the value, and an approval of each image that has none yet. */
import { isOpen, type Hex16, type Hex32, type Revision } from '../../core/approval/index.js'
import { stageNumberText } from '../../domain/wording/index.js'
import { releasePath, type Release } from '../../domain/kubernetes/index.js'
import { shortId } from '../../base/short-id.js'
import {
  checkDeployment,
  checkRelease,
  deploymentLimits,
  deploymentPath,
  imagesOfRelease,
  releaseDigest,
  shortDigest,
  type DeploymentClaim,
  type Deployment,
} from '../../domain/deployments/index.js'
import { openRevision, type CountersignClient } from '../../client/api/index.js'
import { isClosedAsTwin, revocationIn } from '../../domain/changes/index.js'
import { asJson } from '../../core/signing/index.js'
import type { ChangeSummary, ChangeView, HistoryView } from '../../domain/queries/index.js'
import {
  entryIn,
  objectionFor,
  oldestAsking,
  readDigest,
  revisionOf,
  vetoAgainst,
} from './deployment-status.js'
import type { DeploymentStatus, GateIdentity, GateObstacle, GateSubject } from './subject.js'
import { titleFor } from './titles.js'

export function releaseClaim(release: Release): DeploymentClaim {
  const key = { target: release.target, digest: releaseDigest(release) }
  return { ...key, path: releasePath(key.target), check: (entry) => checkRelease(entry, key) }
}

interface Asked extends DeploymentClaim {
  readonly release: Release
  readonly images: readonly Deployment[]
}

export function releaseSubject(release: Release): GateSubject {
  const claim = releaseClaim(release)
  const asked = { ...claim, release, images: imagesOfRelease(release) }
  return {
    ...claim,
    title: titleFor('Deploy', { ...claim, artifact: 'release' }),
    name: claim.digest,
    images: asked.images,
    isNamed: true,
    status: (identity, expired) => readStatus(withKeptChanges(identity), asked, expired),
    asksFor: (change, clusterId) => asksFor(change, clusterId, asked),
    endedBy: (write, approving) =>
      write.path === claim.path ? endOf(write, approving) : revocationIn(write),
    remarks: (client) => stagesLeft(client, claim),
  }
}

/** One large change is on the paths of the release and of all its images. This fetches it once. */
function withKeptChanges(identity: GateIdentity): GateIdentity {
  const { client } = identity
  const kept = new Map<Hex16, ReturnType<CountersignClient['getChange']>>()
  const getChange: CountersignClient['getChange'] = (changeId) => {
    const read = kept.get(changeId) ?? client.getChange(changeId)
    kept.set(changeId, read)
    return read
  }
  return {
    ...identity,
    client: {
      getChange,
      history: client.history.bind(client),
      listChanges: client.listChanges.bind(client),
    },
  }
}

async function readStatus(
  identity: GateIdentity,
  asked: Asked,
  expired: Revision,
): Promise<DeploymentStatus> {
  const { client, clusterId } = identity
  const { path, check } = asked
  // Read the release last, so that a change that becomes active meanwhile appears in its write.
  const query = { prefix: path, limit: deploymentLimits.releasesSearchedMax }
  const summaries = (await client.listChanges(query)).value.filter(({ paths }) =>
    paths.includes(path),
  )
  const [first] = (await client.history(path, { limit: 1 })).value
  const images = []
  for (const image of asked.images)
    images.push({ image, ...(await readDigest(identity, image, 0)) })
  const [write] = (await client.history(path, { limit: 1 })).value
  // The images must be those of the same moment: an activation or a rollback writes them with the release.
  if (write?.modRevision !== first?.modRevision)
    return readStatus(withKeptChanges(identity), asked, expired)

  const isCurrent = write !== undefined && check(write).kind === 'approved'
  const overruled = isCurrent ? await vetoAgainst(write, summaries, identity, asked) : undefined
  const needs = images.flatMap(({ image, status }) =>
    status.kind === 'approved'
      ? {
          path: deploymentPath(image),
          revision: status.revision,
          holds: (later: HistoryView) => checkDeployment(later, image).kind === 'approved',
        }
      : [],
  )
  if (
    isCurrent &&
    overruled === undefined &&
    write.modRevision > expired &&
    needs.length === images.length
  ) {
    return { kind: 'approved', changeId: write.changeId, revision: write.modRevision, needs }
  }

  const since = isCurrent && overruled === undefined ? write.modRevision : 0
  const changes = await attemptsAt(identity, asked, summaries, since)
  const open = oldestAsking(changes, clusterId, (change) => asksFor(change, clusterId, asked))
  if (open !== undefined) return { kind: 'asked', change: open }
  const earlier =
    isCurrent || write === undefined
      ? null
      : await supersession(identity, asked, { write, changes, summaries })
  // An objection from before the release was last approved has been answered.
  const [objection] = changes
    .filter(({ updatedIndex }) => updatedIndex > (earlier?.approvedAt ?? 0))
    .flatMap((change) => objectionFor(identity, change) ?? [])
  const own = objection ?? earlier?.obstacle
  const missing = images.flatMap(({ image, status }) =>
    status.kind === 'unasked' ? { image, ...status } : [],
  )
  const ofImages = missing.flatMap(({ image, obstacles }) =>
    // A release that was replaced says nothing against its images, which the next one may run too.
    obstacles
      .filter(({ kind }) => kind !== 'superseded')
      .map((each) => ({
        ...each,
        text: `${image.artifact} (${shortDigest(image.digest)}): ${each.text}`,
      })),
  )
  return {
    kind: 'unasked',
    obstacles: [...(own === undefined ? [] : [own]), ...ofImages].filter(
      ({ changeId }, at, all) => all.findIndex((other) => other.changeId === changeId) === at,
    ),
    newest: summaries[0]?.changeId ?? null,
    attempt: changes.find(({ updatedIndex }) => updatedIndex > (earlier?.approvedAt ?? 0)),
    isRenewal: isCurrent,
    writes: [
      { path, value: asJson(asked.release), modRevision: revisionOf(write) },
      ...missing.flatMap(({ writes }) => writes),
    ],
    asserts: needs.map((need) => ({ path: need.path, modRevision: need.revision })),
  }
}

/** Returns the changes for this release that were never activated, and are open or were closed after `since`. */
async function attemptsAt(
  { client, clusterId }: GateIdentity,
  { path, check }: DeploymentClaim,
  summaries: readonly ChangeSummary[],
  since: Revision,
): Promise<readonly ChangeView[]> {
  const changes: ChangeView[] = []
  for (const { changeId, state, updatedIndex, activatedIndex } of summaries) {
    if (activatedIndex !== undefined || (!isOpen(state) && updatedIndex <= since)) continue
    const { value: change } = await client.getChange(changeId)
    const isOfThis = check(entryIn(openRevision(change, { clusterId }), path)).kind === 'approved'
    if (isOfThis && !isClosedAsTwin(change)) changes.push(change)
  }
  return changes
}

interface Past {
  /** The last write of the path, which is not this release. */
  readonly write: HistoryView
  readonly changes: readonly ChangeView[]
  readonly summaries: readonly ChangeSummary[]
}

/** Finds that this release was current once, or was asked for before the one that is current now. */
async function supersession(
  { client }: GateIdentity,
  { path, check }: DeploymentClaim,
  { write, changes, summaries }: Past,
): Promise<{ readonly obstacle: GateObstacle; readonly approvedAt: Revision } | null> {
  const { value: writes } = await client.history(path, {
    limit: deploymentLimits.releasesSearchedMax,
  })
  // A rollback that restored this release bears the id of the change that it undid.
  const own = writes.find((each) => each.author !== '' && check(each).kind === 'approved')
  if (own !== undefined) {
    const undone = writes.find(({ author, changeId }) => author === '' && changeId === own.changeId)
    return { obstacle: endOf(undone ?? write, own.changeId), approvedAt: own.modRevision }
  }
  const [attempt] = changes
  const order = summaries.map(({ changeId }) => changeId)
  const winner =
    write.author === '' || write.content.kind === 'deleted' ? -1 : order.indexOf(write.changeId)
  if (attempt === undefined || winner < 0 || order.indexOf(attempt.changeId) < winner) return null
  return { obstacle: endOf(write, attempt.changeId), approvedAt: 0 }
}

/** Says how `write` ended the release of the change `changeId`. */
function endOf(write: HistoryView, changeId: Hex16): GateObstacle {
  const what = `This release (change ${shortId(changeId)})`
  if (write.author === '') {
    return {
      kind: 'superseded',
      changeId,
      write,
      text: `${what} is superseded. ${revocationIn(write).text}`,
    }
  }
  if (write.content.kind === 'deleted') {
    return {
      kind: 'revoked',
      changeId,
      write,
      text: `${what} is not current. ${revocationIn(write).text}`,
    }
  }
  const text = `${what} is superseded by change ${shortId(write.changeId)} of ${write.author}: "${write.title}".`
  return { kind: 'superseded', changeId, text }
}

function asksFor(change: ChangeView, clusterId: Hex32, { path, check, images }: Asked): boolean {
  const opened = openRevision(change, { clusterId })
  const approved = images.filter(
    (image) => checkDeployment(entryIn(opened, deploymentPath(image)), image).kind === 'approved',
  )
  return (
    opened.body.ops.length === approved.length + 1 &&
    check(entryIn(opened, path)).kind === 'approved'
  )
}

async function stagesLeft(
  client: CountersignClient,
  { path }: DeploymentClaim,
): Promise<readonly string[]> {
  const { value } = await client.history(path, { limit: 1 })
  const { rollout, changeId = '' } = value[0] ?? {}
  if (rollout === undefined || rollout.stage + 1 >= rollout.stages) return []
  return [
    `It is in ${stageNumberText(rollout)}. Leave applying it to the file agents, and follow it with \`countersign show ${shortId(changeId)} --wait 1h\`.`,
  ]
}
