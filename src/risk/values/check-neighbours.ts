import type { Json } from '../../signing/index.js'
import { groupedBy } from '../../base/grouped-by.js'
import type { ConfigurationView, Edit, Finding, Subject } from '../subject.js'
import { dependsOn, describesOff, settingsOf, type Setting } from './setting.js'
import { checkOrders, learnOrders, ordersByName } from './order.js'
import { checkNames } from './names.js'

type Values = ReadonlyMap<string, Json>

/** What a written key is to those that stand beside it, once the change is made. */
export function checkNeighbours(subject: Subject): readonly Finding[] {
  const past = new Map<string, (readonly Edit[])[]>(
    subject.edits.map(({ path }) => [parentOf(path), []]),
  )
  for (const { edits } of subject.history.toReversed()) {
    for (const [parent, here] of byParent(edits)) past.get(parent)?.push(here)
  }
  return [...past].flatMap(([parent, changes]) => checkBelow(subject, parent, changes))
}

/** A cache: every analysis sees the same past. */
const parents = new WeakMap<readonly Edit[], ReadonlyMap<string, readonly Edit[]>>()

function byParent(edits: readonly Edit[]): ReadonlyMap<string, readonly Edit[]> {
  let groups = parents.get(edits)
  if (groups === undefined) {
    groups = groupedBy(edits, ({ path }) => parentOf(path))
    parents.set(edits, groups)
  }
  return groups
}

/** `past`: what earlier changes wrote there, the newest first. */
function checkBelow(
  { edits, configuration }: Subject,
  parent: string,
  past: readonly (readonly Edit[])[],
): readonly Finding[] {
  const before = directlyBelow(configuration, parent)
  const after = new Map(before)
  for (const { path, after: value } of edits) {
    if (parentOf(path) === parent) setOrDelete(after, path, value)
  }
  const settings = leavesOf(after)
  const byName = new Map(settings.map((setting) => [setting.name, setting]))
  const written = edits.flatMap(({ path, after: value }) =>
    parentOf(path) === parent ? settingsOf(path, value) : [],
  )
  const isWritten = new Set(written.map(({ name }) => name))
  const orders = [
    ...ordersByName([...byName.keys()]),
    ...learnOrders(versionsOf(before, past), (name) => isWritten.has(name)),
  ]
  const added = [...after.keys()].filter((path) => !before.has(path))
  return [
    ...checkOrders(byName, orders).filter(({ path = '' }) => isWritten.has(path)),
    ...checkNames(added, before.keys()),
    // A key that stays behind when its switch goes off is no fault; one that is set at that moment is.
    ...checkIdle(written, new Set()),
  ]
}

/** The versions that stood here, the newest first: the history read backwards. */
function versionsOf(
  now: Values,
  past: readonly (readonly Edit[])[],
): readonly (readonly Setting[])[] {
  const versions = [leavesOf(now)]
  const values = new Map(now)
  for (const here of past.slice(0, versionsMax - 1)) {
    for (const { path, before } of here) setOrDelete(values, path, before)
    versions.push(leavesOf(values))
  }
  return versions
}

/** Enough to learn from; what held longer ago may hold no more. */
const versionsMax = 200

const parentOf = (path: string): string => path.slice(0, path.lastIndexOf('/') + 1)

const leavesOf = (values: Values): readonly Setting[] =>
  [...values].flatMap(([path, value]) => settingsOf(path, value))

function directlyBelow(configuration: ConfigurationView, parent: string): Values {
  return new Map([...configuration.under(parent)].filter(([path]) => parentOf(path) === parent))
}

function setOrDelete(values: Map<string, Json>, path: string, value: Json | undefined): void {
  if (value === undefined) values.delete(path)
  else values.set(path, value)
}

/** A key that is switched off, and those that count only while it is on: `tls.enabled` and `tls.port`. */
interface Idle {
  readonly by: Setting
  readonly names: readonly string[]
  /** By their descriptions; otherwise their names make one think so. */
  readonly isDescribed: boolean
}

export function idleSettings(settings: readonly Setting[]): readonly Idle[] {
  return settings.filter(isOff).flatMap((by) => {
    const stem = by.name.replace(/[._-]?enabled?$/i, '')
    const described = settings.filter(({ note = '' }) => dependsOn(note, by.name))
    const named = settings.filter(({ name }) => stem !== '' && isBelow(name, stem))
    const idle = (described.length > 0 ? described : named).filter(({ name }) => name !== by.name)
    const names = idle.map(({ name }) => name)
    return names.length === 0 ? [] : [{ by, names, isDescribed: described.length > 0 }]
  })
}

const isOff = ({ text, note = '' }: Setting): boolean =>
  /^(false|no|off|disabled)$/i.test(text) || (/^-?\d+$/.test(text) && describesOff(note, text))

const isBelow = (name: string, stem: string): boolean =>
  name.startsWith(stem) && /^[._-]/.test(name.slice(stem.length))

/** A key that is set should have an effect. `usual`: switches that are off beside such keys elsewhere. */
export function checkIdle(
  settings: readonly Setting[],
  usual: ReadonlySet<string>,
): readonly Finding[] {
  return idleSettings(settings)
    .filter(({ by, isDescribed }) => isDescribed || !usual.has(by.name))
    .map(({ by, names, isDescribed }) => ({
      ruleId: 'values.idle',
      // Files that list every key with its default are full of what only looks alike.
      severity: isDescribed ? 'medium' : 'low',
      path: by.name,
      message: `is ${by.text}, so ${names.join(', ')} ${names.length === 1 ? 'has' : 'have'} no effect`,
      advice: 'Turn it on, or remove the settings that depend on it.',
    }))
}
