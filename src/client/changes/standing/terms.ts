/** Turns what a person asks for into the document of a standing approval. The options are those of `allow`. */
import {
  documentsIn,
  features,
  limits,
  spelledValues,
  type AllowedValues,
  type Person,
  type StandingApproval,
} from '../../../core/approval/index.js'
import { definedFields } from '../../../base/defined-fields.js'
import { CountersignError } from '../../../base/errors.js'
import { badInput, usage } from '../../../base/failures.js'
import { splitList } from '../../../base/typed-text.js'
import {
  readFlagAt,
  refusalOfSecrets,
  refuseMalformedFlags,
  requireLevel,
  type ClusterReads,
  type NamedStanding,
} from '../../api/internal.js'
import { messageLifeMs } from '../../api/index.js'
import { momentText, parseMoment } from '../../../domain/formats/index.js'
import { compareCodeUnits } from '../../../core/signing/index.js'
import { stepsAmong } from '../../../domain/flags/index.js'
import { isDuration, parseLasts } from '../typed-input.js'
import {
  parseForm,
  readChoices,
  refuseWithoutRules,
  type ChoiceOptions,
  type TermsAccess,
} from './choices.js'
import { parseTime } from '../../../base/time-text.js'

export interface TermOptions extends ChoiceOptions {
  readonly by?: readonly string[]
  readonly form?: readonly string[]
  readonly for?: string
  readonly perDay?: number
  readonly until?: string
  readonly stages?: boolean
  /** Absent if several are renewed at once, which keeps their terms. */
  readonly renew?: true
}

const hourMs = 3_600_000
export const defaultDays = 30
export const defaultPerDay = 50

export const titleOfTerms = (name: string, isRenewal: boolean): string =>
  `${isRenewal ? 'Renew' : 'Add'} the standing approval ${name}`

/** For a renewal, `earlier` gives every term that the options leave out. */
export async function readTerms(
  access: TermsAccess,
  options: TermOptions,
  earlier: NamedStanding | undefined,
): Promise<StandingApproval> {
  const allowed = await readAllowed(access, options, earlier?.document)
  return withTerms(access.client, allowed, options, earlier)
}

/** Adds who may use these choices or forms, and for how long. */
export async function withTerms(
  client: ClusterReads,
  allowed: Pick<StandingApproval, 'choices' | 'forms'>,
  options: TermOptions,
  earlier?: NamedStanding,
): Promise<StandingApproval> {
  const kept = earlier?.document
  if (allowed.choices?.flat().some((one) => 'percents' in one))
    await requireLevel(client, features.flagSteps)
  const hasForms = allowed.forms !== undefined
  const { people, groups } =
    options.by === undefined && kept ? kept : await findChoosers(client, options.by ?? [])
  if (hasForms && (groups.length > 0 || options.stages === false)) {
    throw usage(
      'A form is for named pipelines, and their changes keep the required stages.',
      'Name the pipeline with --by, and leave out groups and --no-stages.',
    )
  }
  const perDay = options.perDay ?? kept?.perDay ?? defaultPerDay
  if (perDay > limits.usesPerDayMax) throw usage(`--per-day is at most ${limits.usesPerDayMax}.`)
  const until = await readUntil(client, options.until, earlier)
  return {
    people,
    groups,
    // A renewal that only lifts a suspension must still differ, or its review would be empty.
    until: until === kept?.until ? until - 1 : until,
    perDay,
    stages: hasForms || (options.stages ?? kept?.stages === 'required') ? 'required' : 'none',
    ...definedFields({ lasts: options.for === undefined ? kept?.lasts : parseLasts(options.for) }),
    ...allowed,
  }
}

async function readAllowed(
  access: TermsAccess,
  options: TermOptions,
  kept: StandingApproval | undefined,
): Promise<Pick<StandingApproval, 'choices' | 'forms'>> {
  const hasChoices = (options.set ?? options.choice) !== undefined
  if (options.form !== undefined) {
    if (!hasChoices) return { forms: options.form.map(parseForm) }
    throw usage('--form cannot go with --set or --choice.', 'Make two standing approvals.')
  }
  if (!hasChoices) {
    // Renewing several at once alters no terms.
    if (kept?.choices !== undefined) {
      if (!options.renew) return { choices: kept.choices }
      const choices = withoutCopies(access, kept.choices)
      for (const [one] of choices.filter((choice) => !kept.choices?.includes(choice)))
        if (one && 'percents' in one) refuseWithoutRules(await readFlagAt(access.client, one.path))
      return { choices }
    }
    if (kept !== undefined) return definedFields(kept, ['forms'])
    throw usage('Nothing to allow was given.', 'Add --set PATH=VALUES, --choice or --form.')
  }
  const choices = await readChoices(access, options)
  const writes = choices
    .flat()
    .flatMap((one) => spelledValues(one).map((value) => ({ path: one.path, value })))
  const { client } = access
  for (const choice of choices) await refuseMalformedChoice(client, choice)
  const secret = await refusalOfSecrets(client, writes)
  if (secret === null) return { choices }
  const next = 'Everybody can read a standing approval. Propose that value as an ordinary change.'
  throw CountersignError.fromRefusal({ ...secret, details: { next } })
}

