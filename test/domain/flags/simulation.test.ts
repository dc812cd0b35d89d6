import t from 'tap'
import { atOnce } from '../../../src/base/steps.js'
import { canonicalText, type Json } from '../../../src/core/signing/index.js'
import {
  evaluateFlag,
  Simulator,
  type UserContext,
  type SimulatedFlag,
} from '../../../src/domain/flags/index.js'
import {
  countsKeptMs,
  countsMax,
  countsPerProposerMax,
  noiseDeviation,
  sampledUsersMin,
  simulatedRulesMax,
} from '../../../src/domain/flags/simulation/limits.js'
import { shownSimulations } from '../../../src/domain/flags/words/index.js'
import { SeededRandom } from '../../support/random.js'

const path = '/prod/shop/flags/checkout'
const flagOf = (rules: readonly Json[], on: Json = true): Json => ({
  variants: { on, off: false },
  otherwise: 'off',
  rules,
})
const on = (match: Json): Json => ({ match, variant: 'on' })

const usersOf = (count: number): UserContext[] =>
  Array.from({ length: count }, (_, at) => ({
    targetingKey: `user-${at}`,
    country: at % 4 === 0 ? 'DE' : 'FR',
    ...(at < 10 && { staff: true }),
  }))

interface Asking {
  /** Null for a new flag. */
  readonly before?: Json
  readonly author?: string
  readonly nowMs?: number
  readonly keyless?: number
  readonly isOverdue?: () => boolean
}

/** Without `random` there is no noise. */
function replicaWith(contexts: readonly UserContext[], random = (): number => 0) {
  const simulator = new Simulator(random)
  return (after: Json, asking: Asking = {}): SimulatedFlag => {
    const { before = false, author = 'alice', nowMs = 0, keyless = 0 } = asking
    const question = {
      author,
      path,
      after: canonicalText(after),
      ...(before !== null && { before: canonicalText(before) }),
    }
    const sampled = { contexts, users: contexts.length, keyless }
    const { isOverdue = () => false } = asking
    return atOnce(simulator.answer(question, { sampled, nowMs, isOverdue }))
  }
}

function seeded(seed: number): () => number {
  const random = new SeededRandom(seed)
  return () => random.next()
}

const textOf = (flag: SimulatedFlag): string =>
  shownSimulations({ simulations: [{ service: 'shop', flags: [flag] }] })[0]?.text ?? ''

await t.test('the review says what a flag does to the users, and names a likely cause', (t) => {
  const none = 'Fewer than about 40 of 2,000 recent users get another value, perhaps none.'
  const nobody = `${none} Rule 1 matches fewer than about 40, perhaps none.`
  const german = on({ country: 'DE' })
  const cases: readonly (readonly [after: Json, asking: Asking, text: string])[] = [
    [
      flagOf([german]),
      { keyless: 42 },
      'About 500 of 2,000 recent users get another value. Rule 1 matches about 500. About 40 more have no targeting key, and are left out.',
    ],
    [flagOf([on({ contry: 'DE' })]), {}, `${nobody} Few or none have the attribute "contry".`],
    [
      flagOf([on({ country: 'de' })]),
      {},
      `${nobody} It would match about 500 if case were ignored.`,
    ],
    [flagOf([on({ country: 'IT' })]), {}, nobody],
    [flagOf([on({ targetingKey: ['user-1', 'user-2'] })]), { keyless: 39 }, nobody],
    [
      flagOf([on([{ attribute: 'contry', is: 'DE', not: true }])]),
      {},
      'About 2,000 of 2,000 recent users get another value. Rule 1 matches about 2,000. Few or none have the attribute "contry".',
    ],
    [
      flagOf([german, on({ country: 'IT' })]),
      { before: flagOf([german]) },
      `${none} Rule 2 matches fewer than about 40, perhaps none.`,
    ],
    [
      flagOf([german]),
      { before: null },
      'About 500 of 2,000 recent users get another value than that of "otherwise". Rule 1 matches about 500.',
    ],
    [false, { before: flagOf([german]) }, 'About 500 of 2,000 recent users get another value.'],
    [flagOf([german], false), { before: flagOf([german], false) }, none],
    [flagOf([german]), { isOverdue: () => true }, 'No result, because the flag is too large.'],
  ]
  for (const [after, asking, text] of cases)
    t.equal(textOf(replicaWith(usersOf(2000))(after, asking)), text)
  t.end()
})

await t.test('a few users look like none, and a small sample says nothing about them', (t) => {
  const ask = replicaWith(usersOf(2000))
  t.strictSame(ask(flagOf([on({ staff: true })])).rules, [
    { position: 1, missingAttribute: 'staff' },
  ])
  t.strictSame(replicaWith(usersOf(sampledUsersMin - 1))(true, { keyless: 500 }), {
    path,
    outcome: 'few-users',
    keyless: 500,
  })
  t.match(replicaWith(usersOf(sampledUsersMin))(true), { outcome: 'counted', changed: 100 })
  const rules = Array.from({ length: simulatedRulesMax + 2 }, () => on({ country: 'DE' }))
  const many = ask(flagOf(rules))
  t.equal(many.rules?.length, simulatedRulesMax)
  t.match(textOf(many), /Not counted: 2 more rules\.$/)
  t.end()
})

