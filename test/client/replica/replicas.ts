/** Real replicas that read an environment, as `exec` does, from a node whose history a test writes. */
import { setTimeout as delay } from 'node:timers/promises'
import type { Test } from 'tap'
import type { Op } from '../../../src/core/approval/index.js'
import { LiveConfig } from '../../../src/client/library/config.js'
import { openConfig, type Config, type ConfigOptions } from '../../../src/client/library/index.js'
import { generateIdentity, sealValue } from '../../../src/client/api/index.js'
import { ProgramEnvironments } from '../../../src/daemons/exec/environments.js'
import { encodeCanonical, type Json } from '../../../src/core/signing/index.js'
import { upstream } from '../../daemons/edge/upstream.js'
import { minute, type ProposeFields } from '../../support/state-machine/harness.js'
import { ReceiptHarness } from '../../support/state-machine/receipt-harness.js'

interface Replica {
  readonly config: Config
}

export const prefix = '/prod/shop/'
const marker = 'MARKER_'

/** Values by their names. Undefined deletes. */
export type Writes = Readonly<Record<string, Json | undefined>>

export async function until(isDone: () => boolean): Promise<void> {
  while (!isDone()) await delay(5)
}

export const valuesOf = ({ config }: Replica): Record<string, Json> =>
  Object.fromEntries([...config.list()].filter(([name]) => !name.startsWith(marker)))

export async function shopCluster(t: Test, level = 15) {
  const rollback = {
    plan: 'inverse',
    by: [{ count: 1, group: 'operators' }],
  } as const
  const harness = new ReceiptHarness({ prod: { bake: { for: '1m' }, rollback } }, level)
  // A replica also ends a temporary value by its own clock, which must not be ahead of the log's.
  harness.tickTo(Date.now() + 60 * minute)
  const on = await upstream(t, harness)
  const written = new Set<string>()
  const publish = (): void => {
    harness.certify()
    on.cluster.deliver()
  }
  const activate = (ops: readonly Op[], fields: Partial<ProposeFields> = {}): string => {
    if (ops.some(({ path }) => written.has(path))) {
      // A path can change again only after its bake time, which also ends the time for rollbacks.
      harness.tick(minute)
      harness.tick(2 * minute)
    }
    for (const { path } of ops) written.add(path)
    const changeId = harness.activated(undefined, { ops, ...fields })
    publish()
    return changeId
  }
  const write = (writes: Writes, fields?: Partial<ProposeFields>): string =>
    activate(
      Object.entries(writes)
        .map(([name, value]): Op => {
          const path = name.startsWith('/') ? name : prefix + name
          return value === undefined ? { action: 'delete', path } : { action: 'put', path, value }
        })
        .sort((a, b) => (a.path < b.path ? -1 : 1)),
      fields,
    )
  return {
    ...on,
    write,
    passTime(ms: number): void {
      harness.tick(minute)
      harness.tick(ms)
      publish()
    },
    rollBack(changeId: string): void {
      const { result } = harness.askRollback('bob', changeId)
      if (result?.kind !== 'accepted') throw new Error(JSON.stringify(result))
      publish()
    },
    async register(name: string) {
      const { secret: identity, recipient } = await generateIdentity()
      write(
        { [`/sys/services/${name}`]: { name, reads: [], calls: [], recipient } },
        { kind: 'policy' },
      )
      const seal = async (at: string, secret: string | Uint8Array): Promise<string> => {
        const path = prefix + at
        return activate([
          { action: 'put', path, sealed: await sealValue(path, secret, [{ name, recipient }]) },
        ])
      }
      return { identity, seal }
    },
    async start(options: Partial<ConfigOptions> = {}): Promise<Replica> {
      const { identity } = options
      const service = 'shop'
      const environments = new ProgramEnvironments({
        prefix,
        command: [],
        inherited: {},
        allowed: [],
        identity,
        service,
      })
      const config = await openConfig({
        cluster: { addresses: on.addresses },
        trust: { genesis: encodeCanonical(harness.genesis as unknown as Json) },
        prefix,
        service,
        startWithinMs: 120_000,
        validate: (candidate) =>
          environments.of(candidate instanceof LiveConfig ? candidate.stored() : []),
        ...options,
      })
      // This node calls a receipt late after 50 ms. Without a listener, that would be among the replica's problems.
      config.on('stale', () => undefined)
      t.teardown(() => config.close())
      return { config }
    },
    /** Waits until the replica has taken everything, by a further change that nothing holds back. */
    async valuesAfterAll(replica: Replica): Promise<Record<string, Json>> {
      const name = `${marker}${written.size}`
      write({ [name]: true })
      await until(() => replica.config.get(name, false))
      return valuesOf(replica)
    },
  }
}
