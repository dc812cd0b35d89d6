/** The view of services for gRPC and HTTP: the state as the caller may see it, with the replicas that this node has heard. */
import { CountersignError } from '../../../base/errors.js'
import { nearest } from '../../../base/nearest.js'
import { sharedSteps, type Steps } from '../../../base/steps.js'
import type { ConfigReads, ReplicasPort } from '../../node/ports/index.js'
import type {
  FleetInput,
  ServiceDetail,
  ServiceList,
  ServiceQuery,
} from '../../../domain/queries/index.js'
import type { Fleet } from './adoptions.js'

type Heard = ReplicasPort & Partial<Pick<Fleet, 'incidents'>>

/** A longer text is no name, and looking for a similar one would take long. */
const nameLengthMax = 1024
const comparedNamesMax = 2000
/** A list is shared for this long, if the state stays the same. Replicas report only once a second. */
const sharedMs = 500

interface SharedList {
  readonly revision: number
  readonly beganMs: number
  readonly steps: () => Steps<ServiceList>
}

const underWay = new WeakMap<ReplicasPort, SharedList>()

/** Callers who may read everything share a list that is being made. Each row is encoded in a step of its own. */
export function* listServices<Bytes extends Uint8Array>(
  now: () => ConfigReads,
  replicas: Heard,
  { nowMs, seesAll }: { readonly nowMs: number; readonly seesAll: boolean },
  encode: (row: ServiceList['services'][number]) => Bytes,
): Steps<Omit<ServiceList, 'services'> & { readonly services: readonly Bytes[] }> {
  const list = yield* (seesAll ? shareList : makeList)(now, replicas, nowMs)
  const services: Bytes[] = []
  for (const row of list.services) {
    const bytes = encode(row)
    services.push(bytes)
    yield bytes.length
  }
  return { ...list, services }
}

function* makeList(now: () => ConfigReads, replicas: Heard, nowMs: number): Steps<ServiceList> {
  const input = yield* inputOf(now, replicas, nowMs)
  return yield* now().serviceList(input)
}

function* shareList(now: () => ConfigReads, replicas: Heard, nowMs: number): Steps<ServiceList> {
  const reads = now()
  const revision = reads.status().appliedIndex
  const known = underWay.get(replicas)
  const shared =
    known?.revision === revision && Math.abs(nowMs - known.beganMs) < sharedMs
      ? known
      : {
          revision,
          beganMs: nowMs,
          steps: sharedSteps(() => makeList(() => reads, replicas, nowMs)),
        }
  underWay.set(replicas, shared)
  const list = yield* shared.steps()
  if (underWay.get(replicas) === shared) underWay.delete(replicas)
  return list
}

/** Throws UNKNOWN_SERVICE. */
export function* getService(
  now: () => ConfigReads,
  replicas: Heard,
  nowMs: number,
  query: ServiceQuery,
): Steps<ServiceDetail> {
  const { name } = query
  if (name === '' || name.length > nameLengthMax) {
    const message = `The name of a service has 1 to ${nameLengthMax} characters.`
    throw new CountersignError('INPUT_INVALID', message, { details: { field: 'name' } })
  }
  const input = yield* inputOf(now, replicas, nowMs)
  const found = yield* now().serviceDetail(input, query)
  if ('cells' in found) return found
  const alike = nearest(name, found.names.slice(0, comparedNamesMax))
  const hint = alike === null ? '' : ` Did you mean ${alike}?`
  throw new CountersignError('UNKNOWN_SERVICE', `There is no service ${name}.${hint}`, {
    details: { name },
  })
}

function* inputOf(now: () => ConfigReads, port: Heard, nowMs: number): Steps<FleetInput> {
  const standing = yield* now().standingApprovals(nowMs)
  const isComplete = port.isComplete()
  const requestHarmOf: FleetInput['requestHarmOf'] = (replica) =>
    port.incidents?.requestHarmOf(replica)
  return { standing, nowMs, isComplete, requestHarmOf, units: yield* port.units() }
}
