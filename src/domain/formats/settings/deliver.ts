/**
 * Turns values into what a reader gets (docs/reference/delivery.md). `exec`, the file agent, `get --format` and the review all ask
 * this one function, so a review knows before anybody signs what a service will refuse. It does no I/O.
 */
import { isLayoutPath, pathOfName, placesOf } from '../../../core/approval/index.js'
import { badInput } from '../../../base/failures.js'
import { covers } from '../../../base/prefixes.js'
import type { Json } from '../../../core/signing/index.js'
import { isObject } from '../../../base/unknown-json.js'
import { flagFoldersOf, hasVariants } from '../../flags/index.js'
import { canRunCode } from './code-names.js'
import type { SettingsFormat } from './formats.js'
import type { RawValue } from './raw-value.js'
import { listOfPart, requireParts, requireScalar } from './sealed-parts.js'
import { refuseHiddenLines, refuseHiddenNames, requireText, type Secrets } from './secret-guards.js'
import { hiddenAmong, joinedTreeOf, refuseClashes } from './several-prefixes.js'
import { isEmptyMapping, layoutPathsOver, treeAt } from './tree.js'
import { Undeliverable } from './undeliverable.js'
import { Unwritable, type WrittenPlace } from './write/places.js'
import { configMapNameOf } from './write/write-configmap.js'
import { placedVariablesOf } from './write/write-env.js'
import { writeSettings } from './write/write-settings.js'

export {
  refuseHiddenLines,
  requireText,
  textsIn,
  type GuardedSecret,
  type Secrets,
} from './secret-guards.js'
export { variablesOf } from './write/write-env.js'
export { Undeliverable }

/** One variable, with its name. Linux takes no more. Exceeded: the change is held back. See docs/reference/limits.md#exec. */
export const variableBytesMax = 128 * 1024
/** All variables, or less if `ulimit -s` is low. macOS takes this much, and Linux usually twice as much. Exceeded: the same. */
const environmentBytesMax = 1024 * 1024

export type EnvironmentVariables = ReadonlyMap<string, string>

/** Values by their paths, with the layouts above them. An opened secret stands in the place of its sealed value. */
type Values = ReadonlyMap<string, Json>

export interface EnvironmentReading {
  /** A prefix that ends in "/". */
  readonly from: string
  /** Further prefixes, whose values join those of `from`. */
  readonly shared?: readonly string[] | undefined
  readonly as: 'environment'
  /** The names that a setting may have although they can run code. */
  readonly allowed?: readonly string[]
  /** The variables that the program has unless a setting replaces them. */
  readonly inherited?: EnvironmentVariables
  readonly command?: readonly string[]
  /** What this system allows for all variables and arguments. If it is known, inherited ones count only towards it. */
  readonly systemBytesMax?: number | undefined
  /** True if the program gets its flags from a local port, so that they become no variables. */
  readonly hasPort?: boolean
}

export interface FileReading {
  /** A path, or a prefix that ends in "/". */
  readonly from: string
  /** Further prefixes, whose values join those of `from`. */
  readonly shared?: readonly string[] | undefined
  readonly as: SettingsFormat
  /** The name of the file, which tells the dialects of INI apart. */
  readonly file?: string
  /** The name of a ConfigMap. */
  readonly name?: string | undefined
  /** True if the file leaves out the flags of its prefixes. */
  readonly omitsFlags?: boolean
}

export type DeliveryReading = EnvironmentReading | FileReading

/** Throws {@link Undeliverable}. Only a binary secret that is a whole file gives bytes. No values give an empty result. */
export function deliver(
  reading: EnvironmentReading,
  values: Values,
  secrets?: Secrets,
): EnvironmentVariables
export function deliver(
  reading: FileReading,
  values: Values,
  secrets?: Secrets,
): string | Uint8Array
export function deliver(
  reading: DeliveryReading,
  values: Values,
  secrets: Secrets = new Map(),
): EnvironmentVariables | string | Uint8Array {
  const result = attempt(reading, values, secrets)
  if (result instanceof Undeliverable) throw withFullBlame(result, reading, values, secrets)
  return result
}

/** Returns what {@link deliver} would throw, or null. */
export function findUndeliverable(
  reading: DeliveryReading,
  values: Values,
  secrets: Secrets = new Map(),
): Undeliverable | null {
  const result = attempt(reading, values, secrets)
  return result instanceof Undeliverable ? withFullBlame(result, reading, values, secrets) : null
}

function attempt(
  reading: DeliveryReading,
  values: Values,
  secrets: Secrets,
): EnvironmentVariables | string | Uint8Array | Undeliverable {
  const { from } = reading
  const whole = secrets.get(from)
  if (whole?.kind === 'binary' && reading.as === 'text') return whole.bytes
  const reads = placesOf(reading)
  const isRead = (path: string): boolean =>
    covers(reads, path) && listOfPart(path) === listOfPart(from)
  try {
    const parts = new Set(
      [...values].flatMap(([path, value]) =>
        isRead(path) ? requireParts(path, value, (part) => values.has(part)) : [],
      ),
    )
    const own = [...secrets].filter(
      ([path]) => values.has(path) && (isRead(path) || parts.has(path)),
    )
    for (const [path, secret] of own) requireText(path, secret)
    for (const path of parts) requireScalar(path, values.get(path) ?? null)
    const standIns = own.filter(([, secret]) => 'isStandIn' in secret).map(([path]) => path)
    refuseClashes(reads, values, hiddenAmong(standIns))
    if (reading.as === 'environment') return environmentOf(reading, values)
    return fileOf(
      reading,
      settingsIn(reading, values),
      own.map(([path]) => path),
    )
  } catch (thrown) {
    if (thrown instanceof Undeliverable) return thrown
    if (!(thrown instanceof Unwritable)) throw thrown
    const paths = thrown.places.flatMap((place) => pathsAt(reads, place, values))
    return new Undeliverable(thrown, { paths })
  }
}

