/**
 * Reads a value that stands for many: a glob, a regular expression, or a range of numbers, times, addresses or
 * versions.
 */
import satisfies from 'semver/functions/satisfies.js'
import { matches, type Budget } from '../quantities/automaton.js'
import { parsePattern } from '../quantities/patterns.js'
import { parseNetwork } from '../security/networks.js'

export interface ValueSet {
  readonly kind: 'pattern' | 'version' | 'number' | 'time' | 'address'
  readonly has: (text: string) => boolean
  /** The first and the last point of a range. */
  readonly ends?: readonly [number, number]
}

const lengthMax = 200

export function readSet(text: string, budget: Budget): ValueSet | undefined {
  // Every set has a wildcard or an operator (`api-*`, `a|b`, `>=1.2`), or is a range (`8000-8080`, `1..5`).
  if (text.length > lengthMax || !/[*#|^~<>]|\d ?(-|\.\.)/.test(text)) return undefined
  // A range of versions starts like `^1.2`, `>= 1.2` or `~> 1.2`.
  if (!/^([~^]|[<>]=?|~>) ?v?\d+\.\d/.test(text))
    return readRange(text) ?? readPattern(text, budget)
  // This rewrites `>=1.2, <2` and Ruby's `~> 1.2` for semver. A version `1.2` is tested as `1.2.0`.
  const range = text.replace(',', ' ').replace(/^~> ?(?=\d+\.\d+$)/, '^')
  const has = (version: string): boolean =>
    /^v?\d+\.\d/.test(version) && satisfies(version.replace(/^v?\d+\.\d+$/, '$&.0'), range)
  return { kind: 'version', has }
}

/** Reads one end of a range: `8080`, `03:30`, `sun:03:30` or `10.0.0.1`. */
function pointOf(text: string): readonly [ValueSet['kind'], number] | undefined {
  if (/^\d+$/.test(text)) return ['number', Number(text)]
  const [, hour, minute] = /^(?:[a-z]{3}:)?(\d\d):(\d\d)$/i.exec(text) ?? []
  if (hour !== undefined) return ['time', Number(hour) * 60 + Number(minute)]
  const network = parseNetwork(text)
  return network?.bits === 32 && network.bare ? ['address', Number(network.address)] : undefined
}

function readRange(text: string): ValueSet | undefined {
  const [first, last, ...more] = text.split(/ ?(?:-|\.\.) ?/).map(pointOf)
  if (!first || first[0] !== last?.[0] || first[1] > last[1] || more.length > 0) return undefined
  const has = (value: string): boolean => {
    const point = pointOf(value)
    return point?.[0] === first[0] && first[1] <= point[1] && point[1] <= last[1]
  }
  return { kind: first[0], has, ends: [first[1], last[1]] }
}

function readPattern(text: string, budget: Budget): ValueSet | undefined {
  // A pattern without a word matches values by chance.
  if (/\s/.test(text) || !/[a-z]{2}/i.test(text)) return undefined
  // These are regular expressions: `^api`, `node\d*`, `get|put`, `api-.*` and `.*-api`.
  const isRegex = /^\^|\\[.dw]|[\w)]\|[\w(]|[\])_/-]\.?\+|[\])_/-]\.\*|^\.\*/.test(text)
  // These are globs: `api-*`, and the topics `orders.#` and `orders.>`.
  if (!isRegex && !/\*|[./][#>]$/.test(text)) return undefined
  const pattern = parsePattern(isRegex ? text.replace(/^\^.*[^$]$/, '$&.*') : fromGlob(text))
  return pattern && { kind: 'pattern', has: (value) => matches(pattern, value, budget) }
}

/** A star that stands alone between dots is one label, as in host names and routing keys. */
function fromGlob(glob: string): string {
  return glob.replace(/\/\*\*(?=\/|$)|\*\*\/|\*+|\W/g, (part, at: number) => {
    if (part === '/**') return '(/.*)?'
    const isLabel = at === 0 ? /^\*\.[\w-]+\./.test(glob) : glob[at - 1] === '.'
    if (part === '*' && isLabel) return '[^.]+'
    return /[*#>]/.test(part) ? '.*' : `\\${part}`
  })
}
