/** What the form of a switch starts with, and the options of `allow` that its fields stand for. */
import { isPath, isSystemPath, limits } from '../../core/approval/index.js'
import { badInput } from '../../base/failures.js'
import { readCurrent, readStoredFlag } from '../../client/api/in-browser.js'
import {
  defaultDays,
  defaultPerDay,
  readChoosers,
  readStandingApprovals,
  switchNameOf,
  usualPercents,
  type NamedStanding,
  type TermOptions,
} from '../../client/changes/index.js'
import type { Json } from '../../core/signing/index.js'
import {
  flagOfRulesPath,
  killVariantOf,
  meaningOfWord,
  percentIn,
  type StoredFlag,
} from '../../domain/flags/index.js'
import { valueIn } from '../../domain/differences/index.js'
import { nodeClient } from '../node-client.js'
import type { Query } from '../routes.js'

export interface SwitchSubject {
  /** Undefined for the renewal of a switch that has several paths, or forms. */
  readonly path: string | undefined
  readonly current: Json | undefined
  readonly flag: StoredFlag | undefined
  readonly earlier: NamedStanding | undefined
  readonly groups: readonly string[]
  /** Active people and pipelines. */
  readonly people: readonly string[]
  /** The names of all switches. */
  readonly taken: readonly string[]
}

export async function readSubject({ path: asked, renew }: Query): Promise<SwitchSubject> {
  const [all, { groups, people }] = await Promise.all([
    readStandingApprovals(nodeClient),
    readChoosers(nodeClient),
  ])
  const earlier = all.find(({ name }) => name === renew)
  if (renew !== undefined && earlier === undefined)
    throw badInput('There is no such switch, or it still waits for approval.')
  const [only, other] = new Set(earlier?.document.choices?.flat().map((one) => one.path))
  const written = earlier === undefined ? asked : other === undefined ? only : undefined
  const path = written === undefined ? undefined : (flagOfRulesPath(written) ?? written)
  return {
    ...(path === undefined ? { current: undefined, flag: undefined } : await readValue(path)),
    path,
    earlier,
    groups,
    people: people.filter(({ kind }) => kind !== 'service').map(({ id }) => id),
    taken: all.map(({ name }) => name),
  }
}

async function readValue(path: string): Promise<Pick<SwitchSubject, 'current' | 'flag'>> {
  if (!isPath(path)) throw badInput('This is not a path. One looks like /prod/shop/log_level.')
  if (isSystemPath(path)) throw badInput('A switch never covers people, keys or rules.')
  const content = (await readCurrent(nodeClient, [path])).entries.get(path)?.content
  if (content?.kind === 'sealed') throw badInput('This is a secret, and a switch never covers one.')
  return { current: valueIn(content), flag: await readStoredFlag(nodeClient, path) }
}

/** `kill`, `steps` and `variants` are for a flag. `kept` renews the earlier values. */
export type SwitchKind = 'kill' | 'steps' | 'variants' | 'values' | 'kept'

export interface SwitchDraft {
  readonly kind: SwitchKind
  readonly steps: string
  readonly values: string
  /** Such as `group:developers` and `person:bob`. */
  readonly by: readonly string[]
  /** Empty for as long as before. */
  readonly until: string
  readonly name: string
  /** Empty if a use has no end. */
  readonly lasts: string
  readonly perDay: string
  readonly hasStages: boolean
}

export function kindsOf({ path, flag, earlier }: SwitchSubject): readonly SwitchKind[] {
  const kept: readonly SwitchKind[] = earlier === undefined ? [] : ['kept']
  if (path === undefined) return kept
  if (flag === undefined) return [...kept, 'values']
  const hasSteps = meaningOfWord(flag, '1%', '1%').kind === 'value'
  return [...kept, ...(hasSteps ? (['steps'] as const) : []), 'variants', 'kill']
}

export function draftOf(subject: SwitchSubject, isKill: boolean): SwitchDraft {
  const { current, earlier } = subject
  const kinds = kindsOf(subject)
  const kind = isKill && kinds.includes('kill') ? 'kill' : (kinds[0] ?? 'values')
  const {
    people = [],
    groups = [],
    lasts = '',
    perDay = defaultPerDay,
    stages,
  } = earlier?.document ?? {}
  return {
    kind,
    steps: usualPercents.join(', '),
    values: typeof current === 'boolean' ? 'true, false' : '',
    by: [...groups.map((name) => `group:${name}`), ...people.map((id) => `person:${id}`)],
    until: earlier === undefined ? `${kind === 'kill' ? 90 : defaultDays}d` : '',
    name: nameFor(subject, kind),
    lasts,
    perDay: String(perDay),
    hasStages: stages === 'required',
  }
}

/** Returns a free name such as `prod-shop-checkout-kill`. */
export function nameFor({ path = '', earlier, taken }: SwitchSubject, kind: SwitchKind): string {
  if (earlier !== undefined) return earlier.name
  return switchNameOf(`${path}${kind === 'kill' ? '-kill' : ''}`, taken)
}

/** Throws INPUT_INVALID where `allow` would answer with the name of an option. */
export function optionsOf(subject: SwitchSubject, draft: SwitchDraft): TermOptions {
  const { kind, by, until, lasts, hasStages } = draft
  if (by.length === 0) throw badInput('Choose who may use the switch.')
  const perDay = Number(draft.perDay)
  if (!Number.isInteger(perDay) || perDay < 1 || perDay > limits.usesPerDayMax)
    throw badInput(`A switch can be used from 1 to ${limits.usesPerDayMax} times a day.`)
  return {
    ...(kind !== 'kept' && { set: [`${subject.path ?? ''}=${wordsOf(subject, draft)}`] }),
    ...(until !== '' && { until }),
    ...(subject.earlier !== undefined && { renew: true }),
    by,
    perDay,
    for: lasts.trim() === '' ? 'ever' : lasts.trim(),
    stages: hasStages,
  }
}

function wordsOf({ flag: stored }: SwitchSubject, { kind, steps, values }: SwitchDraft): string {
  if (stored === undefined) {
    if (values.trim() === '') throw badInput('List the values that the switch allows.')
    return values
  }
  const names =
    kind === 'variants' ? Object.keys(stored.flag.variants) : [killVariantOf(stored.flag)]
  // Any other name could be read as several values, as JSON or as a range.
  if (!names.every((name) => /^\w+(?:[ .-]\w+)*$/.test(name)))
    throw badInput('A switch takes only variants whose names have letters and digits.')
  if (kind !== 'steps') return names.join(',')
  const percents = (steps.match(/[^\s,%]+/g) ?? []).map((number) => `${number}%`)
  if (percents.length === 0 || percents.some((word) => percentIn(word) === undefined))
    throw badInput('Write the percentages as numbers, such as 10, 50, 100.')
  return [...percents, ...names].join(',')
}
