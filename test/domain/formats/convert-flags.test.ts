/** The flags of Unleash and flagd keep their meaning, or are left out with the cause. */
import t from 'tap'
import type { Json, JsonObject } from '../../../src/core/signing/index.js'
import { evaluateFlag, type UserContext } from '../../../src/domain/flags/index.js'
import { convertedRulesMax } from '../../../src/domain/formats/flags/audience.js'
import { convertFlags, inFormat, readValuesText } from '../../../src/domain/formats/index.js'

function convert(document: Json, environment?: string) {
  const found = convertFlags(readValuesText(JSON.stringify(document), 'json', 'f', {}), environment)
  return (
    found && { ...found, flags: inFormat(found.flags) as JsonObject, said: found.notes.join('\n') }
  )
}

function valueFor(document: Json, context: UserContext): unknown {
  const found = evaluateFlag('f', convert(document)?.flags['f'] ?? 'left out', context)
  return found.kind === 'value' ? found.value : found.code
}

/** Returns the percentage of users for each value, to the nearest five. */
function sharesFor(document: Json, context: UserContext): Record<string, number> {
  const flag = convert(document)?.flags['f'] ?? 'left out'
  const counts = new Map<string, number>()
  for (let user = 0; user < 4000; user++) {
    const found = evaluateFlag('f', flag, { ...context, targetingKey: `user-${user}` })
    const value = found.kind === 'value' ? JSON.stringify(found.value).replaceAll('"', '') : ''
    counts.set(value, (counts.get(value) ?? 0) + 1)
  }
  return Object.fromEntries([...counts].map(([value, n]) => [value, 5 * Math.round(n / 200)]))
}

const variants = { a: 'a', b: 'b', c: 'c', true: 'true', false: 'false' }
const flagdFlag = (targeting: Json, more = {}): JsonObject => ({
  state: 'ENABLED',
  variants,
  defaultVariant: 'c',
  targeting,
  ...more,
})
const flagd = (targeting: Json, more = {}): Json => ({ flags: { f: flagdFlag(targeting, more) } })
const x = { var: 'x' }

await t.test('conditions of flagd', (t) => {
  const rows: readonly (readonly [Json, yes: readonly unknown[], no: readonly unknown[]])[] = [
    [{ '==': ['de', x] }, ['de'], ['DE', undefined]],
    [{ '!=': [x, 'de'] }, ['at', undefined], ['de']],
    [{ '==': [x, '>=2'] }, ['>=2'], ['3']],
    [{ in: [x, ['de', 7]] }, ['de', 7], ['d']],
    [{ '<': [x, 18] }, [17, undefined], [18]],
    [{ '<=': [18, x] }, [18], [17, undefined]],
    [{ '<': [1, x, 3] }, [2], [1, 3, undefined]],
    [
      { '!': { or: [{ starts_with: [x, 'a'] }, { ends_with: [x, 'z'] }] } },
      ['m', undefined],
      ['am', 'mz'],
    ],
    [{ sem_ver: [x, '^', '2.3.0'] }, ['2.0.0', '2.0.0-rc.1', 'v2.9'], ['3.0.0-rc.1', '1.9.9']],
    [{ sem_ver: [x, '!=', '2.3.0'] }, ['2.3.1', '1.0.0'], ['2.3.0', undefined]],
  ]
  for (const [condition, yes, no] of rows) {
    const got = [...yes, ...no].map((one) => valueFor(flagd({ if: [condition, 'a'] }), { x: one }))
    t.strictSame(got, [...yes.map(() => 'a'), ...no.map(() => 'c')], JSON.stringify(condition))
  }
  t.equal(valueFor(flagd({ '==': [x, 1] }), { x: 2 }), 'false')
  t.match(convert(flagd('a', { state: 'DISABLED' }))?.flags['f'], { variants: { disabled: null } })
  t.equal(valueFor(flagd('a', { state: 'DISABLED' }), {}), null)
  t.equal(valueFor(flagd({}, { defaultVariant: null }), {}), null)
  t.end()
})

await t.test('a later split of flagd takes no room from an earlier one', (t) => {
  const split = (a: number, b: number): Json => ({
    fractional: [
      ['a', a],
      ['b', b],
      ['c', 1],
    ],
  })
  const file = flagd({ if: [{ '==': [x, 'de'] }, split(1, 8), split(8, 1)] })
  t.strictSame(sharesFor(file, { x: 'de' }), { a: 10, b: 80, c: 10 })
  t.strictSame(sharesFor(file, {}), { a: 80, b: 10, c: 10 })
  t.match(convert(file)?.said, 'Percentages will pick other users than flagd did')
  t.end()
})

const rollout = (percent: number, more = {}, parameters = {}): JsonObject => ({
  name: 'flexibleRollout',
  parameters: { rollout: String(percent), stickiness: 'default', groupId: 'f', ...parameters },
  ...more,
})
const where = (operator: string, more = {}) => ({
  constraints: [{ contextName: 'x', operator, ...more }],
})
const unleash = (strategies: readonly Json[], more = {}): Json => ({
  version: 2,
  features: [{ name: 'f', enabled: true, strategies, ...more }],
  segments: [{ id: 1, ...where('IN', { values: ['de'] }) }],
})

