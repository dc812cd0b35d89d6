/**
 * Decides whether a caller can tell the twins apart by an answer.
 *
 * Hashes differ between twins, and ignoring them would hide those by which a guess can be tested. So there is a third
 * answer, from a *control*: it has the values of the first twin, but other signatures and salts on restricted messages.
 * A hash that is the same there follows from the value and from what the caller knows or can guess.
 */
import { isDeepStrictEqual } from 'node:util'

export type Three<T> = readonly [first: T, second: T, control: T]

export interface Leak {
  readonly what: 'twins differ' | 'hash confirms a guess' | 'salt is shown'
  readonly why: string
}

/** Up to 32 bytes that mean nothing by themselves, in hex. */
class Opaque {
  readonly hex: string

  constructor(hex: string) {
    this.hex = hex
  }
}

const encoded = /([A-Za-z0-9+/]{32,}=*)/
const isHex = (text: string): boolean => /^[0-9a-f]+$/.test(text)

/** Cuts from the end, because a node of the state map and a cosignature begin with a few other bytes. */
function cut(bytes: Buffer): readonly Opaque[] {
  const pieces: Opaque[] = []
  for (let end = bytes.length; end > 0; end -= 32)
    pieces.unshift(new Opaque(bytes.toString('hex', Math.max(0, end - 32), end)))
  return pieces
}

/** Takes off one layer of encoding, so that each hash is compared by itself. Returns null if there is none. */
function partsOf(answer: unknown): object | null {
  if (answer instanceof Opaque) return null
  if (answer instanceof Uint8Array) {
    const bytes = Buffer.from(answer)
    const text = bytes.toString()
    if (text.includes('\uFFFD') || bytes.length <= 32) return cut(bytes)
    return text.startsWith('{') ? (JSON.parse(text) as object) : [text]
  }
  if (typeof answer === 'string') {
    if (!encoded.test(answer)) return null
    return answer
      .split(encoded)
      .map((part, at) => (at % 2 === 0 ? part : Buffer.from(part, isHex(part) ? 'hex' : 'base64')))
  }
  if (typeof answer !== 'object' || answer === null) return null
  return Symbol.iterator in answer ? [...(answer as Iterable<unknown>)] : answer
}

const brief = (answer: unknown): string =>
  answer === undefined ? 'nothing' : JSON.stringify(answer).slice(0, 200)

/** `isSalt` recognises what must stay unknown for the control to prove anything. */
export function* findLeaks(
  answers: Three<unknown>,
  isSalt: (hex: string) => boolean,
  place = '',
): Iterable<Leak> {
  const [first, second, control] = answers
  if (isDeepStrictEqual(first, second) && isDeepStrictEqual(first, control)) return
  if (first instanceof Opaque && second instanceof Opaque) {
    if (isSalt(first.hex)) yield { what: 'salt is shown', why: place }
    else if (isDeepStrictEqual(first, control)) yield { what: 'hash confirms a guess', why: place }
    return
  }
  const [a, b, c] = answers.map(partsOf) as (Readonly<Record<string, unknown>> | null)[]
  if (a && b) {
    for (const name of Object.keys({ ...a, ...b })) {
      const inner = Array.isArray(a) ? place : `${place}.${name}`
      yield* findLeaks([a[name], b[name], c?.[name]], isSalt, inner)
    }
  } else if (!isDeepStrictEqual(first, second))
    yield { what: 'twins differ', why: `${place} is ${brief(first)} or ${brief(second)}` }
}
