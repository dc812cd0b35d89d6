/**
 * Records which nodes the real detectors would isolate, and when, under an autopilot that allows it. No node is
 * actually isolated.
 */
import type { HealingView } from '../../../../src/domain/queries/incidents/healing-view.js'
import { reportsOnNodes } from '../../../../src/server/node/incidents/healer.js'
import type { NodeId } from '../../../../src/core/raft/index.js'
import type { Schedule } from '../schedule.js'
import type { WatchedNode } from './watched-node.js'

const lookEveryMs = 1000
/** The fewest agreeing detectors that an autopilot may require. */
const agreeing = 2

export class Isolations {
  /** For each node, the first time that enough detectors wanted it isolated. */
  readonly wantedAtMs = new Map<NodeId, number>()
  readonly #schedule: Schedule
  readonly #all: ReadonlyMap<NodeId, WatchedNode>
  readonly #view: HealingView

  constructor(schedule: Schedule, all: ReadonlyMap<NodeId, WatchedNode>) {
    this.#schedule = schedule
    this.#all = all
    const by = [{ count: agreeing, group: 'detectors' }]
    this.#view = {
      autopilot: {
        document: { standby: [], after: '10m', by, safe: ['isolate'] },
        changeId: '',
        contentDigest: '',
        since: 0,
      },
      isAutomationOn: true,
      logTime: 0,
      voters: [...all.keys()],
      isolated: [],
      standbys: [],
      episodes: [],
      experience: [],
    }
    this.#look()
  }

  #look(): void {
    const nowMs = this.#schedule.nowMs
    const wanted = [...this.#all.values()].flatMap(({ watch }) =>
      reportsOnNodes(this.#view, {
        health: watch.all(),
        nowMs,
        isHeld: () => false,
        holdsLog: () => false,
      }).map(({ node }) => node),
    )
    for (const id of new Set(wanted)) {
      const isEnough = wanted.filter((each) => each === id).length >= agreeing
      if (isEnough && !this.wantedAtMs.has(id)) this.wantedAtMs.set(id, nowMs)
    }
    this.#schedule.after(lookEveryMs, () => {
      this.#look()
    })
  }
}
