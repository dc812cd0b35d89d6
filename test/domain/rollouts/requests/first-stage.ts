/** The cases of docs/reference/requests.md#how-well-it-works. One replica gets a change, for a first stage of five minutes. */
import { SeededRandom } from '../../../support/random.js'
import { SimulatedShop, type Behaviour } from './simulated-shop.js'

const stageSeconds = 300

interface Moment {
  readonly isCanary: boolean
  /** Negative before the change. */
  readonly second: number
}

type Case = (random: SeededRandom) => (moment: Moment) => Behaviour

/** Returns whether a second lies in a span of this length, which begins at some time during the stage. */
function spanOf(random: SeededRandom, seconds: number): (second: number) => boolean {
  const from = random.int(0, stageSeconds - 30)
  return (second) => second >= from && second < from + seconds
}

export const harmful: Readonly<Record<string, Case>> = {
  'errors rise from 0.1 % to 5 %':
    () =>
    ({ isCanary, second }) =>
      isCanary && second > 0 ? { errorRate: 0.05 } : {},
  'every request fails':
    () =>
    ({ isCanary, second }) =>
      isCanary && second > 0 ? { errorRate: 1 } : {},
  'answers take five times as long':
    () =>
    ({ isCanary, second }) =>
      isCanary && second > 0 ? { slower: 5 } : {},
}

export const harmless: Readonly<Record<string, Case>> = {
  'nothing happens': () => () => ({}),
  'a cold start of 10 to 30 s': (random) => {
    const seconds = random.int(10, 30)
    return ({ isCanary, second }) =>
      isCanary && second > 0 && second <= seconds ? { errorRate: 0.2, slower: 10 } : {}
  },
  'a shared outage': (random) => {
    const isOn = spanOf(random, random.int(30, 300))
    const outage = { errorRate: random.pick([0.05, 0.2, 1]), slower: random.pick([1, 5]) }
    return ({ second }) => (isOn(second) ? outage : {})
  },
  'one burst of 2 to 10 s': (random) => {
    const isOn = spanOf(random, random.int(2, 10))
    const burst = { errorRate: random.between(0.2, 1), slower: 10 }
    return ({ isCanary, second }) => (isCanary && isOn(second) ? burst : {})
  },
  'a host that was already bad': (random) => {
    const bad = { errorRate: random.pick([0.02, 0.05, 0.2]), slower: random.pick([1, 5]) }
    return ({ isCanary }) => (isCanary ? bad : {})
  },
}

export interface Setting {
  readonly replicas: number
  readonly perSecond: number
  readonly firstSeed: number
  readonly runs: number
}

/** Returns the share of the runs in which the change is undone, and the median of the seconds that this took. */
export function runFirstStages(
  given: Case,
  { firstSeed, runs, ...service }: Setting,
): { readonly undone: number; readonly seconds: number | undefined } {
  const times: number[] = []
  for (let seed = firstSeed; seed < firstSeed + runs; seed++) {
    const random = new SeededRandom(~seed)
    const changedAt = random.int(300, 309)
    const behave = given(random)
    const shop = new SimulatedShop({
      ...service,
      seed,
      behaviour: ({ number }, at) => behave({ isCanary: number === 0, second: at - changedAt }),
    })
    shop.run(changedAt)
    const changeId = shop.change([0])
    let blamed = shop.run(stageSeconds)
    // The stage waits while the requests point to harm.
    while (!blamed && shop.verdicts.requests.isSuspect(changeId) && shop.second < 4 * stageSeconds)
      blamed = shop.run(1)
    if (blamed !== undefined) times.push(shop.second - changedAt)
  }
  times.sort((a, b) => a - b)
  return { undone: times.length / runs, seconds: times[Math.floor(runs / 2)] }
}
