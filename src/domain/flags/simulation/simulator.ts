/**
 * Answers questions about one replica's users so that no answer shows whether one person is among them.
 *
 * If one user takes the place of another, each count moves by at most 1. With Gaussian noise of deviation s in each, k
 * counts are together (sqrt(k) / s)-GDP, however the questions depend on earlier answers (Dong, Roth and Su, "Gaussian
 * differential privacy"). So whatever depends on who the users are must pass `#release`, and be paid for.
 */
import { definedFields } from '../../../base/defined-fields.js'
import type { Steps } from '../../../base/steps.js'
import { sha256OfText, type Json } from '../../../core/signing/index.js'
import type { UserContext } from '../user.js'
import {
  countsKeptMs,
  countsMax,
  countsPerProposerMax,
  noiseDeviation,
  sampledUsersMax,
  sampledUsersMin,
  shownCountMin,
  simulatedRulesMax,
  suspectsMax,
} from './limits.js'
import {
  countOfChanged,
  editedRulesOf,
  tally,
  tallyOfRule,
  type Count,
  type RuleTally,
} from './tally.js'
import type { FlagQuestion, SimulatedFlag, SimulatedRule } from './types.js'

/** The users at one moment. */
export interface Sampled {
  /** One for each targeting key. */
  readonly contexts: Iterable<UserContext>
  readonly users: number
  /** One person may have any number of contexts without a key, which no noise could hide. So no rule sees them. */
  readonly keyless: number
}

export interface SimulationOccasion {
  readonly sampled: Sampled
  readonly nowMs: number
  /** Reports whether the flag has taken too long. */
  readonly isOverdue: () => boolean
}

interface Answered {
  readonly author: string
  readonly atMs: number
  /** How many counts it has cost. */
  counts: number
  flag: SimulatedFlag
}

/** Only one question may be in progress at a time. */
export class Simulator {
  readonly #random: () => number
  /** By the digest of the question. Each has cost a count, which bounds their number. */
  readonly #answered = new Map<string, Answered>()

  /** `random` is uniform in [0, 1), and nobody must be able to predict it. */
  constructor(random: () => number) {
    this.#random = random
  }

  /** Throws if the question has no valid JSON. */
  *answer(
    question: FlagQuestion,
    { sampled, nowMs, isOverdue }: SimulationOccasion,
  ): Steps<SimulatedFlag> {
    const { author, path, before, after } = question
    for (const [digest, { atMs }] of this.#answered)
      if (nowMs >= atMs + countsKeptMs) this.#answered.delete(digest)
    const digest = sha256OfText([path, before ?? '', after].join('\n'))
    const known = this.#answered.get(digest)
    if (known !== undefined) return known.flag

    const keyless = this.#shown(sampled.keyless)
    if (sampled.users < sampledUsersMin)
      return { path, outcome: 'few-users', ...definedFields({ keyless }) }
    yield 0
    const edit = {
      path,
      before: before === undefined ? undefined : (JSON.parse(before) as Json),
      after: JSON.parse(after) as Json,
    }
    yield 0
    const edited = editedRulesOf(edit)
    const chosen = edited.slice(0, simulatedRulesMax)
    const counts = 1 + chosen.length
    const limit = this.#limitAgainst(author, counts)
    if (limit !== undefined) return { path, outcome: limit }

    // A flag that takes too long is paid for too, or it could keep the service busy.
    const answered: Answered = { author, atMs: nowMs, counts, flag: { path, outcome: 'too-large' } }
    this.#answered.set(digest, answered)
    yield 0
    const changed = countOfChanged(edit)
    yield 0
    const rules = chosen.map((rule) => tallyOfRule(rule, suspectsMax))
    if (!(yield* tally([changed, ...rules.flatMap(countsIn)], sampled.contexts, isOverdue)))
      return answered.flag

    const users = this.#usersShown(sampled.users)
    answered.flag = {
      path,
      outcome: 'counted',
      users,
      ...definedFields({ keyless, changed: this.#release(changed, users) }),
      ...(before === undefined && { isNew: true }),
      ...(rules.length > 0 && { rules: rules.map((one) => this.#explain(one, users, answered)) }),
      ...(edited.length > rules.length && { rulesLeftOut: edited.length - rules.length }),
    }
    return answered.flag
  }

  /** Looks for a cause only while the proposer can pay for it. A misspelt attribute under `not` matches everybody. */
  #explain(rule: RuleTally, users: number, answered: Answered): SimulatedRule {
    const pay = (): boolean => {
      const isAllowed = this.#limitAgainst(answered.author, 1) === undefined
      if (isAllowed) answered.counts += 1
      return isAllowed
    }
    const matched = this.#release(rule.matched, users)
    const found = { position: rule.position, ...definedFields({ matched }) }
    for (const { name, isNegated, having } of rule.attributes) {
      const isSuspect = isNegated || matched === undefined
      if (isSuspect && pay() && this.#release(having, users) === undefined)
        return { ...found, missingAttribute: name }
    }
    if (matched !== undefined || rule.matchedWithoutCase === undefined || !pay()) return found
    const matchedWithoutCase = this.#release(rule.matchedWithoutCase, users)
    return { ...found, ...definedFields({ matchedWithoutCase }) }
  }

  #limitAgainst(author: string, counts: number): 'proposer-limit' | 'replica-limit' | undefined {
    const all = [...this.#answered.values()]
    const sum = (some: readonly Answered[]): number =>
      some.reduce((total, one) => total + one.counts, counts)
    if (sum(all.filter((one) => one.author === author)) > countsPerProposerMax)
      return 'proposer-limit'
    return sum(all) > countsMax ? 'replica-limit' : undefined
  }

  #release({ total }: Count, users: number): number | undefined {
    const shown = this.#shown(total)
    return shown && Math.min(shown, users)
  }

  /** The size of the sample says how many users there are, and not who. So it costs nothing. */
  #usersShown(users: number): number {
    if (users >= sampledUsersMax) return sampledUsersMax
    return Math.min(Math.max(this.#shown(users) ?? 0, sampledUsersMin), sampledUsersMax)
  }

  /** The noise comes before the threshold, or the threshold would give away the last user. */
  #shown(count: number): number | undefined {
    // The Box-Muller transform.
    const radius = Math.sqrt(-2 * Math.log(1 - this.#random()))
    const noisy = count + noiseDeviation * radius * Math.cos(2 * Math.PI * this.#random())
    return noisy < shownCountMin ? undefined : 10 * Math.round(noisy / 10)
  }
}

function countsIn({ matched, matchedWithoutCase, attributes }: RuleTally): readonly Count[] {
  const having = attributes.map((one) => one.having)
  return [matched, ...(matchedWithoutCase ? [matchedWithoutCase] : []), ...having]
}
