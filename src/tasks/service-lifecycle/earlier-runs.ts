/** Finds what an earlier retirement or rename has left open, so that the same command can always be run again. */
import {
  isOpen,
  isWithin,
  openStates,
  partOf,
  type Hex16,
  type Id,
} from '../../core/approval/index.js'
import { badInput } from '../../base/failures.js'
import { shortId } from '../../base/short-id.js'
import { isPathOfRedaction, type AuthorAccess } from '../../client/changes/index.js'
import { namesOf } from '../../client/changes/path-names.js'
import type { ChangeSummary } from '../../domain/queries/index.js'
import type { LifecycleDialog } from './dialog.js'
import { readHoldingsOf, refuseRunning, type Holdings } from './holdings.js'
import { withdrawParts } from './propose-parts.js'
import { planRetirement } from './retirement.js'

/** Returns the first open part of an earlier run that can still succeed. The author's broken runs are withdrawn. */
export async function findOpenRun(
  access: AuthorAccess,
  dialog: LifecycleDialog,
  { records, folders, entries }: Holdings,
  extensions: readonly { readonly path: string }[] = [],
  lacksGuards = false,
): Promise<ChangeSummary | undefined> {
  const client = await access.client()
  const { person } = await access.author()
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
    // The parts of a redaction are no earlier run.
    if (all.some(({ paths }) => paths.some(isPathOfRedaction))) continue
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
      dialog.warn(
        `${namesOf(late.map(({ path }) => path))} ${late.length === 1 ? 'was' : 'were'} written after change ${shortId(changeId)} was proposed, so that change is out of date.`,
      )
    }
    // Only the last run of a rename removes the old name, and all guards must be extended before it.
    const isPremature =
      lacksGuards && author === person && all.some(({ paths }) => paths.some(isOwnRecord))
    if (parts.length < ids.length || late.length > 0 || isPremature) {
      await withdrawParts(
        access,
        dialog,
        parts.flatMap((one) => (isOpen(one) ? one.changeId : [])),
        'Another part has ended, or is out of date.',
      )
    } else if (author === person || next?.state === 'APPROVED') {
      if (next !== undefined) return next
    }
  }
  return undefined
}

export interface ContinuedRun {
  readonly kind: 'continued'
  /** True if a retirement would still find something of the old name. */
  readonly hasLeftovers: boolean
}

/** The end of a rename is approved already, and waits only for the old replicas to stop. */
export async function continueRun(
  access: AuthorAccess,
  dialog: LifecycleDialog,
  holdings: Holdings,
  { changeId, state, title, paths }: ChangeSummary,
): Promise<ContinuedRun> {
  // Nobody has named this change, so it may write only what the removal of the service writes.
  const [removal] = planRetirement(holdings)
  if (
    state === 'APPROVED' &&
    paths.every((path) => removal?.ops.some((op) => op.path === path)) &&
    holdings.records.some(({ name }) => paths.includes(`/sys/people/${name}`))
  ) {
    refuseRunning(holdings)
    await dialog.activate(changeId)
    const ids = holdings.records.map(({ name }) => name)
    const left = planRetirement(await readHoldingsOf(access, ids))
    return { kind: 'continued', hasLeftovers: left.length > 0 }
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
