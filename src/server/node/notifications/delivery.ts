import type { Logger } from 'pino'
import { doubledDelayMs, jitteredMs } from '../../../base/doubled-delay.js'
import { causeMessageOf } from '../../../base/errors.js'
import { minOf } from '../../../base/lists.js'
import type { Clock, Random, WebhookFacts } from '../ports/index.js'
import { markOf, type DeliveredMarks } from './delivered.js'
import {
  commentNotificationsMax,
  commentWindowMs,
  deliveryTimeoutMs,
  notificationLifeMs,
  notificationsWaitingMax,
  retryMsMax,
  retryMsMin,
} from './limits.js'
import type { Notification, NotificationType } from './notification.js'
import { DeliveryRefused } from './webhook.js'
import type { ConfiguredWebhook } from './configured-webhooks.js'

interface DeliveryOptions extends ConfiguredWebhook {
  readonly marks: DeliveredMarks
  readonly leads: () => boolean
  readonly clock: Clock
  readonly random: Random
  readonly log: Pick<Logger, 'info' | 'warn'>
}

interface Waiting {
  readonly notice: Notification
  readonly attempts: number
  /** In monotonic time. */
  readonly dueMs: number
}

/** One webhook's queue. It sends one request at a time, so a dead receiver costs one connection. Retries go last. */
export class NotificationDelivery {
  readonly #options: DeliveryOptions
  readonly #waiting = new Map<string, Waiting>()
  /** How many comments of each person were queued, by the start of their window. */
  readonly #comments = new Map<number, Map<string, number>>()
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

  /** Also false while the queue is full. The notification is then offered again later. */
  wants(id: string, type: NotificationType): boolean {
    if (this.#isGone || this.#options.types?.has(type) === false) return false
    if (this.#waiting.has(id) || this.#waiting.size >= notificationsWaitingMax) return false
    return !this.#options.marks.has(this.#markOf(id))
  }

  offer(notice: Notification): void {
    if (this.#isStopped || !this.wants(notice.id, notice.type)) return
    const { channel, marks, clock } = this.#options
    const isForChannel = channel === null || notice.change?.channels.includes(channel) === true
    if (!isForChannel || !this.#takeShare(notice)) {
      marks.skipped(this.#markOf(notice.id), notice.at)
      return
    }
    const dueMs = clock.monotonicMs()
    this.#waiting.set(notice.id, { notice, attempts: 0, dueMs })
    this.#next()
  }

  age(): void {
    const before = this.#options.clock.wallMs() - notificationLifeMs
    for (const start of this.#comments.keys()) {
      if (start + commentWindowMs < before) this.#comments.delete(start)
    }
    for (const { notice } of this.#waiting.values()) {
      if (notice.at >= before) continue
      this.#waiting.delete(notice.id)
      this.#counts.givenUp++
      const { id, type } = notice
      this.#options.log.warn(
        { webhook: this.facts.name, id, type },
        'dropped a webhook notification that was not delivered within an hour',
      )
    }
  }

  /** Clears the queue when another node leads, which will send these notices. */
  forget(): void {
    this.#waiting.clear()
    this.#cancel()
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    this.forget()
    this.#request?.abort()
    await this.#sending
  }

  /** Resolves when the current request has ended. */
  settled(): Promise<void> {
    return this.#sending
  }

  #markOf(id: string): string {
    return markOf(this.#options.identity, id)
  }

  /** Returns false if the writer of a comment has used up their share of this webhook. */
  #takeShare({ commenter, at }: Notification): boolean {
    if (commenter === undefined) return true
    const start = at - (at % commentWindowMs)
    const counts = this.#comments.get(start) ?? new Map<string, number>()
    const count = (counts.get(commenter) ?? 0) + 1
    this.#comments.set(start, counts.set(commenter, count))
    return count <= commentNotificationsMax
  }

  #next(): void {
    if (this.#isStopped || this.#request !== null) return
    this.#cancel()
    const { clock, leads, marks } = this.#options
    if (!leads()) this.forget()
    const nowMs = clock.monotonicMs()
    const all = [...this.#waiting.values()].map((one) => ({
      ...one,
      dueMs: Math.max(one.dueMs, this.#restUntilMs),
    }))
    const [first] = all
      .filter(({ dueMs }) => dueMs <= nowMs)
      .sort((a, b) => a.attempts - b.attempts || a.notice.at - b.notice.at)
    if (first !== undefined && marks.has(this.#markOf(first.notice.id))) {
      // The previous leader has delivered it meanwhile.
      this.#waiting.delete(first.notice.id)
      this.#next()
    } else if (first !== undefined) {
      this.#sending = this.#send(first)
    } else if (all.length > 0) {
      const restMs = minOf(all.map(({ dueMs }) => dueMs)) - nowMs
      this.#cancel = clock.after(restMs, () => {
        this.#next()
      })
    }
  }

  async #send({ notice, attempts }: Waiting): Promise<void> {
    const { webhook, bodyOf, marks, clock } = this.#options
    const request = new AbortController()
    this.#request = request
    const cancel = clock.after(deliveryTimeoutMs, () => {
      request.abort(new Error(`no answer within ${deliveryTimeoutMs / 1000} s`))
    })
    let problem: unknown = null
    try {
      await webhook.send({ id: notice.id, body: bodyOf(notice) }, clock.wallMs(), request.signal)
    } catch (thrown) {
      problem = thrown
    } finally {
      cancel()
      this.#request = null
    }
    if (problem === null) marks.delivered(this.#markOf(notice.id), notice.at)
    if (this.#isStopped) return
    this.#recordResult(problem)
    // The queue may have been cleared meanwhile.
    if (this.#waiting.has(notice.id)) {
      if (problem === null) {
        this.#waiting.delete(notice.id)
      } else {
        const dueMs = clock.monotonicMs() + this.#restAfter(attempts)
        this.#waiting.set(notice.id, { notice, attempts: attempts + 1, dueMs })
      }
    }
    this.#next()
  }

  #restAfter(attempts: number): number {
    const ms = doubledDelayMs({ minMs: retryMsMin, maxMs: retryMsMax }, attempts)
    return jitteredMs(ms, this.#options.random.next())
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
      'a webhook answered HTTP 410 and gets no more notifications: remove it from `webhooks`, or restart this node to try again',
    )
  }

  /** Pauses all notifications to an overloaded receiver, for its Retry-After or with exponential backoff. */
  #rest(problem: unknown): void {
    if (!(problem instanceof DeliveryRefused && problem.isOverloaded)) {
      this.#overloadedAnswers = 0
      return
    }
    const restMs = problem.waitMs ?? this.#restAfter(this.#overloadedAnswers)
    this.#overloadedAnswers += 1
    this.#restUntilMs = this.#options.clock.monotonicMs() + Math.min(restMs, notificationLifeMs)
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
