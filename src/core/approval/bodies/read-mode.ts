/** The form in which a replica says how it reads, in its reports or its watch (docs/reference/trials.md#the-review-of-services). */
import { asJson } from '../../signing/json.js'
import { isPath } from '../forms/path.js'
import {
  flag,
  id,
  invalid,
  isId,
  listOf,
  object,
  oneOf,
  optional,
  required,
  text,
  type FormCheck,
} from '../forms/shape.js'
import { limits } from '../limits.js'
import type { FileInput, ReadMode } from '../report-types.js'

const isPlace = (place: string): boolean => place === '/' || isPath(place.replace(/\/$/, ''))

export const place: FormCheck = (value, at) =>
  typeof value === 'string' && isPlace(value)
    ? null
    : invalid(at, 'must be a path, or a prefix that ends in "/"')

export const placesOf = ({
  from,
  shared = [],
}: {
  readonly from: string
  readonly shared?: readonly string[] | undefined
}): readonly string[] => [from, ...shared]

const bytesOf = (value: unknown): number => Buffer.byteLength(JSON.stringify(value))
/** The size of the whole mode is what limits its lists and texts. */
const bounds = { max: limits.readModeBytesMax }

const input = object<FileInput>({
  from: required(place),
  shared: optional(listOf(place, bounds)),
  as: required(text(bounds.max)),
  isOptional: optional(flag),
  omitsFlags: optional(flag),
})

export const readMode = object<ReadMode>(
  {
    kind: required(oneOf('environment', 'files', 'library')),
    service: optional(id),
    hasIdentity: required(flag),
    allowed: optional(listOf(text(bounds.max), bounds)),
    inputs: optional(listOf(input, bounds)),
    live: optional(listOf(place, bounds)),
  },
  (mode, at) =>
    bytesOf(mode) <= limits.readModeBytesMax
      ? null
      : invalid(at, `must have at most ${limits.readModeBytesMax} bytes as JSON`),
)

export const isReadMode = (mode: ReadMode): boolean => readMode(asJson(mode), '') === null

/**
 * Returns as much of the mode as a node takes. The inputs that do not fit are then not checked. Returns undefined if not
 * even the allowed names fit, because a part of them would cause false alarms.
 */
export function fitReadMode(mode: ReadMode): ReadMode | undefined {
  const { kind, service = '', hasIdentity, allowed = [], live = [] } = mode
  const inputs: FileInput[] = []
  const fitted = {
    kind,
    hasIdentity,
    ...(isId(service) && { service }),
    ...(allowed.length > 0 && { allowed }),
    ...(live.length > 0 && { live }),
  }
  if (!isReadMode(fitted)) return undefined
  const seen = new Set<string>()
  let bytes = bytesOf({ ...fitted, inputs })
  for (const { from, shared, as, isOptional, omitsFlags } of mode.inputs ?? []) {
    const one = {
      from,
      as,
      ...(shared && { shared }),
      ...(isOptional === true && { isOptional }),
      ...(omitsFlags === true && { omitsFlags }),
    }
    const key = JSON.stringify(one)
    const more = bytesOf(one) + 1
    if (seen.has(key) || bytes + more > limits.readModeBytesMax) continue
    if (!placesOf(one).every(isPlace)) continue
    seen.add(key)
    inputs.push(one)
    bytes += more
  }
  return inputs.length === 0 ? fitted : { ...fitted, inputs }
}

/** Reads the short form of the label `countersign/reads` and of a watch's `read_mode`, such as `environment identity allow=PATH`. */
export function parseReadMode(text: string): ReadMode | undefined {
  const [kind, ...words] = text.length > limits.readModeBytesMax ? [] : text.split(' ')
  if (kind !== 'environment' && kind !== 'library') return undefined
  const allowed = words.flatMap((word) => /^allow=(\w+)$/.exec(word)?.[1] ?? [])
  return fitReadMode({ kind, hasIdentity: words.includes('identity'), allowed })
}
