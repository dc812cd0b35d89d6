/** Reads all that a person sees of the changes that wait for them. It is read once, so nothing joins the list unseen. */
import { pushAll } from '../../base/lists.js'
import { escapeLine } from '../../domain/wording/index.js'
import { groupLinked } from '../../domain/promotions/index.js'
import { planBatch } from '../../domain/review/index.js'
import type { WaitingAnswer, WaitingRow } from '../../server/api/status-port/index.js'
import { readWarnings, type ObjectionWarnings } from '../changes/objections.js'
import { verifiedDiffs } from '../changes/old-values.js'
import { readOpened, type OpenedChange } from '../changes/open-answer.js'
import { readVersions, type PreviousVersionList } from '../changes/previous-versions.js'
import { waitingShownMax } from '../find/waiting.js'
import { fetchJson } from '../http.js'
import type { PageSigner } from '../keys/signer.js'
import { routeWith } from '../routes.js'
import { settle, valueIn } from '../settled.js'

/** It has its warnings, since one that came later would move the button, and could be signed unseen. */
type WarnedChange = OpenedChange & ObjectionWarnings

export interface BatchChange extends WarnedChange {
  readonly versions: PreviousVersionList
}

/** One change, or those that are proven to make the same edits in several environments. */
export type BatchEntry = readonly BatchChange[]

export interface LeftOutChange {
  readonly changes: readonly Pick<WaitingRow, 'changeId' | 'title'>[]
  /** Safe to print. */
  readonly why: string
}

export interface LoadedBatch {
  /** In the order of signing. */
  readonly entries: readonly BatchEntry[]
  readonly leftOut: readonly LeftOutChange[]
  /** True if more changes wait than one review holds. */
  readonly hasMore: boolean
}

const entriesMax = 50

export async function loadBatch(signer: PageSigner, only?: string): Promise<LoadedBatch> {
  const { person } = signer
  const route = routeWith('/waiting', { person, limit: waitingShownMax })
  const { own, others } = valueIn(await fetchJson<WaitingAnswer>(route, { cache: 'no-store' }))
  const found: WarnedChange[] = []
  const leftOut: LeftOutChange[] = []
  const asked = own.changes.filter(({ needs }) => needs === 'approval')
  const claimed = groupLinked(asked)
  for (const changes of claimed) {
    const read = await settle(() => Promise.all(changes.map((row) => withWarnings(row, signer))))
    if (read.kind === 'failed') leftOut.push({ changes, why: escapeLine(read.failure.message) })
    else pushAll(found, read.value)
  }
  // A change that the person has approved already may be the newer version of one that still waits for them.
  for (const row of others.changes) {
    const mayBeNewer = asked.some(({ author }) => author === row.author)
    if (mayBeNewer && row.approvedBy.includes(person)) found.push(await withWarnings(row, signer))
  }
  const plan = planBatch(found, person, only)
  const entries: BatchEntry[] = []
  const wanted = claimed.find((rows) => rows.some(({ changeId }) => changeId === only)) ?? []
  const isWanted = ({ changeId }: { readonly changeId: string }): boolean =>
    only === undefined || wanted.some((row) => row.changeId === changeId)
  const groups = plan.groups.filter((group) => group.some(({ change }) => isWanted(change)))
  for (const group of groups.slice(0, entriesMax)) {
    entries.push(await Promise.all(group.map(completed)))
  }
  for (const { group, why } of plan.leftOut) {
    leftOut.push({ changes: group.map(({ opened }) => opened.body), why })
  }
  const hasMore = groups.length > entriesMax || own.count > own.changes.length
  return { entries, leftOut: leftOut.filter(({ changes }) => changes.some(isWanted)), hasMore }
}

async function withWarnings(
  { changeId }: WaitingRow,
  { person, clusterId }: PageSigner,
): Promise<WarnedChange> {
  const found = valueIn(await readOpened({ changeId, clusterId }, person))
  return { ...found, ...(await readWarnings(found)) }
}

async function completed(given: WarnedChange): Promise<BatchChange> {
  const [diffs, versions] = await Promise.all([
    verifiedDiffs(given),
    settle(() => readVersions(given)),
  ])
  // The previous version only informs, so a reader who may not see it can still decide.
  return { ...given, ...diffs, versions: versions.kind === 'ready' ? versions.value : [] }
}
