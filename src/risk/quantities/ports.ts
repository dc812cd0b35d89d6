/** Reports a port that others still name, that is taken, or that looks mistyped. */
import { compareCodeUnits } from '../../signing/index.js'
import { shownNames, type Wording } from '../changes/wording.js'
import { anyOf, change, type ChangedSetting } from './changed-setting.js'
import type { Neighbour, Surroundings } from './surroundings.js'

const wellKnown: ReadonlySet<string> = new Set(
  [80, 443, 587, 1433, 2379, 3306, 5432, 5672, 6379, 8080, 8443, 9092, 9200, 11211, 27017].map(
    String,
  ),
)

/** Returns true if the last digit is lost, or the same digits are in another order. */
function isMistyped(before: string, after: string): boolean {
  const digitsOf = (text: string): string => text.split('').sort(compareCodeUnits).join('')
  return (
    after === before.slice(0, -1) ||
    (after.length === before.length && digitsOf(before) === digitsOf(after))
  )
}

const followsPort = anyOf('target | container | health\\w* | probe | get | upstream')

/** A port is named by what listens and by what connects or checks, and two listeners cannot share one. */
export function checkPort(
  setting: ChangedSetting,
  surroundings: Surroundings,
): Wording | undefined {
  const { leaf, name, names, before, after } = setting
  if (before === undefined || !/(^| )(port|listen)$/.test(name)) return undefined
  const own = names.slice(-2).join(' ')
  const said = ({ keys }: Neighbour, what: string): Wording =>
    change(setting, {
      ruleId: 'quantity.port',
      severity: 'medium',
      what: what.replace('%', () => shownNames([keys.join('.')])),
      advice: 'Check every place that names the old and the new port.',
    })
  if (wellKnown.has(before) && !wellKnown.has(after) && isMistyped(before, after)) {
    const advice = 'Check the number.'
    return change(setting, {
      ruleId: 'quantity.port',
      severity: 'medium',
      what: 'looks like a typo',
      advice,
    })
  }
  let isOwnRecord = true
  for (const neighbours of surroundings.around(leaf)) {
    for (const other of neighbours) {
      if (!/(^| )port$/.test(other.name) || other.before !== other.after) continue
      const isBeside = isOwnRecord && other.keys.length === 1
      const isPair = followsPort.test(own) || followsPort.test(other.name)
      // A service's own port is free to differ from its target.
      const isMapping = isBeside && /target|container|host/.test(own + other.name)
      if (isPair && !isMapping && other.after === before)
        return said(other, 'leaves % at the old port')
      if (!isPair && isBeside && other.after === after) return said(other, 'is also the port of %')
    }
    isOwnRecord = false
  }
  return undefined
}
