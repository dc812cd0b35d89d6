/** Decides which reports a node or an edge believes (docs/reference/unit-reports.md). */
import {
  decodePlainReport,
  decodeReport,
  documentIn,
  isWithin,
  limits,
  serviceScopeOf,
  type Id,
  type PersonKey,
  type PlainReport,
  type Reader,
  type ReportBody,
  type ReplicaReport,
} from '../../../../core/approval/index.js'
import type { ErrorCode } from '../../../../base/error-table.js'
import { CountersignError } from '../../../../base/errors.js'
import { unlessRefused, failure } from '../../../../base/failures.js'
import { shortId } from '../../../../base/short-id.js'
import {
  reportClockSkewMsMax,
  type Taken,
  type Turn,
  type TurnQuestion,
} from '../../../../domain/rollouts/index.js'
import type { PresentState } from '../../../node/ports/index.js'
import {
  decodePersonKey,
  verifyEnvelope,
  type Envelope,
  type Json,
} from '../../../../core/signing/index.js'
import {
  activeKeyOf,
  isActivePerson,
  isTrialKeyAt,
  RateLimit,
  refusedBecause,
  type ReaderIdentity,
} from '../../access/index.js'
import {
  edgeReplicasPerSecond,
  nodeReplicasPerSecond,
  reportCostReplicas,
  revisionsAheadMax,
} from '../limits.js'
import type { ReportRelay } from './relay.js'

/** Where verified reports go. */
export interface ReportSink {
  signed(body: ReportBody, envelope: Envelope, through: string | null): Promise<Taken> | Taken
  missed(signer: Id): void
}

export interface IntakeOptions {
  readonly present: PresentState
  readonly clock: { wallMs(): number }
  /** The time by which the rate limit refills. Default: the monotonic clock. */
  readonly steadyMs?: () => number
  readonly relay: ReportRelay
  /** Set on a node. An edge gives signed reports to its relay too, and takes plain ones from its machine without a token. */
  readonly node?: ReportSink
  /** A node answers by its own list of replicas, and an edge asks upstream. */
  readonly turn: (question: TurnQuestion) => Promise<Turn>
}

export interface PlainSender {
  readonly reader: ReaderIdentity
  /** True for a process on this machine. */
  readonly isLocal: boolean
}

export class ReportIntake {
  /** Refused reports since the start, by code. */
  readonly refused = new Map<ErrorCode, number>()
  readonly #options: IntakeOptions
  readonly #sink: ReportSink
  readonly #rate: RateLimit
  /** Read again only when a report exceeds it, because reports are frequent. */
  #revisionMax = revisionsAheadMax

  constructor(options: IntakeOptions) {
    const perSecond = options.node === undefined ? edgeReplicasPerSecond : nodeReplicasPerSecond
    this.#options = options
    this.#sink = options.node ?? options.relay
    this.#rate = new RateLimit({ burst: 3 * perSecond, perSecond }, options.steadyMs)
  }

