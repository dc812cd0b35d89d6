/**
 * Sends notices to webhooks while this node leads. Notifications are derived from the applied state, so they need no
 * outbox: a new leader sends those of the last hour that no node knows to be delivered, with the same ids.
 */
import type { Logger } from 'pino'
import { trialName } from '../../../core/approval/index.js'
import { CountersignError } from '../../../base/errors.js'
import { pushAll } from '../../../base/lists.js'
import type { TimeSlices } from '../../../base/time-slices.js'
import type { Adoption } from '../../../domain/rollouts/index.js'
import type { OngoingIncident } from '../../../domain/queries/index.js'
import type { MachineEvent } from '../../../core/state-machine/index.js'
import type {
  Clock,
  NodePort,
  PeerNotices,
  Random,
  Subscription,
  WebhookFacts,
} from '../ports/index.js'
import type { NotificationSources } from './change-facts.js'
import type { ConfiguredWebhook } from './configured-webhooks.js'
import { DeliveredMarks, type Marks } from './delivered.js'
import { NotificationDelivery } from './delivery.js'
import { Conversations } from './events/conversation.js'
import { overdueChanges, untoldOf } from './events/replicas.js'
import {
  expiryNoticeMsMax,
  notificationsWaitingMax,
  touchedMax,
  unwellPatienceMs,
} from './limits.js'
import type { NodeContact, Notification, NotificationType } from './notification.js'
import { notificationsIn } from './notifications.js'
import { TrialWaits } from './trial-waits.js'

/** Polling interval. Some notices become due without any entry. */
const scanEveryMs = 5000
/** Delay after an event, so that its immediate consequences are sent with it. */
const gatherMs = 200
/** Polling interval while a notification waits for a trial. */
const waitingScanEveryMs = 1000
const changesOfOneRead = 16

export interface NotifierOptions {
  readonly node: Pick<NodePort, 'read' | 'onApplied' | 'status'>
  readonly webhooks: readonly ConfiguredWebhook[]
  readonly peers: PeerNotices
  /** Keeps the marks of delivered notices over a restart. */
  readonly disk: { readonly saved: Marks; save(marks: Marks): Promise<void> }
  readonly sources: NotificationSources
  /** Returns what everybody may know of the replicas of a change. */
  readonly adoption: (changeId: string) => Promise<Adoption | undefined>
  readonly incidents: {
    readonly ongoing: readonly OngoingIncident[]
    unwellForMs(changeId: string): number
  }
  readonly contact: () => NodeContact
  readonly isBeingTried: (changeId: string) => boolean
  readonly timeSlices: TimeSlices
  readonly clock: Clock
  readonly random: Random
  readonly log: Pick<Logger, 'debug' | 'info' | 'warn'>
}

/** What one scan looks at, besides the newest changes. */
interface Due {
  readonly nowMs: number
  readonly changeIds: readonly string[]
  readonly unwell: readonly OngoingIncident[]
  readonly adoptions: ReadonlyMap<string, Adoption | undefined>
}

export class Notifier {
  readonly #options: NotifierOptions
  readonly #deliveries: readonly NotificationDelivery[]
  readonly #marks: DeliveredMarks
  readonly #conversations = new Conversations()
  readonly #trialWaits: TrialWaits
  /** Where the round through the unfinished changes continues. */
  #waitingAfter = 0
  #applied: Subscription | null = null
  /** Recently updated changes, oldest first. Followers track them too, because any node may lead next. */
  readonly #touched = new Set<string>()
  #saving: Promise<void> | null = null
  #isStopped = false
  #isScanning = false
  #isGathering = false
  #cancel: () => void = () => undefined

