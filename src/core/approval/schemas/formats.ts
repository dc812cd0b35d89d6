/** The values of `format` that are checked, each by the grammar of its standard. Any other format is a note. */
import { matchesPattern } from './patterns/match-pattern.js'
import type { FormatName } from './keywords.js'
import type { Work } from './work.js'

interface Format {
  /** Completes "must be". */
  readonly what: string
  readonly grammar: string
  /** What the grammar cannot say. It sees only texts that match the grammar. */
  readonly holds?: (text: string) => boolean
}

export function isOfFormat(name: FormatName, text: string, work: Work): boolean {
  const { grammar, holds } = formats[name]
  if (holds !== undefined) work.left -= stepsPerRule
  return matchesPattern(grammar, text, work) && (holds?.(text) ?? true)
}

const stepsPerRule = 8

export const formatText = (name: FormatName): string => formats[name].what

const whole = (grammar: string): string => `^(?:${grammar})$`

// RFC 3339, section 5.6 and appendix A.
const date = '\\d{4}-(?:0[1-9]|1[0-2])-(?:0[1-9]|[12]\\d|3[01])'
const hourAndMinute = '(?:[01]\\d|2[0-3]):[0-5]\\d'
const time = `${hourAndMinute}:(?:[0-5]\\d|60)(?:\\.\\d+)?(?:[Zz]|[+-]${hourAndMinute})`
const durationTime = 'T(?:\\d+H(?:\\d+M(?:\\d+S)?)?|\\d+M(?:\\d+S)?|\\d+S)'
const durationDate = '\\d+Y(?:\\d+M(?:\\d+D)?)?|\\d+M(?:\\d+D)?|\\d+D'

function isDayOfMonth(text: string): boolean {
  const [year = 0, month = 0, day = 0] = text.slice(0, 10).split('-').map(Number)
  const isLeapYear = year % 4 === 0 && (year % 100 !== 0 || year % 400 === 0)
  if (month === 2) return day <= (isLeapYear ? 29 : 28)
  return day <= ([4, 6, 9, 11].includes(month) ? 30 : 31)
}

/** Only the last minute of a day in UTC can have a leap second. */
function isSecondOfMinute(text: string): boolean {
  if (!text.startsWith('60', 6)) return true
  const minutesOf = (clock: string): number =>
    Number(clock.slice(0, 2)) * 60 + Number(clock.slice(3, 5))
  const sign = text.at(-6)
  const offset = sign === '+' || sign === '-' ? minutesOf(text.slice(-5)) : 0
  return (minutesOf(text) + (sign === '+' ? -offset : offset) + 1440) % 1440 === 1439
}

// RFC 3986, section 3.2.2.
const octet = '(?:25[0-5]|2[0-4]\\d|1\\d\\d|[1-9]?\\d)'
const ipv4 = `${octet}\\.${octet}\\.${octet}\\.${octet}`
const hex = '[0-9A-Fa-f]'
const h16 = `${hex}{1,4}`
/** `count` groups with a colon after each. They are written out, so that a match is not charged for doing so. */
const groups = (count: number): string => `${h16}:`.repeat(count)
const upTo = (count: number): string =>
  count === 0 ? '' : `(?:${`(?:${h16}:)?`.repeat(count - 1)}${h16})?`
const beforeLast32 = [groups(6), ...[0, 1, 2, 3, 4, 5].map((n) => `${upTo(n)}::${groups(5 - n)}`)]
const ipv6 = `(?:(?:${beforeLast32.join('|')})(?:${h16}:${h16}|${ipv4})|${upTo(6)}::${h16}|${upTo(7)}::)`

// RFC 1123, section 2.1, and RFC 5321, section 4.1.2.
const label = '[A-Za-z0-9](?:[A-Za-z0-9-]{0,61}[A-Za-z0-9])?'
const hostname = `${label}(?:\\.${label})*`
const atom = "[\\w!#$%&'*+/=?^`{|}~-]+"
const mailbox = `(?:${atom}(?:\\.${atom})*|"(?:[ !#-\\[\\]-~]|\\\\[ -~])*")`

