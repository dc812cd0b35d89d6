/**
 * Paths of the configuration tree, and globs. They are ASCII and case-sensitive, which rules out look-alike letters.
 */
import { caches } from '../../../base/caches.js'
import { limits } from '../limits.js'
import type { Glob, Path } from '../types.js'
import { invalid, type FormCheck } from './shape.js'

/** Up to 512 bytes and 32 segments, each `/` and 1 to 128 of `[A-Za-z0-9._~-]`, but not `.` or `..`. */
export function isPath(text: string): text is Path {
  return text.length <= limits.pathBytesMax && pathForm.test(text)
}

/** Only a slash starts a segment, so matching takes linear time. */
const segmentForm = `(?!\\.\\.?(?:/|$))[A-Za-z0-9._~-]{1,${limits.pathSegmentBytesMax}}`
const pathForm = new RegExp(`^(?:/${segmentForm}){1,${limits.pathSegmentsMax}}$`)
const oneSegmentForm = new RegExp(`^${segmentForm}$`)

export const path: FormCheck = (value, at) =>
  typeof value === 'string' && isPath(value)
    ? null
    : invalid(at, 'must be a path such as /prod/payments/timeout_ms')

function parseSegments(text: string): readonly string[] | null {
  if (!text.startsWith('/') || text.length > limits.pathBytesMax) return null
  const segments = text.slice(1).split('/')
  return segments.length <= limits.pathSegmentsMax ? segments : null
}

export function isSegment(segment: string): boolean {
  return oneSegmentForm.test(segment)
}

/** Reports whether `candidate` is `ancestor` or under it. Every path is under `/`. */
export function isAtOrBelow(candidate: Path, ancestor: string): boolean {
  const prefix = ancestor.endsWith('/') ? ancestor : `${ancestor}/`
  return candidate === ancestor || candidate.startsWith(prefix)
}

export function isSystemPath(candidate: Path): boolean {
  return candidate === '/sys' || candidate.startsWith('/sys/')
}

type Segment =
  | { readonly kind: 'deep' }
  | { readonly kind: 'literal'; readonly text: string }
  | { readonly kind: 'star'; readonly before: string; readonly after: string }

/**
 * A glob has the segments of a path. `*` matches any characters within a segment (once per segment). A whole segment
 * `**` matches zero or more segments (twice per glob), so `/prod/**` also matches `/prod`. Matching takes quadratic
 * time at worst, and uses no regular expression.
 */
export type ParsedGlob = readonly Segment[]

export function parseGlob(text: string): ParsedGlob | null {
  const parts = parseSegments(text)
  if (parts === null) return null
  const segments: Segment[] = []
  let deep = 0
  for (const part of parts) {
    if (part === '**') {
      if (++deep > limits.globDeepMax) return null
      segments.push({ kind: 'deep' })
      continue
    }
    const segment = parseSegment(part)
    if (segment === null) return null
    segments.push(segment)
  }
  return segments
}

function parseSegment(part: string): Segment | null {
  const at = part.indexOf('*')
  if (at < 0) return isSegment(part) ? { kind: 'literal', text: part } : null
  const before = part.slice(0, at)
  const after = part.slice(at + 1)
  // A second star ends up in `after`, where it is invalid. `.*` and `*.` are allowed.
  if (part.length > limits.pathSegmentBytesMax) return null
  return isRun(before) && isRun(after) ? { kind: 'star', before, after } : null
}

/** Checks the text on one side of a star. It may be empty, `.` or `..`. */
function isRun(run: string): boolean {
  return run === '' || isSegment(`${run}a`)
}

export const glob: FormCheck = (value, at) =>
  typeof value === 'string' && parseGlob(value) !== null
    ? null
    : invalid(at, 'must be a glob such as /prod/** or /prod/*/limits')

/** `pattern` must be valid. If it is matched often, parse it once with {@link parseGlob}. */
export function globMatches(pattern: Glob | ParsedGlob, candidate: Path): boolean {
  const globSegments = typeof pattern === 'string' ? (parseGlob(pattern) ?? []) : pattern
  return globMatchesSegments(globSegments, splitPath(candidate))
}

/** Returns the path's segments. Call it once for a path that is matched against many globs. */
export function splitPath(candidate: Path): readonly string[] {
  return candidate.slice(1).split('/')
}