await t.test(
  'a count is near that of the evaluator, with the noise that the manual states',
  (t) => {
    const random = new SeededRandom(1)
    const users = usersOf(600)
    const share = (): Json => flagOf([{ percent: random.int(0, 100), variant: 'on' }])
    const errors: number[] = []
    for (let seed = 0; seed < 200; seed += 1) {
      const before = share()
      const after = share()
      const valueOf = (flag: Json, user: UserContext): unknown =>
        (evaluateFlag('checkout', flag, user) as { readonly value: Json }).value
      const exact = users.filter((user) => valueOf(before, user) !== valueOf(after, user)).length
      const { changed = 0 } = replicaWith(users, seeded(seed))(after, { before })
      if (exact > 100 && exact < 500) errors.push(changed - exact)
    }
    const deviation = Math.sqrt(errors.reduce((sum, one) => sum + one ** 2, 0) / errors.length)
    t.ok(Math.abs(deviation / noiseDeviation - 1) < 0.2, `deviation ${deviation}`)
    t.ok(errors.every((one) => Math.abs(one) < 4 * noiseDeviation))
    t.end()
  },
)

await t.test('a question keeps its answer for a day, whichever author asks it', (t) => {
  const users = usersOf(1000)
  const ask = replicaWith(users, seeded(1))
  const flag = flagOf([on({ country: 'DE' })])
  const first = ask(flag)
  users.push(...usersOf(2000).slice(1000))
  t.strictSame(ask(flag, { author: 'bob', nowMs: countsKeptMs - 1 }), first)
  t.match(ask(flag, { nowMs: countsKeptMs }), { users: 2000 })
  t.end()
})

await t.test('answers are limited, and one author cannot use up those of the others', (t) => {
  const ask = replicaWith(usersOf(200))
  let serial = 0
  const next = (asking: Asking): string => ask((serial += 1), asking).outcome
  for (let at = 0; at < countsMax; at += 1) {
    const author = `author-${Math.floor(at / countsPerProposerMax)}`
    t.equal(next({ author }), 'counted')
    if ((at + 1) % countsPerProposerMax === 0) t.equal(next({ author }), 'proposer-limit')
  }
  t.equal(next({ author: 'bob', nowMs: countsKeptMs - 1 }), 'replica-limit')
  t.equal(next({ author: 'author-0', nowMs: countsKeptMs }), 'counted')
  t.end()
})

await t.test('each look for a cause is paid for, and so is a flag that takes too long', (t) => {
  const ask = replicaWith(usersOf(400))
  // The changed users, the rule, its attribute, and its case.
  for (let at = 0; at < countsPerProposerMax / 4 - 1; at += 1)
    t.match(ask(flagOf([on({ country: 'de' })], at)).rules, [{ matchedWithoutCase: 100 }])
  for (const value of ['a', 'b'])
    t.equal(ask(value, { isOverdue: () => true }).outcome, 'too-large')
  t.strictSame(ask(flagOf([on({ contry: 'DE' })])).rules, [{ position: 1 }])
  t.equal(ask(true).outcome, 'proposer-limit')
  t.end()
})

/** Each proposer knows all other users, and aims at 44 of them, where the rounding would show one more. */
await t.test('a proposer can hardly tell whether one person is a user', (t) => {
  const fine = (value: Json): Json => flagOf([{ percent: 37.125, variant: 'on' }], value)
  const isIn = (user: UserContext): boolean =>
    (evaluateFlag('checkout', fine(true), user) as { readonly value: Json }).value === true
  const [victim = {}, ...own] = usersOf(400).filter(isIn).slice(0, 45)
  const [stranger = {}, ...others] = usersOf(400)
    .filter((user) => !isIn(user))
    .slice(0, 56)
  const listed = on({ targetingKey: [victim, ...own].map((one) => String(one['targetingKey'])) })
  const proposers: Readonly<Record<string, (attempt: number) => Json>> = {
    'lists their own users and the victim': (at) => flagOf([listed, listed, listed], at),
    'ends a share just behind the victim': fine,
    'repeats each question in further revisions': (at) => flagOf([listed], Math.floor(at / 3)),
  }

  for (const [name, flagAt] of Object.entries(proposers)) {
    const scoreWith = (person: UserContext, random?: () => number): number => {
      const ask = replicaWith([person, ...own, ...others], random)
      const counts: number[] = []
      for (let at = 0, answer = ask(flagAt(0)); answer.outcome === 'counted';) {
        // A withheld count is 33 on average.
        const shown = [answer.changed, ...(answer.rules ?? []).map(({ matched }) => matched)]
        counts.push(...shown.map((count) => count ?? 33))
        answer = ask(flagAt((at += 1)))
      }
      return counts.reduce((sum, count) => sum + count, 0) / counts.length
    }
    t.ok(scoreWith(victim) > scoreWith(stranger), `without noise, one who ${name} finds out`)

    const games = Array.from({ length: 300 }, (_, seed) => {
      const isUser = seed % 2 === 0
      return { isUser, score: scoreWith(isUser ? victim : stranger, seeded(seed)) }
    }).sort((a, b) => a.score - b.score)
    const right = games.filter(({ isUser }, at) => isUser === at >= games.length / 2).length
    // The bound is 60 %, and 300 games leave a chance error of 3 points.
    t.ok(right / games.length < 0.66, `one who ${name} guesses right in ${right} of 300 games`)
  }
  t.end()
})

await t.test('a rule that only keeps a place is not taken for a mistake', (t) => {
  const keeper = { match: { nobody: [] }, percent: 0, variant: 'on' }
  t.equal(replicaWith(usersOf(400))(flagOf([keeper])).rules, undefined)
  t.end()
})
