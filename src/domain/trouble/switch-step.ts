/** Turns one choice of a standing approval into the command that uses it. */
import {
  effectiveRules,
  nextOpening,
  type AllowedValues,
  type Id,
} from '../../core/approval/index.js'
import { shellWord } from '../../base/shell-word.js'
import { firstFew } from '../../base/wording.js'
import { allowedText } from '../governance/index.js'
import type { EntryView } from '../queries/index.js'
import { isSameWritten } from '../differences/index.js'
import { escapeLine, setOption } from '../wording/index.js'
import { standingStateText } from '../changes/index.js'
import type { TroubleCircumstances, SwitchFacts, TroubleStep } from './types.js'

const namesMax = 4
const optionLengthMax = 200

export const namesText = (people: readonly Id[]): string =>
  people.length === 0 ? 'nobody at the moment' : firstFew(people, namesMax, escapeLine)

/** Returns a sentence to append if it is not known who asks. */
export const whoText = (people: readonly Id[], person: Id | undefined): string =>
  person === undefined ? ` Who can: ${namesText(people)}.` : ''

/** Returns a sentence if the switch cannot be used, and nothing if its values are set already. */
export function switchStep(
  { approval, choice, current }: SwitchFacts,
  { person, policies = [], nowMs }: TroubleCircumstances,
): TroubleStep | string | undefined {
  const { name, state, people, document } = approval
  const subject = `The switch ${escapeLine(name)}`
  if (state === 'ended') return undefined
  if (state !== 'in-force') return `${subject} is ${standingStateText(approval)}.`
  if (!people.some((one) => one === (person ?? one)))
    return `${subject} is for ${namesText(people)}.`
  if (current === undefined) return `${subject} is restricted, or could not be read.`
  const others = choice.map((allowed) => withoutCurrent(allowed, current.get(allowed.path)))
  if (others.every((one) => 'values' in one && one.values.length === 0)) return undefined
  const paths = choice.map(({ path }) => path)
  const rules = effectiveRules({ policies: () => policies }, { kind: 'config', paths })
  if (nextOpening(rules, nowMs) !== nowMs) return `${subject} is outside its time window.`
  if (document.stages === 'required' && paths.some((path) => current.get(path)?.rollout))
    return `${subject} has to wait for the rollout on its paths.`
  // A use names all paths of its choice, also those that keep their values.
  const offered = choice.length === 1 ? others : choice
  const writes = offered.map((one) => escapeLine(`${one.path} to ${allowedText(one)}`))
  const length = document.lasts === undefined ? '' : `, for ${escapeLine(document.lasts)}`
  return {
    kind: 'switch',
    target: name,
    isAlone: true,
    label: `Use ${escapeLine(name)}`,
    text: `This sets ${writes.join(' and ')}${length}.${whoText(people, person)}`,
    command: `countersign propose ${offered.map(optionOf).join(' ')}`,
  }
}

/** A value that only some replicas have can still be set for all. */
function withoutCurrent(allowed: AllowedValues, entry: EntryView | undefined): AllowedValues {
  if (!('values' in allowed) || entry?.rollout !== undefined) return allowed
  const values = allowed.values.filter(
    (value) => !isSameWritten(entry?.content, { kind: 'value', value }),
  )
  return { ...allowed, values }
}

function optionOf(allowed: AllowedValues): string {
  const [only, other] = 'values' in allowed ? allowed.values : []
  const open = `--set ${escapeLine(shellWord(allowed.path))}=VALUE`
  if (only === undefined || other !== undefined) return open
  const exact = setOption(allowed.path, only)
  // An escaped value would be another value.
  return exact.length <= optionLengthMax && escapeLine(exact) === exact ? exact : open
}