/** RFC 3986, appendix A. RFC 3987 adds the characters in `more`, and those in `inQuery` to the query. */
function referenceGrammars(more = '', inQuery = ''): { absolute: string; any: string } {
  const one = (others: string): string => `(?:[\\w.~!$&'()*+,;=${more}${others}-]|%${hex}{2})`
  const host = `(?:\\[(?:${ipv6}|[Vv]${hex}+\\.[\\w.~!$&'()*+,;=:-]+)\\]|${one('')}*)`
  const rest = `${one(':@/')}*`
  const withHost = `//(?:${one(':')}*@)?${host}(?::\\d*)?(?:/${rest})?`
  const fromRoot = `/(?:${one(':@')}${rest})?`
  const scheme = '[A-Za-z][A-Za-z0-9+.-]*:'
  const end = `(?:\\?${one(`:@/?${inQuery}`)}*)?(?:#${one(':@/?')}*)?`
  const rootless = `${scheme}${one(':@')}${rest}`
  return {
    absolute: whole(`(?:${scheme}(?:${withHost}|${fromRoot})?|${rootless})${end}`),
    any: whole(
      `(?:(?:${scheme})?(?:${withHost}|${fromRoot})?|${rootless}|${one('@')}+(?:/${rest})?)${end}`,
    ),
  }
}

const planes = Array.from('123456789abcd', (plane) => `\\u{${plane}0000}-\\u{${plane}fffd}`)
const international = `\\xa0-\\ud7ff\\uf900-\\ufdcf\\ufdf0-\\uffef${planes.join('')}\\u{e1000}-\\u{efffd}`
const privateUse = '\\ue000-\\uf8ff\\u{f0000}-\\u{ffffd}\\u{100000}-\\u{10fffd}'
const uri = referenceGrammars()
const iri = referenceGrammars(international, privateUse)

// RFC 6570, section 2.
const nameCharacter = `(?:\\w|%${hex}{2})`
const variable = `${nameCharacter}(?:\\.?${nameCharacter})*(?::[1-9]\\d{0,3}|\\*)?`
const literal = `[!#$&-;=?-\\[\\]_a-z~${international}${privateUse}]|%${hex}{2}`

// RFC 6901.
const pointer = '(?:/(?:[^~]|~[01])*)?'

const formats: Readonly<Record<FormatName, Format>> = {
  date: { what: 'a date such as 2026-03-31', grammar: whole(date), holds: isDayOfMonth },
  time: {
    what: 'a time with its zone, such as 08:30:00Z',
    grammar: whole(time),
    holds: isSecondOfMinute,
  },
  'date-time': {
    what: 'a date and time with its zone, such as 2026-03-31T08:30:00Z',
    grammar: whole(`${date}[Tt]${time}`),
    holds: (text) => isDayOfMonth(text) && isSecondOfMinute(text.slice(11)),
  },
  duration: {
    what: 'an ISO 8601 duration such as PT30S',
    grammar: whole(`P(?:(?:${durationDate})(?:${durationTime})?|${durationTime}|\\d+W)`),
  },
  email: {
    what: 'an email address',
    grammar: whole(`${mailbox}@(?:${hostname}|\\[(?:${ipv4}|IPv6:${ipv6})\\])`),
  },
  hostname: { what: 'a host name', grammar: whole(hostname), holds: (text) => text.length <= 253 },
  ipv4: { what: 'an IPv4 address', grammar: whole(ipv4) },
  ipv6: { what: 'an IPv6 address', grammar: whole(ipv6) },
  uri: { what: 'a URI with its scheme, such as https://example.com/a', grammar: uri.absolute },
  'uri-reference': { what: 'a URI or a relative reference', grammar: uri.any },
  iri: { what: 'an IRI with its scheme, such as https://example.com/a', grammar: iri.absolute },
  'iri-reference': { what: 'an IRI or a relative reference', grammar: iri.any },
  'uri-template': {
    what: 'a URI template such as /users/{id}',
    grammar: whole(`(?:${literal}|\\{[+#./;?&=,!@|]?${variable}(?:,${variable})*\\})*`),
  },
  uuid: { what: 'a UUID', grammar: whole([8, 4, 4, 4, 12].map((n) => `${hex}{${n}}`).join('-')) },
  'json-pointer': { what: 'a JSON pointer such as /a/0', grammar: whole(pointer) },
  'relative-json-pointer': {
    what: 'a relative JSON pointer such as 1/a',
    grammar: whole(`(?:0|[1-9]\\d*)(?:#|${pointer})`),
  },
}
