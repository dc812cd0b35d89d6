/** The page's equivalent of `countersign deployments`. */
import {
  digestSegmentStart,
  isDeploymentPath,
  limits,
  type Path,
} from '../../../core/approval/index.js'
import { releaseTargetAt } from '../../../domain/kubernetes/index.js'
import { pushAll } from '../../../base/lists.js'
import type { Steps } from '../../../base/steps.js'
import {
  recordOf,
  releasesOf,
  type RecordedDeployment,
  type TargetReleases,
} from '../../../domain/deployments/index.js'
import type { ConfigReads } from '../../node/ports/index.js'
import type { ChangeSearch, HistoryView } from '../../../domain/queries/index.js'
import { cursorOf } from './change-filters.js'
import { searchInSteps } from './changes-view.js'
import { releasesListedMax, targetsSearchedMax } from './limits.js'

export interface DeploymentsAnswer {
  /** Newest first. A short or empty list is not the end: only a null `next` is. */
  readonly deployments: readonly RecordedDeployment[]
  /** By target. Only the first page of a request without search words has them. */
  readonly releases: readonly TargetReleases[]
  readonly hasMoreReleases: boolean
  /** Pass as `cursor` to continue. Null once every change has been searched. */
  readonly next: string | null
  readonly revision: number
}

/** `search.limit` counts changes, not deployments. One change may approve several deployments, or revoke one. */
export function* deploymentsView(
  now: () => ConfigReads,
  search: ChangeSearch & { readonly prefix: Path },
  withReleases: boolean,
): Steps<Omit<DeploymentsAnswer, 'revision'>> {
  const states = ['ACTIVE', 'ROLLED_BACK'] as const
  const { changeIds, next } = yield* searchInSteps(now, { ...search, states, order: 'decided' })
  const deployments: RecordedDeployment[] = []
  for (const changeId of changeIds) {
    const { index = 0, written = [] } =
      now().change(changeId, undefined, 'latest')?.activation ?? {}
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
  return {
    deployments: deployments.sort((a, b) => b.revision - a.revision),
    ...(withReleases ? yield* releasesUnder(now, search.prefix) : noReleases),
    next: cursorOf(next),
  }
}

type Releases = Pick<DeploymentsAnswer, 'releases' | 'hasMoreReleases'>

const noReleases: Releases = { releases: [], hasMoreReleases: false }

function* releasesUnder(now: () => ConfigReads, prefix: Path): Steps<Releases> {
  const releases: TargetReleases[] = []
  let [after, read] = [prefix, 0]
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
    if (found !== null) releases.push(found)
    yield limits.commandBytesMax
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