  /** `through` is the node that passed the report on. */
  signed(envelope: Envelope, through: string | null = null): Promise<void> {
    return this.#counted(async () => {
      const key = activeKeyOf(this.#options.present, envelope.keyId)
      if (isTrialKeyAt(this.#options.present, key)) throw trialKeyRefused()
      this.#admit(key.person, this.#sink)
      const body = this.#verified(envelope, key)
      const units = this.#readable(body, key)
      const taken = await this.#sink.signed({ ...body, units }, envelope, through)
      // Anybody who has seen a report can send it again, so that costs its signer nothing.
      if (taken === 'taken' || taken === 'full') this.#charge(key.person, body)
      return taken
    })
  }

  plain(given: Json | PlainReport, { reader, isLocal }: PlainSender): Promise<void> {
    return this.#counted(() => {
      const { relay, node } = this.#options
      const { person } = reader
      const problem = reader.notCounted()
      if (problem !== null) throw refusedBecause(problem)
      if (reader.hasTrialKey) throw trialKeyRefused()
      if (person === null && (node !== undefined || !isLocal)) throw tokenNeeded()
      this.#admit(person ?? '', relay)
      const { report } = unlessRefused(decodePlainReport(given))
      this.#charge(person ?? '', report)
      this.#requireReadable(report.units, person)
      this.#requireRevisions(report.units)
      return relay.plain(report, person)
    })
  }

  /** The answer shows that something has changed under the replica's prefixes, so the caller must be their reader. */
  turn(question: TurnQuestion, { person, hasTrialKey }: ReaderIdentity): Promise<Turn> {
    if (hasTrialKey) throw trialKeyRefused()
    const { present, relay, turn } = this.#options
    const { mayWatch } = present.filterFor(person)
    const path = question.reads.find((prefix) => !mayWatch(prefix))
    if (path === undefined) return turn(relay.asReported(question, person))
    if (person === null) throw tokenNeeded()
    throw new CountersignError('NOT_A_READER', `${person} is not allowed to read ${path}.`, {
      details: { path },
    })
  }

  /** Notes a named reader that was served. Returns the function to call when the read is over. */
  reading(reader: Reader, prefix: string, { person, hasTrialKey }: ReaderIdentity): () => void {
    if (hasTrialKey) return () => undefined
    return this.#options.relay.readers.reading(reader, prefix, person)
  }

  async #counted(take: () => Promise<Taken> | Taken): Promise<void> {
    try {
      const taken = await take()
      if (taken !== 'taken' && taken !== 'repeated') throw this.#refusalOf(taken)
    } catch (thrown) {
      const { code } = CountersignError.from(thrown)
      this.refused.set(code, (this.refused.get(code) ?? 0) + 1)
      throw thrown
    }
  }

  #admit(person: Id, sink: Pick<ReportSink, 'missed'>): void {
    // The size is not known yet, and an allowance cannot be overdrawn, so there must be room for the largest report.
    const retryAfterMs = this.#rate.waitMs(person, reportCostReplicas + limits.reportUnitsMax)
    if (retryAfterMs === 0) return
    sink.missed(person)
    const next = 'Report less often, or through edges.'
    throw failure('RATE_LIMITED', `Too many reports. Wait ${retryAfterMs} ms.`, next, {
      retryAfterMs,
    })
  }

  #charge(person: Id, { units }: PlainReport): void {
    this.#rate.charge(person, reportCostReplicas + units.length)
  }

  #verified(envelope: Envelope, key: PersonKey): ReportBody {
    const publicKey = decodePersonKey(key)
    if (publicKey.kind === 'refused' || !verifyEnvelope(envelope, publicKey.publicKey)) {
      throw new CountersignError('BAD_SIGNATURE', 'The signature of the report is not valid.')
    }
    const { body } = unlessRefused(decodeReport(envelope))
    if (body.clusterId !== this.#options.present.clusterId()) {
      throw new CountersignError('WRONG_CLUSTER', 'The report was signed for another cluster.')
    }
    if (body.person === key.person) return body
    const message = `The key ${shortId(body.keyId)} does not belong to ${body.person}.`
    throw new CountersignError('BODY_INVALID', message, { details: { field: 'person' } })
  }

  /** A relay's batch loses only the replicas that may not be reported, since its other replicas are not to blame. */
  #readable({ units, relays }: ReportBody, key: PersonKey): readonly ReplicaReport[] {
    if (relays === undefined) {
      this.#requireReadable(units, key.person)
      this.#requireRevisions(units)
      return units
    }
    if (this.#scopeOf(key.person) !== undefined) {
      throw failure(
        'KEY_USE',
        `The key of ${key.person} cannot relay reports.`,
        'Give an edge a key of its own: docs/operating/edge.md',
      )
    }
    const { present } = this.#options
    // A node reports with its detector's key, which need not be a reader.
    const isOpenToSigner = key.uses.includes('detect')
      ? null
      : present.filterFor(key.person).mayWatch
    const tests = new Map<Id, (prefix: string) => boolean>()
    return units.filter(({ person = key.person, reads }) => {
      const isOpen =
        tests.get(person) ??
        (isActivePerson(present, person) ? this.#mayReportOn(person) : () => false)
      tests.set(person, isOpen)
      return reads.every(isOpen) && (isOpenToSigner === null || reads.every(isOpenToSigner))
    })
  }

  #scopeOf(person: Id | null): readonly string[] | undefined {
    if (person === null) return undefined
    const document = documentIn(
      'person',
      this.#options.present.get(`/sys/people/${person}`, 'tree'),
    )
    return document && serviceScopeOf(document)
  }

  #mayReportOn(person: Id | null): (prefix: string) => boolean {
    const scope = this.#scopeOf(person)
    if (scope === undefined) return this.#options.present.filterFor(person).mayWatch
    return (prefix) => isWithin(scope, prefix)
  }

  #requireReadable(replicas: readonly ReplicaReport[], person: Id | null): void {
    const isOpen = this.#mayReportOn(person)
    const path = replicas.flatMap(({ reads }) => reads).find((prefix) => !isOpen(prefix))
    if (path === undefined) return
    if (person === null) throw tokenNeeded()
    const message =
      this.#scopeOf(person) === undefined
        ? `${person} is not allowed to read ${path}, and so cannot report on it.`
        : `${path} is outside the scope of ${person}, which cannot report on it.`
    throw new CountersignError('NOT_A_READER', message, { details: { path } })
  }

  #requireRevisions(replicas: readonly ReplicaReport[]): void {
    const isAhead = ({ revision }: ReplicaReport): boolean => revision > this.#revisionMax
    if (replicas.some(isAhead))
      this.#revisionMax = this.#options.present.revision() + revisionsAheadMax
    const ahead = replicas.find(isAhead)
    if (ahead === undefined) return
    const next = 'Report the index (`revision`) that came with the values.'
    throw failure('BODY_INVALID', `There is no index ${ahead.revision} yet.`, next, {
      field: 'revision',
    })
  }

  #refusalOf(taken: Exclude<Taken, 'taken' | 'repeated'>): CountersignError {
    if (taken === 'full') {
      return new CountersignError('TOO_MANY_UNITS', 'There is no room for some of these replicas.')
    }
    if (taken === 'replayed') {
      return new CountersignError('REPORT_REPLAYED', 'This source has sent a later report.')
    }
    const message = `The report's time is more than ${reportClockSkewMsMax / 1000} s off the server's clock.`
    const serverTimeMs = Math.round(this.#options.clock.wallMs())
    return new CountersignError('REPORT_UNTIMELY', message, { details: { serverTimeMs } })
  }
}

function tokenNeeded(): CountersignError {
  const next = 'Send the output of `countersign token` as a bearer token, or sign the report.'
  return failure('TOKEN_NEEDED', 'This report needs a token.', next)
}

function trialKeyRefused(): CountersignError {
  const next = "Use the service's other key, which `join` has put into the folder `people`."
  return failure('KEY_USE', 'A trial key cannot report, or ask to restart.', next)
}
