/** Reports a cron schedule that runs far more often, or never. */
import { CronPattern } from 'croner'
import type { RiskWording } from '../changes/wording.js'
import { anyOf, change, rounded, type ChangedSetting } from './changed-setting.js'
import { readQuantity } from './read-quantity.js'

interface Schedule {
  readonly runsAYear: number
}

const scheduleName = anyOf('cron\\w* | schedules?')

export function checkSchedule(setting: ChangedSetting): RiskWording | undefined {
  const { name, before = '', after } = setting
  const old = readSchedule(before)
  const now = readSchedule(after)
  const said = (ruleId: string, what: string, isGrave = true): RiskWording =>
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
    return isBroken ? said('schedule.never', 'is not a valid schedule') : undefined
  }
  if (old === undefined && !scheduleName.test(name)) return undefined
  if (now.runsAYear === 0) {
    return old?.runsAYear === 0
      ? undefined
      : said('schedule.never', 'never runs', old !== undefined)
  }
  if (old === undefined || old.runsAYear === 0) return undefined
  const factor = now.runsAYear / old.runsAYear
  if (factor < 6) return undefined
  return said('schedule.frequent', `runs ${rounded(factor)} times as often`, factor >= 12)
}

const yearMs = 365 * 24 * 3600 * 1000
const monthDays = [31, 29, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31]
const named: ReadonlyMap<string, string> = new Map([['minutely', '* * * * *']])

/** Reads cron with five to seven fields, `@daily`, `daily`, `@every 5m`, and the `cron(...)` and `rate(...)` of AWS. */
function readSchedule(text: string): Schedule | undefined {
  if (text.length > 200) return undefined
  const every = /^(?:@?every |rate\()([^)]+)\)?$/.exec(text)?.[1]
  const period = every === undefined ? undefined : readQuantity(every)?.amounts.time
  if (period !== undefined) return period > 0 ? { runsAYear: yearMs / period } : undefined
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
  }
}
