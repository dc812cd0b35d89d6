/** Says whose reports count for a change. */
import {
  reportersGroup,
  serviceScopeOf,
  type Group,
  type Id,
  type Path,
  type Person,
  type ReportTerms,
} from '../../core/approval/index.js'
import { filterInSteps } from '../../base/lists-in-steps.js'
import type { Steps } from '../../base/steps.js'
import type { KnownReplica } from './types.js'

/** The keys on which a report depends: that of the replica's person, and that of the relay which signs for it. */
export type KnownReporter = Pick<KnownReplica, 'signer' | 'person'>

export interface ReporterDocuments {
  get(
    path: Path,
    view: 'tree',
  ): { readonly content: { readonly kind: string; readonly value?: unknown } } | null | undefined
}

export function membersOf(documents: ReporterDocuments, group: Id): readonly Id[] {
  const document = documents.get(`/sys/groups/${group}`, 'tree')?.content.value
  return (document as Group | undefined)?.members ?? []
}

/** Returns each reporter of these replicas once. Whether one counts is read from documents, which is too slow for every replica. */
export function distinctReporters(
  replicas: readonly KnownReporter[],
): Steps<readonly KnownReporter[]> {
  const seen = new Set<string>()
  return filterInSteps(replicas, ({ signer, person }) => {
    const key = `${signer} ${person}`
    if (seen.has(key)) return false
    seen.add(key)
    return true
  })
}

/** Returns a test for the reporters that count. Every rule must name the person in `from`, and a relay in `relays`. */
export function countingReporters(
  documents: ReporterDocuments,
  { from, relays = from.map(() => []) }: Pick<ReportTerms, 'from' | 'relays'>,
): (reporter: KnownReporter) => boolean {
  const personOf = (id: Id): Person | undefined =>
    documents.get(`/sys/people/${id}`, 'tree')?.content.value as Person | undefined
  const isActive = (id: Id): boolean => personOf(id)?.status === 'active'
  const namedIn = (lists: ReportTerms['from']): ((id: Id) => boolean) => {
    const sets = lists.map((groups) => new Set(groups.flatMap((id) => membersOf(documents, id))))
    return (id) => sets.every((members) => members.has(id)) && isActive(id)
  }
  const isNamed = namedIn(from)
  const mayRelay = namedIn(relays)
  // Nodes take the reports of a service with a scope only on that scope. A rule that names other groups still decides.
  const isNamedByOthers = namedIn(from.filter((groups) => !groups.includes(reportersGroup)))
  const mayReport = (id: Id): boolean =>
    serviceScopeOf(personOf(id)) === undefined ? isNamed(id) : isNamedByOthers(id)
  return ({ signer, person }) => mayReport(person) && (signer === person || mayRelay(signer))
}
