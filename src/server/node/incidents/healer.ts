/**
 * Watches the health of the nodes, including this one, and signs reports on problems. The state machine decides whether
 * a node is isolated or replaced: it counts the reports, under the autopilot settings that people approved.
 */
import { randomBytes } from 'node:crypto'
import {
  features,
  type LearnedAction,
  type NodeAction,
  type Outcome,
} from '../../../core/approval/index.js'
import type { NodeHealth } from '../../../domain/incidents/index.js'
import { asJson, encodeDetached } from '../../../core/signing/index.js'
import type { HealingView, IsolatedNodeView } from '../../../domain/queries/index.js'
import { isMajorityHealthy, type MachineEvent } from '../../../core/state-machine/index.js'
import { inRounds } from '../clock.js'
import { logTimeBehindMaxMs } from './limits.js'
import { OwnService, PendingStatements, type DetectorOptions } from './own-service.js'
import type { HealthPort, NodePort, Subscription } from '../ports/index.js'

const checkEveryMs = 1000
const ppm = 1_000_000

interface Topic {
  readonly node: string
  readonly action: string
  readonly standby: string
  /** Part of the topic, so that the leader reports at once when a standby has caught up. */
  readonly caughtUp: string
}

interface HealerOptions extends DetectorOptions {
  readonly node: DetectorOptions['node'] &
    Pick<NodePort, 'status'> & { readonly health: HealthPort }
}

export class Healer {
  readonly #options: HealerOptions
  readonly #service: OwnService
  readonly #pending: PendingStatements<Topic>
  /** For each topic, the time before which it is not reported again. */
  readonly #quietUntil = new Map<string, number>()
  /** The commit index at the previous check; infinite if that check did not read it. */
  #committed = 0
  #subscription: Subscription | null = null
  #cancel: () => void = () => undefined

  constructor(options: HealerOptions) {
    this.#options = options
    this.#service = new OwnService(options, features.healing)
    this.#pending = new PendingStatements(options)
  }

  start(): void {
    this.#subscription = this.#options.node.onApplied(({ events }) => {
      for (const event of events) this.#applied(event)
    })
    this.#cancel = inRounds(this.#options.clock, checkEveryMs, () => {
      this.#check()
    })
  }

  stop(): void {
    this.#cancel()
    this.#subscription?.close()
  }

  #check(): void {
    this.#pending.repeat()
    const { machine, node, clock } = this.#options
    const view = machine.reads.healing()
    const committedBefore = this.#committed
    this.#committed = Number.POSITIVE_INFINITY
    // Reports from learners do not count.
    if (view.autopilot === undefined || !view.voters.includes(this.#options.nodeId)) return
    const { raft } = node.status()
    this.#committed = raft.commitIndex
    const person = this.#service.person()
    // The responder acknowledges the key of a node that joined later.
    if (person === null || this.#service.isPending()) return
    const reports = reportsOnNodes(view, {
      health: node.health.all(),
      nowMs: clock.wallMs(),
      isHeld: (action, symptoms) => machine.reads.blockedFor(action, symptoms) !== undefined,
      holdsLog: (id) =>
        raft.peers.some((peer) => peer.id === id && peer.matchIndex >= committedBefore),
    })
    const nowMs = clock.monotonicMs()
    for (const [topic, until] of this.#quietUntil) {
      if (nowMs >= until) this.#quietUntil.delete(topic)
    }
    for (const report of reports) {
      if (!this.#quietUntil.has(keyOf(topicOf(report))))
        this.#report(person, view.autopilot, report)
    }
  }

  #report(
    person: string,
    { changeId, contentDigest }: NonNullable<HealingView['autopilot']>,
    report: NodeReportDraft,
  ): void {
    const { nodeId, mode, agreementMs, log } = this.#options
    const { health, ...fields } = report
    const topic = topicOf(report)
    // Repeating a report that still counts would be refused. Wait until it has expired, even if log time lags.
    this.#keepQuiet(topic, agreementMs + logTimeBehindMaxMs)
    const logged = { about: report.node, action: report.action, why: health.why }
    if (mode === 'watch') {
      log.warn(logged, 'would report on the health of a node, but response.mode is watch')
      return
    }
    log.warn(logged, 'reporting on the health of a node')
    const evidence = asJson({ format: 1, node: nodeId, health })
    const part = encodeDetached(evidence, randomBytes(16).toString('hex'))
    const body = {
      changeId,
      contentDigest,
      ...fields,
      since: Math.floor(health.since),
      scorePpm: Math.round(health.score * ppm),
      evidenceDigest: part.digest,
    }
    this.#pending.send(topic, this.#service.sign('detect', person, body, [part.bytes]))
  }

  #applied(event: MachineEvent): void {
    if (event.kind === 'nodeJudged' && event.speaker === this.#options.nodeId) {
      this.#pending.accepted(topicOf(event))
    }
    if (event.kind === 'activated' && event.activation.node !== undefined) this.#acted(event)
    if (event.kind !== 'refused') return
    const topic = this.#pending.refused(event)
    if (topic === undefined) return
    // This node sent the same report before a restart. That one still counts, and expires soon.
    if (event.refusal.code === 'REPLAYED') this.#keepQuiet(topic, logTimeBehindMaxMs)
  }

  /** Allows new reports on the node at once: an isolated node may be released, and isolated again. */
  #acted({ activation }: Extract<MachineEvent, { kind: 'activated' }>): void {
    const { mode, node } = activation
    const { nodeId, log } = this.#options
    log.warn({ about: node, mode, itself: node === nodeId }, 'the autopilot acted on a node')
    for (const topic of this.#quietUntil.keys()) {
      if (topic.startsWith(`${node ?? ''} `)) this.#quietUntil.delete(topic)
    }
  }

  #keepQuiet(topic: Topic, ms: number): void {
    this.#quietUntil.set(keyOf(topic), this.#options.clock.monotonicMs() + ms)
  }
}

