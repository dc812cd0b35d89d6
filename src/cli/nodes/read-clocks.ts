import { maxOf } from '../../base/lists.js'
import type { CountersignClient } from '../../client/api/index.js'
import { badInput, failure } from '../../base/failures.js'
import { momentText } from '../../domain/formats/index.js'
import { lengthText } from '../../base/time-text.js'
import { askEveryNode } from './ask-every-node.js'

/** The tolerated clock skew. Synchronized clocks differ by less. */
export const clocksDifferMs = 5 * 60_000

interface Clocks {
  readonly logTime: number
  /** The voters that answered, earliest clock first. */
  readonly nodes: readonly { readonly nodeId: string; readonly wallTime: number }[]
  readonly majority: number
}

/** Throws NO_QUORUM when fewer than a majority of the voters report their time. */
export async function readClocks(client: CountersignClient, eachNodeMs: number): Promise<Clocks> {
  const statuses = await askEveryNode(client, eachNodeMs)
  const [voters = []] = statuses
    .map((status) => status.voters)
    .toSorted((a, b) => b.length - a.length)
  // Log time, the cluster's replicated clock, depends only on the voters' clocks.
  const byNode = new Map(
    statuses.flatMap(({ nodeId, wallTime }) =>
      wallTime === undefined || !voters.includes(nodeId) ? [] : [[nodeId, { nodeId, wallTime }]],
    ),
  )
  const majority = Math.floor(voters.length / 2) + 1
  if (byNode.size < majority) {
    const message = `Only ${byNode.size} of ${Math.max(1, voters.length)} nodes reported their clock. A majority is needed.`
    const next = 'See `countersign status`.'
    throw failure('NO_QUORUM', message, next)
  }
  return {
    logTime: maxOf(statuses.map((status) => status.logTime)),
    nodes: [...byNode.values()].sort((a, b) => a.wallTime - b.wallTime),
    majority,
  }
}

/**
 * Returns the time to set log time back to. The local clock and a majority of the nodes must agree on it, or the next
 * Tick (the log entry that advances log time) would move it ahead again.
 */
export function timeToSet(clocks: Clocks, ownMs: number): number {
  const { nodes, majority, logTime } = clocks
  const agreeing = nodes.filter(({ wallTime }) => Math.abs(wallTime - ownMs) <= clocksDifferMs)
  const [earliest] = agreeing
  if (earliest === undefined || agreeing.length < majority) {
    throw badInput(
      `The clocks do not agree. This machine shows ${momentText(ownMs)}; ${clockList(clocks)}.`,
      'Correct the wrong clocks first. Log time follows the clocks of a majority of the nodes.',
    )
  }
  // Choose the earliest clock, because Ticks move log time only forward.
  const backTo = Math.min(ownMs, earliest.wallTime)
  if (logTime - backTo > clocksDifferMs) return backTo
  throw badInput(
    `The cluster's time is not ahead: it is ${momentText(logTime)}, and the clocks show ${momentText(backTo)}.`,
    'There is nothing to set back.',
  )
}

export function clockList({ nodes }: Pick<Clocks, 'nodes'>): string {
  return nodes.map(({ nodeId, wallTime }) => `${nodeId} shows ${momentText(wallTime)}`).join('; ')
}

export const aheadText = (logTime: number, nowMs: number): string =>
  lengthText(Math.round((logTime - nowMs) / 1000))
