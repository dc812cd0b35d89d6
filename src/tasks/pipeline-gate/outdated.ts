/** Finds that a job is out of date: a newer version is ahead of it, or its deployment to staging has ended. */
import {
  isOpen,
  openStates,
  type Hex16,
  type Id,
  type Revision,
} from '../../core/approval/index.js'
import { definedFields } from '../../base/defined-fields.js'
import { shellWord } from '../../base/shell-word.js'
import { shortId } from '../../base/short-id.js'
import type { ChangeSummary } from '../../domain/queries/index.js'
import { canonicalText } from '../../core/signing/index.js'
import { openRevision, type CountersignClient } from '../../client/api/index.js'
import {
  areVariants,
  areVersions,
  buildIn,
  differentCommits,
  shortDigest,
  whyOvertaken,
  type Build,
  type OrderEvidence,
  type VersionOrder,
} from '../../domain/deployments/index.js'
import { revocationIn } from '../../domain/changes/index.js'
import { compareVersions, type Clone } from './ancestry.js'
import type { ApprovedVersions, ApprovedVersion } from './approved-versions.js'
import { entryIn, objectionFor } from './deployment-status.js'
import type { GateIdentity, GateObstacle, Unrequested } from './subject.js'
import type { VersionCandidate, GateVersion, GateVersions } from './versions.js'

const waits = 'A newer version waits'
const overtakenTexts = {
  newer: 'A newer version is approved already',
  hotfix: 'This version may lack a hotfix that was approved since',
  later: 'A version that was proposed later, and may be newer, is approved',
} as const

export function candidateFor(
  { writes }: Unrequested,
  person: Id,
  first: Hex16 | undefined,
): VersionCandidate {
  const ops = writes.map(({ path, value }) => ({ action: 'put', path, value }) as const)
  const build = buildIn(writes[0]?.value)
  const evidence = { build, ancestors: [], goesBack: false, openedIndex: Infinity }
  return { ...evidence, person, ops, base: writes, first }
}

/** Finds a version that is known to be newer than one that is about to be proposed. */
export async function findNewer(
  versions: GateVersions,
  approved: ApprovedVersions,
  clone: Clone,
  own: VersionCandidate,
): Promise<GateObstacle | null> {
  for (const rival of await versions.rivals(own, openStates))
    if ((await compareVersions(clone, own, rival)) === 'older')
      return supersededBy(rival.change, waits)
  for (const other of await approved.others())
    if ((await orderBeside(clone, own, other)) === 'older')
      return overtakenBy(other, 'newer', own.build)
  return null
}

/** An old job that runs again may build another digest. That must not count as a later proposal than those that wait. */
export async function findAskedSince(
  versions: GateVersions,
  clone: Clone,
  own: VersionCandidate,
  attempt: Hex16 | undefined,
): Promise<GateObstacle | null> {
  const [rival] = await versions.rivals(own, openStates)
  if (rival === undefined || (await compareVersions(clone, own, rival)) !== 'unknown') return null
  const earlier: GateVersion[] = []
  for (const id of [own.first, attempt]) if (id !== undefined) earlier.push(await versions.read(id))
  if (differentCommits(own.build, rival.build) !== undefined)
    for (const one of await versions.list(own))
      if (one.build.commit === own.build.commit) earlier.push(one)
  return earlier.some(({ askedIndex }) => askedIndex < rival.askedIndex)
    ? supersededBy(rival.change, 'This was asked for before, and a version that may be newer waits')
    : null
}

/**
 * Finds what keeps the approval that was written at `revision` from being deployed. Several digests of a target are
 * approved at once, so nothing closes one that a newer version has overtaken. The gate passes only through here.
 */
export async function findOvertakers(
  approved: ApprovedVersions,
  clone: Clone,
  revision: Revision,
): Promise<readonly GateObstacle[]> {
  const own = await approved.own(revision)
  if (own === undefined) return []
  const found: GateObstacle[] = []
  for (const other of await approved.others(own)) {
    const order = await orderBeside(clone, own.version, other)
    const why = order && whyOvertaken(own, other, order)
    if (why !== undefined) found.push(overtakenBy(other, why, own.version.build))
  }
  return found
}

