/** Tries values against the active ones. The runs follow each other, so that the machine carries only one at a time. */
import { isDeepStrictEqual } from 'node:util'
import { isAtOrBelow, isLayoutPath, listOfPart } from '../../core/approval/index.js'
import { CountersignError } from '../../base/errors.js'
import { sealedSetting } from '../../client/api/secrets/sealed-mark.js'
import { findClashes, hiddenAmong } from '../../domain/formats/settings/several-prefixes.js'
import type { RunnerValues } from '../runner/index.js'
import { failedStep, type StepName } from './observation.js'
import type { Observe, TrialRun } from './observe.js'
import type { Rendering, TriedProgram } from './program.js'
import { withSecretStandIns, type SecretStandIns } from './stand-ins/index.js'
import { triedLines } from './tried-lines.js'
import { cannotTell, verdictOn, type TrialComparison, type TrialVerdict } from './verdict.js'

const onlySecrets = 'only sealed values change, and a trial opens no secret'

export interface TrialResult extends TrialVerdict {
  /** Sentences on what was tried, and what was not. */
  readonly remarks: readonly string[]
}

export interface TrialOptions {
  readonly program: TriedProgram
  readonly observe: Observe
  readonly signal: AbortSignal
  /** True if a rule holds the change back until a pass. */
  readonly isRequired: boolean
  /** Hears what is known so far, as a clause. */
  readonly progress: (clause: string, findings?: TrialVerdict['findings']) => void
}

export class Trial {
  readonly #options: TrialOptions
  readonly #values: RunnerValues
  readonly #rendering: Rendering | undefined
  /** The runs with the active values through all steps. The choices of a standing approval share them. */
  readonly #usual: TrialRun[] = []

  constructor(options: TrialOptions, active: RunnerValues) {
    this.#options = options
    this.#values = this.#readOf(active)
    const rendering = this.#render(this.#values)
    this.#rendering = typeof rendering === 'string' ? undefined : rendering
  }