/**
 * Matches a glob without allocating a table, because one proposal of 256 paths is tested against thousands of globs.
 * Backtracking to the last `**` is enough, since what an earlier one matched can stay. The worst case is quadratic.
 */
export function globMatchesSegments(pattern: ParsedGlob, names: readonly string[]): boolean {
  let at = 0
  let name = 0
  let afterDeep = -1
  let deepUpTo = 0
  while (name < names.length) {
    const segment = pattern[at]
    if (segment?.kind === 'deep') {
      afterDeep = ++at
      deepUpTo = name
    } else if (segment !== undefined && matchesName(segment, names[name] as string)) {
      at++
      name++
    } else if (afterDeep >= 0) {
      at = afterDeep
      name = ++deepUpTo
    } else return false
  }
  while (pattern[at]?.kind === 'deep') at++
  return at === pattern.length
}

/** The globs of a decoded document, parsed once for each list. */
export const parsedGlobs = caches.memoize((globs: readonly Glob[]): readonly ParsedGlob[] =>
  globs.map((text) => parseGlob(text) ?? []),
)

/** Reports whether some path matches both globs, ignoring the length limits of paths. */
export function globsOverlap(a: ParsedGlob, b: ParsedGlob): boolean {
  // row[j] says whether a path can match both `a` from segment i and `b` from segment j.
  let below: boolean[] = []
  for (let i = a.length; i >= 0; i--) {
    const row: boolean[] = new Array<boolean>(b.length + 1).fill(false)
    for (let j = b.length; j >= 0; j--) {
      const x = a[i]
      const y = b[j]
      if (x === undefined && y === undefined) row[j] = true
      else if (x?.kind === 'deep')
        row[j] = below[j] === true || (j < b.length && row[j + 1] === true)
      else if (y?.kind === 'deep')
        row[j] = row[j + 1] === true || (i < a.length && below[j] === true)
      else
        row[j] = x !== undefined && y !== undefined && segmentsMeet(x, y) && below[j + 1] === true
    }
    below = row
  }
  return below[0] === true
}

/** Reports whether `outer` matches every path that `inner` does. It compares segments, so may give a false negative. */
export function globCovers(outer: ParsedGlob, inner: ParsedGlob): boolean {
  return decide(outer, inner, coversSegment, (segment) => segment.kind === 'deep')
}

/**
 * Matches a glob against a whole list by dynamic programming. `**` consumes zero or more elements, and any other
 * segment one that `fits`. Only `**` can consume a `deepOnly` element.
 */
function decide<T>(
  segments: ParsedGlob,
  elements: readonly T[],
  fits: (segment: Segment, element: T) => boolean,
  deepOnly: (element: T) => boolean = () => false,
): boolean {
  // reachable[j] says whether the segments so far can match exactly the first j elements.
  let reachable: boolean[] = elements.map(() => false)
  reachable.unshift(true)
  for (const segment of segments) {
    const next: boolean[] = new Array<boolean>(elements.length + 1).fill(false)
    for (let j = 0; j <= elements.length; j++) {
      if (segment.kind === 'deep') {
        next[j] = reachable[j] === true || (j > 0 && next[j - 1] === true)
      } else if (j > 0) {
        const element = elements[j - 1] as T
        next[j] = reachable[j - 1] === true && !deepOnly(element) && fits(segment, element)
      }
    }
    reachable = next
  }
  return reachable[elements.length] === true
}

function matchesName(segment: Segment, name: string): boolean {
  if (segment.kind === 'literal') return segment.text === name
  if (segment.kind === 'deep') return true
  const { before, after } = segment
  const longEnough = name.length >= before.length + after.length
  return longEnough && name.startsWith(before) && name.endsWith(after)
}

function segmentsMeet(a: Segment, b: Segment): boolean {
  if (a.kind === 'literal') return matchesName(b, a.text)
  if (b.kind === 'literal') return matchesName(a, b.text)
  if (a.kind === 'deep' || b.kind === 'deep') return true
  const prefixes = a.before.startsWith(b.before) || b.before.startsWith(a.before)
  const suffixes = a.after.endsWith(b.after) || b.after.endsWith(a.after)
  return prefixes && suffixes
}

function coversSegment(outer: Segment, inner: Segment): boolean {
  if (inner.kind === 'literal') return matchesName(outer, inner.text)
  if (outer.kind !== 'star' || inner.kind !== 'star') return false
  return inner.before.startsWith(outer.before) && inner.after.endsWith(outer.after)
}
