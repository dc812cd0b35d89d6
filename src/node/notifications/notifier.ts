/**
 * Sends notices to webhooks while this node leads. Notices are derived from the applied state, so nothing is stored for
 * them: a new leader resends those of the last hour, with the same ids.
 */
import type { Logger } from 'pino'
import { causeMessageOf, CountersignError } from '../../base/errors.js'
import type { MachineEvent } from '../../state-machine/index.js'
import type { Clock, NodePort, Random, Subscription, WebhookFacts } from '../ports/index.js'
import { DeliveryRefused, type ConfiguredWebhook, type Webhook } from './webhook.js'
import {
  deliveryTimeoutMs,
  noticeLifeMs,
  noticesWaitingMax,
  retryMsMax,
  retryMsMin,
  touchedMax,
} from './limits.js'
import { noticesIn, type Notice, type NoticeType } from './notices.js'

/** Polling interval. Some notices become due without any entry. */
const scanEveryMs = 5000
/** Delay after an event, so that its immediate consequences are sent with it. */
const gatherMs = 200
const noticesOfOneRead = 16

export interface NotifierOptions {
  readonly node: Pick<NodePort, 'read' | 'onApplied' | 'status'>
  readonly webhooks: readonly ConfiguredWebhook[]
  readonly clock: Clock
  readonly random: Random
  readonly log: Pick<Logger, 'debug' | 'info' | 'warn'>
}

export class Notifier {
  readonly #options: NotifierOptions
  readonly #deliveries: readonly Delivery[]
  #applied: Subscription | null = null
  /** Recently updated changes, oldest first. Followers track them too, because any node may lead next. */
  readonly #touched = new Set<string>()
  #isStopped = false
  #isScanning = false
  #isGathering = false
  #cancel: () => void = () => undefined

