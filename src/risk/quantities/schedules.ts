/** Reports a cron schedule that runs far more or less often, never, or in the working day instead of at night. */
import { CronPattern } from 'croner'
import type { Wording } from '../changes/wording.js'
import { anyOf, change, rounded, type ChangedSetting } from './changed-setting.js'
import { readQuantity } from './read-quantity.js'

interface Schedule {
  readonly runsAYear: number
  /** Empty if the schedule names no hours. */
  readonly hours: readonly number[]
}

const scheduleName = anyOf('cron\\w* | schedules?')
const heavyWork = anyOf(
  'maintenance | backups? | vacuum | reindex\\w* | rebuild | compact\\w* | restart | reboot | upgrade | patch\\w* | batch | nightly | defrag\\w*',
)

export function checkSchedule(setting: ChangedSetting): Wording | undefined {
  const { name, context, before = '', after } = setting
  const [old, now] = [readSchedule(before), readSchedule(after)]
  const said = (ruleId: string, what: string, isGrave = true): Wording =>
    change(setting, {
      ruleId,
      severity: isGrave ? 'medium' : 'low',
      what,
      advice:
        'Check the order of the fields: minute, hour, day of the month, month, day of the week.',
    })
  if (now === undefined) {
    const isCut = old !== undefined && /^[\d*][\d*/, -]*$/.test(after) && after.includes(' ')
    const isBroken = isCut || (scheduleName.test(name) && /^([\d*/,-]+ ){4}[\d*/,-]+$/.test(after))
    return isBroken ? said('schedule.never', 'is not a valid schedule') : checkWindow(setting)
  }
  if (old === undefined && !scheduleName.test(name)) return undefined
  if (now.runsAYear === 0) {
    return old?.runsAYear === 0
      ? undefined
      : said('schedule.never', 'never runs', old !== undefined)
  }
  if (old === undefined || old.runsAYear === 0) return undefined
  const factor = now.runsAYear / old.runsAYear
  if (factor >= 6)
    return said('schedule.frequent', `runs ${rounded(factor)} times as often`, factor >= 12)
  if (factor <= 1 / 6)
    return said(
      'schedule.rare',
      `runs ${rounded(1 / factor)} times less often`,
      factor <= 1 / (now.runsAYear < 365 ? 20 : 50),
    )
  return heavyWork.test(context) && leavesNight(old.hours, now.hours) ? intoDay(setting) : undefined
}

const leavesNight = (before: readonly number[], after: readonly number[]): boolean =>
  before.length > 0 &&
  before.every((hour) => hour < 6 || hour >= 22) &&
  after.some((hour) => hour >= 9 && hour < 19)

function intoDay(setting: ChangedSetting): Wording {
  return change(setting, {
    ruleId: 'schedule.daytime',
    severity: 'medium',
    what: 'moves heavy work from the night into the day',
    advice: 'Check the time zone, and when the load is lowest.',
  })
}

/** A window is written as a time of day, such as `sun:03:00-sun:04:00`. */
function checkWindow(setting: ChangedSetting): Wording | undefined {
  const hoursOf = (text = ''): number[] =>
    /^(?:[a-z]{3,9}[: ])?(\d\d?):\d\d/i.exec(text)?.slice(1).map(Number) ?? []
  const isMoved = leavesNight(hoursOf(setting.before), hoursOf(setting.after))
  return isMoved && heavyWork.test(setting.context) ? intoDay(setting) : undefined
}

const yearMs = 365 * 24 * 3600 * 1000
const monthDays = [31, 29, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31]
const named: ReadonlyMap<string, string> = new Map([['minutely', '* * * * *']])

/** Reads cron with five to seven fields, `@daily`, `daily`, `@every 5m`, and the `cron(...)` and `rate(...)` of AWS. */
function readSchedule(text: string): Schedule | undefined {
  if (text.length > 200) return undefined
  const every = /^(?:@?every |rate\()([^)]+)\)?$/.exec(text)?.[1]
  const period = every === undefined ? undefined : readQuantity(every)?.amounts.time
  if (period !== undefined)
    return period > 0 ? { runsAYear: yearMs / period, hours: [] } : undefined
  const line = (named.get(text) ?? text)
    .replace(/^cron\((.*)\)$/, '0 $1')
    .replace(/^(CRON_)?TZ=\S+ /, '')
    .replace(/^(hourly|daily|weekly|monthly|yearly)$/, '@$1')
  if (!/^(@[a-z]+|[\d*][\d*/,-]*(\s+[\w*?/,#-]+){4,6})$/.test(line)) return undefined
  try {
    return scheduleOf(new CronPattern(line, undefined, { sloppyRanges: true }))
  } catch {
    return undefined
  }
}

/** Counts the runs from the fields, because stepping through a year would need a clock and could take long. */
function scheduleOf(cron: CronPattern): Schedule {
  const chosen = (field: readonly number[]) => field.flatMap((isSet, at) => (isSet ? [at] : []))
  const monthEnds =
    Number(cron.lastDayOfMonth || cron.lastWeekday) + chosen(cron.nearestWeekdays).length
  // A weekday has a bit for each of its occurrences in a month.
  const weekdays = cron.dayOfWeek.reduce(
    (sum, bits) => sum + (bits === 63 ? 30.5 / 7 : bits > 0 ? 1 : 0),
    0,
  )
  let days = 0
  for (const month of chosen(cron.month)) {
    const dates = chosen(cron.day.slice(0, monthDays[month])).length + monthEnds
    days += cron.starDOW ? dates : cron.starDOM ? weekdays : Math.min(31, dates + weekdays)
  }
  const hours = chosen(cron.hour)
  return {
    runsAYear: days * hours.length * chosen(cron.minute).length * chosen(cron.second).length,
    hours,
  }
}
