/** The page's equivalent of `countersign deployments`. */
import {
  digestSegmentStart,
  isDeploymentPath,
  limits,
  type Path,
} from '../../../../core/approval/index.js'
import { releaseTargetAt } from '../../../../domain/kubernetes/index.js'
import { pushAll } from '../../../../base/lists.js'
import type { Steps } from '../../../../base/steps.js'
import {
  originalAmong,
  originalsSearchedMax,
  recordOf,
  releaseRows,
  releasesOf,
  type OrderEvidence,
  type RecordedDeployment,
} from '../../../../domain/deployments/index.js'
import {
  contestedAmong,
  currentAmong,
  markDeployments,
  markReleases,
  proposalEvidenceIn,
  type DeployingChange,
  type MarkedDeployment,
  type MarkedReleases,
} from '../../../../domain/deployments/words/index.js'
import type { ConfigReads } from '../../../node/ports/index.js'
import type { ChangeSearch, HistoryView } from '../../../../domain/queries/index.js'
import { cursorOf } from './change-filters.js'
import { outlineIfVisible, searchInSteps } from './changes-view.js'
import { changesListedMax, releasesListedMax, targetsSearchedMax } from '../limits.js'

export interface DeploymentsAnswer {
  /** Newest first. A short or empty list is not the end: only a null `next` is. */
  readonly deployments: readonly MarkedDeployment[]
  /**
   * The latest approval that still holds and is not overtaken, for each target without a release. Only the first page
   * of a request without search words has these and the releases. Both are sorted by target.
   */
  readonly current: readonly MarkedDeployment[]
  /** The approvals that one of `current` has overtaken. They took effect after it, so they may have been deployed. */
  readonly overtaken: readonly MarkedDeployment[]
  /** True if a target may be missing from `current`, because its last deployment is too long ago. */
  readonly hasMoreCurrent: boolean
  readonly releases: readonly MarkedReleases[]
  readonly hasMoreReleases: boolean
  /** Pass as `cursor` to continue. Null once every change has been searched. */
  readonly next: string | null
  readonly revision: number
}

/** `search.limit` counts changes, not deployments. One change may approve several deployments, or revoke one. */
export function* deploymentsView(
  now: () => ConfigReads,
  search: ChangeSearch & { readonly prefix: Path },
  withTargets: boolean,
): Steps<Omit<DeploymentsAnswer, 'revision'>> {
  const listed = yield* findDeployments(now, search)
  return { ...listed, ...(withTargets ? yield* targetsUnder(now, search.prefix) : noTargets) }
}

function* findDeployments(
  now: () => ConfigReads,
  search: ChangeSearch & { readonly prefix: Path },
): Steps<Pick<DeploymentsAnswer, 'deployments' | 'next'>> {
  const states = ['ACTIVE', 'ROLLED_BACK'] as const
  const { changeIds, next } = yield* searchInSteps(now, { ...search, states, order: 'decided' })
  const deployments: RecordedDeployment[] = []
  const changes: DeployingChange[] = []
  for (const changeId of changeIds) {
    const change = now().change(changeId, undefined, 'latest')
    if (change?.activation === undefined) continue
    changes.push(change)
    const { index, written } = change.activation
    for (const { path } of written.filter((one) => one.path.startsWith(search.prefix))) {
      const writes = yield* writesSince(now, path, index)
      // A rollback writes under the id of the change that it undoes, and may restore an approval.
      pushAll(
        deployments,
        writes.flatMap((write, at) =>
          write.changeId === changeId ? (recordOf(write, writes[at - 1]) ?? []) : [],
        ),
      )
    }
  }
  deployments.sort((a, b) => b.revision - a.revision)
  const evidence = new Map<string, OrderEvidence | undefined>()
  for (const { row, by } of contestedAmong(deployments, changes)) {
    if (evidence.has(by.changeId)) continue
    evidence.set(by.changeId, yield* evidenceFor(now, row.path, by))
    yield limits.commandBytesMax
  }
  return { deployments: markDeployments(deployments, changes, evidence), next: cursorOf(next) }
}

function* evidenceFor(
  now: () => ConfigReads,
  prefix: Path,
  by: DeployingChange,
): Steps<OrderEvidence | undefined> {
  const search = { prefix, limit: originalsSearchedMax }
  const ids = by.kind === 'emergency' ? (yield* searchInSteps(now, search)).changeIds : []
  const rows = ids.flatMap((id) => outlineIfVisible(now(), id) ?? [])
  const change = now().change((originalAmong(rows, by) ?? by).changeId, undefined, 'latest')
  return change && proposalEvidenceIn(change)
}

type Releases = Pick<DeploymentsAnswer, 'releases' | 'hasMoreReleases'>
type Targets = Releases & Pick<DeploymentsAnswer, 'current' | 'overtaken' | 'hasMoreCurrent'>

const noTargets: Targets = {
  current: [],
  overtaken: [],
  hasMoreCurrent: false,
  releases: [],
  hasMoreReleases: false,
}

function* targetsUnder(now: () => ConfigReads, prefix: Path): Steps<Targets> {
  const { releases, hasMoreReleases } = yield* releasesUnder(now, prefix)
  const { deployments, next } = yield* findDeployments(now, { prefix, limit: changesListedMax })
  const released = new Set(releases.map(({ target }) => target))
  const found = currentAmong(deployments.filter(({ target }) => !released.has(target)))
  const current = found.current.toSorted((a, b) => (a.target < b.target ? -1 : 1))
  return { ...found, current, hasMoreCurrent: next !== null, releases, hasMoreReleases }
}

function* releasesUnder(now: () => ConfigReads, prefix: Path): Steps<Releases> {
  const releases: MarkedReleases[] = []
  let after = prefix
  let read = 0
  for (let step = 0; step < targetsSearchedMax && read < releasesListedMax; step++) {
    const {
      paths: [path],
      next,
    } = now().paths(prefix, { limit: 1, after }, 'tree')
    yield 0
    const last = path ?? next
    if (last === null) return { releases, hasMoreReleases: false }
    // A target can have thousands of digests, which are skipped together.
    after = isDeploymentPath(last) ? last.replace(/[^/]*$/, `${digestSegmentStart}\uffff`) : last
    if (path === undefined || releaseTargetAt(path) === null) continue
    read += 1
    const found = releasesOf(now().history(path, { limit: 2 }))
    yield limits.commandBytesMax
    if (found === null) continue
    const changes: DeployingChange[] = []
    for (const { changeId } of releaseRows([found])) {
      const change = outlineIfVisible(now(), changeId)
      if (change !== undefined) changes.push(change)
      yield 0
    }
    pushAll(releases, markReleases([found], changes))
  }
  return { releases, hasMoreReleases: true }
}

/** Returns the writes newest first. There are few, because each digest and target has its own path. */
function* writesSince(
  now: () => ConfigReads,
  path: Path,
  revision: number,
): Steps<readonly HistoryView[]> {
  const writes: HistoryView[] = []
  let [write] = now().history(path, { limit: 1 })
  while (write !== undefined && write.modRevision >= revision) {
    writes.push(write)
    yield 0
    ;[write] = now().history(path, { limit: 1, before: write.modRevision })
  }
  return writes
}
