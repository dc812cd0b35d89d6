/** Moments and durations as people write them; what could mean two things is refused with both. */
import t from 'tap'
import {
  momentText,
  offsetOfZone,
  parseMoment,
  parseMomentInFile,
} from '../../../src/domain/formats/parse-moment.js'
import { parseDurationText, parseTime } from '../../../src/base/time-text.js'

const berlin = 'Europe/Berlin'
/** Thursday, 10:00 in Berlin. */
const now = Date.parse('2026-12-24T09:00:00Z')

const read = (text: string, at = now, zone = berlin): string => {
  try {
    return new Date(parseMoment(text, at, zone)).toISOString().replace(/:00\.000Z$/, 'Z')
  } catch (thrown) {
    const { message, details } = thrown as { message: string; details?: { next?: string } }
    return `${message} ${details?.next ?? ''}`
  }
}

await t.test('moments', (t) => {
  const cases: readonly (readonly [string, string])[] = [
    ['now', '2026-12-24T09:00Z'],
    ['in 2h', '2026-12-24T11:00Z'],
    ['in 3 days', '2026-12-27T09:00Z'],
    ['+2h', '2026-12-24T11:00Z'],
    ['18:00', '2026-12-24T17:00Z'],
    ['9:00', '2026-12-25T08:00Z'],
    ['today 18:00', '2026-12-24T17:00Z'],
    ['tomorrow 9:00', '2026-12-25T08:00Z'],
    ['tomorrow at 9am', '2026-12-25T08:00Z'],
    ['friday 18:00', '2026-12-25T17:00Z'],
    ['Fri 6pm', '2026-12-25T17:00Z'],
    ['thursday 18:00', '2026-12-24T17:00Z'],
    ['thursday 8:00', '2026-12-31T07:00Z'],
    ['monday noon', '2026-12-28T11:00Z'],
    ['2026-12-24 18:00', '2026-12-24T17:00Z'],
    ['2026-12-24 18:00 UTC', '2026-12-24T18:00Z'],
    ['2026-12-24 18:00Z', '2026-12-24T18:00Z'],
    ['2026-12-24 18:00 America/New_York', '2026-12-24T23:00Z'],
    ['2026-12-24 18:00 +05:30', '2026-12-24T12:30Z'],
    ['2026-12-24T18:00:00Z', '2026-12-24T18:00Z'],
    ['2026-12-24 18:00-10:00', '2026-12-25T04:00Z'],
    ['friday 18:00 -05:00', '2026-12-25T23:00Z'],
    ['2026-12-24 18:00 +14:00', '2026-12-24T04:00Z'],
    ['24.12.2026 18:00', '2026-12-24T17:00Z'],
    ['24 dec 18:00', '2026-12-24T17:00Z'],
    ['December 24, 2026 18:00', '2026-12-24T17:00Z'],
    ['2 january 8:00', '2027-01-02T07:00Z'],
    ['2026-07-01 12:00', '2026-07-01T10:00Z'],
    ['2026-12-24\u00a018：00', '2026-12-24T17:00Z'],
    ['2028-02-29T12:00:00Z', '2028-02-29T12:00Z'],
  ]
  for (const [text, expected] of cases) t.equal(read(text), expected, text)
  t.end()
})

await t.test('what is not clear is refused with what to write', (t) => {
  const cases: readonly (readonly [string, RegExp])[] = [
    ['', /is not a date and time.*Write it as 2026-12-24 18:00/],
    ['soon', /no time of day/],
    ['2027-04-31T08:00:00Z', /no such day/],
    ['2027-02-29T08:00:00+01:00', /no such day/],
    ['2027-02-30 08:00', /no such day/],
    ['friday', /no time of day.*"friday 18:00"/],
    ['2026-12-24', /no time of day.*"2026-12-24 18:00"/],
    ['friday 6', /is not a date and time/],
    ['next friday 18:00', /which friday is meant\? Write 2026-12-25 18:00 or 2027-01-01 18:00\./],
    [
      '3/4/2026 18:00',
      /month written first, or the day\? Write 2026-03-04 18:00 or 2026-04-03 18:00\./,
    ],
    ['12/24/2026 18:00', /Write 2026-12-24 18:00\./],
    ['2026-12-24 18:00 CST', /time zone CST is not clear.*Europe\/Berlin/],
    ['2026-12-24 18:00 Europe/Nowhere', /time zone Europe\/Nowhere is not clear/],
    ['2026-02-30 18:00', /there is no such day/],
    ['friday 25:00', /no such time of day/],
    ['friday 24:00', /00:00 with the next day/],
    ['friday midnight', /the midnight before that day, or the one after it/],
    ['2027-03-28 02:30', /does not exist in Europe\/Berlin/],
    ['2026-10-25 02:30', /occurs twice in Europe\/Berlin.*2026-10-25T00:30Z or 2026-10-25T01:30Z/],
    ['2026-12-24T18:00:00', /is not a date and time/],
    ['friday 18:00-20:00', /a time zone, or the end of a range\? .* write only friday 18:00\./],
    ['friday 08:00-10:00', /a time zone, or the end of a range\? .* friday 08:00 -10:00/],
    ['08:00-10:00', /a time zone, or the end of a range\?/],
    ['2026-12-24 18:00-20:00', /-20:00 is not a valid UTC offset/],
    ['friday 18:00 +14:30', /\+14:30 is not a valid UTC offset/],
    ['friday 18:00 -12:01', /-12:01 is not a valid UTC offset/],
  ]
  for (const [text, expected] of cases) t.match(read(text), expected, text)
  t.end()
})

