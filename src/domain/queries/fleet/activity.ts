/** What is under way in each folder, and what one person may do there. */
import {
  firstOf,
  isOpen,
  pathsOfStanding,
  type Ms,
  type Path,
} from '../../../core/approval/index.js'
import { definedFields } from '../../../base/defined-fields.js'
import { eachInSteps, filterInSteps } from '../../../base/lists-in-steps.js'
import { paced } from '../../../base/pacing.js'
import type { Steps } from '../../../base/steps.js'
import type { Environments } from '../../environments/index.js'
import type { ReadContext } from '../../../core/state-machine/apply-context.js'
import { isRollingOut } from '../../../core/state-machine/state/change-index.js'
import type { ChangeRow } from '../../../core/state-machine/state/records.js'
import { rolloutSummary } from '../changes/rollout-view.js'
import { endView, temporaryFacts } from '../standing/end-view.js'
import type { EndView, StandingView } from '../views.js'
import type { Folders } from './folders.js'
import { approvalIn, targetAt } from './targets.js'
import { commonFolderOf, readsCovering } from '../../../base/prefixes.js'
import { trialSummaries } from '../changes/trials-view.js'
import type { ServiceRollout, ServiceTemporary, ServiceWait } from './types.js'

/** Finds the items that touch some reads or deployment targets. */
class ByRead<Item> {
  readonly #wanted: ReadonlySet<string>
  readonly #items = new Map<string, Set<Item>>()

  constructor(wanted: ReadonlySet<string>) {
    this.#wanted = wanted
  }

  add(item: Item, paths: readonly Path[]): Steps<void> {
    return eachInSteps(paths, (path) => {
      const places = readsCovering(path).concat(targetAt(path) ?? [])
      for (const read of places.filter((one) => this.#wanted.has(one)))
        this.#items.set(read, (this.#items.get(read) ?? new Set<Item>()).add(item))
    })
  }

  under(reads: readonly string[]): readonly Item[] {
    return [...new Set(reads.flatMap((read) => [...(this.#items.get(read) ?? [])]))]
  }
}

export interface Activity {
  readonly rollouts: ByRead<ServiceRollout>
  readonly waiting: ByRead<ServiceWait>
  readonly temporary: ByRead<ServiceTemporary>
  readonly standing: ByRead<StandingView>
  /** The end of each temporary value. */
  readonly ends: Map<Path, EndView>
}

export function* gatherActivity(
  folders: Folders,
  environments: Environments,
  reads: ReadonlySet<string>,
  { standing, nowMs }: { readonly standing: readonly StandingView[]; readonly nowMs: Ms },
): Steps<Activity> {
  const { current, access } = folders
  const activity: Activity = {
    rollouts: new ByRead(reads),
    waiting: new ByRead(reads),
    temporary: new ByRead(reads),
    standing: new ByRead(reads),
    ends: new Map(),
  }
  for (const change of yield* unfinishedChanges(current)) {
    yield 0
    const { changeId, title, paths } = change
    const rollout = isRollingOut(change) ? rolloutSummary(current(), change) : undefined
    const isVisible = yield* paced(() => access.seesChange(changeId))
    if (rollout !== undefined) {
      const shown = isVisible ? paths : yield* filterInSteps(paths, access.sees)
      yield* activity.rollouts.add(access.titled({ changeId, title, ...rollout }), shown)
    }
    if (!isVisible) continue
    if (isOpen(change)) {
      const wait = yield* paced(() => waitOf(folders, environments, change, nowMs))
      yield* activity.waiting.add(wait, paths)
      continue
    }
    const end = endView(current(), change)
    if (end?.state !== 'running') continue
    const { holds = [] } = yield* paced(() => temporaryFacts(current(), change))
    yield* activity.temporary.add({ changeId, title, end }, holds)
    yield* eachInSteps(holds, (path) => activity.ends.set(path, end))
  }
  for (const view of standing) {
    yield* activity.standing.add(view, pathsOfStanding(view.document))
    yield 0
  }
  return activity
}

/** Oldest first. */
function* unfinishedChanges(current: () => ReadContext): Steps<readonly ChangeRow[]> {
  const { changeIndex, stageIndex } = current().state
  const changes: ChangeRow[] = []
  for (const id of new Set([
    ...changeIndex.open,
    ...changeIndex.temporary,
    ...stageIndex.rollingOut,
  ])) {
    const change = current().state.changes.get(id)
    if (change !== undefined) changes.push(change)
    yield 0
  }
  return changes.sort((a, b) => a.openedIndex - b.openedIndex)
}

function waitOf(
  { current, access }: Folders,
  environments: Environments,
  change: ChangeRow,
  nowMs: Ms,
): ServiceWait {
  const { state, reader } = current()
  const body = reader.body(change)
  const { notBefore = 0 } = body.schedule ?? {}
  const after = firstOf(body)
  const first =
    after !== undefined && access.seesChange(after) ? state.changes.get(after) : undefined
  const { environment } = environments.locate(commonFolderOf(first?.paths ?? []))
  const [op, other] = body.ops
  const approval = op && !other && 'value' in op ? approvalIn(op.path, op.value) : undefined
  return {
    changeId: change.changeId,
    title: change.title,
    state: change.state === 'OPEN' ? 'OPEN' : 'APPROVED',
    ...(notBefore > Math.max(nowMs, state.logTime) && { notBefore }),
    ...definedFields({ after }),
    ...(trialSummaries(current(), change).some((trial) => trial.state === 'failed') && {
      hasFailedTrial: true,
    }),
    ...(environment !== '' && { afterEnvironment: environment }),
    // The title of a plan says more than the name of its file.
    ...(approval &&
      !approval.plan && { deploys: { name: approval.artifact, digest: approval.digest } }),
  }
}
