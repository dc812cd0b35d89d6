/** Nodes that answer only what learning asks. */
import path from 'node:path'
import type {
  ClusterNode,
  ConnectOptions,
  CountersignClient,
} from '../../../../src/client/api/index.js'

export const node = (id: string, host = id): ClusterNode => ({
  id,
  client: `${host}:7200`,
  status: `${host}:7300`,
})
export const a = node('a')
export const b = node('b')
export const c = node('c')
export const d = node('d')
export const e = node('e')

export interface Server extends ClusterNode {
  readonly says: readonly ClusterNode[]
  readonly incarnation?: string
  readonly isFrozen?: true
}

export const agreeing = (...says: ClusterNode[]): Server[] => says.map((one) => ({ ...one, says }))

/** A server's `id` is that of its certificate. Only the ids in `approved` have a receipt. */
export function connectTo(servers: readonly Server[], approved = 'abcde') {
  return ({ addresses, trust, nodeCertified }: ConnectOptions): Promise<CountersignClient> => {
    const server = servers.find(({ client }) => client === addresses[0])
    if (server === undefined) return Promise.reject(new Error('silent'))
    nodeCertified?.(server.id)
    const members = (_: string, { signal }: { readonly signal: AbortSignal }) =>
      server.isFrozen
        ? new Promise((_, reject) => signal.addEventListener('abort', reject))
        : Promise.resolve({ members: server.says, statusPort: 7300 })
    const isApproved = (at: string): boolean => approved.includes(path.basename(at))
    const entry = { content: { kind: 'value', value: { incarnation: 'first' } } }
    return Promise.resolve({
      mailbox: { members },
      get: (at: string) =>
        trust === undefined || isApproved(at)
          ? Promise.resolve({ value: entry })
          : Promise.reject(new Error('unproven')),
      history: (at: string) => Promise.resolve({ value: isApproved(at) ? [entry] : [] }),
      status: () => Promise.resolve({ incarnation: server.incarnation ?? 'first' }),
      close: () => undefined,
    } as unknown as CountersignClient)
  }
}
