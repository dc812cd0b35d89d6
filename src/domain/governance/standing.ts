/** The wording of standing approvals: one sentence on what one person can do, and then the details. */
import {
  deploymentsPrefix,
  type AllowedValues,
  type ArtifactForm,
  type StandingApproval,
} from '../../core/approval/index.js'
import { firstFew } from '../../base/wording.js'
import type { Json } from '../../core/signing/index.js'
import {
  clause,
  compareFields,
  counted,
  insteadOf,
  isSame,
  listed,
  names,
  withValues,
  type Clause,
  type DescriptionContext,
  type FieldWording,
  type FlagStyle,
  type Sides,
  type Wording,
} from '../wording/index.js'
import { listedFlagOf, listedStepsOf, type ListedFlag } from '../flags/words/index.js'

type Choice = readonly AllowedValues[]
type TimeText = DescriptionContext['timeText']

/** Says in one sentence what the standing approval lets one person or pipeline do. It is safe to print. */
export function standingText(
  approval: StandingApproval,
  timeText: TimeText,
  style: FlagStyle = {},
): string {
  return `Until ${timeText(approval.until)}, ${powerText(approval, style)}.`
}

/** Returns a sentence for each flag with what all its steps have in common. They are safe to print. */
export function stepsTexts({ choices = [] }: StandingApproval): readonly string[] {
  return restsOf(choices, {}).map(
    (rest) => `${rest.replace(/^./, (first) => first.toUpperCase())}.`,
  )
}

function restsOf(choices: readonly Choice[], style: FlagStyle): readonly string[] {
  return [...new Set(choices.flat().flatMap((allowed) => flagIn(allowed, style)?.rest ?? []))]
}

const flagIn = (allowed: AllowedValues, { isFlagAsJson }: FlagStyle): ListedFlag | undefined =>
  isFlagAsJson === true && 'values' in allowed ? undefined : listedFlagOf(allowed)

export function powerText(approval: StandingApproval, style: FlagStyle = {}): string {
  const how = approval.forms === undefined ? ' alone' : ', with the approval of one human,'
  const length = approval.lasts === undefined ? '' : `, for up to ${approval.lasts} at a time`
  return `${choosersText(approval)} may${how} ${actionsText(approval, style)}${length}`
}

export function choosersText({ people, groups }: StandingApproval): string {
  const members = groups.length === 0 ? [] : [`any member of ${listed(groups, 'or')}`]
  return listed([...people, ...members], 'or')
}

/** A longer list would not read as one sentence. The details then have it. */
const actionsLengthMax = 320

/** Returns what a use does, such as `set /prod/shop/replicas to a whole number from 2 to 20`. */
export function actionsText(approval: StandingApproval, style: FlagStyle = {}): string {
  const whole = allActionsText(approval, style)
  if (whole.length <= actionsLengthMax) return whole
  const { choices = [], forms = [] } = approval
  const paths = [...new Set([...choices.flat(), ...forms].map(({ path }) => path))]
  return `set ${firstFew(paths, 3)} to the values that it lists`
}

function allActionsText({ choices = [], forms = [] }: StandingApproval, style: FlagStyle): string {
  return [...choices.map((choice) => choiceText(choice, style)), ...forms.map(formText)].join(
    ', or ',
  )
}

export function choiceText(choice: Choice, style: FlagStyle = {}): string {
  const parts = choice.map((allowed) => `${allowed.path} to ${allowedText(allowed, style)}`)
  return `set ${listed(parts)}${choice.length > 1 ? ' together' : ''}`
}

export function allowedText(allowed: AllowedValues, style: FlagStyle = {}): string {
  if ('percents' in allowed) return listedStepsOf(allowed).text
  if (!('values' in allowed)) {
    const { min, max, type } = allowed
    const noun = type === 'number' ? 'any number' : 'a whole number'
    return `${noun} from ${min} to ${max}${type === 'text' ? ' (as text)' : ''}`
  }
  const { values } = allowed
  if (values.every(isWord)) return listed(values.map(wordText), 'or')
  const flag = flagIn(allowed, style)
  if (flag !== undefined) return flag.text
  return values.length === 1 ? 'the listed value' : `one of ${values.length} listed values`
}

function formText({ path, prefix }: ArtifactForm): string {
  const start = isWord(prefix) ? wordText(prefix) : 'the listed prefix'
  if (path.startsWith(deploymentsPrefix)) {
    return `deploy any artifact that it calls ${start} to ${path.slice(deploymentsPrefix.length)}`
  }
  return `set ${path} to any tag${prefix === '' ? '' : ` after ${start}`}`
}

/** Only a value without spaces and quotes stands in a sentence, where another could pose as our words. */
function isWord(value: Json): boolean {
  if (typeof value === 'string') return /^[\w.:/@+=%-]{0,100}$/.test(value)
  return typeof value !== 'object' || value === null
}

const wordText = (value: Json): string => JSON.stringify(value)

