/** A replica that moves from one relay to another must not stay silent at the first. But no stranger may hide its silence. */
import { documentsIn, type Id } from '../../../../core/approval/index.js'
import { membersOf, type StandsIn } from '../../../../domain/rollouts/index.js'
import type { PresentState } from '../../../node/ports/index.js'

const keptMs = 1000

type Policies = Pick<PresentState, 'get' | 'list'>

/** The members of each group that some rule names in `from`, and in `relays`. */
type NamedGroups = Readonly<Record<'from' | 'relays', readonly (readonly Id[])[]>>

/**
 * A relay stands in for another if it is in each of the other's groups of relays. Nobody stands in for a reporter that
 * signs for itself, if its reports count.
 */
export function standsInBy(present: Policies, clock: { wallMs(): number }): StandsIn {
  let groups: NamedGroups = { from: [], relays: [] }
  let readAtMs = Number.NEGATIVE_INFINITY
  return (signer, other, person) => {
    if (signer === person) return true
    if (Math.abs(clock.wallMs() - readAtMs) > keptMs) {
      groups = namedGroups(present)
      readAtMs = clock.wallMs()
    }
    if (other === person) return !groups.from.some((members) => members.includes(person))
    return groups.relays.every((members) => members.includes(signer) || !members.includes(other))
  }
}

function namedGroups(present: Policies): NamedGroups {
  const policies = present.list('/sys/policies/', { limit: Number.MAX_SAFE_INTEGER }, 'tree')
  const asked = documentsIn('policy', policies)
    .flatMap(({ rules }) => rules)
    .flatMap(({ bake }) => bake?.reports ?? [])
  const named = (field: keyof NamedGroups): readonly (readonly Id[])[] =>
    [...new Set(asked.flatMap((one) => one[field] ?? []))].map((id) => membersOf(present, id))
  return { from: named('from'), relays: named('relays') }
}
