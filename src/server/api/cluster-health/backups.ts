/** The backups that were reported. Each person has a record of their own, so nobody can renew or end another's schedule. */
import { isId } from '../../../core/approval/index.js'
import { CountersignError } from '../../../base/errors.js'
import { maxOf } from '../../../base/lists.js'
import { mergeBackups } from '../../../domain/cluster-health/index.js'
import type { PresentState } from '../../node/ports/index.js'
import { backupAgeMsMax, backupAudienceOf, type BackupReport } from '../../../wire/index.js'
import type { BackupRecord } from '../../../domain/queries/index.js'
import { servesLogToAll, Callers, isActivePerson, RateLimit } from '../access/index.js'

export interface BackupsOptions {
  readonly present: PresentState
  readonly wallMs: () => number
  /** True if everybody may copy the audit log. */
  readonly isLogOpen: boolean
  readonly saved: readonly BackupRecord[]
  readonly save: (records: readonly BackupRecord[]) => Promise<void>
}

/** A time further ahead comes from a wrong clock, and would hide a stopped schedule until then. */
const aheadMsMax = 60_000
const peerRecordsMax = 1000
const errorCode = /^[A-Z\d_]{0,40}$/

export class Backups {
  readonly #options: BackupsOptions
  /** Every report costs a write to the disk. */
  readonly #reports = new RateLimit({ burst: 20, perSecond: 1 })
  #records: readonly BackupRecord[]
  #savedText: string
  #saving: Promise<void> = Promise.resolve()

  constructor(options: BackupsOptions) {
    this.#options = options
    this.#records = options.saved
    this.#savedText = JSON.stringify(options.saved)
  }

  /** The schedule of somebody who has left still counts until another backup is verified, or it would end unnoticed. */
  current(): readonly BackupRecord[] {
    const isActive = ({ person }: BackupRecord): boolean =>
      isActivePerson(this.#options.present, person)
    const newest = maxOf([0, ...this.#records.filter(isActive).map(({ verifiedAt }) => verifiedAt)])
    return this.#records.filter(
      (one) => isActive(one) || Math.max(one.reportedAt, one.copiedAt) > newest,
    )
  }

  /** Resolves once the report is on the disk. */
  async report(report: BackupReport, token: string): Promise<void> {
    const { tookMs, maxAgeMs } = report
    const now = Math.round(this.#options.wallMs())
    if (
      !isValid(report) ||
      tookMs >= now ||
      (report.outcome === 'failed') !== (report.failure !== '')
    ) {
      throw new CountersignError('MALFORMED_REQUEST', 'The report of the backup is not valid.')
    }
    const person = this.#admit(report, token)
    const { outcome, failure } = this.#withinRights(report, person)
    const last = this.#records.find((one) => one.person === person)?.reportedAt ?? 0
    await this.#add([
      {
        person,
        copiedAt: outcome === 'failed' ? 0 : now - tookMs,
        verifiedAt: outcome === 'verified' ? now - tookMs : 0,
        reportedAt: outcome === 'copied' ? 0 : Math.max(now, last + 1),
        maxAgeMs: outcome === 'copied' ? 0 : maxAgeMs,
        failure,
      },
    ])
  }

  /** Adds what other nodes know. */
  learn(records: readonly BackupRecord[]): Promise<void> {
    const { present, wallMs } = this.#options
    const isBelievable = (one: BackupRecord): boolean =>
      isValid(one) &&
      Math.max(one.copiedAt, one.verifiedAt, one.reportedAt) <= wallMs() + aheadMsMax &&
      isId(one.person) &&
      present.get(`/sys/people/${one.person}`, 'tree') !== undefined
    return this.#add(records.slice(0, peerRecordsMax).filter(isBelievable))
  }

  /** Corrects times that lie ahead, and writes the records unless the disk has them. */
  save(): Promise<void> {
    const now = Math.round(this.#options.wallMs())
    const past = (at: number): number => (at > now + aheadMsMax ? now : at)
    this.#records = this.#records.map((one) => ({
      ...one,
      copiedAt: past(one.copiedAt),
      verifiedAt: past(one.verifiedAt),
      reportedAt: past(one.reportedAt),
    }))
    const write = async (): Promise<void> => {
      const text = JSON.stringify(this.#records)
      if (text !== this.#savedText) await this.#options.save(this.#records)
      this.#savedText = text
    }
    return (this.#saving = this.#saving.then(write, write))
  }

  #add(records: readonly BackupRecord[]): Promise<void> {
    this.#records = mergeBackups([...this.#records, ...records])
    return this.save()
  }

  /** A schedule that has lost its read access has failed, even if nothing was new. It can still be ended. */
  #withinRights(report: BackupReport, person: string): BackupReport {
    const { present, isLogOpen } = this.#options
    if (servesLogToAll(present, isLogOpen) || present.filterFor(person).seesAll) return report
    const hasSchedule = this.#records.some((one) => one.person === person && one.maxAgeMs > 0)
    if (hasSchedule && report.outcome !== 'copied')
      return { ...report, outcome: 'failed', failure: 'NOT_A_READER' }
    throw new CountersignError(
      'NOT_A_READER',
      `${person} is not allowed to read the whole audit log.`,
    )
  }

  #admit(report: BackupReport, token: string): string {
    const { present, wallMs } = this.#options
    const callers = new Callers({ present, wallMs, audience: backupAudienceOf(report) })
    const { person, hasTrialKey } = callers.identify(`Bearer ${token}`, true)
    if (person === null || hasTrialKey) {
      throw new CountersignError('TOKEN_REFUSED', 'A trial key cannot report a backup.')
    }
    const retryAfterMs = this.#reports.waitMs(person)
    if (retryAfterMs > 0) {
      throw new CountersignError('RATE_LIMITED', `Too many backups by ${person}.`, {
        details: { retryAfterMs },
      })
    }
    this.#reports.charge(person)
    return person
  }
}

function isValid({ maxAgeMs, failure }: BackupRecord | BackupReport): boolean {
  return maxAgeMs <= backupAgeMsMax && errorCode.test(failure)
}
