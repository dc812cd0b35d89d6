import type { Service, ServiceCall } from '../../../../src/core/approval/index.js'

interface Station {
  readonly servers: number
  readonly workMs: number
  readonly perSecond?: number
  readonly calls?: readonly (Omit<ServiceCall, 'milliCalls'> & { readonly milliCalls?: number })[]
}

const service = (name: string, { servers, workMs, perSecond, calls = [] }: Station): Service => ({
  name,
  reads: [],
  calls: calls.map((call) => ({ milliCalls: 1000, ...call })),
  capacity: { servers, microsPerRequest: workMs * 1000 },
  ...(perSecond === undefined ? {} : { milliRequestsPerSecond: perSecond * 1000 }),
})

const patient = { timeoutMs: 10_000, retries: 0 }

/** Call graphs by name. `load` is the utilisation of the busiest service if all possible retries happen. */
export const queueCases: Readonly<Record<string, (load: number) => readonly Service[]>> = {
  'one server': (load) => [service('a', { servers: 1, workMs: 10, perSecond: 100 * load })],
  'eight servers': (load) => [service('a', { servers: 8, workMs: 40, perSecond: 200 * load })],
  'a chain of three': (load) => [
    service('web', {
      servers: 8,
      workMs: 10,
      perSecond: 200 * load,
      calls: [{ service: 'api', ...patient }],
    }),
    service('api', { servers: 4, workMs: 12, calls: [{ service: 'db', ...patient }] }),
    service('db', { servers: 2, workMs: 10 }),
  ],
  'two callers of one': (load) => [
    service('shop', {
      servers: 4,
      workMs: 8,
      perSecond: 100 * load,
      calls: [{ service: 'stock', milliCalls: 1500, ...patient }],
    }),
    service('admin', {
      servers: 2,
      workMs: 20,
      perSecond: 50 * load,
      calls: [{ service: 'stock', ...patient }],
    }),
    service('stock', { servers: 3, workMs: 15 }),
  ],
  'rare timeouts': (load) => retried(load, 60),
}

/** A case that the model is known to underestimate: a retry meets the same long queue that made it time out. */
export const frequentTimeouts = (load: number): readonly Service[] => retried(load, 20)

const retried = (load: number, timeoutMs: number): readonly Service[] => [
  service('web', {
    servers: 8,
    workMs: 10,
    perSecond: 100 * load,
    calls: [{ service: 'db', timeoutMs, retries: 1 }],
  }),
  service('db', { servers: 2, workMs: 10 }),
]