function topicOf(report: Pick<NodeReportDraft, 'node' | 'action' | 'standby' | 'caughtUp'>): Topic {
  const { node, action, standby = '', caughtUp = '' } = report
  return { node, action, standby, caughtUp }
}

const keyOf = ({ node, action, standby, caughtUp }: Topic): string =>
  `${node} ${action} ${standby} ${caughtUp}`

/** How long a symptom must last before it is reported. */
const unhealthyForMs = 20_000
/** How long a node must be healthy before it is released, or an action is rated as having helped. */
const healthyForMs = 60_000

export interface NodeReportDraft {
  readonly node: string
  readonly action: NodeAction
  readonly symptoms: readonly string[]
  readonly away: readonly string[]
  readonly standby?: string
  readonly caughtUp?: 'yes' | 'no'
  readonly outcome?: Outcome
  readonly health: NodeHealth
}

export interface HealerFinding {
  /** One row per member. */
  readonly health: readonly NodeHealth[]
  /** The current time, on the same clock as the times in `health`. */
  readonly nowMs: number
  readonly isHeld: (action: LearnedAction, symptoms: readonly string[]) => boolean
  /** True if this node leads and `node` has everything that was committed at the previous check. */
  readonly holdsLog: (node: string) => boolean
}

/**
 * Returns the reports that this node's detector should make about the nodes. It omits those that would be refused, and
 * problems that may be temporary: a restart is not a fault.
 */
export function reportsOnNodes(
  view: HealingView,
  finding: HealerFinding,
): readonly NodeReportDraft[] {
  const { autopilot, isAutomationOn, isolated, voters } = view
  if (autopilot === undefined || !isAutomationOn) return []
  const silent = finding.health.filter(isSilent).map(({ node }) => node)
  const away = voters.filter((id) => silent.includes(id))
  return [
    ...finding.health.flatMap((health) => {
      const apart = isolated.find(({ node }) => node === health.node)
      const report =
        apart === undefined
          ? isolation(view, finding, { health, away })
          : (replacement(view, finding, { health, away, apart }) ?? release(finding, health, apart))
      return report ?? []
    }),
    ...reviews(view, finding),
  ]
}

