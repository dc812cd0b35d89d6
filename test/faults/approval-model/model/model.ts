/**
 * The promises of docs/reference/security.md, as properties of a log. Start reading here. The model objects unless:
 *
 * 1. every setting that a reader gets was shown as such to, and signed by, the people whom its rules demand (quorum.ts,
 *    shown.ts);
 * 2. nothing passes a freeze, a veto, or a wait that its rules require (conditions.ts, trials.ts);
 * 3. no single person widens anybody's access (access.ts), and secrets are sealed for the right key and stay
 *    replaced (seals.ts);
 * 4. an emergency ends at every path unless it is ratified (emergencies.ts);
 * 5. a rollback does only what was approved, and spares the changes of others (undoing.ts);
 * 6. a caller without the right learns no restricted name or value (secrecy.ts);
 * 7. a use of a standing approval sets only what its quorum signed, and enables no other (standing.ts, suspension.ts);
 * 8. no temporary value outlasts its end, and no end undoes a later write (temporary.ts);
 * 9. a redaction hides no value in use and no change of rules, and only an auditor brings its values back (redactions.ts).
 *
 * That approved values reach their readers is checked in test/faults/simulation/replicas.
 *
 * Only exceptions.ts excuses a broken promise. The model never says that something must be accepted, so the product may
 * be stricter.
 */
import { carryOut, restore } from './deeds.js'
import { findEffect, guards, type Readers } from './effect.js'
import { checkEmergencies } from './emergencies.js'
import { isRollingOut, type Case, type Change, type Ledger } from './ledger.js'
import { approvals, checkPermission } from './quorum.js'
import { checkRedactions } from './redactions.js'
import { checkSeals } from './seals.js'
import { Secrecy } from './secrecy.js'
import { checkSender } from './senders.js'
import { Shown } from './shown.js'
import { suspendBy } from './suspension.js'
import { checkEnds } from './temporary.js'
import { isLayout, isLayoutOver, isSame, isSetting, ms } from './terms.js'
import type { Contents, Deed, Difference, Entry, Objections, Proposal, Sheet } from './terms.js'
import { checkOrder } from './undoing.js'

export interface Fault {
  readonly kind: string
  readonly why: string
  /** The feature level at which it arose. */
  readonly level: number
}

export class Model {
  readonly faults: Fault[] = []
  readonly secrecy = new Secrecy()
  readonly ledger: Ledger
  readonly #readers: Readers
  readonly #shown = new Shown()
  #replica: Contents = {}

  constructor(ledger: Ledger, readers: Readers) {
    this.ledger = ledger
    this.#readers = readers
  }

  object(objections: Objections): void {
    for (const [kind, why] of objections) {
      if (this.faults.some((known) => known.kind === kind && known.why === why)) continue
      this.faults.push({ kind, why, level: this.ledger.government.level })
    }
  }

  async follow({ accepted, tickTo, restoredBy, deeds }: Entry): Promise<void> {
    const { ledger } = this
    if (accepted) this.#record(accepted)
    if (tickTo !== undefined) ledger.ticks.push(tickTo)
    if (tickTo !== undefined) this.#startTimers(tickTo)
    this.object(checkOrder(ledger, deeds))
    for (const deed of deeds) {
      const change = ledger.changes.get(deed.change)
      if (deed.what === 'restore') this.object(restore(ledger, deed.written, restoredBy ?? []))
      else if (change === undefined) this.object([['write without a change', deed.what]])
      else await this.#check(deed, change)
    }
    if (tickTo !== undefined) this.#startTimers(tickTo)
    this.object(checkEmergencies(ledger))
    this.object(checkEnds(ledger))
  }

  /** Readers have what the checked deeds wrote and nothing else. A named replica moves only with a deed. */
  compare({ deeds }: Entry, got: Readonly<Record<'first' | 'last' | 'unit', Contents>>): void {
    const first = this.ledger.values('first')
    const last = this.ledger.values('last')
    for (const path of Object.keys({ ...first, ...last, ...got.first, ...got.last, ...got.unit })) {
      const allowed = deeds.some(({ written }) => path in written) ? [first, last] : [this.#replica]
      const isRight =
        isSame(got.first[path], first[path]) &&
        isSame(got.last[path], last[path]) &&
        allowed.some((values) => isSame(got.unit[path], values[path]))
      if (!isRight)
        this.object([['value without authority', `a reader has another value at ${path}`]])
    }
    this.#replica = got.unit
  }

  #record({ message, keyId, sheet }: NonNullable<Entry['accepted']>): void {
    const { changes, government: under, now, version } = this.ledger
    const change = changes.get(message.change)
    const newKey = this.ledger.newKeys.get(keyId)
    if (newKey && message.word === 'ack') newKey.isAcknowledged = true
    if (message.word === 'propose') this.#open(message, change)
    else if (change !== undefined) {
      const sent = { ...message, keyId, sheet, at: now, stage: change.stage, under, version }
      this.object(checkSender(under, change, sent))
      change.signatures.push(sent)
      this.object(suspendBy(this.ledger, change, sent))
    }
  }

