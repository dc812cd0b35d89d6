/** Finds that a job is out of date: a newer version is ahead of it, or its deployment to staging has ended. */
import { firstOf, isOpen, openStates, type Hex16, type Id } from '../../core/approval/index.js'
import { minOf } from '../../base/lists.js'
import { shortId } from '../../base/short-id.js'
import type { ChangeSummary } from '../../domain/queries/index.js'
import { canonicalText } from '../../core/signing/index.js'
import { openRevision, type CountersignClient } from '../../client/api/index.js'
import { buildIn, deploymentIn, revocationIn } from '../../domain/wording/review/index.js'
import { entryIn, objectionFor } from './deployment-status.js'
import type { GateIdentity, Obstacle, Unrequested } from './subject.js'
import type { Version, Versions } from './versions.js'

interface Job {
  readonly person: Id
  readonly first: Hex16 | undefined
  /** Reports whether the job's clone shows that the first commit is an ancestor of the second. */
  readonly isAncestor: (older: string, newer: string) => Promise<boolean>
}

/** An old job that runs again may build another digest, so it is also known by its commit. */
export async function findNewerWaiting(
  versions: Versions,
  { writes, attempt, isRenewal }: Unrequested,
  { person, first, isAncestor }: Job,
): Promise<Obstacle | null> {
  const ops = writes.map(({ path, value }) => ({ action: 'put', path, value }) as const)
  const own = { person, ops, base: writes, first, build: buildIn(writes[0]?.value) }
  const [rival] = isRenewal ? [] : await versions.rivals(own, openStates)
  if (rival === undefined) return null
  const [ours, theirs] = [own.build.commit, rival.build.commit]
  const earlier: Version[] = []
  for (const id of [first, attempt?.changeId])
    if (id !== undefined) earlier.push(await versions.read(id))
  if (ours !== undefined && theirs !== undefined && ours !== theirs) {
    if (await isAncestor(ours, theirs)) return supersededBy(rival, 'waits')
    for (const one of await versions.list(own)) if (one.build.commit === ours) earlier.push(one)
  }
  const askedIndex = minOf([Infinity, ...earlier.map((one) => one.askedIndex)])
  return askedIndex < rival.askedIndex ? supersededBy(rival, 'waits') : null
}

/**
 * Several digests of a target are approved at once, so nothing closes one that a newer version has overtaken. Unless it
 * `mustBeNewest`, a job may go back to a version that had its turn.
 */
export async function findOvertaker(
  versions: Versions,
  changeId: Hex16,
  mustBeNewest: boolean,
): Promise<Obstacle | null> {
  const own = await versions.read(changeId)
  const {
    change,
    opened: { body },
  } = own
  if (deploymentIn(body) === null || (!mustBeNewest && firstOf(body) === undefined)) return null
  const until = mustBeNewest ? Infinity : (change.activatedIndex ?? 0)
  // An emergency has another author than the job, so it counts as the proposal that it has copied.
  const asked = change.kind === 'emergency' ? await versions.originalOf(own) : own
  const overtakes = ({ openedIndex }: ChangeSummary, activatedIndex = 0): boolean =>
    openedIndex > asked.change.openedIndex &&
    activatedIndex > change.openedIndex &&
    activatedIndex <= until
  const [newer] = await versions.rivalsOf(asked, ['ACTIVE'], (row) =>
    overtakes(row, row.activatedIndex),
  )
  if (newer !== undefined) return supersededBy(newer, 'is approved already')
  for (const hotfix of await versions.emergenciesBeside(own)) {
    const copied = await versions.rivalsOf(
      asked,
      ['STALE', 'WITHDRAWN', 'EXPIRED'],
      (row) => row.paths[0] === hotfix.paths[0] && overtakes(row, hotfix.activatedIndex),
    )
    if (copied.length > 0) return supersededBy({ change: hotfix }, 'is approved already')
  }
  return null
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

function supersededBy(
  { change: { changeId, title } }: { readonly change: ChangeSummary },
  how: string,
): Obstacle {
  const text = `A newer version ${how}, in change ${shortId(changeId)}: "${title}".`
  return { kind: 'superseded', changeId, text }
}

/** Returns why nothing can follow this change any more, or null. */
export async function findEndOfFirst(
  client: CountersignClient,
  changeId: Hex16,
): Promise<Obstacle | null> {
  const { value: first } = await client.getChange(changeId)
  const ended = ({ text, ...rest }: Omit<Obstacle, 'changeId'>): Obstacle => ({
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