  constructor(options: NotifierOptions) {
    this.#options = options
    const marks = new DeliveredMarks(options.peers, options.clock, options.disk.saved)
    const leads = (): boolean => options.node.status().raft.role === 'leader'
    this.#marks = marks
    this.#trialWaits = new TrialWaits(options.clock, options.isBeingTried)
    this.#deliveries = options.webhooks.map(
      (webhook) => new NotificationDelivery({ ...options, ...webhook, marks, leads }),
    )
  }

  start(): void {
    if (this.#deliveries.length === 0) return
    this.#marks.listen(() => Promise.all(this.#deliveries.map((delivery) => delivery.settled())))
    this.#applied = this.#options.node.onApplied(({ events }) => {
      for (const event of events) {
        if (isOfChange(event)) this.#touch(event.changeId)
        if (event.kind === 'proposed') this.#trialWaits.proposed(event.changeId)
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
    await this.#saving
    await this.#save()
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
      void this.#scan().then((restMs) => {
        this.#isScanning = false
        this.#scanAfter(this.#isGathering ? gatherMs : restMs)
      })
    })
  }

  async #save(): Promise<void> {
    const { disk, log } = this.#options
    const marks = this.#marks.takeUnsaved()
    if (marks === null) return
    await disk.save(marks).catch((thrown: unknown) => {
      const { code, message } = CountersignError.from(thrown)
      log.warn({ code, reason: message }, 'cannot save which notifications were delivered')
    })
  }

  /** Returns the time until the next scan. */
  async #scan(): Promise<number> {
    const { node, log } = this.#options
    // A slow disk must not delay notices.
    this.#saving ??= this.#save().finally(() => (this.#saving = null))
    const { role, term } = node.status().raft
    const isInformed = this.#marks.refresh(role === 'leader' ? term : null)
    if (role !== 'leader' || !isInformed) {
      for (const delivery of this.#deliveries) delivery.forget()
      return role === 'leader' ? gatherMs : scanEveryMs
    }
    try {
      const notifications = await this.#newNotifications(await this.#due())
      for (const delivery of this.#deliveries) {
        delivery.age()
        for (const notification of notifications) delivery.offer(notification)
      }
    } catch (thrown) {
      log.debug(
        { code: CountersignError.from(thrown).code },
        'could not read the events for webhooks',
      )
    }
    return this.#trialWaits.takePostponed() ? waitingScanEveryMs : scanEveryMs
  }

  /** Goes round all unfinished changes, a few in each scan, so that the oldest get their reminders too. */
  async #due(): Promise<Due> {
    const { node, clock, adoption, incidents } = this.#options
    const touched = [...this.#touched]
    const nowMs = clock.wallMs()
    const lasting = incidents.ongoing.filter(
      ({ changeId }) => incidents.unwellForMs(changeId) >= unwellPatienceMs,
    )
    const { value } = await node.read('linearizable', (reads) => ({
      ...reads.waiting({ limit: changesOfOneRead, after: this.#waitingAfter }),
      overdue: overdueChanges(reads, nowMs),
      unwell: untoldOf(lasting, { reads, nowMs, isNew: (id, type) => this.#isWanted(id, type) }),
    }))
    this.#waitingAfter = value.next ?? 0
    const nearDeadline = value.changes
      .filter(({ deadline = Infinity }) => deadline - nowMs <= expiryNoticeMsMax)
      .map(({ changeId }) => changeId)
    const adoptions = new Map<string, Adoption | undefined>()
    const { overdue, unwell } = value
    for (const changeId of new Set([...overdue, ...unwell.map((one) => one.changeId)])) {
      adoptions.set(changeId, await adoption(changeId))
    }
    return { nowMs, changeIds: [...touched, ...nearDeadline], adoptions, unwell }
  }

  #isWanted(id: string, type: NotificationType): boolean {
    return this.#deliveries.some((delivery) => delivery.wants(id, type))
  }

  /** Reads only a few whole changes at once, because a new leader may have hundreds of notifications to build. */
  async #newNotifications({
    nowMs,
    changeIds,
    adoptions,
    unwell,
  }: Due): Promise<readonly Notification[]> {
    const { node, sources, timeSlices } = this.#options
    const notifications: Notification[] = []
    const taken = new Set<string>()
    const fixed = {
      sources,
      nowMs,
      adoptions,
      unwell,
      contact: this.#options.contact(),
      others: new Set(changeIds),
      conversations: this.#conversations,
      awaitsTrial: (changeId: string) => this.#trialWaits.holds(changeId),
    }
    let read = 0
    for (;;) {
      const most = read + changesOfOneRead
      const mayRead = (): boolean => read < most && ++read > 0
      const isNew = (id: string, type: NotificationType): boolean => {
        if (read === most || taken.has(id)) return false
        if (!this.#isWanted(id, type)) return false
        taken.add(id)
        return mayRead()
      }
      // The read is linearizable, because a deposed or lagging leader must send nothing.
      const { value: steps } = await node.read('linearizable', (reads) =>
        notificationsIn({ ...fixed, reads, isNew, mayRead }),
      )
      pushAll(notifications, await timeSlices.run(steps))
      if (read < most || read >= notificationsWaitingMax || this.#isStopped) {
        return notifications.sort((a, b) => a.at - b.at)
      }
    }
  }
}

const changeEvents = [
  'stateChanged',
  'checked',
  'proposed',
  'decided',
  'commented',
  'ended',
] as const

function isOfChange(
  event: MachineEvent,
): event is Extract<MachineEvent, { readonly kind: (typeof changeEvents)[number] }> {
  return changeEvents.some((kind) => kind === event.kind)
}

function isUrgent(event: MachineEvent): boolean {
  if (event.kind === 'staged' || event.kind === 'paused') return true
  if (event.kind === 'ended' || event.kind === 'suspended') return true
  if (event.kind === 'checked') return event.name === trialName && event.outcome === 'fail'
  if (event.kind !== 'activated') return false
  const { mode, node, standing } = event.activation
  return (node ?? standing) !== undefined || mode === 'rollback' || mode === 'freeze'
}
