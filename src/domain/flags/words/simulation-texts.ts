/** What the terminal, the page and MCP say about the simulation of a change's flags on recent users. */
import { counted, truncate } from '../../../base/wording.js'
import {
  flagKeyOf,
  shownCountMin,
  simulatedFlagsMax,
  type SimulatedFlag,
  type SimulatedRule,
  type Simulation,
} from '../index.js'
import { escapeLine } from '../../wording/index.js'

/** Its texts are safe to print. */
export interface ShownSimulation {
  readonly head: string
  readonly text: string
  /** True if it names a likely mistake. */
  readonly isWarning: boolean
}

export function shownSimulations({
  simulations = [],
}: {
  readonly simulations?: readonly Simulation[]
}): readonly ShownSimulation[] {
  return simulations.flatMap(({ service, flags, isRunning, hasMore }) => {
    const where = escapeLine(service)
    const remark = (text: string): ShownSimulation[] => [
      { head: `Simulation in ${where}`, text, isWarning: false },
    ]
    return [
      ...flags.map((flag) => ({
        head: `Simulation of ${shortened(flagKeyOf(flag.path))} in ${where}`,
        text: sentencesOf(flag).join(' '),
        isWarning: (flag.rules ?? []).some((rule) => causeOf(rule) !== undefined),
      })),
      ...(isRunning === true ? remark('No result yet.') : []),
      ...(hasMore === true ? remark(`Only ${simulatedFlagsMax} flags are simulated.`) : []),
    ]
  })
}

const whyNot: Readonly<Record<Exclude<SimulatedFlag['outcome'], 'counted'>, string>> = {
  'few-users': 'Too few recent users have a targeting key to say anything.',
  'too-large': 'No result, because the flag is too large.',
  'proposer-limit':
    "No result. To protect the users, one author gets only so many answers in 24 hours, and this one's are used up.",
  'replica-limit':
    'No result. To protect the users, a replica gives only so many answers in 24 hours, and they are used up.',
}

function sentencesOf(flag: SimulatedFlag): readonly string[] {
  const { outcome, users = 0, changed, isNew, rules = [], rulesLeftOut, keyless } = flag
  const others =
    keyless === undefined
      ? []
      : [`About ${digits(keyless)} more have no targeting key, and are left out.`]
  if (outcome !== 'counted') return [whyNot[outcome], ...others]
  const value = isNew === true ? `another value than that of "otherwise"` : 'another value'
  return [
    changed === undefined
      ? `Fewer than about ${shownCountMin} of ${digits(users)} recent users get ${value}, perhaps none.`
      : `About ${digits(changed)} of ${digits(users)} recent users get ${value}.`,
    ...rules.flatMap((rule) => [matchText(rule), causeOf(rule) ?? []].flat()),
    ...(rulesLeftOut === undefined ? [] : [`Not counted: ${counted(rulesLeftOut, 'more rule')}.`]),
    ...others,
  ]
}

function matchText({ position, matched }: SimulatedRule): string {
  return matched === undefined
    ? `Rule ${position} matches fewer than about ${shownCountMin}, perhaps none.`
    : `Rule ${position} matches about ${digits(matched)}.`
}

function causeOf({ missingAttribute, matchedWithoutCase }: SimulatedRule): string | undefined {
  if (missingAttribute !== undefined)
    return `Few or none have the attribute "${shortened(missingAttribute)}".`
  return matchedWithoutCase === undefined
    ? undefined
    : `It would match about ${digits(matchedWithoutCase)} if case were ignored.`
}

const digits = (count: number): string => String(count).replace(/\B(?=(\d{3})+$)/g, ',')

const shortened = (name: string): string => escapeLine(truncate(name, 80))