await t.test('the answer says the zone', (t) => {
  t.equal(momentText(now, berlin), 'Thu 2026-12-24 10:00 (Europe/Berlin), 09:00 UTC')
  t.equal(momentText(now, 'UTC'), 'Thu 2026-12-24 09:00 UTC')
  t.equal(
    momentText(Date.parse('2026-12-24T23:30:00Z'), berlin),
    'Fri 2026-12-25 00:30 (Europe/Berlin), 2026-12-24 23:30 UTC',
  )
  t.end()
})

await t.test('any number that somebody signed as a time can be shown', (t) => {
  for (const zone of ['America/New_York', 'Asia/Tokyo']) {
    for (const ms of [-8.64e15, 0.5, 8.64e15]) t.match(momentText(ms, zone), /UTC$/)
    t.equal(momentText(1e16, zone), '10000000000000000')
  }
  t.end()
})

await t.test('a zone without a name has the offset of this machine', (t) => {
  const before = process.env['TZ']
  t.teardown(() => {
    if (before === undefined) delete process.env['TZ']
    else process.env['TZ'] = before
  })
  process.env['TZ'] = 'JST-9'
  t.equal(momentText(parseMoment('19:00', now)), 'Thu 2026-12-24 19:00 (local time), 10:00 UTC')
  t.end()
})

await t.test('durations', (t) => {
  const cases: readonly (readonly [string, string])[] = [
    ['72h', '72h'],
    ['3 days', '3d'],
    ['for 3 days', '3d'],
    ['90 minutes', '1h30m'],
    ['2 hours 30 min', '2h30m'],
    ['1 week and 2 days', '9d'],
    ['1w', '7d'],
    ['8h30m', '8h30m'],
  ]
  for (const [text, expected] of cases) t.equal(parseDurationText(text), expected, text)
  t.equal(parseTime('1 hour, 5 seconds'), 3_605_000)
  for (const text of ['', '3', 'days', '3 fortnights', '1 month', '1.5h', '2h ago', '500ms']) {
    t.throws(() => parseDurationText(text), { code: 'USAGE' }, text)
  }
  t.end()
})

await t.test('a file is read on other machines: its moments have their zone', (t) => {
  const cases: readonly (readonly [string, string | RegExp])[] = [
    ['2027-03-01T08:00:00Z', '2027-03-01T08:00:00.000Z'],
    ['2027-07-01 08:00 Europe/Berlin', '2027-07-01T06:00:00.000Z'],
    ['friday 18:00 +01:00', '2026-12-25T17:00:00.000Z'],
    ['2027-04-31 08:00 UTC', /no such day/],
    ['2027-03-01 08:00', /Write it with its time zone/],
    ['tomorrow 8:00 PM', /Write it with its time zone/],
    ['2027-03-01 08:00 CST', /the time zone CST is not clear/],
  ]
  for (const [text, expected] of cases) {
    const reading = (): string => new Date(parseMomentInFile(text, now)).toISOString()
    if (typeof expected === 'string') t.equal(reading(), expected, text)
    else t.match(saidBy(reading), expected, text)
  }
  t.end()
})

function saidBy(reading: () => unknown): string {
  try {
    reading()
    return ''
  } catch (thrown) {
    const { message, details } = thrown as { message: string; details?: { next?: string } }
    return `${message} ${details?.next ?? ''}`
  }
}

await t.test('a zone that holds the whole year', (t) => {
  const hour = 3_600_000
  t.same(['+05:30', 'UTC', '-03:00', 'Asia/Tokyo'].map(offsetOfZone), [
    5.5 * hour,
    0,
    -3 * hour,
    9 * hour,
  ])
  t.equal(offsetOfZone(berlin), null, 'it changes its clocks')
  t.match(
    saidBy(() => offsetOfZone('CET')),
    /is not clear/,
  )
  t.end()
})
