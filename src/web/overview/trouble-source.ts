/** Adapts the node's HTTP routes to what `readTrouble` asks for. */
import type { TroubleSource } from '../../client/api/in-browser.js'
import type { IncidentAnswer, TimelineAnswer } from '../../server/api/status-port/index.js'
import { routeWith } from '../routes.js'
import { nodeClient, readRoute } from '../node-client.js'

/** Reports of replicas are read each time. What comes from the log is read once, so make a new source when that moves. */
export function troubleSource(): Omit<TroubleSource, 'list'> {
  return {
    get: remembering((path) => nodeClient.get(path)),
    change: remembering(async (id) => (await nodeClient.getChange(id)).value),
    service: (name) => readRoute(routeWith('/service', { name })),
    adoption: (id) => readRoute(`/changes/${id}/adoption`),
    incident: async (id) =>
      (await readRoute<{ incident: IncidentAnswer }>(`/incidents/${id}`)).incident,
    async events(query) {
      const route = routeWith('/timeline', { ...query, only: 'events' })
      const { events, differences } = await readRoute<TimelineAnswer>(route)
      return events.map((event) => ({ ...event, difference: differences[event.changeId] }))
    },
  }
}

/** Lists each folder once, because every service asks for the same policies and groups. */
export const rulesSource = (): Pick<TroubleSource, 'list'> => ({
  list: remembering((prefix) => nodeClient.list(prefix)),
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
