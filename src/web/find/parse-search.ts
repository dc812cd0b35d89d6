interface ParsedSearch {
  readonly words: readonly string[]
  /** The name in `author:bob`. */
  readonly author?: string
  /** A range in the user's time zone, excluding `to`. `text` is the date as typed. */
  readonly days?: { readonly from: number; readonly to: number; readonly text: string }
  /** Set if the whole text could be a prefix of a change id. */
  readonly id?: string
}

/** What is copied with a title or a difference, but is no part of it: quotes at either end of a word, and the arrow. */
const notSearched = /^["'“”„‘’«»]+|["'“”‘’«»]+$|^→$/g

export function parseSearch(text: string, nowMs: number): ParsedSearch {
  // An id is often pasted with a leading `#`, or as the link to its change.
  const id = /^(?:#|\S*#\/changes\/)?([0-9a-f]{4,32})$/i.exec(text.trim())?.[1]?.toLowerCase()
  if (id !== undefined) return { words: [id], id }
  const all = text
    .split(/\s+/)
    .map((word) => word.replace(notSearched, ''))
    .filter((word) => word !== '')
  const author = all
    .map((word) => /^author:(.+)$/i.exec(word)?.[1]?.toLowerCase())
    .findLast(Boolean)
  const words = all.filter((word) => !/^author:/i.test(word))
  return { ...withoutDays(words, new Date(nowMs)), ...(author !== undefined && { author }) }
}

/** The longest date takes four words: `24 Dec 2026, 09:39`. */
const dateWordsMax = 4

function withoutDays(words: readonly string[], now: Date): Pick<ParsedSearch, 'words' | 'days'> {
  for (let at = 0; at < words.length; at++) {
    for (let count = Math.min(dateWordsMax, words.length - at); count > 0; count--) {
      const text = words.slice(at, at + count).join(' ')
      const span = spanOf(text.toLowerCase(), now)
      if (span !== null) return { words: words.toSpliced(at, count), days: { ...span, text } }
    }
  }
  return { words }
}

interface Span {
  readonly from: number
  readonly to: number
}

function spanOf(text: string, now: Date): Span | null {
  const [first = '', last = first, more] = text.split('..')
  const begin = daysOf(first, now)
  const end = daysOf(last, now)
  if (begin === null || end === null || more !== undefined) return null
  return { from: Math.min(begin.from, end.from), to: Math.max(begin.to, end.to) }
}

const months = [
  'january',
  'february',
  'march',
  'april',
  'may',
  'june',
  'july',
  'august',
  'september',
  'october',
  'november',
  'december',
]

/** Matches a date as the page shows it, or with the month first. A time of day is accepted and ignored. */
const written =
  /^(?:(\d\d?) ([a-z]{3,9})|([a-z]{3,9}) (\d\d?)),?(?: (\d{4}),?)?(?: \d\d:\d\d(?::\d\d)?)?$/

function daysOf(text: string, now: Date): Span | null {
  const thisYear = now.getFullYear()
  const back = ['today', 'yesterday'].indexOf(text)
  if (back >= 0) return dayAt(thisYear, now.getMonth(), now.getDate() - back)

  const [, isoYear, isoMonth, isoDay] = /^(\d{4})-(0[1-9]|1[0-2])(?:-(\d\d))?$/.exec(text) ?? []
  if (isoYear !== undefined) {
    const year = Number(isoYear)
    const month = Number(isoMonth) - 1
    if (isoDay !== undefined) return realDay(year, month, Number(isoDay))
    const first = realDay(year, month, 1)
    return first && { from: first.from, to: dayAt(year, month + 1, 1).from }
  }

  const [, dayFirst, nameSecond, name = nameSecond, day = dayFirst, year] = written.exec(text) ?? []
  const month = name === undefined ? -1 : months.findIndex((each) => each.startsWith(name))
  if (month < 0) return null
  // Without a year, take the latest such day that is not in the future.
  const isAhead = dayAt(thisYear, month, Number(day)).from > now.getTime()
  return realDay(Number(year ?? (isAhead ? thisYear - 1 : thisYear)), month, Number(day))
}

function realDay(year: number, month: number, day: number): Span | null {
  const span = dayAt(year, month, day)
  return year > 1970 && new Date(span.from).getDate() === day ? span : null
}

/** Uses calendar days, since a day on which the clocks change has 23 or 25 hours. */
const dayAt = (year: number, month: number, day: number): Span => ({
  from: new Date(year, month, day).getTime(),
  to: new Date(year, month, day + 1).getTime(),
})
