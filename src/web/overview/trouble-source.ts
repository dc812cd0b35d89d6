/** Adapts the node's HTTP routes to what `readTrouble` asks for. */
import type { TroubleSource } from '../../client/api/in-browser.js'
import type { ChangeAnswer, IncidentAnswer, TimelineAnswer } from '../../server/api/admin/index.js'
import { changeIn } from '../changes/open-answer.js'
import { fetchJson } from '../http.js'
import { routeWith } from '../routes.js'
import { listFolder, nodeValues, valueIn } from '../values/node-values.js'

const read = async <T>(route: string): Promise<T> => valueIn(await fetchJson<T>(route))

/** Reports of units are read each time. What comes from the log is read once, so make a new source when that moves. */
export function troubleSource(): Omit<TroubleSource, 'list'> {
  return {
    get: remembering((path) => nodeValues.get(path)),
    change: remembering(async (id) =>
      changeIn((await read<ChangeAnswer>(`/changes/${id}`)).change),
    ),
    service: (name) => read(routeWith('/service', { name })),
    adoption: (id) => read(`/changes/${id}/adoption`),
    incident: async (id) => (await read<{ incident: IncidentAnswer }>(`/incidents/${id}`)).incident,
    async events(query) {
      const route = routeWith('/timeline', { ...query, only: 'events' })
      const { events, differences } = await read<TimelineAnswer>(route)
      return events.map((event) => ({ ...event, difference: differences[event.changeId] }))
    },
  }
}

/** Lists each folder once, because that takes a request for every policy and group. */
export const rulesSource = (): Pick<TroubleSource, 'list'> => ({
  list: remembering((prefix) => listFolder(prefix)),
})

/** A failure is not remembered. */
function remembering<T>(load: (key: string) => Promise<T>): (key: string) => Promise<T> {
  const known = new Map<string, T>()
  return async (key) => {
    const value = known.get(key) ?? (await load(key))
    known.set(key, value)
    return value
  }
}
