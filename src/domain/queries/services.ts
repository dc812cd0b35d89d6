/** The records of the services in a state. */
import {
  serviceRecordOf,
  serviceRecordsOf,
  type Id,
  type Path,
  type ServiceRecord,
} from '../../core/approval/index.js'
import type { State } from '../../core/state-machine/state/state.js'

/** Sorted by name. Suspended and removed services are included. */
export function listServices({ governance }: State): readonly ServiceRecord[] {
  return serviceRecordsOf(governance.people(), governance.services.values())
}

export function findService({ governance }: State, name: Id): ServiceRecord | undefined {
  return serviceRecordOf(governance.person(name), governance.services.get(name))
}

/** Returns the paths of the documents that hold the scopes of services. */
export function scopePathsOf(state: State): readonly Path[] {
  return listServices(state)
    .filter(({ status }) => status !== 'described')
    .map(({ name }) => `/sys/people/${name}`)
}