  /** `subject` completes "starts with ...". */
  async with(subject: string, all: RunnerValues): Promise<TrialResult> {
    const { program, progress } = this.#options
    const values = this.#readOf(all)
    const written = [...new Set([...values.keys(), ...this.#values.keys()])].filter(
      (at) => !isDeepStrictEqual(values.get(at), this.#values.get(at)),
    )
    const secrets = written.filter((at) => isSecretIn(values, at))
    const standIns = withSecretStandIns(values)
    const { count, opaque } = standIns
    const rendering = this.#render(values)
    if (typeof rendering === 'string') return this.#undeliverable(subject, rendering)
    const pair = uncomparedPair(program, standIns, written)
    const uncompared =
      pair && `${pair.join(' and ')} have one name, and a trial cannot compare secrets`
    if (isSameRendering(rendering, this.#rendering)) {
      if (uncompared !== undefined) return { ...this.#unseen(uncompared), remarks: [] }
      return this.#unchanged(subject, secrets)
    }
    const hidden = opaque.find((at) => written.includes(at))
    const why = `${hidden ?? ''} is sealed whole, and a trial opens no secret`
    // Under a rule, the rest of the change must still pass.
    if (hidden !== undefined && !this.#options.isRequired)
      return { ...cannotTell(why), remarks: [] }

    const proposed = await this.#run(rendering, 'start', (clause) => {
      progress(`${program.service} is not healthy yet with ${subject}: ${clause}`)
    })
    const newSecrets = secrets.filter((at) => !isSecretIn(this.#values, at))
    const verdict = await this.#compare({
      program,
      subject,
      rendering,
      written,
      proposed,
      values: [this.#values, values],
      newSecrets,
    })
    const remarks = triedLines(program, proposed, { count, untried: secrets })
    // A secret of another length gets another stand-in, whose start says nothing about the secret.
    const isRotation = secrets.length === written.length && newSecrets.length === 0
    const unseen = uncompared ?? (isRotation ? onlySecrets : undefined)
    if (unseen !== undefined && verdict.outcome === 'pass')
      return { ...this.#unseen(unseen), remarks }
    if (hidden === undefined) return { ...verdict, remarks }
    return {
      ...(verdict.outcome === 'pass' ? this.#unseen(why) : cannotTell(why, verdict.findings)),
      remarks,
    }
  }

  async #compare(comparison: Omit<TrialComparison, 'active'>): Promise<TrialVerdict> {
    const { subject, proposed } = comparison
    const alone = verdictOn({ ...comparison, active: [] })
    if (this.#rendering === undefined) return alone
    const failed = failedStep(proposed)
    this.#options.progress(
      `with ${subject}, ${failed?.failure.clause ?? 'nothing has failed'}. The active values are being tried`,
      alone.findings,
    )
    if (failed?.name === 'validator')
      return verdictOn({ ...comparison, active: [await this.#run(this.#rendering, 'validator')] })
    if (this.#usual.length === 0) this.#usual.push(await this.#run(this.#rendering, 'start'))
    const first = verdictOn({ ...comparison, active: this.#usual })
    if (failed !== undefined || first.findings.length === 0 || this.#usual.length > 1) return first
    // A second run shows which answers differ at every start.
    this.#usual.push(await this.#run(this.#rendering, 'start'))
    return verdictOn({ ...comparison, active: this.#usual })
  }

  #run(
    tried: Rendering,
    last: StepName,
    waiting: (clause: string) => void = () => undefined,
  ): Promise<TrialRun> {
    const { observe, signal } = this.#options
    return observe({ tried, active: this.#rendering, last, signal, waiting })
  }

  #undeliverable(subject: string, message: string): TrialResult {
    const refusal = `${this.#options.program.service} cannot take ${subject}`
    const findings = [{ level: 'error', message }] as const
    if (this.#rendering === undefined)
      return { ...cannotTell(`${refusal}, nor the active values`, findings), remarks: [] }
    return { outcome: 'fail', sentence: `${refusal}.`, findings, remarks: [] }
  }

  #unchanged(subject: string, secrets: readonly string[]): TrialResult {
    const { service } = this.#options.program
    if (secrets.length > 0) return { ...this.#unseen(onlySecrets), remarks: [] }
    const sentence = `Nothing was run, because this program of ${service} gets the same with ${subject} as today.`
    return { outcome: 'pass', sentence, findings: [], remarks: [] }
  }

  /** No trial can ever tell more about a secret, so a rule must not keep a leaked one from being replaced. */
  #unseen(why: string): TrialVerdict {
    if (!this.#options.isRequired) return cannotTell(why)
    const message = 'The trial passes without having seen the new content.'
    return {
      outcome: 'pass',
      sentence: `Not tried: ${why}.`,
      findings: [{ level: 'warning', message }],
    }
  }

  #readOf(values: RunnerValues): RunnerValues {
    const { reads, usesLayouts = false } = this.#options.program.reading
    const isRead = (at: string): boolean =>
      (usesLayouts && isLayoutPath(at)) ||
      reads.some((from) => isAtOrBelow(listOfPart(at) ?? at, from))
    return new Map([...values].filter(([at]) => isRead(at)))
  }

  /** Returns the reason if the live service could not take the values either. It names paths, and never a value. */
  #render(values: RunnerValues): Rendering | string {
    try {
      return this.#options.program.render(withSecretStandIns(values))
    } catch (thrown) {
      // Loops can multiply a value beyond the longest string.
      if (thrown instanceof RangeError) return 'A file would be too large.'
      if (thrown instanceof CountersignError) return thrown.message
      throw thrown
    }
  }
}

const isSecretIn = (values: RunnerValues, at: string): boolean =>
  sealedSetting(at, values.get(at) ?? null) !== null

/** The live service takes such a pair only if both have the same value. */
function uncomparedPair(
  { reading: { within = [] } }: TriedProgram,
  { values, secrets }: SecretStandIns,
  written: readonly string[],
): readonly string[] | undefined {
  const settings = new Set(written.map((at) => listOfPart(at) ?? at))
  return [...findClashes(within, values, hiddenAmong([...secrets.keys()]))].find(
    ({ isUnknown, paths }) => isUnknown && paths.some((at) => settings.has(at)),
  )?.paths
}

function isSameRendering(one: Rendering, other: Rendering | undefined): boolean {
  return (
    isDeepStrictEqual(one.variables, other?.variables) &&
    isDeepStrictEqual(one.port?.opened.values, other?.port?.opened.values) &&
    one.files.every(({ content }, at) => other?.files[at]?.content.equals(content) === true)
  )
}
