/** A unit that moves from one relay to another must not stay silent at the first. But no stranger may hide its silence. */
import type { Group, Id, PolicyDocument } from '../../approval/index.js'
import type { StandsIn } from '../../incidents/index.js'
import type { PresentState } from '../../node/ports/index.js'

const keptMs = 1000

/** A signer stands in for another if it is in each of the other's groups whose reports some rule counts. */
export function standsInBy(present: PresentState, clock: { wallMs(): number }): StandsIn {
  let groups: readonly (readonly Id[])[] = []
  let readAtMs = Number.NEGATIVE_INFINITY
  return (signer, other, person) => {
    if (signer === person) return true
    if (Math.abs(clock.wallMs() - readAtMs) > keptMs) {
      groups = reportingGroups(present)
      readAtMs = clock.wallMs()
    }
    return groups.every((members) => members.includes(signer) || !members.includes(other))
  }
}

function reportingGroups(present: PresentState): readonly (readonly Id[])[] {
  const names = present
    .list('/sys/policies/', { limit: Number.MAX_SAFE_INTEGER }, 'tree')
    .flatMap(({ content }) =>
      content.kind === 'value' ? (content.value as unknown as PolicyDocument).rules : [],
    )
    .flatMap(({ bake }) => bake?.reports?.from ?? [])
  return [...new Set(names)].map((name) => membersOf(present, name))
}

export function membersOf(documents: Pick<PresentState, 'get'>, group: Id): readonly Id[] {
  const content = documents.get(`/sys/groups/${group}`, 'tree')?.content
  return content?.kind === 'value' ? (content.value as unknown as Group).members : []
}