export function describeStanding(
  { before, after }: Sides<StandingApproval>,
  context: DescriptionContext,
): readonly Clause[] {
  const { timeText } = context
  if (after === undefined) {
    const was = before === undefined ? '' : `. It said that ${powerText(before, context)}`
    return [clause(`is removed${was}`)]
  }
  const isSameTerms = isSame({ ...before, until: 0 }, { ...after, until: 0 })
  const altered = before === undefined ? [] : compareFields(wordingOf(context), before, after)
  const others = isSameTerms ? 'on the same terms' : 'on other terms'
  const renewal = `is renewed ${others}, which lifts any suspension so far and restarts the count of its changes`
  return [
    clause(
      `until ${timeText(after.until)}, ${powerText(after, context)}`,
      !isSameTerms && 'bypass',
    ),
    ...(before === undefined ? [] : [clause(renewal), ...altered]),
    ...unsaidValues(after, context),
    ...restsOf(after.choices ?? [], context).map((rest) => clause(rest)),
    ...membersToday(after, context),
    clause(`it can be used ${counted(after.perDay, 'time')} a day. ${useText(after)}`),
  ]
}

function useText({ forms, stages }: StandingApproval): string {
  if (forms !== undefined)
    return 'Vetoes, checks, stages and promotion apply to each pre-approved change as usual'
  const how =
    stages === 'none' ? 'goes to all replicas without stages' : 'goes through the required stages'
  return `A pre-approved change ${how}, and skips promotion, checks and the risk report`
}

function membersToday({ groups }: StandingApproval, { members }: DescriptionContext): Clause[] {
  return groups.map((group) => {
    const known = members?.get(group)
    const today = known === undefined ? '' : `${group} today has ${listed(known) || 'no members'}. `
    return clause(`${today}${today ? 'Any' : 'any'} human who joins ${group} gets this right too`)
  })
}

/** Lists what the one sentence has only summed up. */
function unsaidValues(approval: StandingApproval, style: FlagStyle): readonly Clause[] {
  const { choices = [], forms = [] } = approval
  const isSummedUp = allActionsText(approval, style).length > actionsLengthMax
  return [...choices.map((choice) => choiceClause(choice, style)), ...forms.map(formClause)]
    .filter((said) => isSummedUp || 'after' in said)
    .map((said) => ({ ...said, text: `a pre-approved change can ${said.text}` }))
}

function choiceClause(choice: Choice, style: FlagStyle): Clause {
  const unsaid = choice.flatMap((allowed): readonly (readonly [string, Json])[] => {
    if ('min' in allowed || flagIn(allowed, style)?.isComplete === true) return []
    if ('percents' in allowed) return [[allowed.path, { variant: allowed.variant }]]
    return allowed.values.every(isWord) ? [] : [[allowed.path, allowed.values]]
  })
  const said = clause(choiceText(choice, style))
  return unsaid.length === 0 ? said : withValues(said, undefined, Object.fromEntries(unsaid))
}

function formClause(form: ArtifactForm): Clause {
  const said = clause(formText(form))
  return isWord(form.prefix) ? said : withValues(said, undefined, form.prefix)
}

function actions<Item>(toClause: (item: Item) => Clause): FieldWording<readonly Item[]> {
  const onlyIn = (items: readonly Item[], others: readonly Item[]): readonly Clause[] =>
    items.filter((item) => !others.some((other) => isSame(item, other))).map(toClause)
  return (before = [], after = []) => [
    ...onlyIn(before, after).map((said) =>
      withValues(clause(`before, a pre-approved change could ${said.text}`), said.after, undefined),
    ),
    ...onlyIn(after, before).map((said) => ({
      ...said,
      text: `now a pre-approved change can ${said.text}`,
    })),
  ]
}

function choicesWording(style: FlagStyle): FieldWording<readonly Choice[]> {
  const compare = actions((choice: Choice) => choiceClause(choice, style))
  return (before = [], after = [], sides) => {
    const now = new Set(restsOf(after, style))
    const gone = restsOf(before, style).filter((rest) => !now.has(rest))
    return [...compare(before, after, sides), ...gone.map((rest) => clause(`before, ${rest}`))]
  }
}

const named = (start: string): FieldWording<readonly string[]> =>
  names(
    (text) => clause(`now also names ${start}${text}`),
    (text) => clause(`no longer names ${start}${text}`),
  )

function wordingOf(context: DescriptionContext): Wording<StandingApproval> {
  const { timeText } = context
  return {
    until: (before = 0) => [clause(`its earlier end was ${timeText(before)}`)],
    people: named(''),
    groups: named('the members of '),
    choices: choicesWording(context),
    forms: actions(formClause),
    lasts: (before, after) => [
      clause(
        `a pre-approved change now lasts ${after ?? 'for ever'}${insteadOf(before ?? 'for ever')}`,
      ),
    ],
    perDay: (before, after = 0) => [
      clause(`now allows ${counted(after, 'change')} a day${insteadOf(before)}`),
    ],
    stages: (_, after) => [
      clause(`a pre-approved change ${after === 'none' ? 'no longer' : 'now'} has stages`),
    ],
  }
}