  constructor(options: NotifierOptions) {
    this.#options = options
    this.#deliveries = options.webhooks.map(
      ({ webhook, types }) => new Delivery({ ...options, webhook, types }),
    )
  }

  start(): void {
    if (this.#deliveries.length === 0) return
    // Node.js compiles its HTTP client at the first use, which would stall a leader for tens of milliseconds.
    new Headers()
    this.#applied = this.#options.node.onApplied(({ events }) => {
      for (const event of events) {
        if (event.kind === 'stateChanged' || event.kind === 'checked') this.#touch(event.changeId)
      }
      if (this.#isGathering || !events.some(isUrgent)) return
      this.#isGathering = true
      this.#scanAfter(gatherMs)
    })
    this.#scanAfter(gatherMs)
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    this.#applied?.close()
    this.#cancel()
    await Promise.all(this.#deliveries.map((delivery) => delivery.stop()))
  }

  /** In configuration order. */
  facts(): readonly WebhookFacts[] {
    return this.#deliveries.map(({ facts }) => facts)
  }

  #touch(changeId: string): void {
    this.#touched.delete(changeId)
    this.#touched.add(changeId)
    const [oldest] = this.#touched
    if (this.#touched.size > touchedMax && oldest !== undefined) this.#touched.delete(oldest)
  }

  #scanAfter(ms: number): void {
    this.#cancel()
    if (this.#isStopped) return
    this.#cancel = this.#options.clock.after(ms, () => {
      this.#isGathering = false
      if (this.#isScanning) return
      this.#isScanning = true
      void this.#scan().finally(() => {
        this.#isScanning = false
        this.#scanAfter(this.#isGathering ? gatherMs : scanEveryMs)
      })
    })
  }

  async #scan(): Promise<void> {
    const { node, log } = this.#options
    if (node.status().raft.role !== 'leader') {
      for (const delivery of this.#deliveries) delivery.forget()
      return
    }
    try {
      const notices = await this.#newNotices()
      for (const delivery of this.#deliveries) {
        delivery.age()
        for (const notice of notices) delivery.offer(notice)
      }
    } catch (thrown) {
      log.debug(
        { code: CountersignError.from(thrown).code },
        'could not read the events for webhooks',
      )
    }
  }

  /** Builds only a few notices per read. A new leader has hundreds to build, and each reads a whole change. */
  async #newNotices(): Promise<readonly Notice[]> {
    const { node, clock } = this.#options
    const notices: Notice[] = []
    const taken = new Set<string>()
    for (;;) {
      const most = taken.size + noticesOfOneRead
      const isNew = (id: string, type: NoticeType): boolean => {
        if (taken.size === most || taken.has(id)) return false
        if (!this.#deliveries.some((delivery) => delivery.wants(id, type))) return false
        taken.add(id)
        return true
      }
      // The read is linearizable, because a deposed or lagging leader must send nothing.
      const { value } = await node.read('linearizable', (reads) =>
        noticesIn(reads, { nowMs: clock.wallMs(), isNew, touched: this.#touched }),
      )
      notices.push(...value)
      if (taken.size < most || taken.size >= noticesWaitingMax || this.#isStopped) return notices
    }
  }
}

function isUrgent(event: MachineEvent): boolean {
  if (event.kind === 'staged' || event.kind === 'paused') return true
  if (event.kind !== 'activated') return false
  const { mode, node } = event.activation
  return node !== undefined || mode === 'rollback' || mode === 'freeze'
}

interface DeliveryOptions {
  readonly webhook: Webhook
  /** Null means all types. */
  readonly types: ReadonlySet<NoticeType> | null
  readonly clock: Clock
  readonly random: Random
  readonly log: Pick<Logger, 'info' | 'warn'>
}

interface Waiting {
  readonly notice: Notice
  readonly attempts: number
  /** In monotonic time. */
  readonly dueMs: number
}

/** One webhook's queue. It sends one request at a time, so a dead receiver costs one connection. Retries go last. */
export class Delivery {
  readonly #options: DeliveryOptions
  readonly #waiting = new Map<string, Waiting>()
  /** Delivered notices, with the time of their event. */
  readonly #done = new Map<string, number>()
  readonly #counts = { taken: 0, failed: 0, givenUp: 0 }
  #request: AbortController | null = null
  #sending: Promise<void> = Promise.resolve()
  #isStopped = false
  #isFailing = false
  /** True after HTTP 410. The webhook is tried again only after a restart. */
  #isGone = false
  /** Nothing is sent before this monotonic time. */
  #restUntilMs = Number.NEGATIVE_INFINITY
  /** Consecutive answers that signalled overload. */
  #overloadedAnswers = 0
  #cancel: () => void = () => undefined

  constructor(options: DeliveryOptions) {
    this.#options = options
  }

  get facts(): WebhookFacts {
    const { name } = this.#options.webhook
    return { name, waiting: this.#waiting.size, ...this.#counts, isGone: this.#isGone }
  }

  /** Also false while the queue is full. The notice is then offered again later. */
  wants(id: string, type: NoticeType): boolean {
    if (this.#isGone || this.#options.types?.has(type) === false) return false
    const isKnown = this.#waiting.has(id) || this.#done.has(id)
    return !isKnown && this.#waiting.size < noticesWaitingMax
  }

  offer(notice: Notice): void {
    if (this.#isStopped || !this.wants(notice.id, notice.type)) return
    const dueMs = this.#options.clock.monotonicMs()
    this.#waiting.set(notice.id, { notice, attempts: 0, dueMs })
    this.#next()
  }

  age(): void {
    const before = this.#options.clock.wallMs() - noticeLifeMs
    for (const [id, at] of this.#done) if (at < before) this.#done.delete(id)
    for (const { notice } of this.#waiting.values()) {
      if (notice.at >= before) continue
      this.#waiting.delete(notice.id)
      this.#counts.givenUp++
      const { id, type } = notice
      this.#options.log.warn(
        { webhook: this.facts.name, id, type },
        'dropped a webhook notice that was not delivered within an hour',
      )
    }
  }

  /** Clears the queue when another node leads, which will send all notices. */
  forget(): void {
    this.#waiting.clear()
    this.#done.clear()
    this.#cancel()
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    this.forget()
    this.#request?.abort()
    await this.#sending
  }

  #next(): void {
    if (this.#isStopped || this.#request !== null) return
    this.#cancel()
    const { clock } = this.#options
    const nowMs = clock.monotonicMs()
    const all = [...this.#waiting.values()].map((one) => ({
      ...one,
      dueMs: Math.max(one.dueMs, this.#restUntilMs),
    }))
    const [first] = all
      .filter(({ dueMs }) => dueMs <= nowMs)
      .sort((a, b) => a.attempts - b.attempts || a.notice.at - b.notice.at)
    if (first !== undefined) {
      this.#sending = this.#send(first)
    } else if (all.length > 0) {
      const restMs = Math.min(...all.map(({ dueMs }) => dueMs)) - nowMs
      this.#cancel = clock.after(restMs, () => {
        this.#next()
      })
    }
  }

  async #send({ notice, attempts }: Waiting): Promise<void> {
    const { webhook, clock } = this.#options
    const request = new AbortController()
    this.#request = request
    const cancel = clock.after(deliveryTimeoutMs, () => {
      request.abort(new Error(`no answer within ${deliveryTimeoutMs / 1000} s`))
    })
    let problem: unknown = null
    try {
      await webhook.send(notice, clock.wallMs(), request.signal)
    } catch (thrown) {
      problem = thrown
    } finally {
      cancel()
      this.#request = null
    }
    if (this.#isStopped) return
    this.#recordResult(problem)
    // The queue may have been cleared meanwhile.
    if (this.#waiting.has(notice.id)) {
      if (problem === null) {
        this.#waiting.delete(notice.id)
        this.#done.set(notice.id, notice.at)
      } else {
        const dueMs = clock.monotonicMs() + this.#restAfter(attempts)
        this.#waiting.set(notice.id, { notice, attempts: attempts + 1, dueMs })
      }
    }
    this.#next()
  }

  #restAfter(attempts: number): number {
    const ceiling = Math.min(retryMsMax, retryMsMin * 2 ** Math.min(attempts, 20))
    return ceiling / 2 + (this.#options.random.next() * ceiling) / 2
  }

  #recordResult(problem: unknown): void {
    if (problem === null) this.#counts.taken++
    else this.#counts.failed++
    if (problem instanceof DeliveryRefused && problem.isGone) {
      this.#end()
      return
    }
    this.#rest(problem)
    this.#logState(problem === null ? null : causeMessageOf(problem))
  }

  #end(): void {
    this.#isGone = true
    this.#waiting.clear()
    this.#options.log.warn(
      { webhook: this.facts.name },
      'a webhook answered HTTP 410 and gets no more notices: remove it from `webhooks`, or restart this node to try again',
    )
  }

  /** Pauses all notices to an overloaded receiver, for its Retry-After or with exponential backoff. */
  #rest(problem: unknown): void {
    if (!(problem instanceof DeliveryRefused && problem.isOverloaded)) {
      this.#overloadedAnswers = 0
      return
    }
    const restMs = problem.waitMs ?? this.#restAfter(this.#overloadedAnswers)
    this.#overloadedAnswers += 1
    this.#restUntilMs = this.#options.clock.monotonicMs() + Math.min(restMs, noticeLifeMs)
  }

  /** Logs once when delivery starts to fail, and once when it recovers. */
  #logState(why: string | null): void {
    const isFailing = why !== null
    if (isFailing === this.#isFailing) return
    this.#isFailing = isFailing
    const { log, webhook } = this.#options
    if (isFailing) log.warn({ webhook: webhook.name, why }, 'webhook delivery is failing')
    else log.info({ webhook: webhook.name }, 'webhook delivery works again')
  }
}