await t.test('strategies of Unleash', (t) => {
  const rows: readonly (readonly [object, yes: readonly unknown[], no: readonly unknown[]])[] = [
    [where('IN', { values: [' de '], caseInsensitive: true }), ['de'], ['DE']],
    [where('NOT_IN', { values: ['de'] }), ['at', undefined], ['de']],
    [where('NOT_IN', { values: ['de'], inverted: true }), ['de'], [undefined]],
    [where('STR_CONTAINS', { values: ['Q'], caseInsensitive: true }), ['aqa'], ['a']],
    [where('NUM_EQ', { value: '5' }), ['5.0', 5], ['6', undefined]],
    [where('SEMVER_GT', { value: '2.1.0' }), ['2.10.0'], ['2.1.0']],
    [{ segments: [1] }, ['de'], ['at']],
  ]
  for (const [more, yes, no] of rows) {
    const got = [...yes, ...no].map((one) => valueFor(unleash([rollout(100, more)]), { x: one }))
    t.strictSame(got, [...yes.map(() => true), ...no.map(() => false)], JSON.stringify(more))
  }
  const users = { name: 'userWithId', parameters: { userIds: 'ann, bob' } }
  t.equal(valueFor(unleash([users]), { targetingKey: 'bob' }), true)
  t.equal(valueFor(unleash([users], { enabled: false }), { targetingKey: 'bob' }), false)
  t.equal(valueFor(unleash([users, rollout(100, { disabled: true })]), {}), false)
  t.equal(valueFor(unleash([rollout(10), rollout(100, { segments: [1] })]), { x: 'de' }), true)
  t.strictSame(sharesFor(unleash([rollout(10), rollout(30)]), {}), { true: 30, false: 70 })
  const two = [
    { name: 'a', weight: 750, payload: { type: 'number', value: '7' } },
    { name: 'b', weight: 250 },
  ]
  t.strictSame(sharesFor(unleash([rollout(40, { variants: two })]), {}), { 7: 30, b: 10, null: 60 })
  t.end()
})

await t.test('what no rule can say is named, and its flag is left out', (t) => {
  const either = (n: number): Json => ({
    or: [{ '==': [{ var: `a${n}` }, 1] }, { '==': [{ var: `b${n}` }, 1] }],
  })
  const manyWays = { and: Array.from({ length: 40 }, (_, n) => either(n)) }
  const seeded = flagdFlag({ fractional: [{ var: 'targetingKey' }, ['a'], ['b']] })
  const rows: readonly (readonly [Json, RegExp])[] = [
    [flagd({ fractional: [{ var: 'company' }, ['a'], ['b']] }), /divides users by company/],
    [flagd({ if: [{ in: ['admin', x] }, 'a'] }), /does not say which/],
    [flagd({ if: [{ '==': [x, false] }, 'a'] }), /Write ===/],
    [flagd({ if: [{ '==': [{ var: 'user.plan' }, 'pro'] }, 'a'] }), /inside an attribute/],
    [flagd({ if: [{ some: [x, true] }, 'a'] }), /the condition {"some"/],
    [flagd({ if: [{ $ref: 'staff' }, 'a'] }), /\$evaluators lacks/],
    [flagd({ if: [manyWays, 'a'] }), new RegExp(`more than ${convertedRulesMax} rules`)],
    [flagd({ starts_with: [x, 'a'] }), /without an attribute/],
    [flagd('d'), /none of its variants/],
    [flagd({}, { targetting: {} }), /unknown field/],
    [{ flags: { f: seeded, g: seeded } }, /picks the same users as g/],
    [unleash([rollout(10, {}, { stickiness: 'tenant' })]), /stickiness "tenant"/],
    [unleash([rollout(100, {}, { stickiness: 'userId' })]), /who have a userId/],
    [unleash([rollout(10), rollout(10, {}, { groupId: 'g' })]), /divides the users again/],
    [unleash([rollout(100, where('DATE_AFTER', { value: '2026-01-01' }))]), /no clock/],
    [unleash([rollout(100, where('REGEX', { value: 'a' }))]), /operator "REGEX"/],
    [unleash([rollout(100, { segments: [2] })]), /segment 2/],
    [unleash([rollout(100, { disabled: true })]), /all its strategies are disabled/],
    [unleash([rollout(100, where('NOT_IN', { values: 'de' }))]), /no list/],
    [unleash([{ name: 'ours' }]), /strategy "ours"/],
    [unleash([], { dependencies: [{ feature: 'g' }] }), /depends on the flag "g"/],
  ]
  for (const [file, why] of rows) {
    const { flags, leftOut = [], said } = convert(file) ?? {}
    t.strictSame([flags, leftOut[0]], [{}, 'f'], String(why))
    t.match(said, why)
  }
  const off = convert(unleash([{ name: 'ours' }], { enabled: false }))
  t.match(off, { flags: { f: false }, said: /left out: the rules of the flag f/ })
  t.end()
})

await t.test('the author chooses among environments', (t) => {
  const file = {
    features: [{ name: 'f' }],
    featureStrategies: [{ featureName: 'f', environment: 'dev', strategyName: 'default' }],
    featureEnvironments: ['dev', 'prod'].map((environment) => ({
      featureName: 'f',
      environment,
      enabled: true,
    })),
  }
  t.throws(() => convert(file), /several environments of Unleash: "dev", "prod"/)
  t.throws(() => convert(file, 'test'), /no environment "test"/)
  t.strictSame(convert(file, 'dev')?.flags, { f: true })
  t.match(convert(file, 'prod'), { leftOut: ['f'], said: /may have a release plan/ })
  t.end()
})

await t.test('other files are not converted', (t) => {
  const files: readonly Json[] = [
    { flags: { f: true } },
    { flags: { f: { variants, otherwise: 'a' } } },
    { port: 80, flags: { f: flagdFlag({}) } },
    { features: [{ name: 'f', enabled: true }] },
    { port: 80, features: [{ name: 'f', enabled: true, strategies: [] }] },
  ]
  for (const file of files) t.equal(convert(file), undefined, JSON.stringify(file))
  t.end()
})
