import {
  validateAgainst,
  schemasOver,
  workOfEntry,
  type SchemaDocument,
} from '../../approval/index.js'
import { shortId } from '../../base/short-id.js'
import { canonicalText, compareCodeUnits, type Json } from '../../signing/index.js'
import type { Edit, Finding, PastChange, Subject } from '../subject.js'
import { checkIdle, checkNeighbours, idleSettings } from './check-neighbours.js'
import { checkValue } from './check-value.js'
import { learnValues } from './known-values.js'
import { checkOrders, isBroken, learnOrders, ordersByName } from './order.js'
import { checkNames } from './names.js'
import { settingsOf, shownValue, type Setting } from './setting.js'

/** Checks that the values of a change are plausible for their keys, based on values that were accepted before. */
export function checkValues(whole: Subject): readonly Finding[] {
  // Documents under /sys/ have their own schemas.
  const edits = whole.edits.filter(({ path }) => !path.startsWith('/sys/'))
  const subject = { ...whole, edits }
  const { history } = subject
  const written = edits.flatMap(({ path, after }) => settingsOf(path, after))
  const names = new Set(written.map(({ name }) => name))
  const known = learnValues(acceptedValues(subject), (name) => names.has(name))
  return [
    ...edits.flatMap((edit) => checkKind(edit)),
    ...checkFailedBefore(edits, history),
    ...written.flatMap((setting) => checkValue(known, setting) ?? []),
    ...checkNeighbours(subject),
    ...checkCoChanges(subject),
  ].map((finding) => atPath(finding, edits))
}

/** Moves a finding about a member to the path that contains it, and puts the member's name into the message. */
function atPath(finding: Finding, edits: readonly Edit[]): Finding {
  const name = finding.path ?? ''
  const holder = edits.find(({ path }) => name.startsWith(`${path}.`))
  if (holder === undefined || edits.some(({ path }) => path === name)) return finding
  const member = name.slice(holder.path.length + 1)
  return { ...finding, path: holder.path, message: `${member}: ${finding.message}` }
}

const failed = (past: PastChange): boolean =>
  past.outcome === 'rolled-back' || past.outcome === 'blamed'

/** Returns the current values and the past values that did no harm. Each write counts once. */
function acceptedValues({ edits, configuration, history }: Subject): readonly Setting[] {
  const accepted: Setting[] = []
  const take = (settings: readonly Setting[]): void => {
    for (const setting of settings) accepted.push(setting)
  }
  const changed = new Set<string>()
  for (const past of history) {
    for (const { path } of past.edits) changed.add(path)
    if (!failed(past)) take(writtenBy(past))
  }
  const rest = new Map(
    edits.flatMap(({ path, before }) => (changed.has(path) ? [] : [[path, before] as const])),
  )
  // Learn only from the same environment, such as `/prod/`.
  for (const top of new Set(
    edits.map(({ path }) => path.slice(0, path.indexOf('/', 1) + 1) || '/'),
  )) {
    for (const [path, value] of configuration.under(top)) {
      if (!changed.has(path)) take(settingsOf(path, value))
      rest.delete(path)
    }
  }
  // A large environment may be only partly loaded, so add the old values of the edited keys, which matter most.
  for (const [path, value] of rest) take(settingsOf(path, value))
  return accepted
}

/** Cached, because every analysis sees the same history. */
const writtenBefore = new WeakMap<readonly Edit[], readonly Setting[]>()

function writtenBy({ edits }: PastChange): readonly Setting[] {
  let settings = writtenBefore.get(edits)
  if (settings === undefined) {
    settings = edits.flatMap(({ path, after }) => settingsOf(path, after))
    writtenBefore.set(edits, settings)
  }
  return settings
}

/** Reports a change of type, such as from 30 to `"30"`, which many programs do not accept. */
function checkKind({ path, before, after }: Edit): readonly Finding[] {
  if (before == null || after == null || typeof before === typeof after) return []
  return [
    {
      ruleId: 'values.kind',
      severity: 'medium',
      path,
      message: `changes type from ${typeof before} to ${typeof after}`,
      advice: 'Keep the old type, unless the services that read it expect the new one.',
    },
  ]
}

function checkFailedBefore(
  edits: readonly Edit[],
  history: readonly PastChange[],
): readonly Finding[] {
  const after = new Map(edits.map((edit) => [edit.path, JSON.stringify(edit.after)]))
  const harmful = new Map<string, PastChange>()
  for (const past of history.filter(failed)) {
    for (const { path, after: then } of past.edits) {
      const now = after.get(path)
      if (now !== undefined && now === JSON.stringify(then)) harmful.set(path, past)
    }
  }
  return [...harmful].map(([path, { changeId, outcome }]) => ({
    ruleId: 'values.failed-before',
    severity: 'high',
    path,
    message: `${shownValue({ name: path, text: after.get(path) ?? '' })} was already set by change ${shortId(changeId)}, which ${outcome === 'blamed' ? 'was blamed for an incident' : 'was rolled back'}`,
    advice: `Check what went wrong then: \`countersign incident show ${shortId(changeId)}\`. Say in your reason what is different now.`,
  }))
}

