/** A real replica with its mirror and reporter, whose program, cluster and clock a test controls. */
import { setImmediate as nextIteration } from 'node:timers/promises'
import { decodeReport, type ReplicaReport } from '../../../src/core/approval/index.js'
import { CountersignError } from '../../../src/base/errors.js'
import type { SettledEvent } from '../../../src/client/api/follow/index.js'
import { generateSigner } from '../../../src/core/signing/key-file.js'
import {
  isUnset,
  recordOf,
  refusalBy,
  Reporter,
  storedOf,
  Replica,
  type ProgramHealth,
  type Program,
  type StoredRecord,
} from '../../../src/client/replica/index.js'
import { Mirror } from '../../../src/client/replica/mirror.js'
import type { ReplicaClock } from '../../../src/client/replica/time.js'
import type { ReplicaLoopOptions } from '../../../src/client/replica/replica.js'

class TestClock implements ReplicaClock {
  jumpMs = 0
  #now = 1_000_000
  readonly #waits = new Map<() => void, number>()

  now(): number {
    return this.#now
  }

  wallMs(): number {
    return this.#now + this.jumpMs
  }

  pause(ms: number, signal: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
      const end = (): void => {
        this.#waits.delete(end)
        signal.removeEventListener('abort', end)
        resolve()
      }
      this.#waits.set(end, this.#now + ms)
      signal.addEventListener('abort', end)
      if (signal.aborted) end()
    })
  }

  async pass(ms: number): Promise<void> {
    const until = this.#now + ms
    for (;;) {
      await nextIteration()
      const [first] = [...this.#waits].sort((a, b) => a[1] - b[1])
      if (first === undefined || first[1] > until) break
      this.#now = first[1]
      first[0]()
    }
    this.#now = until
  }
}

export const afterMs = 4_000
export const good: StoredRecord = { revision: 2, values: [['/a', { value: 'good', revision: 2 }]] }
const key = { clusterId: 'a'.repeat(64), person: 'shop', signer: generateSigner() }

interface Marks {
  readonly isRollback?: true
  readonly isEnd?: true
}

export function batchOf(
  revision: number,
  path: string,
  value?: string,
  marks: Marks = {},
): SettledEvent {
  const content =
    value === undefined ? ({ kind: 'deleted' } as const) : ({ kind: 'value', value } as const)
  const written = [
    { path, content, modRevision: revision, previousModRevision: 0, createRevision: 0 },
  ]
  const batch = { kind: 'batch', revision, changeId: '', written, at: 0, more: false } as const
  return { ...batch, activations: [{ ...batch, ...marks }], isSettled: true }
}

/** Its check refuses the value `bad`, its program rejects `rejected`, and `cut` cuts it off from the cluster. */
export function testReplica(
  kept: StoredRecord | undefined,
  {
    everyMs = 60_000,
    ...options
  }: Partial<ReplicaLoopOptions> & { readonly everyMs?: number } = {},
) {
  const clock = new TestClock()
  const reports: ReplicaReport[] = []
  const problems: string[] = []
  const used: unknown[] = []
  const world = {
    isDown: false,
    needsValues: false,
    rejects: 'rejected',
    isBlamed: true,
    /** A path whose changes take no restart. */
    inPlace: '',
    /** Replaces the usual check. */
    check: undefined as Program['check'] | undefined,
    refusal: null as CountersignError | null,
    health: (): unknown => undefined,
    started: Promise.resolve(),
    state: 'idle' as ProgramHealth,
    delays: { delayMs: 0, spreadMs: 0 },
  }
  const valueAt = (path: string): unknown => unit.record.running?.values.get(path)?.value
  const isCut = (): boolean => world.isDown || valueAt('/a') === 'cut'
  const reporter = new Reporter({
    clock,
    key,
    everyMs,
    reader: { unit: 'shop-1' },
    reads: ['/'],
    client: {
      report(report) {
        if (isCut()) throw new CountersignError('UNREACHABLE', 'nobody answers')
        if (world.refusal) throw world.refusal
        const decoded = 'envelope' in report ? decodeReport(report.envelope) : null
        if (decoded === null || decoded.kind === 'refused') throw new Error('not a signed report')
        reports.push(...decoded.body.units)
        return Promise.resolve()
      },
    },
    health: { ask: () => world.health() },
    hide: (why) => Promise.resolve(why),
    refused: ({ code }) => problems.push(code),
  })
  const unit: Replica = new Replica({
    prefix: '/',
    record: recordOf(kept, clock.now()),
    keep: () => undefined,
    reporter,
    ledger: undefined,
    askTurn: undefined,
    contact: {
      afterMs,
      async reach(signal) {
        if (isCut()) await clock.pause(afterMs, signal)
        return !isCut()
      },
    },
    restarts: false,
    clock,
    random: () => 1,
    ...options,
  })
  unit.runsWith(kept?.revision ?? 0)
  const program: Program = {
    check(values) {
      if (world.check) return world.check(values)
      const isBad = values.plain().some(([, value]) => value === 'bad')
      const isRefused = isBad || (world.needsValues && isUnset(values))
      return Promise.resolve(isRefused ? refusalBy(new Error('it is bad'), values, '/') : null)
    },
    interrupts(values) {
      const paths = [...(unit.record.running?.values.editsTo(values).keys() ?? [])]
      return Promise.resolve(paths.some((path) => path !== world.inPlace))
    },
    apply({ values }) {
      used.push(values.get('/a')?.value)
      const isRejected = values.plain().some(([, value]) => value === world.rejects)
      const error = new CountersignError('RELOAD_FAILED', 'no')
      return Promise.resolve(isRejected ? { error, isBlamed: world.isBlamed } : 'taken')
    },
    probe({ revision }) {
      world.state = 'starting'
      reporter.watchHealth()
      void world.started.then(() => {
        world.state = 'healthy'
        unit.noteHealth(revision, true)
        unit.runsWith(revision)
      })
    },
    expectRestart: () => undefined,
    health: () => world.state,
    delays: () => world.delays,
    problem: ({ code }) => problems.push(code),
    warn: (text) => problems.push(text),
    waiting: () => undefined,
  }
  const mirror = new Mirror(unit.record.running?.values)
  const receive = (...write: Parameters<typeof batchOf>): void =>
    void mirror.take(batchOf(...write))
  /** A node says that the replica has caught up. */
  async function confirm(): Promise<void> {
    const snapshot = mirror.take({ kind: 'progress', revision: 0, isSettled: true })
    if (snapshot) void unit.update(snapshot)
    await nextIteration()
  }
  return {
    clock,
    reports,
    problems,
    used,
    world,
    unit,
    reporter,
    valueAt,
    receive,
    confirm,
    kept: () => JSON.parse(JSON.stringify(storedOf(unit.record))) as StoredRecord,
    said: () => {
      const { revision, problem } = reports.at(-1) ?? {}
      return problem ? [revision, problem.kind, problem.revision] : [revision]
    },
    async start(isReached = true) {
      reporter.start()
      if (isReached) await confirm()
      await unit.start(program, { isCutOff: !isReached })
      await nextIteration()
    },
    async change(...write: Parameters<typeof batchOf>) {
      receive(...write)
      await confirm()
    },
    receiveRollback(revision: number, path: string, value?: string) {
      receive(revision, path, value, { isRollback: true })
    },
    receiveListing(revision: number, path: string, value: string, modRevision = revision) {
      const content = { kind: 'value', value } as const
      mirror.replace({ revision, entries: [{ path, modRevision, content }] })
    },
    async loseCluster() {
      world.isDown = true
      await clock.pass(3 * afterMs)
    },
  }
}