interface UnhealthyNode {
  readonly health: NodeHealth
  readonly away: readonly string[]
}

function isolation(
  { voters, isolated }: HealingView,
  { nowMs, isHeld }: HealerFinding,
  { health, away }: UnhealthyNode,
): NodeReportDraft | null {
  const { node, symptoms, since } = health
  if (symptoms.length === 0 || nowMs < since + unhealthyForMs || isHeld('isolate', symptoms))
    return null
  const apart = [...isolated.map((one) => one.node), node]
  return isMajorityHealthy(voters, apart, away)
    ? { node, action: 'isolate', symptoms, away, health }
    : null
}

function replacement(
  { voters, isolated, standbys, logTime }: HealingView,
  { health: all, nowMs, isHeld, holdsLog }: HealerFinding,
  { health, away, apart }: UnhealthyNode & { readonly apart: IsolatedNodeView },
): NodeReportDraft | null {
  const { node, symptoms, since } = health
  if (!isSilent(health) || nowMs < since + unhealthyForMs || !voters.includes(node)) return null
  if (apart.replaceableAt === undefined) {
    // The node was isolated for another symptom and has died since.
    const isNew = apart.by === 'detectors' && !isHeld('isolate', symptoms)
    return isNew ? { node, action: 'isolate', symptoms, away, health } : null
  }
  const standby = standbys.find((id) => all.some((one) => one.node === id && one.score === 0))
  const isTime = logTime >= apart.replaceableAt && !isHeld('replace', symptoms)
  if (standby === undefined || !isTime) return null
  const after = [...voters.filter((id) => id !== node), standby]
  const others = isolated.map((one) => one.node)
  if (!isMajorityHealthy(after, others, away)) return null
  const caughtUp = holdsLog(standby) ? 'yes' : 'no'
  return { node, action: 'replace', symptoms, away, standby, caughtUp, health }
}

function release(
  { health: all, nowMs }: HealerFinding,
  health: NodeHealth,
  apart: IsolatedNodeView,
): NodeReportDraft | null {
  if (apart.by === 'people') return null
  const { node } = health
  const outcome = outcomeOf(all, apart)
  const isHealthy = health.score === 0 && nowMs >= health.since + healthyForMs
  if (!isHealthy && outcome === 'worked') return null
  return { node, action: 'release', symptoms: [], away: [], outcome, health }
}

/** Reports once whether a manual action or a replacement has helped, after it has had time to. */
function reviews(
  { episodes, isolated, logTime }: HealingView,
  { health: all, nowMs }: HealerFinding,
): readonly NodeReportDraft[] {
  return episodes.flatMap((episode) => {
    const { node, action, by, at, standby = node } = episode
    const isApart = isolated.some((one) => one.node === node)
    if (episode.outcome !== undefined || (isApart && by === 'detectors')) return []
    const health = all.find((one) => one.node === standby)
    if (health === undefined || Math.max(logTime, nowMs) < at + healthyForMs) return []
    const isHealthy = health.score === 0
    const outcome =
      action === 'replace' ? (isHealthy ? 'worked' : 'failed') : outcomeOf(all, episode)
    return [{ node, action: 'review' as const, symptoms: [], away: [], outcome, health }]
  })
}

/**
 * An isolation failed if other nodes have developed the same symptoms since: the cause was elsewhere, or the isolation
 * made it worse.
 */
function outcomeOf(
  all: readonly NodeHealth[],
  { node, symptoms, at }: Pick<IsolatedNodeView, 'node' | 'symptoms' | 'at'>,
): Outcome {
  const moved = all.some(
    (other) =>
      other.node !== node &&
      other.since > at &&
      other.symptoms.some((symptom) => symptom !== 'silent' && symptoms.includes(symptom)),
  )
  return moved ? 'failed' : 'worked'
}

const isSilent = ({ symptoms }: NodeHealth): boolean => symptoms.includes('silent')