/**
 * Reports keys that usually changed together with an edited key but are missing here (Rex, NSDI 2020). Very large past
 * changes, such as imports, are ignored because they do not show which keys belong together.
 */
function checkCoChanges({ edits: now, history, configuration }: Subject): readonly Finding[] {
  const written = new Set(now.map(({ path }) => path))
  const changesOf = new Map<string, PastChange[]>([...written].map((path) => [path, []]))
  for (const past of history) {
    if (past.isExcerpt === true || past.edits.length > editsMax) continue
    for (const path of new Set(past.edits.map((edit) => edit.path))) changesOf.get(path)?.push(past)
  }
  return [...changesOf].flatMap(([path, withIt]) => {
    const missing = [...companions(withIt)]
      .filter(
        ([other, times]) =>
          times >= supportMin && times / withIt.length >= confidenceMin && !written.has(other),
      )
      .filter(([other]) => configuration.valueAt(other) !== undefined)
      .sort(([a, m], [b, n]) => n - m || compareCodeUnits(a, b))
    const [first] = missing
    if (first === undefined) return []
    const names = missing.slice(0, namesMax).map(([other]) => other)
    return {
      ruleId: 'values.missing-change',
      severity: 'low',
      path,
      message: `changed together with ${names.join(', ')} in ${first[1]} of ${withIt.length} changes, but not in this one`,
      advice: 'Check whether those paths must change too.',
    }
  })
}

const editsMax = 50
const supportMin = 3
const confidenceMin = 0.7
const namesMax = 3

function companions(changes: readonly PastChange[]): ReadonlyMap<string, number> {
  const times = new Map<string, number>()
  for (const { edits } of changes) {
    for (const path of new Set(edits.map((edit) => edit.path))) {
      times.set(path, (times.get(path) ?? 0) + 1)
    }
  }
  return times
}

/** Checks a whole configuration against known good configurations of the same system. */
export function checkSettings(
  settings: readonly Setting[],
  good: readonly (readonly Setting[])[],
): readonly Finding[] {
  const known = learnValues(good.flat())
  const usual = new Set(good.flatMap((other) => idleSettings(other).map(({ by }) => by.name)))
  const names = settings.map(({ name }) => name)
  const orders = [
    ...ordersByName(names).filter((order) => good.every((other) => !breaks(other, order))),
    ...learnOrders(good),
  ]
  return [
    ...settings.flatMap((setting) => checkValue(known, setting) ?? []),
    ...checkNames(names, known.names()),
    ...checkOrders(new Map(settings.map((setting) => [setting.name, setting])), orders),
    ...checkIdle(settings, usual),
  ]
}

function breaks(settings: readonly Setting[], [less, more]: readonly [string, string]): boolean {
  const find = (name: string) => settings.find((setting) => setting.name === name)
  const low = find(less)
  const high = find(more)
  return low !== undefined && high !== undefined && isBroken(low, high)
}

const schemasFolder = '/sys/schemas/'

/** Reports names that the change sets or modifies and that a schema marks as deprecated (docs/policies.md#schemas). */
export function findDeprecatedNames({
  edits,
  configuration,
}: Pick<Subject, 'edits' | 'configuration'>): readonly Finding[] {
  const schemas = new Map<string, SchemaDocument>()
  for (const [path, value] of configuration.under(schemasFolder)) {
    schemas.set(path.slice(schemasFolder.length), value as unknown as SchemaDocument)
  }
  if (schemas.size === 0) return []
  const work = workOfEntry()
  return edits.flatMap(({ path, before, after }) =>
    schemasOver(schemas, path, work).flatMap((name): readonly Finding[] => {
      const schema = schemas.get(name)?.schema ?? true
      const namesIn = (value: Json | undefined) =>
        value === undefined ? [] : validateAgainst(schema, value, work).deprecated
      const previous = new Map(
        namesIn(before).map(({ place, value }) => [place, canonicalText(value)]),
      )
      return namesIn(after)
        .filter(({ place, value }) => previous.get(place) !== canonicalText(value))
        .map(({ place, replacedBy }) => ({
          ruleId: 'values.deprecated',
          severity: 'low',
          path,
          message: `${place === '' ? 'this key' : place} is deprecated (schema ${name})`,
          advice:
            replacedBy === undefined
              ? 'Ask the owners of the schema what to use instead.'
              : `Use ${replacedBy} instead.`,
        }))
    }),
  )
}
