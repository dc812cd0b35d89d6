/** One row per node: from its own report if it answers, else from what this node sees of it. */
import { maxOf } from '../../base/lists.js'
import { isProgressKnown, roleWord, silentAfterMs } from '../../domain/cluster-health/index.js'
import type { OtherNode, HttpStatusView } from '../store.js'

export interface ShownMember {
  readonly id: string
  /** The Raft role, such as `leader` or `follower`. It also marks a `learner` and a node that is `leaving`. */
  readonly role: string
  readonly isSelf: boolean
  readonly isConnected: boolean
  /** The node's last log index, or null if it is unknown. */
  readonly holds: number | null
  /** The number of entries that the node lacks. */
  readonly lag: number | null
  /** The size of the latest audit tree that the node knows to be cosigned by a majority. */
  readonly certified: number | null
  readonly silentMs: number | null
  /** A description of the node's problem, or null if none is known. */
  readonly trouble: string | null
  readonly catchesUp: string | null
}

type Facts = Omit<ShownMember, 'id' | 'isSelf' | 'role'>

export function membersOf(
  status: HttpStatusView,
  others: readonly OtherNode[],
): readonly ShownMember[] {
  const head = maxOf([status.indexes.last, ...others.map(({ last }) => last)])
  return status.cluster.members.map((member) => {
    const { id } = member
    const isSelf = id === status.node.id
    const report = others.find((other) => other.id === id)
    const facts = isSelf ? ownFacts(status, head) : peerFacts(status, { id, report, head })
    return { id, isSelf, role: roleOf(status, member), ...facts }
  })
}

function ownFacts({ indexes, health, node, audit }: HttpStatusView, head: number): Facts {
  const { last, commit, applied } = indexes
  return {
    isConnected: true,
    holds: last,
    lag: Math.max(commit - applied, head - last),
    certified: audit?.certified?.size ?? null,
    silentMs: null,
    trouble: symptomsOf(health, node.id),
    catchesUp: null,
  }
}

function peerFacts(
  { peers, health }: HttpStatusView,
  {
    id,
    report,
    head,
  }: { readonly id: string; readonly report?: OtherNode | undefined; head: number },
): Facts {
  const peer = peers.find((candidate) => candidate.id === id)
  const replication = peer?.replication ?? null
  const isConnected = peer?.connected ?? false
  const progress = isProgressKnown(replication?.matchIndex ?? 0, isConnected) ? replication : null
  return {
    isConnected,
    holds: progress?.matchIndex ?? report?.last ?? null,
    lag: progress?.lag ?? (report === undefined ? null : head - report.last),
    certified: report?.certified ?? null,
    silentMs: progress?.silentMs ?? null,
    trouble: isConnected ? symptomsOf(health, id) : (peer?.lastError ?? 'No connection.'),
    catchesUp: replication === null ? null : catchUpText(replication),
  }
}

function catchUpText({
  state,
  catchUp,
}: NonNullable<HttpStatusView['peers'][number]['replication']>): string | null {
  if (state === 'snapshot') return 'receiving a snapshot'
  if (catchUp === null || catchUp.caughtUp) return null
  return `catching up, round ${catchUp.rounds}`
}

function symptomsOf(health: HttpStatusView['health'], id: string): string | null {
  const found = health.find(({ node }) => node === id)
  return found === undefined || found.symptoms.length === 0 ? null : found.why
}

function roleOf(
  { leader, node, role, peers }: HttpStatusView,
  member: HttpStatusView['cluster']['members'][number],
): string {
  const isConnected = peers.find(({ id }) => id === member.id)?.connected ?? false
  const acts =
    member.id === node.id
      ? roleWord(role)
      : leader?.id === member.id
        ? 'leader'
        : leader !== null && isConnected
          ? 'follower'
          : 'unknown'
  if (member.role === 'outgoing') return `${acts}, leaving`
  return member.role === 'learner' && acts !== 'unknown' ? 'learner' : acts
}

/** The health of the link between two nodes. If the two ends disagree, the worse figure counts. */
export interface NodeLink {
  readonly ends: readonly [string, string]
  /** Null without a recent measurement. */
  readonly roundTripMs: number | null
  /** How long one end has received nothing, or null while messages flow both ways. */
  readonly silentMs: number | null
}

/** Returns one link for each measured pair of nodes, with its ends sorted by id. */
export function linksOf(measured: HttpStatusView['measuredLinks']): readonly NodeLink[] {
  const links = new Map<string, NodeLink>()
  for (const { from, to, roundTripMs, silentMs } of measured) {
    const ends = from < to ? ([from, to] as const) : ([to, from] as const)
    const known = links.get(ends.join(' '))
    const silence = silentMs < silentAfterMs ? null : silentMs
    links.set(ends.join(' '), {
      ends,
      roundTripMs: larger(known?.roundTripMs ?? null, roundTripMs),
      silentMs: larger(known?.silentMs ?? null, silence),
    })
  }
  return [...links.values()]
}

function larger(a: number | null, b: number | null): number | null {
  return a === null ? b : b === null ? a : Math.max(a, b)
}
