/** Says what the rollout itself shows: whether replicas fail because of a change, and not just after it. */
import { filterInSteps } from '../../../base/lists-in-steps.js'
import type { Steps } from '../../../base/steps.js'
import { firstHarmOf, isDown, isFailing, isLost } from '../accidents.js'
import { suspectsOf, type History } from '../blame.js'
import { isTakingTurn } from '../known-replica.js'
import type { ReplicaProgress } from '../replica-progress.js'
import { failsLate, hadRunWell, hasTakenIt, isHealthyWith, ranWithout } from './health.js'

/** A failure this soon after a replica took the change is no coincidence. */
const atOnceMs = 500

/**
 * - `refused`: a replica refuses the change.
 * - `at once`, `later`: a replica fails with it, and others do not.
 * - `remaining`: only that a later change was undone in vain.
 */
export type Harm = 'refused' | 'at once' | 'later' | 'remaining' | 'none'

interface Suspicion {
  readonly service: readonly ReplicaProgress[]
  /** The replicas whose problem came after the change. */
  readonly suspected: readonly ReplicaProgress[]
  /** True if some replica runs without the change. */
  readonly hasControls: boolean
  readonly history: History
  readonly isLastStage: boolean
}

interface Facts extends Suspicion {
  /** True if some replica had run the change well before the first one failed. */
  readonly isProven: boolean
  /** In the last stage, the replicas that are healthy with the change, or are just taking it. Otherwise 0. */
  readonly healthy: number
}

interface Excuse {
  readonly why: string
  readonly applies: (one: ReplicaProgress, facts: Facts) => boolean
}

/** The failure of a replica shows no harm if one of these applies. */
const excuses: readonly Excuse[] = [
  {
    why: 'the change has run well, and is a suspect only because undoing a later one has not helped',
    applies: ({ unit }, { isProven, history }) => isProven && suspectsOf(unit, history).length > 0,
  },
  {
    why: 'it takes part in a comparison',
    applies: ({ unit }) => unit.comparison?.changeId !== undefined,
  },
  {
    why: 'it has only started with the change, which others have run well',
    applies: (one, { hasControls, isProven }) => !hasControls && !hasTakenIt(one) && isProven,
  },
  {
    // Some programs take a change by a restart, so it is enough that others of its service ran before.
    why: 'its service never ran the earlier values',
    applies: (one, { hasControls }) => !hasControls && !hasTakenIt(one) && !ranWithout(one),
  },
  {
    why: 'it has vanished, and others are healthy',
    applies: ({ unit }, { healthy }) => healthy > 0 && isLost(unit),
  },
  {
    why: 'it had run the change well, and the healthy ones are no fewer than those that fail',
    applies: (one, { healthy, suspected }) => failsLate(one) && suspected.length <= healthy,
  },
  {
    why: 'it is new, and others are healthy',
    applies: (one, { healthy }) => healthy > 0 && !failsLate(one) && !hasTakenIt(one),
  },
]

export function* findHarm(suspicion: Suspicion): Steps<Harm> {
  const { service, suspected, hasControls, history, isLastStage } = suspicion
  if (suspected.length === 0) return 'none'
  const isProven = hadRunWell(service, firstHarmOf(suspected))
  const healthy = isLastStage ? service.filter(isHealthyOrTaking).length : 0
  const facts = { ...suspicion, isProven, healthy }
  if ((yield* filterInSteps(suspected, (one) => refuses(one, facts))).length > 0) return 'refused'
  // All have the change and ran it well, so only a comparison can tell.
  if (!hasControls && suspected.some(failsLate)) return 'none'

  const [harmed] = yield* filterInSteps(
    suspected,
    (one) => !excuses.some(({ applies }) => applies(one, facts)),
  )
  if (harmed === undefined) return 'none'
  if (!hasControls && suspectsOf(harmed.unit, history).length > 0) return 'remaining'
  const isAtOnce = suspected.some(({ unit }) => (unit.trouble?.healthyMs ?? 0) < atOnceMs)
  return isAtOnce && !isProven ? 'at once' : 'later'
}

const isHealthyOrTaking = (one: ReplicaProgress): boolean =>
  isHealthyWith(one) || (isTakingTurn(one.unit) && !isFailing(one.unit))

/** A replica that refuses the change is itself well without it. A newcomer's refusal of a proven change shows nothing. */
function refuses(
  { at = 0, unit }: ReplicaProgress,
  { hasControls, isProven, history }: Facts,
): boolean {
  const isNewcomer = history.revisionAt(unit.startedAt) >= at
  return !isDown(unit) && (hasControls || !isProven || !isNewcomer)
}
