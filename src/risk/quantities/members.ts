/** Reports that all or nearly all members of a group are taken out of service at once. */
import type { Json } from '../../signing/index.js'
import { isList, isRecord, type Sides } from '../changes/differences.js'
import type { Wording } from '../changes/wording.js'
import { phraseOf } from './changed-setting.js'
import { readSwitch } from './switches.js'

const serving =
  /^(is )?(enabled|active|in (service|rotation)|up|healthy|serving|online|pooled|advertised?)$/
const resting =
  /^(is )?(disabled|drain(ed|ing)?|down|maintenance|cordoned|unschedulable|paused|suspend(ed)?)$/
const state = /^(admin )?(state|status)$/

/** Returns true for the name of a field that says whether a member is in service. */
export const isServiceField = (name: string): boolean =>
  serving.test(name) || resting.test(name) || state.test(name)

export function checkMembers(group: Sides<Json>): Wording | undefined {
  const [before, after] = [statesIn(group.before), statesIn(group.after)]
  const [was, is] = [before, after].map((states) => states.filter(Boolean).length)
  if (was === undefined || is === undefined || after.length < before.length) return undefined
  if (was < 2 || is > was / 4) return undefined
  return {
    ruleId: 'switch.many',
    severity: 'medium',
    what: `takes ${was - is} of ${was} members out of service at once`,
    advice: 'Take out a few at a time, and check that the others carry the load.',
  }
}

/** Returns for each member whether it is in service. */
function statesIn(group: Json | undefined): readonly boolean[] {
  if (!isList(group) && !isRecord(group)) return []
  return Object.values<Json>(group).flatMap((member) => {
    if (typeof member === 'string') return stateOf(member) ?? []
    if (!isRecord(member)) return []
    const said = Object.entries(member).flatMap(
      ([key, value]) => fieldState(phraseOf(key), value) ?? [],
    )
    // In a list, all items are of one kind. In a record, only those with such a field are members.
    return said.length > 0 || isList(group) ? [said.every(Boolean)] : []
  })
}

function fieldState(name: string, value: Json): boolean | undefined {
  if (typeof value === 'object' || !isServiceField(name)) return undefined
  if (state.test(name)) return stateOf(String(value))
  const isOn = readSwitch(String(value))
  return isOn === undefined ? undefined : isOn === serving.test(name)
}

function stateOf(text: string): boolean | undefined {
  const word = text.length > 20 ? '' : text.toLowerCase().replace('_', ' ')
  return serving.test(word)
    ? true
    : resting.test(word) || /^(offline|inactive|maint)$/.test(word)
      ? false
      : undefined
}
