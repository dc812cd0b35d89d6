/** Finds the changes that reached other replicas just before a service failed with values that it had run well. */
import {
  globMatches,
  serviceScopeOf,
  type Id,
  type Ms,
  type Person,
  type Service,
} from '../../core/approval/index.js'
import { filterInSteps, groupInSteps } from '../../base/lists-in-steps.js'
import type { Steps } from '../../base/steps.js'
import {
  failedWithOf,
  harmedAtOf,
  hasRunWell,
  isFailing,
  isLost,
  recoveredWithinMs,
  togetherMs,
} from './accidents.js'
import type { History } from './blame.js'
import { serviceOf } from './known-replica.js'
import type { Reach } from './reach.js'
import type { ReporterDocuments } from './reporters.js'
import type { Reporters } from './stage-evidence.js'
import type { KnownReplica } from './types.js'
import { isOutweighed, type WeightRegister } from './weight.js'

/** The failure of one reporter's service that something else may explain. */
export interface OutsideCause {
  readonly failed: readonly KnownReplica[]
  /** All reporting replicas of the service. */
  readonly units: number
  readonly since: Ms
  /** The changes or rollbacks that reached other replicas just before. */
  readonly changes: readonly Reach[]
  /** Those of them that a service reads which this one calls, as its document says. */
  readonly called: readonly Reach[]
}

interface Moment {
  readonly nowMs: Ms
  readonly units: readonly KnownReplica[]
  /** Those of them that may be failing. */
  readonly troubled: readonly KnownReplica[]
}

/** How long the failure of one unrelated service holds a stage. */
const strangerMsMax = 120_000

export const reportedServiceOf = (replica: KnownReplica): string =>
  `${replica.signer} ${serviceOf(replica)}`

/** The result is keyed by {@link reportedServiceOf}. */
export function* findOutsideCauses(
  { units, troubled, nowMs }: Moment,
  history: History,
  documents: ReporterDocuments,
): Steps<ReadonlyMap<string, OutsideCause>> {
  const causes = new Map<string, OutsideCause>()
  const down = yield* filterInSteps(troubled, isFailing)
  const surprised = yield* filterInSteps(down, hasRunWell)
  const readers = new Map<Reach, boolean>()
  let services: ReadonlyMap<string, readonly KnownReplica[]> | undefined
  for (const [key, failed] of yield* groupInSteps(surprised, reportedServiceOf)) {
    yield 0
    const first = failed.reduce((a, b) => (harmedAtOf(b) < harmedAtOf(a) ? b : a))
    const since = harmedAtOf(first)
    // A service with a scope cannot borrow the calls of another by giving its name.
    const isScoped = serviceScopeOf(personOf(documents, first.person)) !== undefined
    const callees = calleesOf(
      documents,
      (isScoped ? undefined : first.readMode?.service) ?? first.person,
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
    if (changes.length === 0) continue
    services ??= yield* groupInSteps(yield* filterInSteps(units, isThere), reportedServiceOf)
    const size = Math.max(failed.length, services.get(key)?.length ?? 0)
    causes.set(key, { failed, units: size, since, changes, called })
  }
  return causes
}

const isThere = ({ presence, isReplaced }: KnownReplica): boolean =>
  presence === 'reporting' && !isReplaced

/**
 * True if half of a service that does not read the change has failed since just after it went out. One service that no
 * document connects with the change holds its stage only long enough for people to pause it.
 */
export function* isHeldByCallers(
  causes: readonly OutsideCause[],
  reach: Reach,
  reporters: Reporters,
  { nowMs, reads }: { readonly nowMs: Ms; readonly reads: WeightRegister },
): Steps<boolean> {
  const callers = causes.filter(
    ({ failed, units, changes }) =>
      changes.includes(reach) &&
      2 * failed.filter((one) => !isLost(one)).length >= units &&
      !failed.some((one) => reach.isReadBy(one)),
  )
  if (callers.some(({ called, since }) => called.includes(reach) || nowMs < since + strangerMsMax))
    return true
  const witnesses = callers.flatMap(({ failed }) => failed.slice(0, 1).map((unit) => ({ unit })))
  return callers.length > 0 && !(yield* isOutweighed(witnesses, reach, reporters, reads))
}

const personOf = (documents: ReporterDocuments, id: Id): Person | undefined =>
  documents.get(`/sys/people/${id}`, 'tree')?.content.value as Person | undefined

type Callee = Pick<Service, 'reads'>

function calleesOf(documents: ReporterDocuments, name: Id): readonly Callee[] {
  const documentOf = (id: Id): Service | undefined =>
    documents.get(`/sys/services/${id}`, 'tree')?.content.value as Service | undefined
  return (documentOf(name)?.calls ?? []).map(({ service: id }) => {
    // What an invited service reads is its scope.
    const { scope = [] } = personOf(documents, id) ?? {}
    return { reads: [...(documentOf(id)?.reads ?? []), ...scope] }
  })
}

const isReadByAny = ({ change: { paths } }: Reach, services: readonly Callee[]): boolean =>
  services.some(({ reads }) => reads.some((glob) => paths.some((path) => globMatches(glob, path))))

function* hasReachedAny(reach: Reach, replicas: readonly KnownReplica[]): Steps<boolean> {
  const has = (replica: KnownReplica): boolean =>
    reach.isReadBy(replica) && reach.deliveredAt(replica) !== undefined
  return (yield* reach.map(replicas, has)).includes(true)
}

/** Returns the changes that went out to others shortly before the replica failed, unless undoing them has not helped. */
function changesJustBefore(
  replica: KnownReplica,
  { changes, revisionAt }: History,
  nowMs: Ms,
): readonly Reach[] {
  const since = harmedAtOf(replica)
  const own = failedWithOf(replica)
  const after = Math.max(revisionAt(since - togetherMs), own)
  const upTo = revisionAt(since)
  const cleared = revisionAt(nowMs - recoveredWithinMs)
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
    return !reach.isReadBy(replica) || (reach.deliveredAt(replica) ?? Infinity) > own
  })
}
