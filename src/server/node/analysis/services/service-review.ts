/**
 * Says before anybody signs which services could not start with a change (docs/reference/trials.md#the-review-of-services). The result goes into
 * the risk report, and into the warnings of every view: a report may be late or missing, and knows only its own moment.
 */
import type { Logger } from 'pino'
import { isWithin, type Hex16, type ReportBody } from '../../../../core/approval/index.js'
import { paced } from '../../../../base/pacing.js'
import { prefixesIn } from '../../../../base/prefixes.js'
import type { TimeSlices } from '../../../../base/time-slices.js'
import type { ChangeScene, Machine } from '../../../../domain/queries/index.js'
import { startWarningOf, type Finding } from '../../../../domain/risk/index.js'
import { sha256Hex } from '../../../../core/signing/index.js'
import type { Command } from '../../../../core/state-machine/index.js'
import type { Clock, ServiceReviewPort, WatchMode } from '../../ports/index.js'
import type { CheckOptions } from './check-input.js'
import { checkServices } from './check-services.js'
import { withExpectedReaders } from './expected-readers.js'
import { findingsOf } from './faults.js'
import { KnownReaders, type KnownReader } from './known-readers.js'
import { checkChoiceFiles } from './check-choice-files.js'

interface ServiceReviewOptions {
  readonly machine: Pick<Machine, 'reads'>
  readonly clock: Pick<Clock, 'monotonicMs' | 'after'>
  readonly timeSlices: TimeSlices
  readonly log: Pick<Logger, 'warn'>
  readonly watchModes: () => readonly WatchMode[]
  readonly performDryRun?: CheckOptions['runAside']
}

interface Review {
  readonly findings: readonly Finding[]
  readonly warnings?: readonly string[]
  /** Why some services were not checked. */
  readonly gap?: string
}

/** How long the view of a change waits for its review, and how long anything waits for that of an urgent change. */
const waitMs = { view: 1000, urgent: 250 }
/** Anybody can ask for views, so only this many reviews run for them at a time. */
const runningMax = 16
const keptMax = 256

const nothing: Review = { findings: [] }
const unfinished: Review = {
  findings: [],
  gap: 'The node has not finished checking whether services can start with this. Look again in a moment.',
}
const uncheckedRollback =
  'The node has not fully checked what a rollback of this change would do to shared values.'
const partial =
  'Not all values were checked against the services that read them, because they are too many.'

export class ServiceReview implements ServiceReviewPort {
  readonly #options: ServiceReviewOptions
  readonly #readers = new KnownReaders()
  readonly #kept = new Map<string, { readonly mark: string; readonly review: Promise<Review> }>()
  readonly #running = { trusted: 0, others: 0 }

  constructor(options: ServiceReviewOptions) {
    this.#options = options
  }

  hear(report: ReportBody): void {
    this.#readers.hear(report, this.#options.clock.monotonicMs())
  }

  /** Returns the findings for a risk report. None of them makes an urgent change need more approvals. */
  async findings(of: Hex16 | Command): Promise<readonly Finding[]> {
    const scene = await this.#sceneOf(of)
    if (
      scene === undefined ||
      scene.rollback === 'granted' ||
      (scene.isUrgent && scene.isTierCounted())
    )
      return []
    const review = this.#review(scene, 'trusted', { isNeeded: true })
    const { findings } = await (scene.isUrgent ? this.#within(waitMs.urgent, review) : review)
    return findings.filter(({ severity }) => severity === 'high')
  }

  async warnings(of: Hex16 | Command): Promise<readonly string[]> {
    const scene = await this.#sceneOf(of)
    if (scene === undefined) return []
    const ms = scene.isUrgent ? waitMs.urgent : waitMs.view
    const review = this.#review(scene, 'trusted')
    const [trusted, others] = await Promise.all([
      // An author waits for the risk analysis anyway.
      typeof of !== 'string' && !scene.isUrgent ? review : this.#within(ms, review),
      this.#within(ms, this.#review(scene, 'others')),
    ])
    const unproven = others.findings
      .filter(({ message }) => trusted.findings.every((one) => one.message !== message))
      .map((one): Finding => ({ ...one, severity: 'low' }))
    const gap = scene.rollback === 'granted' ? trusted.gap && uncheckedRollback : trusted.gap
    return [...trusted.findings, ...unproven]
      .map(startWarningOf)
      .concat(trusted.warnings ?? [], gap ?? [])
  }

  /** Returns undefined also if there is no reader to care for. */
  async #sceneOf(of: Hex16 | Command): Promise<ChangeScene | undefined> {
    const { machine, timeSlices, watchModes } = this.#options
    const scene = await timeSlices.run(paced(() => machine.reads.scene(of)))
    if (
      scene === undefined ||
      scene.hasRestrictions ||
      scene.before.services.size + scene.after.services.size > 0
    )
      return scene
    if (scene.choices !== undefined) return scene
    return this.#readers.isEmpty && watchModes().length === 0 ? undefined : scene
  }