/** Checks each listed value, beside the first value of every other path that is set with it. */
async function refuseMalformedChoice(
  client: ClusterReads,
  choice: readonly AllowedValues[],
): Promise<void> {
  const puts = choice.map((one) =>
    spelledValues(one).map((value) => ({ action: 'put' as const, path: one.path, value })),
  )
  const firsts = puts.flatMap((its) => its.slice(0, 1))
  for (const put of puts.flat())
    await refuseMalformedFlags(client, [...firsts.filter(({ path }) => path !== put.path), put])
}

type Choices = NonNullable<StandingApproval['choices']>

/** Below feature level 19, each step was a copy of its flag. Those would keep rules that the flag has lost since. */
function withoutCopies({ note }: TermsAccess, kept: Choices): Choices {
  return kept.flatMap((choice): Choices => {
    const [only, other] = choice
    if (only === undefined || !('values' in only) || other !== undefined) return [choice]
    const { path, values } = only
    const steps = stepsAmong(path, values) ?? []
    if (steps[0] === undefined) return [choice]
    note(`The steps of ${path} will follow the flag's rules. Replicas and edges need 0.7 for that.`)
    const shares = {
      path,
      variant: steps[0].variant,
      percents: steps.map(({ percent }) => percent),
    }
    const rest = values.filter((value) => !steps.some((step) => step.value === value))
    return rest.length === 0 ? [[shares]] : [[shares], [{ path, values: rest }]]
  })
}

interface Choosers {
  /** A group admits only its humans, so one without any, such as `detectors`, is not offered. */
  readonly groups: readonly string[]
  readonly allGroups: readonly string[]
  readonly people: readonly Person[]
}

/** Returns the groups and the active people, which are those that a standing approval can name. */
export async function readChoosers(client: ClusterReads): Promise<Choosers> {
  const [groups, people] = await Promise.all([
    client.list('/sys/groups/'),
    client.list('/sys/people/'),
  ])
  const active = documentsIn('person', people.value).filter(({ status }) => status === 'active')
  const humans = new Set(active.filter(({ kind }) => kind === 'human').map(({ id }) => id))
  const all = documentsIn('group', groups.value)
  return {
    groups: all
      .filter(({ members }) => members.some((id) => humans.has(id)))
      .map(({ name }) => name),
    allGroups: all.map(({ name }) => name),
    people: active,
  }
}

/** `group:NAME` and `person:NAME` tell apart a group and a person of the same name. */
async function findChoosers(
  client: ClusterReads,
  given: readonly string[],
): Promise<Pick<StandingApproval, 'people' | 'groups'>> {
  const found = await readChoosers(client)
  const known = `Groups: ${found.groups.join(', ')}. \`countersign people\` lists people and pipelines.`
  const texts = given.flatMap((text) => splitList(text))
  if (texts.length === 0) throw usage('Say who may use it.', `Add --by NAME. ${known}`)
  const people = new Set<string>()
  const groups = new Set<string>()
  for (const text of texts) {
    const [, kind, name = ''] = /^(?:(group|person):)?(.*)$/s.exec(text) ?? []
    const isGroup = kind !== 'person' && found.allGroups.includes(name)
    const isPerson = kind !== 'group' && found.people.some(({ id }) => id === name)
    if (isGroup && isPerson) {
      throw usage(`${name} is a group and a person.`, `Write group:${name} or person:${name}.`)
    }
    if (isGroup) groups.add(name)
    else if (isPerson) people.add(name)
    else throw badInput(`"${text}" is no group, and no active person or pipeline.`, known)
  }
  return { people: [...people].sort(compareCodeUnits), groups: [...groups].sort(compareCodeUnits) }
}

async function readUntil(
  client: ClusterReads,
  text: string | undefined,
  earlier: NamedStanding | undefined,
): Promise<number> {
  const nowMs = (await client.notAfter()) - messageLifeMs
  // The nodes measure the longest time by their own clocks, which may be behind this one.
  const safe = (until: number): number => Math.min(until, nowMs + limits.lastsMsMax - hourMs)
  if (text === undefined) {
    if (earlier === undefined) return nowMs + defaultDays * 24 * hourMs
    const { openedAt } = (await client.getChange(earlier.changeId)).value
    return safe(nowMs + Math.max(hourMs, earlier.document.until - openedAt))
  }
  const until = isDuration(text) ? nowMs + parseTime(text) : parseMoment(text, nowMs)
  if (until <= nowMs) throw badInput(`${momentText(until)} is in the past.`, 'Give a later end.')
  if (until <= nowMs + limits.lastsMsMax) return safe(until)
  throw badInput(
    'A standing approval lasts at most 90 days.',
    'Write --until 90d, and renew it before then with --renew.',
  )
}
