/**
 * Keeps people from approving or activating a retirement or rename that events have overtaken. The nodes cannot do that:
 * a part cannot assert a document or a setting that nobody has named yet, and asserting the originals of a copy would take
 * away their rollbacks.
 */
import {
  isOpen,
  partOf,
  trialName,
  type Hex16,
  type ProposeBody,
} from '../../core/approval/index.js'
import { badInput, ignoring } from '../../base/failures.js'
import { shortId } from '../../base/short-id.js'
import type { OpenChange, AuthorAccess } from '../../client/changes/index.js'
import { openRevision } from '../../client/api/index.js'
import type { ChangeView } from '../../domain/queries/index.js'
import { findUnextended, switchesIn } from './guards.js'
import { countRunningReplicas, readHoldingsOf, refuseRunning, type Holdings } from './holdings.js'
import { findLeftBehind, refuseLeftBehind } from './left-behind.js'
import { asserted, foldersRenamedBy, peopleIn, type SettingMove } from './moves.js'

interface ProposedPart {
  readonly change: ChangeView
  readonly body: ProposeBody
}

interface Copy extends ProposedPart, Pick<SettingMove, 'from' | 'to'> {}

export async function refuseOutdatedParts(
  access: AuthorAccess,
  word: 'approve' | 'activate',
  signed: readonly OpenChange[],
): Promise<void> {
  const seen = new Set<Hex16 | undefined>([undefined])
  for (const { change, opened } of signed.filter((one) => isOpen(one.change))) {
    const ids = partOf(change.changeId)?.all ?? []
    if (seen.has(ids[0])) continue
    seen.add(ids[0])
    const parts = await readParts(access, [...(opened.body.dependsOn ?? []), ...ids])
    // Restricted settings are checked by those who approve their parts.
    await checkRun(access, word, parts).catch(ignoring('NOT_A_READER'))
  }
}

async function readParts(
  access: AuthorAccess,
  ids: readonly Hex16[],
): Promise<readonly ProposedPart[]> {
  const client = await access.client()
  const { clusterId } = await access.cluster()
  const parts: ProposedPart[] = []
  for (const id of new Set(ids)) {
    const found = await client
      .getChange(id)
      .catch(ignoring('UNKNOWN_CHANGE'))
      .catch(ignoring('NOT_A_READER'))
    if (found)
      parts.push({ change: found.value, body: openRevision(found.value, { clusterId }).body })
  }
  return parts
}

const removedBy = ({ body }: ProposedPart): readonly string[] =>
  peopleIn(body).flatMap(({ id, status }) => (status === 'removed' ? id : []))

async function checkRun(
  access: AuthorAccess,
  word: 'approve' | 'activate',
  parts: readonly ProposedPart[],
): Promise<void> {
  const removal = parts.findLast((part) => removedBy(part).length > 0)
  const first = parts.find(({ change }) => isOpen(change))
  if (removal === undefined || first === undefined) return
  const holdings = await readHoldingsOf(access, parts.flatMap(removedBy))
  const copies = findCopies(holdings, parts)
  const isManual = removal.body.activate === 'manual'
  const dropsGuards = parts
    .slice(parts.indexOf(removal))
    .some(({ change }) => isOpen(change) && !['config', 'identity'].includes(change.kind))
  // Otherwise a new setting keeps its guards, and the next run names it.
  const losesNewSettings = dropsGuards || (copies.length > 0 && !isManual)
  const [why] = [
    ...copies.flatMap((copy) => whyOutdated(holdings, copy)),
    ...holdings.entries
      .filter(({ modRevision }) => losesNewSettings && modRevision > first.change.openedIndex)
      .map(({ path }) => `${path} was written after it was proposed.`),
  ]
  if (why !== undefined) {
    const id = shortId(first.change.changeId)
    throw badInput(
      `Change ${id} is out of date: ${why}`,
      `Ask ${first.change.author} to run \`countersign withdraw ${id}\`, and then the command that proposed it.`,
    )
  }
  for (const copy of copies) refuseBlindCheck(copy)
  if (!isOpen(removal.change)) return
  if (copies.length === 0) refuseLeftBehind(await findLeftBehind(access, holdings))
  if (isManual && word === 'approve') return
  const runningUnits = await countRunningReplicas(await access.client(), holdings)
  refuseRunning({ ...holdings, runningUnits })
}

function findCopies({ records }: Holdings, parts: readonly ProposedPart[]): readonly Copy[] {
  const moves = records.flatMap(({ name, prefixes }) =>
    parts.flatMap(({ body }) => foldersRenamedBy(body, name, prefixes)),
  )
  return parts
    .filter(({ change, body }) => isOpen(change) && asserted(body).length > 0)
    .flatMap((part) =>
      moves
        .filter(({ to }) => part.change.paths[0]?.startsWith(to))
        .map((move) => ({ ...part, ...move })),
    )
}

function whyOutdated(holdings: Holdings, { change, from, to }: Copy): readonly string[] {
  if (!holdings.folders.includes(from)) return [`another service now reads ${from}.`]
  const revisions = new Map(holdings.entries.map(({ path, modRevision }) => [path, modRevision]))
  const originals = new Set([
    ...change.paths.map((path) => from + path.slice(to.length)),
    ...switchesIn(holdings.documents).filter((path) => revisions.has(path)),
  ])
  return [
    ...[...originals]
      .filter((path) => (revisions.get(path) ?? Infinity) > change.openedIndex)
      .map((path) => `${path} has changed since its copy was proposed.`),
    ...findUnextended(holdings, { from, to, since: change.openedIndex }),
  ]
}

/** A runner whose plan names only the old folder passes every change of the new one. */
function refuseBlindCheck({ change, from, to }: Copy): void {
  for (const { name, results } of change.checks ?? []) {
    const blind = results.find(({ reads }) => {
      const has = (folder: string): boolean => reads.some((one) => `${one}/`.startsWith(folder))
      return has(from) && !has(to)
    })
    if (blind === undefined || name === trialName) continue
    throw badInput(
      `The check ${name} reads ${from}, but not ${to}, so it would pass any value there.`,
      `Add the files of ${to} to its plan and its command, and restart its runner. Then run: countersign agent PLAN --recheck ${shortId(change.changeId)} --as ${blind.person}`,
    )
  }
}
