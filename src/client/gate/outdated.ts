/** Finds that a job is out of date: a newer version is ahead of it, or its deployment to staging has ended. */
import { firstOf, isOpen, openStates, type Hex16, type Id } from '../../approval/index.js'
import { minOf } from '../../base/lists.js'
import { shortId } from '../../base/short-id.js'
import type { CountersignClient } from '../index.js'
import { buildIn, deploymentIn, revocationIn } from '../review/index.js'
import { objectionFor } from './deployment-status.js'
import type { Obstacle, Unrequested } from './subject.js'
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
  const [newer] = await versions.rivalsOf(
    own,
    ['ACTIVE'],
    ({ openedIndex, activatedIndex = 0 }) =>
      openedIndex > change.openedIndex && activatedIndex <= until,
  )
  return newer === undefined ? null : supersededBy(newer, 'is approved already')
}

function supersededBy({ change: { changeId, title } }: Version, how: string): Obstacle {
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
