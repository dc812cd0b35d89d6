/** Finds what an earlier retirement or rename has left open, so that the same command can always be run again. */
import {
  isOpen,
  isWithin,
  openStates,
  partOf,
  type Hex16,
  type Id,
} from '../../../approval/index.js'
import { badInput } from '../../../base/failures.js'
import { shortId } from '../../../base/short-id.js'
import type { ChangeSummary } from '../../../queries/index.js'
import { decide } from '../../changes/decide.js'
import { namesOf } from '../../present/diff.js'
import type { Session } from '../../session.js'
import { readHoldingsOf, refuseRunning, type Holdings } from './holdings.js'
import { withdrawParts } from './propose-parts.js'
import { planRetirement } from './retirement.js'

/** Returns the first open part of an earlier run that can still succeed. The author's broken runs are withdrawn. */
export async function findOpenRun(
  session: Session,
  { records, folders, entries }: Holdings,
  extensions: readonly { readonly path: string }[] = [],
  lacksGuards = false,
): Promise<ChangeSummary | undefined> {
  const client = await session.client()
  const { person } = await session.author()
  const { value: open } = await client.listChanges({ states: openStates })
  const isOwnRecord = (path: string): boolean =>
    records.some(({ name }) => path === `/sys/people/${name}`)
  const isOwn = (path: string): boolean =>
    extensions.some((op) => op.path === path) || isWithin(folders, path) || isOwnRecord(path)
  const seen = new Set<Hex16 | undefined>([undefined])
  for (const { changeId, author, openedIndex } of open.filter(({ paths }) => paths.some(isOwn))) {
    const ids = partOf(changeId)?.all ?? []
    if (seen.has(ids[0])) continue
    seen.add(ids[0])
    const listed = await Promise.all(
      ids.map((idPrefix) => client.listChanges({ idPrefix, limit: 1 })),
    )
    const all = listed.flatMap(({ value }) => value)
    const parts = all.filter((one) => isOpen(one) || one.state === 'ACTIVE')
    const next = parts.find((one) => isOpen(one))
    // A setting that was added meanwhile makes no part stale, but would be neither copied nor deleted.
    const awaited = folders.filter((folder) =>
      all.some(({ state, paths }) => state !== 'ACTIVE' && paths[0]?.startsWith(folder)),
    )
    const late = entries.filter(
      ({ path, modRevision }) => modRevision > openedIndex && isWithin(awaited, path),
    )
    if (late.length > 0) {
      session.output.warn(
        `${namesOf(late.map(({ path }) => path))} ${late.length === 1 ? 'was' : 'were'} written after change ${shortId(changeId)} was proposed, so that change is out of date.`,
      )
    }
    // Only the last run of a rename removes the old name, and all guards must be extended before it.
    const isPremature =
      lacksGuards && author === person && all.some(({ paths }) => paths.some(isOwnRecord))
    if (parts.length < ids.length || late.length > 0 || isPremature) {
      await withdrawParts(
        session,
        parts.flatMap((one) => (isOpen(one) ? one.changeId : [])),
        'Another part has ended, or is out of date.',
      )
    } else if (author === person || next?.state === 'APPROVED') {
      if (next !== undefined) return next
    }
  }
  return undefined
}

/** The end of a rename is approved already, and waits only for the old units to stop. */
export async function continueRun(
  session: Session,
  holdings: Holdings,
  { changeId, state, title, paths }: ChangeSummary,
): Promise<void> {
  // Nobody has named this change, so it may write only what the removal of the service writes.
  const [removal] = planRetirement(holdings)
  if (
    state === 'APPROVED' &&
    paths.every((path) => removal?.ops.some((op) => op.path === path)) &&
    holdings.records.some(({ name }) => paths.includes(`/sys/people/${name}`))
  ) {
    refuseRunning(holdings)
    await decide(session, 'activate', [changeId], {})
    const ids = holdings.records.map(({ name }) => name)
    if (planRetirement(await readHoldingsOf(session, ids)).length > 0)
      session.output.note(
        `To clear what is left of the old name: countersign services retire ${holdings.name}`,
      )
    return
  }
  const id = shortId(changeId)
  throw badInput(
    `Change ${id} is still open: "${title}".`,
    `See what it waits for with \`countersign show ${id}\`, or end it with \`countersign withdraw ${id}\`.`,
  )
}

/** Returns the changes that last wrote these services. The nodes spare settings their stages only if they name one. */
export function writersOf({ sources }: Holdings, ids: readonly Id[]): readonly Hex16[] {
  const written = sources.filter(({ path }) => ids.some((id) => path === `/sys/people/${id}`))
  return [...new Set(written.flatMap(({ changeId }) => changeId || []))]
}
