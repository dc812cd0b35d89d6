/** Reports what shows only in several members of a record together. */
import { memberOf, type ChangedRecord } from '../changes/differences.js'
import { shownNames, type Wording } from '../changes/wording.js'
import { phraseOf, rounded } from './changed-setting.js'
import { inSameUnit, readQuantity } from './read-quantity.js'

/** Reports a key that is renamed to another unit while its number stays: `timeout_s: 30` to `timeout_ms: 30`. */
export function checkRenamedUnit({
  before,
  after,
  added,
  removed,
}: ChangedRecord): Wording | undefined {
  const stemOf = (key: string): string => phraseOf(key).replace(/ \w+$/, '')
  const gone = new Map(removed.map((key) => [stemOf(key), key]))
  for (const key of added) {
    const old = gone.get(stemOf(key))
    const value = memberOf(after, key)
    if (old === undefined || typeof value === 'object' || value !== memberOf(before, old)) continue
    const [from, to] = [old, key].map((name) =>
      readQuantity(String(value), phraseOf(name).split(' ')),
    )
    const [a = 0, b = 0] = (from && to && inSameUnit(from, to)) ?? []
    if (a === b) continue
    return {
      ruleId: 'quantity.unit',
      severity: 'medium',
      what: `${shownNames([old])} becomes ${shownNames([key])} with the same number, which is ${rounded(Math.max(a / b, b / a))} times ${b > a ? 'more' : 'less'}`,
      advice: 'Convert the number to the new unit.',
    }
  }
  return undefined
}

/** Reports a line of a requirements file that goes from `name==1.2` to `name` or `name>=1`. */
export function checkUnpinned({
  before,
  after,
  added,
  removed,
  changed,
}: ChangedRecord): Wording | undefined {
  const isPinned = (key: string): boolean => {
    const value = memberOf(before, key)
    return typeof value === 'string' && /^=\d/.test(value)
  }
  const open = new Set(added.map((key) => key.replace(/ ?>=?[\d. ]*$/, '')))
  const names = [
    ...removed.filter((key) => isPinned(key) && open.has(key)),
    ...changed.filter((key) => isPinned(key) && memberOf(after, key) === true),
  ]
  if (names.length === 0) return undefined
  return {
    ruleId: 'version.floating',
    severity: 'medium',
    what: `drops the pinned version of ${shownNames(names)}`,
    advice: 'Name an exact version or a digest.',
  }
}

const flippedMin = 5

/** Reports that nearly all switches of a record are set the same way at once, as a broken generator does. */
export function checkManySwitches({
  before,
  after = {},
  changed,
}: ChangedRecord): Wording | undefined {
  if (changed.length < flippedMin) return undefined
  const stateOf = (value: unknown): unknown =>
    typeof value === 'object' && value !== null && 'enabled' in value ? value.enabled : value
  for (const state of [false, true]) {
    const flipped = changed.filter(
      (key) => stateOf(memberOf(after, key)) === state && stateOf(memberOf(before, key)) === !state,
    )
    const left = Object.values(after).filter((value) => stateOf(value) === !state)
    if (flipped.length < Math.max(flippedMin, left.length * 4)) continue
    return {
      ruleId: 'switch.many',
      severity: 'medium',
      what: `turns ${flipped.length} switches ${state ? 'on' : 'off'} at once: ${shownNames(flipped)}`,
      advice: 'Check that each is meant. Separate changes show which one did harm.',
    }
  }
  return undefined
}
