/** Windows in a zone with daylight saving time open when the place's own clocks say so. */
import fc from 'fast-check'
import t from 'tap'
import {
  decodePolicy,
  nextOpening,
  windowEnd,
  zoneText,
  type Rule,
} from '../../../../src/core/approval/index.js'
import { tightensPolicy } from '../../../../src/core/approval/rules/weakening.js'
import { policyAsSigned } from '../../../../src/domain/formats/documents/policy-spelling.js'
import { zoneOfPlace } from '../../../../src/domain/formats/documents/summer-time.js'
import type { Json } from '../../../../src/core/signing/index.js'

type Window = NonNullable<Rule['windows']>[number]

const hourMs = 3_600_000
const start = Date.UTC(2027, 0, 1)
const week = ['mon', 'tue', 'wed', 'thu', 'fri', 'sat', 'sun'] as const
const berlin = zoneOfPlace('Europe/Berlin', start)
const newYork = zoneOfPlace('America/New_York', start)

const ruleWith = (...windows: Window[]): Rule => ({ id: 'a', paths: ['/a'], windows })
const rulesWith = (...windows: Window[]) =>
  windows.map((one) => ({ policy: 'p', rule: ruleWith(one) }))
const iso = (ms: number | null) => (ms === null ? null : new Date(ms).toISOString().slice(0, 16))

await t.test('a place is signed with its clock changes, and only from level 14', (t) => {
  const written = { days: ['mon'], from: '09:00', to: '16:00', zone: 'Europe/Berlin' }
  const policy = policyAsSigned({
    format: 1,
    rules: [{ id: 'a', paths: ['/a'], windows: [written] }],
  })
  const zone = {
    name: 'Europe/Berlin',
    winter: '+01:00',
    summer: '+02:00',
    from: 'sun>=03-25T01:00Z',
    to: 'sun>=10-25T01:00Z',
  }
  t.match(policy, { rules: [{ windows: [{ from: '9h', to: '16h', zone }] }] })
  t.same(policyAsSigned(policy), policy, 'what is signed can be read again')
  t.equal(decodePolicy(policy, 14).kind, 'ok')
  t.equal(decodePolicy(policy, 13).kind, 'refused')
  for (const field of Object.keys(zone)) {
    const bad = ruleWith({ days: ['mon'], from: '1h', to: '2h', zone: { ...zone, [field]: '?' } })
    t.equal(decodePolicy({ format: 1, rules: [bad] } as unknown as Json, 14).kind, 'refused', field)
  }
  t.equal(
    zoneText(zone),
    'in Europe/Berlin (UTC+01:00, and UTC+02:00 from the first sun on or after 03-25 at 01:00 UTC to the first sun on or after 10-25 at 01:00 UTC)',
  )
  t.throws(() => zoneOfPlace('Africa/Casablanca', start), /by the same rule every year/)
  t.throws(() => zoneOfPlace('Africa/Casablanca', Date.parse('2026-07-01T00:00:00.5Z')), {
    code: 'INPUT_INVALID',
    details: { next: /such as "\+01:00",/ },
  })
  t.end()
})

await t.test('a window is open exactly when the local clock is in it', (t) => {
  const places = ['Europe/Berlin', 'America/Los_Angeles', 'Australia/Lord_Howe', 'Pacific/Auckland']
  for (const place of places) {
    const zone = zoneOfPlace(place, start)
    const options = { weekday: 'short', hour: 'numeric', hourCycle: 'h23' } as const
    const clock = new Intl.DateTimeFormat('en', { timeZone: place, ...options })
    const hours = fc.uniqueArray(fc.integer({ min: 0, max: 24 }), { minLength: 2, maxLength: 2 })
    const moment = fc.record({
      year: fc.integer({ min: 2027, max: 2060 }),
      // The clocks change in these months.
      month: fc.constantFrom(2, 3, 8, 9, 10),
      hour: fc.integer({ min: 0, max: 31 * 24 }),
    })
    const days = fc.subarray([...week], { minLength: 1 })
    const property = fc.property(days, hours, moment, (named, ends, { year, month, hour }) => {
      const from = Math.min(...ends)
      const to = Math.max(...ends)
      const isOpen = (ms: number) => {
        const [, day = '', local] = /(\w+)\D+(\d+)/.exec(clock.format(ms).toLowerCase()) ?? []
        return named.some((one) => one === day) && from <= Number(local) && Number(local) < to
      }
      const firstWhere = (wanted: boolean, since: number) => {
        for (let ms = since; ms < since + 15 * 24 * hourMs; ms += hourMs / 2) {
          if (isOpen(ms) === wanted) return ms
        }
        return null
      }
      const rules = rulesWith({ days: named, from: `${from}h`, to: `${to}h`, zone })
      const at = Date.UTC(year, month, 1, hour)
      const opening = firstWhere(true, at) ?? NaN
      return (
        nextOpening(rules, at) === opening &&
        windowEnd(rules, opening) === firstWhere(false, opening)
      )
    })
    t.doesNotThrow(() => {
      fc.assert(property, { numRuns: 100, seed: 14 })
    }, place)
  }
  t.end()
})

await t.test('the skipped hour has no window, and the repeated hour is open twice', (t) => {
  const rules = rulesWith({ days: ['sun'], from: '2h', to: '3h', zone: berlin })
  t.equal(iso(nextOpening(rules, Date.UTC(2027, 2, 27))), '2027-04-04T00:00')
  t.equal(iso(nextOpening(rules, Date.UTC(2027, 9, 30))), '2027-10-31T00:00')
  t.equal(iso(windowEnd(rules, Date.UTC(2027, 9, 31))), '2027-10-31T02:00')
  t.equal(iso(nextOpening(rules, start)), '2027-01-03T01:00', 'an earlier time after a later one')
  t.end()
})

await t.test('windows of two zones can meet only while one has changed its clocks', (t) => {
  const rules = rulesWith(
    { days: ['mon'], from: '14h', to: '15h', zone: berlin },
    { days: ['mon'], from: '9h', to: '10h', zone: newYork },
  )
  t.equal(iso(nextOpening(rules, start)), '2027-03-15T13:00')
  t.end()
})

await t.test('another zone is no tightening, also under the same name', (t) => {
  const office = { days: ['mon'], from: '9h', to: '16h', zone: berlin } as const
  const deadlines = { open: '72h', use: '8h' }
  const tightens = (before: Rule, after: Window) =>
    tightensPolicy({ rules: [before] }, { rules: [ruleWith(after)] }, deadlines)
  t.equal(tightens(ruleWith(office), { ...office, to: '15h' }), true)
  t.equal(tightens({ id: 'a', paths: ['/a'] }, office), true)
  t.equal(tightens(ruleWith(office), { ...office, zone: { ...berlin, summer: '+09:00' } }), false)
  t.equal(tightens(ruleWith(office), { days: ['mon'], from: '9h', to: '16h' }), false)
  t.end()
})
