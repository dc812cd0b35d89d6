/** Writes a release where the team's deployment engine takes it from, and runs the plan's command. */
import { doubledDelayMs } from '../../../../base/doubled-delay.js'
import { isHook } from '../../../../domain/kubernetes/index.js'
import type { JsonObject } from '../../../../core/signing/index.js'
import { runCommand } from '../../../run-command.js'
import {
  placeFile,
  writeFailure,
  type EnginePlan,
  type ReleasePlan,
} from '../../../file-agent/index.js'
import type { Kubectl, LiveObject } from '../kubectl.js'
import {
  definitionKind,
  isHookRun,
  isVersionIn,
  keyOf,
  kindOf,
  referenceTo,
  union,
} from '../objects.js'
import type { ReleaseObstacle, Undelivered } from '../rollout.js'
import { endangeredSecret } from './engine-marks.js'
import { engineOf } from './helm-command.js'
import { Helm, type HelmOptions } from './helm.js'
import { kustomizeFault, manifestText } from './manifest-text.js'
import { isRun, isRunning, mayRunHelm, Offers, stillRunning, type OfferOptions } from './offers.js'
import { runEngine, type EngineRun } from './run-engine.js'

export interface HandOverOptions extends HelmOptions, OfferOptions {
  readonly plan: ReleasePlan
  /** References to the objects of earlier releases. */
  readonly earlier: readonly JsonObject[]
  readonly secrets: readonly JsonObject[]
  /** No release of this agent has rolled out yet. */
  readonly isFirst: boolean
  readonly signal: AbortSignal
  readonly blocked: (obstacle: ReleaseObstacle) => void
}

/** Each attempt of Helm adds to its history, so attempts become rare. */
const retryMs = { minMs: 500, maxMs: 300_000 }

/** A bad release may name objects that the agent can never read. They must not hold up its rollback. */
const neverReadable = /no matches for kind|\(Forbidden\)|does not match the namespace/

const refusal = (why: string): Undelivered => ({ why, goesOn: false })
const waitFor = (hook: LiveObject): Undelivered => ({
  why: stillRunning(hook),
  goesOn: false,
  isWaiting: true,
})

export class HandOver {
  readonly #plan: EnginePlan
  readonly #options: HandOverOptions
  readonly #offers: Offers
  readonly #helm: Helm | undefined
  /** The same offer has the same result until then, without another run of the command. */
  #last: { readonly text: string; readonly result: Undelivered; readonly until: number } | undefined
  #failures = 0
  #hasDefined = false

  constructor(plan: EnginePlan, options: HandOverOptions) {
    this.#plan = plan
    this.#options = options
    this.#offers = new Offers(plan, options)
    this.#helm =
      engineOf(plan) === 'helm' ? plan.reload && new Helm(plan.reload, options) : undefined
  }

  async deliver(): Promise<Undelivered | null> {
    const found = await this.#readState()
    if (typeof found === 'string') return refusal(found)
    const offer = await this.#offers.choose(found)
    if (offer.kind === 'waiting') return waitFor(offer.hook)
    if (offer.kind === 'failed') return { why: `${keyOf(offer.hook)} has failed`, goesOn: true }
    const text = offer.kind + manifestText(offer.objects)
    if (this.#last?.text === text && performance.now() < this.#last.until) return this.#last.result
    const obstacle = await this.#prepare(found)
    if (obstacle !== null) return obstacle
    const firstStep = this.#hasDefined ? null : this.#helm?.firstStep(offer.objects, found)
    const objects = firstStep ?? offer.objects
    const unwritten = await this.#write(objects)
    if (unwritten !== null) return refusal(unwritten)
    this.#last = undefined
    const failure = await this.#reload()
    if (failure !== null)
      return (await this.#helm?.overrule(objects)) ? this.deliver() : this.#fail(text, failure)
    if (objects === firstStep) {
      this.#hasDefined = true
      return this.deliver()
    }
    this.#failures = 0
    if (offer.kind === 'whole') return null
    const until = performance.now() + (this.#plan.repeatMs ?? Infinity)
    this.#last = { text, result: waitFor(offer.hook), until }
    return this.#last.result
  }

  /** Reads the objects that decide what the engine may get, or says why it cannot. */
  async #readState(): Promise<readonly LiveObject[] | string> {
    const { kubectl, current, earlier, isRollback } = this.#options
    const matters = (one: JsonObject): boolean =>
      isRun(one) || isHook(one) || (this.#helm !== undefined && kindOf(one) === definitionKind)
    // A rollback must get past whatever the bad release, or a person, has done to any object.
    const objects = union(earlier, current).filter((one) => isRollback || matters(one))
    const { found, failure } = await kubectl.get(objects.map(referenceTo))
    // Without hooks that could be harmed, a failed read must not hold up the engine.
    if (!objects.some(matters)) return found
    // eslint-disable-next-line local/no-sentence-matching -- kubectl wrote it.
    return failure === null || neverReadable.test(failure) ? found : failure
  }

  async #prepare(found: readonly LiveObject[]): Promise<Undelivered | null> {
    const { kubectl, current, secrets, isFirst, warn } = this.#options
    const engine = engineOf(this.#plan)
    const fault = engine === 'flux' || engine === undefined ? kustomizeFault(current) : null
    if (fault !== null && engine === 'flux') return refusal(fault)
    if (fault !== null) warn(`Flux could not apply this release: ${fault}.`)
    const why = await endangeredSecret(kubectl, secrets, isFirst)
    return why === null ? (this.#helm?.unlock(found.filter(isHook)) ?? null) : refusal(why)
  }

  #write(objects: readonly JsonObject[]): Promise<string | null> {
    const { to } = this.#plan
    this.#options.signal.throwIfAborted()
    return placeFile(to, Buffer.from(manifestText(objects))).then(
      () => null,
      (thrown: unknown) => writeFailure(to, thrown).message,
    )
  }

  async #reload(): Promise<string | null> {
    const { plan, kubectl, variables, signal, blocked } = this.#options
    const { reload } = this.#plan
    if (reload === undefined) return null
    const how: EngineRun = {
      variables,
      signal,
      runningHook: () => this.#findRunningHook(kubectl.withoutAbort()),
      overdue: (hook, runningMs) => {
        if (runningMs >= plan.waitMs)
          blocked({ kind: 'failing', why: `${keyOf(hook)} has not completed` })
      },
    }
    if (this.#helm !== undefined) return this.#helm.run(how)
    if (mayRunHelm(this.#plan)) return runEngine(reload, how)
    return (await runCommand(reload, variables))?.how ?? null
  }

  /** Only a hook of this release can be what the command waits for. */
  async #findRunningHook(kubectl: Kubectl): Promise<LiveObject | null> {
    const hooks = this.#options.current.filter(isHookRun)
    const { found } = await kubectl.get(hooks.map(referenceTo))
    return found.find((live) => isRunning(live) && isVersionIn(hooks, live)) ?? null
  }

  async #fail(text: string, failure: string): Promise<Undelivered> {
    const result = { why: `the reload command ${failure}`, goesOn: true }
    const pauseMs = doubledDelayMs(retryMs, this.#failures++)
    this.#last = { text, result, until: performance.now() + pauseMs }
    // A Helm that has only given up waiting has refused nothing.
    const mayHaveWaited = this.#helm !== undefined || mayRunHelm(this.#plan)
    const hook = mayHaveWaited ? await this.#findRunningHook(this.#options.kubectl) : null
    return hook === null ? result : waitFor(hook)
  }
}
