/** What a replica's own counts show, by the nodes' test (docs/reference/requests.md#when-all-have-the-change). */
import type { RequestCounts } from '../../../core/approval/index.js'
import {
  HarmTests,
  ReplicaTraffic,
  trafficOf,
  usualRequestsMin,
  type RequestHarm,
  type Traffic,
} from '../../../domain/rollouts/index.js'
import { isSame, type Values } from '../decision/values.js'
import { pastKeptMs, pastsMax } from '../limits.js'
import type { OwnFinding } from './states.js'

/** The time before a change. */
interface Past {
  readonly values: Values
  readonly endedAtMs: number
  readonly usual: Traffic
  /** They compare the time since the change, or since the last attempt. */
  tests: HarmTests
}

interface Attempted {
  readonly usual: Traffic
  readonly harm: RequestHarm
  readonly tests: HarmTests
}

function sureHarmIn({ harm }: HarmTests): RequestHarm | undefined {
  return harm?.finding === 'raised' ? harm.harm : undefined
}

export class OwnRequests {
  readonly #traffic = new ReplicaTraffic()
  #values: Values | undefined
  #pasts: readonly Past[] = []
  #attempt: Attempted | undefined
  #coldAtMs = 0

  /** `usual` is only found in an attempt. */
  get finding(): OwnFinding {
    if (this.#attempt === undefined)
      return this.#pasts.some(({ tests }) => sureHarmIn(tests)) ? 'raised' : 'unclear'
    const { tests, harm } = this.#attempt
    if (sureHarmIn(tests) !== undefined) return 'raised'
    return tests.harm === undefined && tests.isFreeOf(harm) ? 'usual' : 'unclear'
  }

  /** True if the requests surely do worse than before these paths got their values. */
  isRaisedBy(paths: readonly string[]): boolean {
    return this.#raisedBy(paths) !== undefined
  }

  /** Ends an interval. */
  count(counts: RequestCounts, isServing: boolean, nowMs: number): void {
    if (!isServing) this.#coldAtMs = nowMs
    this.#traffic.next(trafficOf(counts), nowMs, this.#coldAtMs)
    this.#pasts = this.#pasts.filter(({ endedAtMs }) => nowMs < endedAtMs + pastKeptMs)
    const { latest } = this.#traffic
    if (latest === undefined) return
    for (const { tests, usual } of this.#attempt ? [this.#attempt] : this.#pasts)
      tests.add([{ latest, usual }])
  }

  /** The program has got these approved values. */
  noteValues(values: Values, nowMs: number): void {
    const before = this.#values
    this.#values = values
    if (values.equals(before)) return
    this.#coldAtMs = nowMs
    const undone = this.#pasts.find((past) => past.values.equals(values))
    const usual = this.#traffic.past
    if (undone !== undefined) {
      // What a change did that is undone must not become usual.
      this.#traffic.forgetSince(undone.usual)
      this.#pasts = this.#pasts.slice(0, this.#pasts.indexOf(undone))
      this.#beginAgain()
    } else if (before !== undefined && usual.requests >= usualRequestsMin) {
      const past = { values: before, endedAtMs: nowMs, usual, tests: new HarmTests() }
      this.#pasts = [...this.#pasts, past].slice(-pastsMax)
    }
  }

  /** The program has got the values of an attempt about the change of these paths. */
  beginAttempt(paths: readonly string[], nowMs: number): void {
    const past = this.#raisedBy(paths)
    const harm = past && sureHarmIn(past.tests)
    this.#attempt = past && harm && { usual: past.usual, harm, tests: new HarmTests() }
    this.#coldAtMs = nowMs
    this.#beginAgain()
  }

  endAttempt(nowMs: number): void {
    this.#attempt = undefined
    this.#coldAtMs = nowMs
  }

  #raisedBy(paths: readonly string[]): Past | undefined {
    const lacksChange = ({ values }: Past): boolean =>
      paths.every((path) => !isSame(values.get(path), this.#values?.get(path)))
    const past = this.#pasts.findLast(lacksChange)
    return past && sureHarmIn(past.tests) && past
  }

  #beginAgain(): void {
    for (const past of this.#pasts) past.tests = new HarmTests()
  }
}
