/** A simulated node together with the real health watch. */
import { pino } from 'pino'
import { ClockWatch } from '../../../../src/server/node/health/clock-watch.js'
import { DiskLatency } from '../../../../src/server/node/engine/disk-latency.js'
import { HealthWatch } from '../../../../src/server/node/health/health-watch.js'
import type { PeerHello, PeerLink } from '../../../../src/server/node/ports/index.js'
import type { Message, NodeId, RaftStatus } from '../../../../src/core/raft/index.js'
import type { Network } from '../network.js'
import type { Schedule } from '../schedule.js'
import {
  electionTicksMax,
  electionTicksMin,
  heartbeatTicks,
  refusalTicksMax,
  tickMs,
  type SimNode,
} from '../sim-node.js'

/** The defaults of the configuration. */
const pace = {
  tickMs,
  heartbeatTicks,
  electionTicksMin,
  electionTicksMax,
  refusalTicksMax,
  restTicks: 100,
  electionTicksFloor: 30,
  electionTicksCeiling: 1000,
}
const log = pino({ level: 'silent' })

export class WatchedNode {
  readonly node: SimNode
  readonly watch: HealthWatch
  private readonly schedule: Schedule
  private lastStatus: RaftStatus

  constructor(
    node: SimNode,
    context: {
      readonly schedule: Schedule
      readonly network: Network
      readonly all: ReadonlyMap<NodeId, WatchedNode>
      readonly acts: boolean
    },
  ) {
    const { schedule, network, all, acts } = context
    this.node = node
    this.schedule = schedule
    if (node.status === null) throw new Error(`${node.id} does not run`)
    this.lastStatus = node.status
    const clock = {
      monotonicMs: () => schedule.nowMs,
      wallMs: () => schedule.nowMs,
      after: (ms: number, callback: () => void) => {
        let isCancelled = false
        schedule.after(ms, () => {
          this.enter(() => {
            if (!isCancelled) callback()
          })
        })
        return () => {
          isCancelled = true
        }
      },
    }
    const disk = new DiskLatency(clock, () => {
      const sinceMs = node.disk.writingSinceMs
      return sinceMs === null ? 0 : schedule.nowMs - sinceMs
    })
    node.disk.wrote = (ms) => {
      disk.wrote(ms)
    }
    const raft = { status: () => (this.lastStatus = node.status ?? this.lastStatus) }
    const clocks = new ClockWatch({
      nodeId: node.id,
      clock,
      log,
      voters: () => raft.status().voters,
    })
    this.watch = new HealthWatch({
      nodeId: node.id,
      clock,
      clocks,
      log,
      disk,
      pace,
      raft,
      peers: {
        links: () => [...all.keys()].filter((id) => id !== node.id).map(linkTo),
        sendFrame: (to, frame) => {
          if (frame.kind !== 'vitals') return false
          network.carry(node.id, to, () => {
            const peer = all.get(to)
            peer?.enter(() => {
              peer.watch.vitalsReceived(node.id, frame.report)
            })
          })
          return true
        },
      },
      isolated: () => [],
      push: (event) => {
        if (acts) node.post(event)
      },
    })
    this.watch.start()
  }

  heard(message: Message): void {
    this.enter(() => {
      this.watch.received(message.from, [message])
    })
  }

  /** Blocks the event loop. A pause longer than a heartbeat is reported to the health watch, as a late timer would. */
  stall(ms: number): void {
    this.node.stalledUntilMs = Math.max(this.node.stalledUntilMs, this.schedule.nowMs + ms)
    if (ms <= heartbeatTicks * tickMs) return
    this.schedule.after(ms, () => {
      // On average, the pause begins halfway to the timer's next deadline.
      this.watch.pauses.paused(ms - (heartbeatTicks * tickMs) / 2)
    })
  }

  private enter(callback: () => void): void {
    const blockedMs = this.node.stalledUntilMs - this.schedule.nowMs
    if (blockedMs <= 0) callback()
    else {
      this.schedule.after(blockedMs, () => {
        this.enter(callback)
      })
    }
  }
}

function linkTo(id: NodeId): PeerLink {
  const hello = { protocolMax: 2 } as PeerHello
  return { id, address: id, connected: true, hello, lastError: null }
}