  /** Trusted readers are reviewed apart from the others, who could otherwise use up their limits. Never rejects. */
  #review(
    scene: ChangeScene,
    whose: 'trusted' | 'others',
    { isNeeded = false } = {},
  ): Promise<Review> {
    const { clock, timeSlices, log, watchModes, performDryRun } = this.#options
    const isTrusted = whose === 'trusted'
    const heard = this.#readers
      .list(clock.monotonicMs())
      .filter((reader) => isStillAllowed(reader, scene) && isOfService(reader, scene) === isTrusted)
    const watching = isTrusted ? [] : watchModes()
    if (!isTrusted && heard.length + watching.length === 0) return Promise.resolve(nothing)
    const key = `${whose} ${scene.digest}`
    const running = heard.map(({ isRunning }) => isRunning)
    const mark = hashOf([scene.stateMark, heard.map(({ serial }) => serial), watching, running])
    const kept = this.#kept.get(key)
    if (kept?.mark === mark) return kept.review
    if (this.#running[whose] >= runningMax && !isNeeded) return Promise.resolve(unfinished)

    const readers = isTrusted
      ? withExpectedReaders(heard, scene)
      : [...heard, ...watching.map(readerOf)]
    const runAside = isTrusted && !scene.isUrgent ? performDryRun : undefined
    this.#running[whose] += 1
    const review = checkServices({ scene, readers, isTrusted, timeSlices, runAside })
      .then(async ({ faults, warnings, isPartial }): Promise<Review> => ({
        warnings,
        findings: [
          ...findingsOf(faults),
          ...(isTrusted && scene.choices ? await timeSlices.run(checkChoiceFiles(scene)) : []),
        ],
        ...(isPartial && { gap: partial }),
      }))
      .catch((thrown: unknown) => {
        log.warn({ err: thrown }, 'a change could not be checked against its services')
        this.#kept.delete(key)
        return unfinished
      })
      .finally(() => (this.#running[whose] -= 1))
    const [oldest = ''] = this.#kept.keys()
    if (this.#kept.size >= keptMax) this.#kept.delete(oldest)
    this.#kept.set(key, { mark, review })
    return review
  }

  #within(ms: number, review: Promise<Review>): Promise<Review> {
    return new Promise((resolve) => {
      const cancel = this.#options.clock.after(ms, () => {
        resolve(unfinished)
      })
      void review.then(resolve).finally(cancel)
    })
  }
}

const hashOf = (parts: readonly unknown[]): string => sha256Hex(Buffer.from(JSON.stringify(parts)))

const readerOf = ({ mode, ...range }: WatchMode): KnownReader => ({
  person: null,
  reads: prefixesIn(range),
  mode,
})

/** Only what approved services say can raise a tier. A person or an AI agent alone gets no say in others' changes. */
function isOfService({ person, signer }: KnownReader, { before }: ChangeScene): boolean {
  return [person, signer].every((id) => before.person(id ?? '')?.kind === 'service')
}

/** What was reported with a revoked key no longer counts. */
function isStillAllowed(
  { person, signer = '', keyId, reads }: KnownReader,
  { before }: ChangeScene,
): boolean {
  const scope = before.services.get(person ?? '')?.prefixes ?? []
  return (
    [person ?? signer, signer].every((id) => before.person(id)?.status === 'active') &&
    (keyId === undefined || before.activeKeysOf(signer).includes(keyId)) &&
    (scope.length === 0 || reads.every((place) => isWithin(scope, place)))
  )
}
