import type { ServiceDetail, ServiceList, ServiceQuery } from '../../../domain/queries/index.js'
import type { Adoption } from '../../../domain/rollouts/index.js'
import type { ConfigReads, ReplicasPort } from '../../node/ports/index.js'
import type { AccessReads } from '../access/index.js'
import { readFewAtOnce } from '../reading/index.js'
import { adoptionsOf, getService, listServices, type Fleet } from '../replicas/index.js'
import type { Asked, AtRevision } from './asked.js'

/** A node as one reader may see it, what it has heard of the replicas, and its clock. */
interface ServiceSource {
  readonly node: AccessReads
  readonly units: ReplicasPort
  readonly wallMs: () => number
}

/** `Services.List` and `GET /services`. */
export async function answerServices<Bytes extends Uint8Array>(
  { node, units, wallMs }: ServiceSource,
  how: Asked,
  encode: (row: ServiceList['services'][number]) => Bytes,
): Promise<AtRevision<Omit<ServiceList, 'services'> & { readonly services: readonly Bytes[] }>> {
  const { value, revision } = await readFewAtOnce(node, how, (now: () => ConfigReads) =>
    listServices(now, units, { nowMs: wallMs(), seesAll: node.filter().seesAllOf('/') }, encode),
  )
  return { ...value, revision }
}

/** `Services.Get` and `GET /service`. */
export async function answerService(
  { node, units, wallMs }: ServiceSource,
  how: Asked,
  query: ServiceQuery,
): Promise<AtRevision<ServiceDetail>> {
  const { value, revision } = await readFewAtOnce(node, how, (now: () => ConfigReads) =>
    getService(now, units, wallMs(), query),
  )
  return { ...value, revision }
}

/** `Config.Adoption` and `GET /changes/ID/adoption`. */
export async function answerAdoptions(
  { node, units }: { readonly node: AccessReads; readonly units: Fleet },
  how: Asked,
  query: { readonly changeIds: readonly string[]; readonly paths: readonly string[] },
): Promise<AtRevision<{ readonly adoptions: readonly Adoption[] }>> {
  const { value, revision } = await readFewAtOnce(node, how, (now: () => ConfigReads) =>
    adoptionsOf(now, units, { ...query, seesAllOf: node.filter().seesAllOf }),
  )
  return { adoptions: value, revision }
}
