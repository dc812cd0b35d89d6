import type { IncidentSummary } from '../../../domain/queries/index.js'
import type { ConfigReads, NodePort } from '../../node/ports/index.js'
import { incidentsPage, readInSlices } from '../reading/index.js'
import type { Fleet } from '../replicas/index.js'
import type { Asked } from './asked.js'

interface IncidentList {
  readonly incidents: readonly IncidentSummary[]
  readonly revision: number
  /** Null on the last page. */
  readonly next: number | null
}

/** `Incidents.List` and `GET /incidents`. */
export async function answerIncidents(
  { node, units }: { readonly node: Pick<NodePort, 'read'>; readonly units: Fleet | undefined },
  how: Asked,
  query: { readonly limit: number; readonly before?: number },
): Promise<IncidentList> {
  const { value, firstRevision: revision } = await readInSlices(
    node,
    how,
    (now: () => ConfigReads) => incidentsPage(now, query),
  )
  const next = value.length < query.limit ? null : (value.at(-1)?.beganIndex ?? null)
  return { incidents: value.map((one) => units?.incidents.current(one) ?? one), revision, next }
}