/** Returns undefined for a variant of the image, unless their commits show an order. */
async function orderBeside(
  clone: Clone,
  own: OrderEvidence,
  { version }: ApprovedVersion,
): Promise<VersionOrder | undefined> {
  const order = await compareVersions(clone, own, version)
  if (!areVariants(own.build.name ?? '', version.build.name ?? '')) return order
  return order !== 'unknown' && differentCommits(own.build, version.build) ? order : undefined
}

function overtakenBy(
  { changeId, first, digest, where, version }: ApprovedVersion,
  why: keyof typeof overtakenTexts,
  { name = '' }: Build,
): GateObstacle {
  return {
    kind: 'superseded',
    changeId,
    text: `${overtakenTexts[why]}, ${where}.`,
    ...definedFields({ first, digest }),
    ...(!areVersions(name, version.build.name ?? '') && { ownName: name.replace(':', '-') }),
  }
}

/** Returns the emergency that now approves what this change had asked for in vain. */
export async function findStandIn(
  { client, clusterId }: GateIdentity,
  changeId: Hex16,
): Promise<Hex16 | undefined> {
  const { value: change } = await client.getChange(changeId)
  if (isOpen(change) || change.activatedIndex !== undefined) return undefined
  // The path of a release sorts before those of its images.
  const [path = ''] = change.paths
  const [write] = (await client.history(path, { limit: 1 })).value
  const asked = entryIn(openRevision(change, { clusterId }), path)?.content
  if (
    write === undefined ||
    write.author === '' ||
    !('value' in write.content) ||
    asked?.kind !== 'value'
  )
    return undefined
  if (canonicalText(asked.value) !== canonicalText(write.content.value)) return undefined
  const { value: writers } = await client.listChanges({ idPrefix: write.changeId, limit: 1 })
  return writers.find(({ kind }) => kind === 'emergency')?.changeId
}

function supersededBy({ changeId, title }: ChangeSummary, what: string): GateObstacle {
  const text = `${what}, in change ${shortId(changeId)}: "${title}".`
  return { kind: 'superseded', changeId, text }
}

/** Returns why nothing can follow this change any more, or null. */
export async function findEndOfFirst(
  client: CountersignClient,
  changeId: Hex16,
): Promise<GateObstacle | null> {
  const { value: first } = await client.getChange(changeId)
  const ended = ({ text, ...rest }: Omit<GateObstacle, 'changeId'>): GateObstacle => ({
    ...rest,
    isOfFirst: true,
    changeId,
    text: `This was to follow "${first.title}". ${text}`,
  })
  if (isOpen(first)) return null
  if (first.activatedIndex === undefined) {
    const text = `Change ${shortId(changeId)} is ${first.state.toLowerCase()}.`
    return ended(objectionFor({ person: undefined }, first) ?? { kind: 'lapsed', text })
  }
  for (const path of first.paths) {
    const [write] = (await client.history(path, { limit: 1 })).value
    if (write === undefined || write.modRevision === first.activatedIndex) continue
    return write.author === '' || write.content.kind === 'deleted'
      ? ended({ ...revocationIn(write), write })
      : ended({
          kind: 'superseded',
          text: `Change ${shortId(write.changeId)} has replaced it there.`,
        })
  }
  return null
}

/** Going back to an approved version writes nothing, so nothing stops the jobs of the newer ones. The lines are not escaped. */
export function revocationAdvice(
  newer: readonly GateObstacle[],
  target: string,
): readonly string[] {
  const lines = newer.flatMap(({ text, digest }) => {
    if (digest === undefined) return []
    const command = `countersign deployments revoke ${shortDigest(digest)} --for ${shellWord(target)} --reason WHY`
    return [`  ${text}`, `    ${command}`]
  })
  if (lines.length === 0) return []
  return [
    'Going back is not recorded, and the job of a newer version can still pass. A person can revoke what must not come back:',
    ...lines,
  ]
}
