/** A state machine with services, and the view that a node would make of it. */
import { readsOfDefaultPrefixes } from '../../src/core/approval/index.js'
import { atOnce } from '../../src/base/steps.js'
import { distanceText } from '../../src/base/time-text.js'
import { cellFacts } from '../../src/domain/services/index.js'
import { plainText } from '../../src/domain/wording/index.js'
import type { KnownReplica } from '../../src/domain/rollouts/index.js'
import type { ConfigReads } from '../../src/server/node/ports/index.js'
import type {
  FleetInput,
  ServiceCell,
  ServiceDetail,
  ServiceList,
} from '../../src/domain/queries/index.js'
import type { Json } from '../../src/core/signing/index.js'
import { knownReplica } from './adoptions.js'
import { json, person, policy, rule } from './state-machine/harness.js'
import { RoutineScene, routineHarness } from './state-machine/routine-scene.js'

/** The paths of `set` are under `/prod/`, where changes can be rolled back. */
export class FleetScene extends RoutineScene {
  units: KnownReplica[] = []
  isComplete = true
  reads: ConfigReads

  constructor(harness = routineHarness()) {
    super(harness, 'prod')
    this.reads = this.harness.machine.reads
    this.write({ '/sys/policies/staging': json(policy(rule('staging', ['/staging/**']))) })
  }

  write(set: Readonly<Record<string, Json>>): void {
    this.harness.carry({ by: 'alice', set }, ['bob', 'carol'])
  }

  describe(name: string, ...reads: string[]): void {
    const set = { [`/sys/services/${name}`]: { name, reads, calls: [] } }
    this.harness.carry({ by: 'alice', kind: 'policy', set }, ['bob', 'carol'])
  }

  /** Lets the service join with these default prefixes, its own first. */
  join(name: string, ...prefixes: string[]): void {
    const scope = prefixes.map((prefix) => `${prefix}**`).sort()
    const set = {
      [`/sys/people/${name}`]: json(person(name, { kind: 'service', scope })),
      [`/sys/services/${name}`]: json({ name, reads: readsOfDefaultPrefixes(prefixes), calls: [] }),
    }
    this.harness.carry({ by: 'alice', kind: 'identity', set }, ['bob', 'carol'])
  }

  /** Returns the sentences of each cell in the table. */
  sentences(name = 'shop'): readonly (readonly string[])[] {
    const service = this.service(name)
    const nowMs = this.harness.now
    const manner = { isBrief: true, nowMs, time: (ms: number): string => distanceText(ms, nowMs) }
    return service.cells.map((cell) =>
      cellFacts(service, cell, manner).flatMap(({ lines }) => lines.map(plainText)),
    )
  }

  /** Adds a replica of the shop, which stays at the present revision. */
  start(name: string, more: Partial<KnownReplica> = {}): void {
    this.units.push(knownReplica(name, '/prod/shop/', this.harness.index, more))
  }

  list(): ServiceList {
    return atOnce(this.reads.serviceList(this.#input()))
  }

  service(name = 'shop', unit = ''): ServiceDetail {
    const found = atOnce(this.reads.serviceDetail(this.#input(), { name, unit }))
    if ('cells' in found) return found
    throw new Error(`There are only ${found.names.join()}.`)
  }

  cell(): ServiceCell {
    return this.service().cells.at(-1) as ServiceCell
  }

  #input(): FleetInput {
    const { units, isComplete, reads, harness } = this
    const standing = atOnce(reads.standingApprovals(harness.now))
    return { units, isComplete, standing, nowMs: harness.now }
  }
}
