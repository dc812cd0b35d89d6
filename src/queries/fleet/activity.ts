/** What is under way in each folder, and what one person may do there. */
import { firstOf, isOpen, pathsOfStanding, type Ms, type Path } from '../../approval/index.js'
import { definedFields } from '../../base/defined-fields.js'
import { eachInSteps, filterInSteps } from '../../base/lists-in-steps.js'
import { paced } from '../../base/pacing.js'
import type { Steps } from '../../base/steps.js'
import { truncate } from '../../base/wording.js'
import { powerText } from '../../describe/index.js'
import type { ReadContext } from '../../state-machine/apply-context.js'
import { isRollingOut } from '../../state-machine/state/change-index.js'
import type { ChangeRow } from '../../state-machine/state/records.js'
import { rolloutSummary } from '../changes/rollout-view.js'
import { endView, temporaryFacts } from '../standing/end-view.js'
import type { StandingView } from '../views.js'
import type { Folders } from './folders.js'
import { switchTextLengthMax } from './limits.js'
import { covers, readsCovering } from '../../base/prefixes.js'
import type { ServiceRollout, ServiceSwitch, ServiceTemporary, ServiceWait } from './types.js'

/** Finds the items that touch some reads. */
class ByRead<Item> {
  readonly #wanted: ReadonlySet<string>
  readonly #items = new Map<string, Set<Item>>()

  constructor(wanted: ReadonlySet<string>) {
    this.#wanted = wanted
  }

  add(item: Item, paths: readonly Path[]): Steps<void> {
    return eachInSteps(paths, (path) => {
      for (const read of readsCovering(path).filter((one) => this.#wanted.has(one)))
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
}

export function* gatherActivity(
  { current, access }: Folders,
  reads: ReadonlySet<string>,
  { standing, nowMs }: { readonly standing: readonly StandingView[]; readonly nowMs: Ms },
): Steps<Activity> {
  const activity: Activity = {
    rollouts: new ByRead(reads),
    waiting: new ByRead(reads),
    temporary: new ByRead(reads),
    standing: new ByRead(reads),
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
      yield* activity.waiting.add(yield* paced(() => waitOf(current(), change, nowMs)), paths)
      continue
    }
    const end = endView(current(), change)
    if (end?.state !== 'running') continue
    const { holds = [] } = yield* paced(() => temporaryFacts(current(), change))
    yield* activity.temporary.add({ changeId, title, end }, holds)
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

function waitOf({ state, reader }: ReadContext, change: ChangeRow, nowMs: Ms): ServiceWait {
  const body = reader.body(change)
  const { notBefore = 0 } = body.schedule ?? {}
  return {
    changeId: change.changeId,
    title: change.title,
    state: change.state === 'OPEN' ? 'OPEN' : 'APPROVED',
    ...(notBefore > Math.max(nowMs, state.logTime) && { notBefore }),
    ...definedFields({ after: firstOf(body) }),
  }
}

/** Words only those choices of the standing approval that touch these reads. */
export function switchOf(
  { name, state, document }: StandingView,
  reads: readonly string[],
): ServiceSwitch {
  const isRead = ({ path }: { readonly path: Path }): boolean =>
    reads.some((read) => covers(read, path))
  const choices = document.choices?.filter((choice) => choice.some(isRead))
  const forms = document.forms?.filter(isRead)
  const text = powerText({ ...document, ...definedFields({ choices, forms }) })
  return { name, state, until: document.until, text: truncate(text, switchTextLengthMax) }
}
