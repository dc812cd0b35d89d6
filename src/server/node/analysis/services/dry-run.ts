/** Delivers the values after a change as a reader would get them, and blames only what the change causes. */
import {
  isAtOrBelow,
  isLayoutPath,
  isSealedJson,
  listOfPart,
  type FileInput,
  type Path,
  isWithin,
  placesOf,
  spelledValues,
} from '../../../../core/approval/index.js'
import type { Steps } from '../../../../base/steps.js'
import { textOf } from '../../../../base/unknown-json.js'
import { findUndeliverable } from '../../../../domain/formats/settings/deliver.js'
import {
  fillGaps,
  gapsIn,
  settingsFormats,
} from '../../../../domain/formats/settings/without-parsers.js'
import type { ChangeScene, ReadFilter } from '../../../../domain/queries/index.js'
import type { Json } from '../../../../core/signing/index.js'
import type { EntryContent } from '../../../../core/state-machine/index.js'
import { checkClashes, type ChangedValues, type Switch, type ClashingValues } from './clashes.js'
import type { FaultCause } from './faults.js'
import { flatWeightOf, type StoredContents } from './stored-values.js'

interface Demand {
  /** `as` may also be `environment`. */
  readonly input: FileInput
  readonly allowed: readonly string[]
}

/** Plain data, because it may go to another thread. */
export type ServiceDryRun = Demand & ChangedValues

/** Returns the whole dry run, and a smaller one with only the written values. */
export function* prepareDryRuns(
  demand: Demand,
  { before, after }: { readonly before: StoredContents; readonly after: StoredContents },
  filter: ReadFilter,
  {
    scene,
    isComparable,
  }: { readonly scene: ChangeScene; readonly isComparable: (path: Path) => boolean },
): Steps<readonly ServiceDryRun[]> {
  const parts = {
    kept: new Map<Path, Json>(),
    replaced: new Map<Path, Json>(),
    written: new Map<Path, Json>(),
  }
  const weights = { kept: 0, replaced: 0, written: 0 }
  const secret = new Set<Path>()
  const switches = demand.input.shared === undefined ? [] : yield* switchesIn(scene, demand.input)
  const common = {
    ...demand,
    secret,
    switches,
    isChoice: scene.choices !== undefined,
    isOfDocuments: scene.after !== scene.before,
  }
  const add = (part: keyof typeof parts, path: Path, content: EntryContent): number => {
    const whole = filter.sees(path) ? standInFor(path, content, demand.input) : undefined
    const value = whole === undefined ? undefined : filter.value(path, whole)
    if (value === undefined) return 0
    const weight = flatWeightOf(value, path.length)
    parts[part].set(path, value)
    if (content.kind === 'sealed' || !isComparable(path)) secret.add(listOfPart(path) ?? path)
    weights[part] += weight
    return weight
  }
  for (const [path, content] of after)
    yield add(content === before.get(path) ? 'kept' : 'written', path, content)
  for (const [path, content] of before)
    if (content !== after.get(path)) yield add('replaced', path, content)
  return [
    { ...common, ...parts, weight: weights.kept + weights.replaced + weights.written },
    {
      ...common,
      kept: new Map(),
      replaced: new Map(),
      written: parts.written,
      weight: weights.written,
    },
  ]
}

function* switchesIn(scene: ChangeScene, input: FileInput): Steps<readonly Switch[]> {
  const places = placesOf(input)
  return (yield* scene.standingChoices()).flatMap(({ name, allowed }) => {
    const read = allowed.filter(({ path }) => isWithin(places, path))
    const paths = read.map(({ path }) => path)
    return read.map((one) => ({ name, path: one.path, values: spelledValues(one), paths }))
  })
}

/** About what an age file adds to a secret. */
const sealBytes = 256

/** A secret stands as a harmless text of about its length. */
function standInFor(path: Path, content: EntryContent, { from }: FileInput): Json | undefined {
  if (content.kind !== 'sealed') return content.value
  // Readers ignore a sealed layout. If one secret is a whole file, all depends on its type, which is unknown.
  if (isLayoutPath(path) || (path === from && isSealedJson(content.ciphertext))) return undefined
  return 'x'.repeat(Math.max(1, 0.75 * content.ciphertext.length - sealBytes))
}

const oldFaultsMax = 8
const causesMax = 3

