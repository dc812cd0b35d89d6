/** Looks beyond a service whose units fail with values that they had run well: at other changes, and at what it calls. */
import {
  globMatches,
  serviceScopeOf,
  type Id,
  type Ms,
  type Person,
  type Service,
} from '../../core/approval/index.js'
import { eachInSteps, filterInSteps, groupInSteps } from '../../base/lists-in-steps.js'
import type { Steps } from '../../base/steps.js'
import {
  failedWithOf,
  harmedAtOf,
  hasRunWell,
  isFailing,
  recoveredWithinMs,
  togetherMs,
} from './accidents.js'
import type { History } from './blame.js'
import { declaredServiceOf, serviceOf } from './own-labels.js'
import type { Reach } from './reach.js'
import type { Documents } from './reporters.js'
import type { KnownUnit } from './types.js'

/** The failure of one reporter's service that something else may explain. */
export interface OutsideCause {
  readonly failed: readonly KnownUnit[]
  /** All reporting units of the service. */
  readonly units: number
  readonly since: Ms
  /** The changes or rollbacks that reached other units just before. */
  readonly changes: readonly Reach[]
  /** Those of them that a service reads which this one calls, as its document says. */
  readonly called: readonly Reach[]
  readonly isCalleeDown: boolean
}

interface Moment {
  readonly nowMs: Ms
  readonly units: readonly KnownUnit[]
  /** Those of them that may be failing. */
  readonly troubled: readonly KnownUnit[]
}

/** Health checks run at their own pace, so a caller may notice a failure this long before the service that has it. */
const noticedMs = 3000

export const reportedServiceOf = (unit: KnownUnit): string => `${unit.signer} ${serviceOf(unit)}`

/** The result is keyed by {@link reportedServiceOf}. */
export function* findOutsideCauses(
  { units, troubled, nowMs }: Moment,
  history: History,
  documents: Documents,
): Steps<ReadonlyMap<string, OutsideCause>> {
  const causes = new Map<string, OutsideCause>()
  const down = yield* filterInSteps(troubled, isFailing)
  const surprised = yield* filterInSteps(down, hasRunWell)
  const downSince = yield* firstFailuresOf(down)
  const readers = new Map<Reach, boolean>()
  let services: ReadonlyMap<string, readonly KnownUnit[]> | undefined
  for (const [key, failed] of yield* groupInSteps(surprised, reportedServiceOf)) {
    yield 0
    const first = failed.reduce((a, b) => (harmedAtOf(b) < harmedAtOf(a) ? b : a))
    const since = harmedAtOf(first)
    // A service with a scope cannot borrow the calls of another by giving its name.
    const isScoped = serviceScopeOf(personOf(documents, first.person)) !== undefined
    const callees = calleesOf(
      documents,
      (isScoped ? undefined : declaredServiceOf(first)) ?? first.person,
    )
    const recent = changesJustBefore(first, history, nowMs)
    const called = recent.filter((reach) => !reach.isReadBy(first) && isReadByAny(reach, callees))
    const changes: Reach[] = []
    for (const reach of recent) {
      // Without a list of its calls, any service that reads the change may be one of them.
      if (!readers.has(reach)) readers.set(reach, yield* hasReachedAny(reach, units))
      const mayMatter =
        readers.get(reach) === true && (callees.length === 0 || reach.isReadBy(first))
      if (mayMatter || called.includes(reach)) changes.push(reach)
    }
    const isCalleeDown = callees.some(({ name }) => {
      const leadMs = since - (downSince.get(name) ?? Infinity)
      return leadMs >= -noticedMs && leadMs <= togetherMs
    })
    if (changes.length === 0 && !isCalleeDown) continue
    services ??= yield* groupInSteps(yield* filterInSteps(units, isThere), reportedServiceOf)
    const size = Math.max(failed.length, services.get(key)?.length ?? 0)
    causes.set(key, { failed, units: size, since, changes, called, isCalleeDown })
  }
  return causes
}

const isThere = ({ presence, isReplaced }: KnownUnit): boolean =>
  presence === 'reporting' && !isReplaced

/** A unit can claim any name, so only a service's own key says that it is down. */
function* firstFailuresOf(down: readonly KnownUnit[]): Steps<ReadonlyMap<Id, Ms>> {
  const times = new Map<Id, Ms>()
  yield* eachInSteps(down, (unit) => {
    const { person, signer } = unit
    if (signer === person)
      times.set(person, Math.min(harmedAtOf(unit), times.get(person) ?? Infinity))
  })
  return times
}

const personOf = (documents: Documents, id: Id): Person | undefined =>
  documents.get(`/sys/people/${id}`, 'tree')?.content.value as Person | undefined

type Callee = Pick<Service, 'name' | 'reads'>

function calleesOf(documents: Documents, name: Id): readonly Callee[] {
  const documentOf = (id: Id): Service | undefined =>
    documents.get(`/sys/services/${id}`, 'tree')?.content.value as Service | undefined
  return (documentOf(name)?.calls ?? []).map(({ service: id }) => {
    // What an invited service reads is its scope.
    const { scope = [] } = personOf(documents, id) ?? {}
    return { name: id, reads: [...(documentOf(id)?.reads ?? []), ...scope] }
  })
}

const isReadByAny = ({ change: { paths } }: Reach, services: readonly Callee[]): boolean =>
  services.some(({ reads }) => reads.some((glob) => paths.some((path) => globMatches(glob, path))))

function* hasReachedAny(reach: Reach, units: readonly KnownUnit[]): Steps<boolean> {
  const has = (unit: KnownUnit): boolean =>
    reach.isReadBy(unit) && reach.deliveredAt(unit) !== undefined
  return (yield* reach.map(units, has)).includes(true)
}

/** Returns the changes that went out to others shortly before the unit failed, unless undoing them has not helped. */
function changesJustBefore(
  unit: KnownUnit,
  { changes, revisionAt }: History,
  nowMs: Ms,
): readonly Reach[] {
  const since = harmedAtOf(unit)
  const own = failedWithOf(unit)
  const after = Math.max(revisionAt(since - togetherMs), own)
  const [upTo, cleared] = [revisionAt(since), revisionAt(nowMs - recoveredWithinMs)]
  const isJustBefore = (index: number): boolean => index > after && index <= upTo
  return changes.filter((reach) => {
    const {
      delivery: { moves, selections = [] },
      rolledBackAt = Infinity,
    } = reach.change
    if (isJustBefore(rolledBackAt)) return true
    if (
      rolledBackAt <= cleared ||
      ![...moves, ...selections].some(({ index }) => isJustBefore(index))
    )
      return false
    return !reach.isReadBy(unit) || (reach.deliveredAt(unit) ?? Infinity) > own
  })
}
