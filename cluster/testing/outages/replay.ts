/** Replays changes on a running fleet, and records what became of them. */
import { setTimeout as delay } from 'node:timers/promises'
import { CountersignError } from '../../../src/base/errors.js'
import type { ProcessCluster } from '../harness/process-cluster.js'
import type { Fleet } from './fleet.js'
import type { Harm } from './harm.js'
import type { Settings } from './shop.js'
import { carry, run } from './shop-cluster.js'

/** Only a broken run reaches this limit, even on a busy machine. */
const patienceMs = 240_000
/** A change that is live and does no harm for this long is left in place. */
const calmMs = 40_000

export type WatchedFleet = Pick<Fleet, 'size' | 'isHealthy' | 'failing' | 'harm' | 'forgetHarm'>

interface Evidence {
  readonly value: { readonly stragglers: readonly { readonly state: string }[] }
}

const noticedBy: Readonly<Record<string, string>> = {
  refused: '`validate`',
  failing: '`health`',
  silent: 'silence',
  died: 'a restart',
  reverted: 'the replica went back',
}

export interface Replayed extends Harm {
  /** What the replicas reported, if the nodes rolled the change back. Null if they did not. */
  readonly noticed: string | null
}

export class Replay {
  readonly #harness: ProcessCluster
  readonly #fleet: WatchedFleet
  readonly #prefix: string
  /** A person rolls a change back when its harm has lasted this long. */
  readonly #personAfterMs: number

  constructor(
    harness: ProcessCluster,
    fleet: WatchedFleet,
    how: { prefix: string; personAfterMs: number },
  ) {
    this.#harness = harness
    this.#fleet = fleet
    this.#prefix = how.prefix
    this.#personAfterMs = how.personAfterMs
  }

  /** Writes the first values, so that later changes are compared with them. */
  async begin(settings: Settings): Promise<void> {
    await this.#until('the fleet to start', () => this.#fleet.isHealthy)
    const changeId = await carry(this.#harness, this.#prefix, settings)
    await this.#until('the first values to be live', () => this.#isLive(changeId))
  }

  /** Rolls these changes out together, and returns their ids once each is live or rolled back. */
  async together(changes: readonly Partial<Settings>[]): Promise<readonly string[]> {
    const ids: string[] = []
    for (const settings of changes) ids.push(await carry(this.#harness, this.#prefix, settings))
    await this.settle(ids)
    return ids
  }

  /** Waits until each change is live or rolled back, and the fleet is healthy. */
  async settle(ids: readonly string[]): Promise<void> {
    for (const id of ids) await this.#recovery(id)
  }

  /** `meanwhile` begins when the last change is active. */
  async outage(changes: readonly object[], meanwhile?: () => Promise<void>): Promise<Replayed> {
    let beside: Promise<void> | undefined
    this.#fleet.forgetHarm()
    let changeId = ''
    for (const settings of changes) {
      changeId = await carry(this.#harness, this.#prefix, settings)
      const id = changeId
      if (settings === changes.at(-1)) beside = meanwhile?.()
      await this.#until('the rollout to end', () => this.#isPersonDue() || this.#hasEnded(id))
      if (await this.isRolledBack(id)) break
    }
    const liveMs = performance.now()
    const isCalm = (): boolean =>
      this.#fleet.harm.units === 0 && performance.now() > liveMs + calmMs
    await this.#until(
      'the nodes to notice',
      () => this.#isPersonDue() || isCalm() || this.isRolledBack(changeId),
    )
    const noticed = (await this.isRolledBack(changeId)) ? await this.#noticed(changeId) : null
    if (noticed === null) await this.#rollBackByHand(changeId)
    await this.#recovery(changeId)
    await beside
    return { ...this.#fleet.harm, noticed }
  }

  async #recovery(changeId: string): Promise<void> {
    // The fleet comes last: it must be healthy after the replicas have the old values again.
    const hasRecovered = async () => (await this.#isLive(changeId)) && this.#fleet.isHealthy
    await this.#until('the fleet to recover', hasRecovered).catch(async (cause: unknown) => {
      const { value } = await this.#harness.client.adoption({ changeIds: [changeId] })
      const failing = this.#fleet.failing.join(', ') || 'no replica'
      throw new Error(`Requests fail at ${failing}. Reported: ${JSON.stringify(value)}`, { cause })
    })
  }

  async isRolledBack(changeId: string): Promise<boolean> {
    const { value } = await this.#harness.client.getChange(changeId, { deadlineMs: patienceMs })
    return value.state === 'ROLLED_BACK'
  }

  #isPersonDue(): boolean {
    return this.#fleet.harm.lastedMs > this.#personAfterMs
  }

  async #rollBackByHand(changeId: string): Promise<void> {
    await run(this.#harness, 'rollback', changeId, '--as', 'bob').catch(async (thrown: unknown) => {
      if (!(await this.isRolledBack(changeId))) throw thrown
    })
  }

  async #hasEnded(changeId: string): Promise<boolean> {
    return (await this.#isLive(changeId)) || this.isRolledBack(changeId)
  }

  /** After a rollback this is about the restored values. */
  async #isLive(changeId: string): Promise<boolean> {
    const { value } = await this.#harness.client.adoption({ changeIds: [changeId] })
    return value.some(({ isComplete, units }) => isComplete && units >= this.#fleet.size)
  }

  async #noticed(changeId: string): Promise<string> {
    const { value } = await this.#harness.client.getIncident(changeId)
    const [evidence] = value.detections[0]?.detached ?? []
    const { stragglers } = (JSON.parse(Buffer.from(evidence ?? []).toString()) as Evidence).value
    const states = new Set(stragglers.map(({ state }) => noticedBy[state] ?? state))
    // Harmed requests make no replica a straggler.
    return [...states].join(', ') || 'the requests'
  }

  /** An error of the cluster, such as during an election, only makes it ask again. */
  async #until(what: string, holds: () => boolean | Promise<boolean>): Promise<void> {
    const deadlineMs = performance.now() + patienceMs
    while (performance.now() < deadlineMs) {
      try {
        if (await holds()) return
      } catch (thrown) {
        if (!(thrown instanceof CountersignError)) throw thrown
      }
      await delay(250)
    }
    throw new Error(`Waited too long for ${what}.`)
  }
}
