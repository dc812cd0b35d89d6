/**
 * Watches changes during their bake time. This node checks every metric on its own samples, and signs a report when one
 * goes bad and a change is to blame. The state machine decides what follows: it counts the reports, and uses the
 * rollback that people approved with the change.
 */
import { paced } from '../../../base/pacing.js'
import type { Steps } from '../../../base/steps.js'
import { features } from '../../../core/approval/index.js'
import type { LiveChange, Machine } from '../../../domain/queries/index.js'
import type { MachineEvent } from '../../../core/state-machine/index.js'
import { chooseAction, type MetricAlert } from '../../../domain/incidents/index.js'
import { inRounds } from '../clock.js'
import { OwnService, PendingStatements, type DetectorOptions } from './own-service.js'
import type {
  ResponseFacts,
  ResponsePort,
  MetricFinding,
  MetricsPort,
  Subscription,
} from '../ports/index.js'
import { CanaryWatch, samplesBefore, MetricWatches, type BadMetric } from './metric-watches.js'
import { BlameContexts, detectionOf } from './detection.js'
import { logTimeBehindMaxMs } from './limits.js'
import { withoutReplacedReleases } from './replaced-releases.js'

const checkEveryMs = 1000
/** Delay before retrying when no change could be blamed. More samples may be in by then. */
const retryMs = 5000
/** Activation times are remembered for this many changes. Older ones fall back to log time. */
const tookEffectMax = 200
/** Rates are computed over a window, so a metric can still go bad this long after its cause is gone. */
const aftermathMs = 30_000
/** How far back samples are read from the start of an alert, as its baseline. */
const pastMs = 30 * 60 * 1000

/** Both fields are empty for the acknowledgement of a key. */
interface Topic {
  readonly changeId: string
  readonly signal: string
}

interface ResponderOptions extends DetectorOptions {
  readonly signals: Pick<MetricsPort, 'list' | 'samplesOf' | 'onSample' | 'roundsOf' | 'readerOf'>
}

interface Situation {
  readonly changes: readonly LiveChange[]
  readonly contexts: BlameContexts
}

export class Responder implements ResponsePort {
  readonly #options: ResponderOptions
  readonly #service: OwnService
  readonly #pending: PendingStatements<Topic>
  readonly #watches: MetricWatches
  readonly #canaries: CanaryWatch
  /** When each change was applied here, in the clock of the samples. */
  readonly #tookEffect = new Map<string, number>()
  /** Changes that can no longer be rolled back, because their paths were written since. */
  readonly #closed = new Set<string>()
  /** For each metric, the time before which it is not reported again. */
  readonly #quietUntil = new Map<string, number>()
  /** Keyed by metric name. */
  readonly #findings = new Map<string, MetricFinding>()
  #goodMetrics: ReadonlySet<string> = new Set()
  #signedCount = 0
  #rolledBackAt = Number.NEGATIVE_INFINITY
  /** The latest ends of temporary changes, with the metrics that their rules watch. */
  readonly #ends: { readonly at: number; readonly watch: readonly string[] }[] = []
  readonly #subscriptions: Subscription[] = []
  #liveAttempts: Steps<ReturnType<Machine['reads']['live']>> | null = null
  #cancelRetry: () => void = () => undefined
  #cancel: () => void = () => undefined

  constructor(options: ResponderOptions) {
    const { signals } = options
    this.#options = options
    this.#service = new OwnService(options, features.automaticRollback)
    this.#watches = new MetricWatches(signals)
    this.#canaries = new CanaryWatch(signals)
    this.#pending = new PendingStatements(options)
  }