/** A layout decides names and types, so it shares the blame unless the fault is the same without it. */
function withFullBlame(
  fault: Undeliverable,
  reading: DeliveryReading,
  values: Values,
  secrets: Secrets,
): Undeliverable {
  const { paths } = fault.blame
  const layouts = paths.flatMap((path) => layoutPathsOver(path)).filter((path) => values.has(path))
  const bare =
    layouts.length === 0
      ? fault
      : attempt(reading, new Map([...values].filter(([path]) => !isLayoutPath(path))), secrets)
  const isSame = bare instanceof Undeliverable && bare.message === fault.message
  return new Undeliverable(fault, {
    ...fault.blame,
    paths: isSame ? paths : [...new Set([...paths, ...layouts])],
    whole: reading.from.endsWith('/') ? reading.from : undefined,
  })
}

/** Returns the paths that hold this place of the tree, or its folder under each prefix if no single value does. */
function pathsAt(reads: readonly string[], place: WrittenPlace, values: Values): readonly string[] {
  const paths = reads.map((read) => pathAt(read, place, values))
  const set = paths.filter((path) => values.has(path))
  return set.length > 0 ? set : paths
}

/** Returns the path of the value that holds this place of the tree, or else of its folder. */
function pathAt(from: string, place: WrittenPlace, values: Values): string {
  let path = from
  for (const step of place) {
    if (!values.has(path) || isEmptyMapping(values.get(path))) path = pathOfName(path, String(step))
  }
  return path
}

function fileOf(reading: FileReading, values: Values, opened: readonly string[]): string {
  const { from, as, file = '', name = configMapNameOf(from) } = reading
  const treeIn = (some: Values): RawValue => {
    const tree = from.endsWith('/') ? joinedTreeOf(placesOf(reading), some) : treeAt(from, some)
    if (tree !== undefined) return tree
    return as === 'text' ? '' : new Map()
  }
  const text = writeSettings(treeIn(values), as, { name })
  if (as === 'ini') for (const path of opened) refuseHiddenLines({ file, text }, path, values)
  if (as === 'env' || as === 'docker-env') refuseHiddenNames(opened, values, treeIn)
  return text
}

/** The system counts a zero byte and a pointer for each text. */
const bytesPerText = 9

/** The room that a program's arguments and variables take at its start. */
export function startBytesOf(
  command: readonly string[],
  variables: Iterable<readonly [string, string | undefined]>,
): number {
  const texts = [...command, ...Array.from(variables, ([name, text = '']) => `${name}=${text}`)]
  return texts.reduce((sum, text) => sum + Buffer.byteLength(text) + bytesPerText, 0)
}

/** Returns the values without the flags that the reading omits. Without `as`, null flags stay. */
export function settingsIn(
  reading: Pick<FileReading, 'from' | 'shared' | 'omitsFlags'> & {
    readonly as?: DeliveryReading['as']
  },
  values: Values,
): Values {
  const folders = flagFoldersOf(placesOf(reading))
  if (reading.omitsFlags === true)
    return new Map([...values].filter(([path]) => !covers(folders, path)))
  return lackingNull.has(reading.as) ? withoutNullFlags(folders, values) : values
}

const lackingNull: ReadonlySet<DeliveryReading['as'] | undefined> = new Set([
  'environment',
  'env',
  'docker-env',
  'toml',
  'properties',
  'configmap',
] as const)

/** A flag or variant that is null gives a program its own default, as a missing setting does. */
function withoutNullFlags(folders: readonly string[], values: Values): Values {
  const kept = new Map(values)
  for (const [path, value] of values) {
    if (typeof value !== 'object' || !covers(folders, path)) continue
    if (value === null) kept.delete(path)
    else if (hasVariants(value) && isObject(value['variants'])) {
      const variants = Object.entries(value['variants']).filter(([, one]) => one !== null)
      kept.set(path, { ...value, variants: Object.fromEntries(variants) })
    }
  }
  return kept
}

function environmentOf(reading: EnvironmentReading, values: Values): EnvironmentVariables {
  const { allowed = [], inherited = [], command = [], systemBytesMax } = reading
  const environment = new Map(inherited)
  const settings = settingsIn({ ...reading, omitsFlags: reading.hasPort === true }, values)
  // The port serves all values as one tree, so the flags must fit into it too.
  if (reading.hasPort === true) joinedTreeOf(placesOf(reading), values)
  for (const { name, text, place } of placedVariablesOf(
    joinedTreeOf(placesOf(reading), settings),
  )) {
    if (canRunCode(name) && !allowed.includes(name)) {
      const message = `The variable ${name} can make a program run other code. Rename the setting, or add --allow ${name}.`
      throw new Unwritable(badInput(message), [place])
    }
    if (Buffer.byteLength(`${name}=${text}\0`) > variableBytesMax) {
      const message = `${name} is longer than the ${variableBytesMax} bytes of a variable. Let the file agent write it to a file.`
      throw new Unwritable(badInput(message), [place])
    }
    environment.set(name, text)
  }
  const bytes = startBytesOf(command, environment)
  const bytesMax =
    systemBytesMax === undefined
      ? environmentBytesMax
      : Math.min(systemBytesMax, environmentBytesMax + startBytesOf(command, inherited))
  if (bytes <= bytesMax) return environment
  const other = bytesMax === systemBytesMax ? ', or raise `ulimit -s`' : ''
  const message = `The environment and the arguments have ${bytes} bytes, and the limit is ${bytesMax}. Read a narrower prefix${other}.`
  throw new Undeliverable(badInput(message), { paths: placesOf(reading) })
}
