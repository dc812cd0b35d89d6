/**
 * The effect of a write is found by looking: what do programs read before it, and what after? The model has no rule
 * for which names collide or what a layout governs. It asks the writers of files and environments.
 */
import type { Government } from './government.js'
import { isAtOrBelow, isLayout, isLayoutOver, isSame, isSetting, matches } from './terms.js'
import type { Contents, Difference, Rule, RuleKind, Setting } from './terms.js'

export interface Readers {
  /** The settings that programs get from each of these values. */
  settings(values: Contents): Promise<readonly Setting[]>
  /** The settings of the one file that holds all these values, from top to bottom. */
  file(values: Contents): Promise<readonly Setting[]>
  /** The paths at which a value would give a program a setting of this name. */
  spellings(setting: Setting): readonly string[]
}

/** A write at `path` changes what readers know as `felt`. Each write touches at least its own path. */
export interface Touch {
  readonly path: string
  readonly felt: string
}

export interface Effect {
  readonly differences: readonly Difference[]
  readonly touches: readonly Touch[]
  /** The touches that alter an existing setting by a layout, or give readers a rival under its name. */
  readonly intrusions: readonly Touch[]
}

export const nameOf = ({ source, format, names }: Setting): string =>
  `${source} ${format} ${names.join(' ')}`

/** Many programs ignore the case of a variable's name. */
export const keyOf = ({ format, names }: Setting): string =>
  `${format} ${names.join().toLowerCase()}`

/** `views` has the values of each kind of reader before the write. */
export async function findEffect(
  readers: Readers,
  views: readonly Contents[],
  written: Contents,
): Promise<Effect> {
  const paths = Object.keys(written)
  const differences: Difference[] = []
  for (const before of paths.some(isSetting) ? views : [])
    differences.push(...(await compare(readers, before, written)))
  const touches = new Map(paths.map((path) => [`${path} ${path}`, { path, felt: path }]))
  for (const { setting } of differences) {
    for (const path of causesOf(setting, paths)) {
      for (const felt of [setting.source, ...readers.spellings(setting)])
        touches.set(`${path} ${felt}`, { path, felt })
    }
  }
  const after = differences.length === 0 ? [] : await readers.settings({ ...views[0], ...written })
  const keysAt = (path: string): readonly string[] =>
    after.filter(({ source }) => source === path).map(keyOf)
  const intrusions = [...touches.values()].filter(({ path, felt }) =>
    isLayout(path)
      ? isLayoutOver(path, felt) && differences.some(({ setting }) => setting.source === felt)
      : keysAt(path).some((key) => keysAt(felt).includes(key)),
  )
  return { differences, touches: [...touches.values()], intrusions }
}

/** A setting changes by a write of its own path, or of a layout above it. Failing both, every write is suspect. */
function causesOf({ source }: Setting, paths: readonly string[]): readonly string[] {
  if (paths.includes(source)) return [source]
  const layouts = paths.filter((path) => isLayoutOver(path, source))
  return layouts.length > 0 ? layouts : paths
}

async function compare(
  readers: Readers,
  before: Contents,
  written: Contents,
): Promise<Difference[]> {
  const after = { ...before, ...written }
  const was = byName(await readers.settings(before))
  const is = byName(await readers.settings(after))
  const differences: Difference[] = []
  for (const [name, setting] of new Map([...was, ...is])) {
    if (isSame(was.get(name)?.value, is.get(name)?.value)) continue
    // A value that is written again as it was is not new, so the review must tell of its name or type.
    const { source } = setting
    const isNew = source in written && !isSame(written[source], before[source])
    const what = isNew ? 'value' : was.has(name) && is.has(name) ? 'type' : 'name'
    differences.push({ what, setting })
  }
  // A position is relative to the settings that stay.
  const old = byName(await readers.file(before))
  const now = byName(await readers.file(after))
  const oldOrder = [...old.keys()].filter((name) => now.has(name))
  for (const [at, [name, setting]] of [...now].filter(([one]) => old.has(one)).entries()) {
    if (oldOrder[at] !== name) differences.push({ what: 'position', setting })
  }
  for (const setting of now.values()) {
    if (was.has(nameOf(setting)) || !jumpsAhead(setting, [...old.values()], [...now.values()]))
      continue
    differences.push({ what: 'rank', setting })
  }
  return differences
}

/** Reports whether a new name stands in front of an old one of its section that sorts before it. */
function jumpsAhead(setting: Setting, old: readonly Setting[], now: readonly Setting[]): boolean {
  const isOld = (names: readonly string[]): boolean =>
    old.some((one) => isSame(one.names.slice(0, names.length), names))
  return now.slice(now.indexOf(setting) + 1).some(({ names }) => {
    const depth = names.findIndex((name, at) => name !== setting.names[at]) + 1
    const own = setting.names.slice(0, depth)
    const other = names.slice(0, depth)
    return !isOld(own) && isOld(other) && other.join() < own.join()
  })
}

function byName(settings: readonly Setting[]): ReadonlyMap<string, Setting> {
  return new Map(settings.map((setting) => [nameOf(setting), setting]))
}

/** Reports whether a rule or freeze with these globs has a say in the touch. */
export function guards(government: Government, globs: readonly string[], touch: Touch): boolean {
  const { path, felt } = touch
  return globs.some(
    (glob) =>
      matches([glob], path) || (matches([glob], felt) && !isOwnName(government, glob, touch)),
  )
}

/**
 * `/prod/shop-admin/` is independent of `/prod/shop/**` if a rule opens it by that longer name.
 * It is no excuse for a layout, or for what lies inside a mapping.
 */
function isOwnName(government: Government, glob: string, { path, felt }: Touch): boolean {
  if (isLayout(path) || isAtOrBelow(felt, path)) return false
  const spelled = (one: string): number => one.replace(/\/?\*.*/, '').length
  const named = felt.split('/', glob.replace(/\/\*\*$/, '').split('/').length).join('/').length
  const open = government.rules('ordinary').flatMap(({ propose, paths }) => (propose ? paths : []))
  return (
    open.some((own) => matches([own], path) && spelled(own) > named) &&
    government.excuses('a folder with its own rule is independent')
  )
}

/** Emergencies have their own rules. So have rollbacks, on the paths that such a rule names. */
export function ruleKindFor(government: Government, kind: string, path: string): RuleKind {
  if (kind !== 'emergency' && kind !== 'rollback') return 'ordinary'
  const hasOwn =
    kind === 'emergency' || government.rules(kind).some(({ paths }) => matches(paths, path))
  return hasOwn && government.excuses('emergencies and rollbacks have their own rules')
    ? kind
    : 'ordinary'
}

/** Every rule that guards anything that the change touches. */
export function rulesOver(government: Government, kind: string, touches: readonly Touch[]): Rule[] {
  const found = touches.flatMap((touch) =>
    government
      .rules(ruleKindFor(government, kind, touch.path))
      .filter(({ paths }) => guards(government, paths, touch)),
  )
  return [...new Set(found)]
}

/** Says, for the name of a fault, how the write got at what these globs guard. */
export function routeTo(globs: readonly string[], touches: readonly Touch[]): string {
  if (touches.some(({ path }) => matches(globs, path))) return ''
  const { path = '', felt = '' } = touches.find((touch) => matches(globs, touch.felt)) ?? {}
  if (isLayout(path)) return ' by a layout'
  return isAtOrBelow(felt, path) || isAtOrBelow(path, felt)
    ? ' by a mapping'
    : ' by another spelling'
}