  start(): void {
    const { signals, node } = this.#options
    this.#subscriptions.push(
      signals.onSample((taken) => {
        this.#watches.take(taken)
      }),
      node.onApplied(({ events }) => {
        for (const event of events) this.#applied(event)
      }),
    )
    this.#cancel = inRounds(this.#options.clock, checkEveryMs, () => {
      this.#check()
    })
  }

  stop(): void {
    this.#cancel()
    this.#cancelRetry()
    for (const subscription of this.#subscriptions.splice(0)) subscription.close()
  }

  facts(): ResponseFacts {
    const { mode } = this.#options
    const comparisons = this.#canaries.facts()
    return { mode, bad: [...this.#findings.values()], comparisons, signed: this.#signedCount }
  }

  /** True if the metric had data at the latest check, and was bad neither in total nor for the replicas of a stage. */
  isSignalGood(name: string): boolean {
    return this.#goodMetrics.has(name)
  }

  #check(): void {
    this.#pending.repeat()
    const person = this.#service.person()
    if (person === null || !this.#isAcknowledged(person)) return
    const { clock, machine, signals } = this.#options
    const nowMs = clock.monotonicMs()
    const known = signals.list()
    // Without a metric no change can be blamed.
    const changes = known.length === 0 ? [] : this.#liveChanges()
    if (changes === null) {
      this.#cancelRetry()
      this.#cancelRetry = clock.after(0, () => this.#check())
      return
    }
    const byReplicas = this.#canaries.check(changes, known, clock.wallMs())
    const compared = new Set(byReplicas.map(({ facts }) => facts.name))
    const seen = this.#watches.check(clock.wallMs())
    const all = [...byReplicas, ...seen.bad.filter(({ facts }) => !compared.has(facts.name))]
    const withData = known.filter(({ state }) => state === 'fresh' || state === 'partial')
    const isBad = (name: string): boolean => all.some(({ facts }) => facts.name === name)
    this.#goodMetrics = new Set(withData.map(({ name }) => name).filter((name) => !isBad(name)))
    for (const metric of this.#findings.keys()) {
      if (!all.some(({ facts }) => facts.name === metric)) this.#findings.delete(metric)
    }
    const watched = new Set(changes.flatMap(({ triggers }) => triggers))
    const due = all.filter(
      ({ facts, alert }) =>
        watched.has(facts.name) &&
        nowMs >= (this.#quietUntil.get(facts.name) ?? 0) &&
        !this.#mayRecover(alert),
    )
    if (due.length === 0) return
    const contexts = new BlameContexts(machine.reads, { changes, problems: seen.problems })
    for (const bad of due) this.#respond(person, bad, { changes, contexts })
  }

  /** The key of a node that joined later must be acknowledged before its reports count. */
  #isAcknowledged(person: string): boolean {
    if (!this.#service.isPending()) return true
    const about = { changeId: '', signal: '' }
    if (!this.#pending.isWaiting(about)) {
      this.#pending.send(about, this.#service.acknowledgement(person))
    }
    return false
  }

  #respond(person: string, bad: BadMetric, { changes, contexts }: Situation): void {
    const { machine, signals, mode, log, agreementMs, nodeId: node } = this.#options
    const { facts, alert } = bad
    const { name: signal } = facts
    const samples = samplesBefore(signals, bad, pastMs)
    const isInnocent = (id: string): boolean =>
      this.#canaries.isInnocent(id, signal, alert.since) ||
      this.#isExplainedByEnd(
        bad,
        changes.find(({ changeId }) => changeId === id),
      )
    const culprit = bad.byUnits?.culprit ?? contexts.culpritOf(bad, samples, isInnocent)
    const isNew = this.#findings.get(signal)?.blamed !== culprit.why
    // A change that is only suspected is named once two checks in a row agree on it.
    const named = culprit.changeId ?? (isNew ? null : culprit.suspected)
    const change = changes.find(({ changeId }) => changeId === named)
    const action =
      change &&
      chooseAction({
        isBlamed: culprit.changeId !== null,
        isSignedRule: bad.isSignedRule,
        record: machine.reads.blameRecord(),
        isConflict: this.#closed.has(change.changeId),
        mayFreeze: change.mayFreeze,
      })
    const finding = { signal, why: alert.why, changeId: culprit.changeId, blamed: culprit.why }
    this.#findings.set(signal, { ...finding, since: alert.since, action: action ?? null })
    if (change === undefined || action == null) {
      this.#keepQuiet(signal, retryMs)
      if (isNew)
        log.warn(
          finding,
          'a watched metric is bad and this node cannot act on it; investigate with `countersign signal show`',
        )
      return
    }
    // Repeating a report that still counts would be refused. Wait until it has expired, even if log time lags.
    this.#keepQuiet(signal, agreementMs + logTimeBehindMaxMs)
    if (mode === 'watch') {
      log.warn({ ...finding, action }, 'would blame a change, but response.mode is watch')
      return
    }
    log.warn({ ...finding, action }, 'a change is blamed')
    this.#signedCount += 1
    const { body, evidence } = detectionOf({
      node,
      bad,
      samples,
      changes,
      culprit,
      change,
      action,
    })
    this.#pending.send(
      { changeId: change.changeId, signal },
      this.#service.sign('detect', person, body, [evidence]),
    )
  }

  /** Returns null if more rows have to be read from the disk than fit into this time slice. The next call gets further. */
  #liveChanges(): readonly LiveChange[] | null {
    const { machine, clock } = this.#options
    const attempt = (this.#liveAttempts ??= paced(() => machine.reads.live())).next()
    if (attempt.done !== true) return null
    this.#liveAttempts = null
    const changes = withoutReplacedReleases(attempt.value)
    const nowMs = clock.wallMs()
    const ids = new Set(changes.map(({ changeId }) => changeId))
    for (const id of this.#closed) if (!ids.has(id)) this.#closed.delete(id)
    return changes.map((change) => {
      const seen = this.#tookEffect.get(change.changeId) ?? change.at
      const isOver = change.until !== undefined && nowMs >= change.until
      return {
        ...change,
        // A node that is catching up applies the change late.
        at: Math.min(seen, change.at + logTimeBehindMaxMs),
        triggers: isOver ? [] : change.triggers,
      }
    })
  }

  #applied(event: MachineEvent): void {
    switch (event.kind) {
      case 'activated': {
        const { changeId, mode } = event.activation
        if (mode === 'rollback') this.#undone(changeId)
        else if (mode !== 'freeze') this.#took(changeId)
        break
      }
      case 'detected':
        if (event.node === this.#options.nodeId) {
          this.#pending.accepted({ changeId: event.changeId, signal: event.trigger })
        }
        break
      case 'acknowledged':
        if (event.keyId === this.#options.key.keyId) {
          this.#pending.accepted({ changeId: '', signal: '' })
        }
        break
      case 'refused':
        this.#refused(event)
        break
      default:
    }
  }

  /** An end gives metrics no time to recover, or one person could put off every rollback with short changes. */
  #undone(changeId: string): void {
    const { machine, clock } = this.#options
    const { rollback, watch = [] } = machine.reads.delivered(changeId) ?? {}
    if (rollback?.isEnd !== true) this.#rolledBackAt = clock.wallMs()
    else if (this.#ends.push({ at: clock.wallMs(), watch }) > tookEffectMax) this.#ends.shift()
  }

  /** As after any fresh change, a symptom that begins with an end is not blamed on a change that ran well before it. */
  #isExplainedByEnd({ facts, alert }: BadMetric, change: LiveChange | undefined): boolean {
    const freshSince = alert.since - aftermathMs
    const latest = change?.rollout?.moves.at(-1)?.at ?? change?.at ?? Infinity
    return (
      latest < freshSince &&
      this.#ends.some(
        ({ at, watch }) => at >= freshSince && at <= alert.since && watch.includes(facts.name),
      )
    )
  }

  #took(changeId: string): void {
    this.#tookEffect.set(changeId, this.#options.clock.wallMs())
    const [oldest] = this.#tookEffect.keys()
    if (this.#tookEffect.size > tookEffectMax && oldest !== undefined) {
      this.#tookEffect.delete(oldest)
    }
  }

  /** True while a metric that went bad before or shortly after a rollback still has time to recover. */
  #mayRecover({ since }: MetricAlert): boolean {
    const { clock, agreementMs } = this.#options
    const isAftermath = since <= this.#rolledBackAt + aftermathMs
    return isAftermath && clock.wallMs() < this.#rolledBackAt + agreementMs
  }

  #refused(event: Extract<MachineEvent, { kind: 'refused' }>): void {
    const topic = this.#pending.refused(event)
    if (topic === undefined) return
    const { refusal } = event
    if (refusal.code === 'ROLLBACK_CONFLICT' && !this.#closed.has(topic.changeId)) {
      this.#closed.add(topic.changeId)
      this.#quietUntil.delete(topic.signal)
    }
    // This node sent the same report before a restart. That one still counts, and expires soon.
    if (refusal.code === 'REPLAYED') this.#keepQuiet(topic.signal, logTimeBehindMaxMs)
  }

  #keepQuiet(metric: string, ms: number): void {
    this.#quietUntil.set(metric, this.#options.clock.monotonicMs() + ms)
  }
}