export function* performDryRun(dryRun: ServiceDryRun): Steps<readonly FaultCause[]> {
  if (dryRun.input.shared === undefined) return yield* findNewFaults(dryRun)
  const { causes, clashing } = yield* checkClashes(dryRun)
  const rest = (values: ClashingValues): ClashingValues =>
    new Map([...values].filter(([path]) => !clashing.has(path)))
  const { kept, replaced, written } = dryRun
  const others = { ...dryRun, kept: rest(kept), replaced: rest(replaced), written: rest(written) }
  return [...causes, ...(yield* findNewFaults(others))]
}

function* findNewFaults(dryRun: ServiceDryRun): Steps<readonly FaultCause[]> {
  const { kept, replaced, written, weight } = dryRun
  if (findFault(dryRun, new Map([...kept, ...written])) === undefined) return []

  // A delivery ends at its first fault, so those that are there already are taken out.
  const sound = new Map([...kept, ...replaced])
  for (let found = 0; ; found++) {
    yield weight
    const old = findFault(dryRun, sound)
    if (old === undefined) break
    if (found < oldFaultsMax && removeSettings(sound, old.paths).length > 0) continue
    removeSettings(sound, ['/'])
    break
  }

  const values = new Map([...[...kept].filter(([path]) => sound.has(path)), ...written])
  const causes: FaultCause[] = []
  while (causes.length < causesMax) {
    yield weight
    const fault = findFault(dryRun, values)
    if (fault === undefined) break
    const blamed = removeSettings(values, fault.paths)
    const path = [...blamed, ...fault.paths].find((each) => written.has(each))
    causes.push({ path, why: fault.why, advice: fault.advice })
    if (blamed.length === 0) break
  }
  return causes
}

/** Returns the removed paths. */
function removeSettings(values: Map<Path, Json>, places: readonly string[]): readonly Path[] {
  const paths = [...values.keys()].filter(
    (path) => !isLayoutPath(path) && places.some((place) => isAtOrBelow(path, place)),
  )
  for (const path of paths) values.delete(path)
  return paths
}

const usualAdvice = 'Change it, or move it to a path that the service does not read.'

function findFault(
  { input, allowed }: Demand,
  values: ClashingValues,
): (FaultCause & { readonly paths: readonly string[] }) | undefined {
  const { from, shared, as: form, omitsFlags = false } = input
  const value = values.get(from)
  if (value === undefined && !from.endsWith('/')) return undefined
  const isText = form.startsWith('text-or-') && typeof value === 'string'
  const name = isText ? 'text' : form.replace(/^text-or-/, '')
  const as = name === 'environment' ? name : settingsFormats.find((format) => format === name)
  if (as === undefined) {
    const misfit = value === undefined ? undefined : findTagMisfit(input, value)
    if (misfit === undefined) return undefined
    const why = `${from} would ${misfit}, which its template cannot take.`
    return { paths: [from], why, advice: 'Change the value, or first change the template.' }
  }
  const fault = findUndeliverable(
    as === 'environment'
      ? { from, shared, as, allowed, hasPort: omitsFlags }
      : { from, shared, as, omitsFlags },
    withStandIns(values),
  )
  if (fault === null) return undefined
  // The usual advice of a writer is to choose another format, which an author cannot do for a service.
  const next = textOf(fault.details['next'])
  return {
    paths: fault.blame.paths,
    why: fault.message,
    advice: 'format' in fault.details ? usualAdvice : next,
  }
}

/** A dry run may lack some parts. Those that are really missing are found in check-parts.ts. */
const withStandIns = (values: ClashingValues): ClashingValues =>
  new Map(
    Array.from(values, ([list, value]) => {
      const isWhole = gapsIn(list, value).every((gap) => gap.isInPlace && values.has(gap.path))
      // One filled gap would change the digest in the paths of the others.
      return [list, isWhole ? value : fillGaps(list, value, ({ path }) => values.get(path) ?? 'x')]
    }),
  )

/** A node has no template, only what each of its tags demands (daemons/file-agent/template.ts). */
function findTagMisfit({ as, isOptional }: FileInput, value: Json): string | undefined {
  if (as !== 'line' && as !== 'scalar' && as !== 'value') return undefined
  if (value === null) return isOptional ? undefined : 'be null'
  if (as !== 'value' && typeof value === 'object') return 'be a list or a mapping'
  const isBroken = as === 'line' && typeof value === 'string' && /[\u0000-\u001f\u007f]/.test(value)
  return isBroken ? 'have a line break or another control character' : undefined
}
