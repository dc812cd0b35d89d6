/** What the nodes say of time: the cluster's, and that of their own clocks. */
import { CountersignError } from '../../base/errors.js'
import type { CountersignClient } from '../../client/index.js'
import { badInput } from '../../base/failures.js'
import { momentText } from '../../formats/index.js'
import { lengthText } from '../../base/time-text.js'
import { askEveryNode } from './ask-every-node.js'

/** Clocks that are kept by a time service differ by less. */
export const clocksDifferMs = 5 * 60_000

interface Clocks {
  readonly logTime: number
  readonly featureLevel: number
  /** By voter, the earliest first; those that answered. */
  readonly nodes: readonly { readonly nodeId: string; readonly wallTime: number }[]
  /** How many are a majority. */
  readonly majority: number
}

/** Throws NO_QUORUM when fewer than a majority of the voters report their time. */
export async function readClocks(client: CountersignClient, eachNodeMs: number): Promise<Clocks> {
  const statuses = await askEveryNode(client, eachNodeMs)
  const [voters = []] = statuses
    .map((status) => status.voters)
    .toSorted((a, b) => b.length - a.length)
  // Log time goes by the clocks of voters alone.
  const byNode = new Map(
    statuses.flatMap(({ nodeId, wallTime }) =>
      wallTime === undefined || !voters.includes(nodeId) ? [] : [[nodeId, { nodeId, wallTime }]],
    ),
  )
  const majority = Math.floor(voters.length / 2) + 1
  if (byNode.size < majority) {
    const message = `Only ${byNode.size} of ${Math.max(1, voters.length)} nodes reported their clock. A majority is needed.`
    const next =
      'See `countersign status`. Nodes with an older version do not report their clock: upgrade them first.'
    throw new CountersignError('NO_QUORUM', message, { details: { next } })
  }
  return {
    logTime: Math.max(...statuses.map((status) => status.logTime)),
    featureLevel: Math.max(...statuses.map((status) => status.featureLevel)),
    nodes: [...byNode.values()].sort((a, b) => a.wallTime - b.wallTime),
    majority,
  }
}

/**
 * The time to go back to. The clock here and those of a majority of the nodes have to agree on it: else the next
 * Tick would take the cluster ahead again.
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
  // A little behind: Ticks move it on, and never back.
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
