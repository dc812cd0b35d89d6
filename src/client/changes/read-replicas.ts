import { definedFields } from '../../base/defined-fields.js'
import type { Adoption } from '../../domain/rollouts/index.js'
import type { ChangeView } from '../../domain/queries/index.js'
import type { CountersignClient } from '../api/index.js'
import { isWorthShowing } from '../../domain/rollouts/words/index.js'
import { recoveredText } from '../../domain/incidents/words/index.js'
import { isRolledBack } from '../../domain/changes/index.js'
import { adoptionIfKnown } from './adoption-if-known.js'

export interface ReplicasOfChange {
  /** Absent if the change never took effect, the node cannot say, or the cluster does not use reports. */
  readonly adoption?: Adoption
  /** A phrase such as `after 2.7s`, once the replicas have recovered from its rollback. */
  readonly recovered?: string
}

/** Reads what the replicas say of a change. It never fails, because the change is worth showing without them. */
export async function readReplicas(
  client: CountersignClient,
  { changeId, activation, state, end, rules }: ChangeView,
  read: { readonly local?: boolean } = {},
): Promise<ReplicasOfChange> {
  if (activation === undefined) return {}
  const [adoption, incident] = await Promise.all([
    adoptionIfKnown(client, changeId, read),
    isRolledBack({ state, end }) ? client.getIncident(changeId, read).catch(() => null) : null,
  ])
  return {
    ...(adoption !== undefined && isWorthShowing(adoption, rules) && { adoption }),
    ...definedFields({ recovered: incident === null ? undefined : recoveredText(incident.value) }),
  }
}

const sourcesAskedMax = 20

/** Like {@link readReplicas}, for the changes whose values this one promotes. */
export async function readSourceReplicas(
  client: CountersignClient,
  { sources = [] }: ChangeView,
  read: { readonly local?: boolean },
): Promise<readonly Adoption[]> {
  const asked = sources.slice(0, sourcesAskedMax)
  const found = await Promise.all(
    asked.map(({ changeId }) => adoptionIfKnown(client, changeId, read)),
  )
  return found.filter((adoption) => adoption !== undefined)
}