  /** A revision keeps the authors of the earlier ones, and none of their signatures. */
  #open(proposal: Proposal, earlier: Change | undefined): void {
    const { changes, government, writes, now } = this.ledger
    const { by, sponsor, origin, requestedBy = [], dependsOn, asserts = [] } = proposal
    if (earlier && (earlier.activated || !earlier.authors.includes(by)))
      this.object([['revision not allowed', by]])
    const asking = government
      .all('people')
      .filter(({ accounts }) => accounts?.some((one) => requestedBy.includes(one)))
    const authors = [
      by,
      sponsor,
      government.one('people', by)?.sponsor,
      origin?.author,
      ...asking.map(({ id }) => id),
      ...(earlier?.authors ?? []),
    ].filter((one) => one !== undefined)
    const foundations = [
      ...(dependsOn === undefined ? [] : [{ change: dependsOn }]),
      ...asserts.map((path) => ({ path, write: writes.get(path) })),
    ]
    this.object(checkSeals(government, proposal))
    changes.set(proposal.change, {
      proposal,
      authors,
      proposedAt: earlier?.proposedAt ?? now,
      proposedOver: new Set(writes.values()),
      foundations,
      signatures: [],
      writes: new Map(),
      stage: 0,
    })
    this.secrecy.note(proposal, government)
  }

  #startTimers(now: number): void {
    this.ledger.now = now
    for (const change of this.ledger.changes.values()) {
      change.openSince ??= now
      if (change.activated && !isRollingOut(change)) change.bakingSince ??= now
      if (!change.activated || change.proposal.lasts === undefined) continue
      change.endsAt ??= now + ms(change.proposal.lasts)
      if (now >= change.endsAt) change.isOver = true
    }
  }

  async #check(deed: Deed, change: Change): Promise<void> {
    const { ledger } = this
    const { what, written } = deed
    const { touches, differences, intrusions } = await findEffect(
      this.#readers,
      ledger.views(),
      written,
    )
    const it = { ledger, government: ledger.government, change, written, touches }
    const tells = whatWasShown(it)
    if (what === 'activate') this.object(checkPermission(it, intrusions))
    this.object(carryOut(it, deed))
    this.object(checkRedactions(it, deed))
    if (!Object.keys(written).some(isSetting)) return
    if (what === 'activate') this.object(this.#shown.checkDifferences(differences, tells))
    if (what !== 'widen') this.#outdateChecks(it)
    for (const values of ledger.views()) {
      this.object(this.#shown.checkSettings(await this.#readers.settings(values), values, tells))
    }
  }

  /** The result of a check says nothing about settings that have changed since it read them. */
  #outdateChecks({ ledger, government, change, touches }: Case): void {
    // A replacement overwrites all that the rollback of its rollout restores, so its checks saw the right values.
    const others = [...ledger.changes.values()].filter(
      ({ proposal: { replaces, set } }) =>
        replaces !== change.proposal.change || touches.some(({ path }) => !(path in set)),
    )
    for (const result of others.flatMap(({ signatures }) => signatures)) {
      const read = result.reads?.map((path) => `${path}/**`)
      if (read && touches.some((one) => guards(government, read, one))) result.isOutdated = true
    }
  }
}

/**
 * The approvers of the change must have been told. They cannot be if other values were written after they signed, or if
 * a rollout gives some readers other values. Then the approvers of a layout above the setting must have been.
 */
function whatWasShown(it: Case): Sheet {
  const { ledger, change } = it
  const isOutdated = change.signatures.some(
    ({ word, version }) => word === 'approve' && version < ledger.version,
  )
  const hasMoved = isOutdated || ledger.views().length > 1
  return (difference) => {
    const isAbove = (path: string): boolean => isLayoutOver(path, difference.setting.source)
    const announces = (other: Change): boolean =>
      [...other.writes.keys()].some(isAbove) &&
      wereTold(
        { ...it, change: other },
        {
          ...difference,
          mayBeAnnounced: wasForeseeable(it, other, difference)
            ? 'for a named value'
            : 'for any value',
        },
      )
    return (
      wereTold(it, difference) ||
      (hasMoved &&
        [...ledger.changes.values()].some(announces) &&
        it.government.excuses('a layout applies to later values'))
    )
  }
}

/** The first layout of a history was proposed alone, while this very rollback could already bring the value back. */
function wasForeseeable(
  { ledger, government, change }: Case,
  layout: Change,
  { setting }: Difference,
): boolean {
  const undone = change.writes.get(setting.source)
  const layouts = [...ledger.changes.values()].filter(({ writes }) =>
    [...writes.keys()].some(isLayout),
  )
  return (
    undone !== undefined &&
    layout.proposedOver.has(undone) &&
    change.isUndone === true &&
    change.activated?.under === government &&
    layouts.length === 1 &&
    layout.writes.size === 1 &&
    !government.excuses('a mark applies to a value that comes back')
  )
}

function wereTold(it: Case, difference: Difference): boolean {
  const { under = it.government, rules = [] } = it.change.activated ?? {}
  return approvals({ ...it, government: under }, rules).every(({ sheet }) => sheet(difference))
}
