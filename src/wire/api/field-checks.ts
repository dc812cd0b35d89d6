/** What the marks of the .proto files demand of a decoded field. Each returns the field, or throws MALFORMED_REQUEST. */
import { malformed } from '../protobuf.js'

interface Sized {
  readonly length: number
}

/** For `@required`. */
export function present<T>(wire: T | null | undefined, complaint: string): T {
  if (wire === null || wire === undefined) throw malformed(complaint)
  return wire
}

/** For `@words`. Any other word, as from a newer node, is an error. */
export function word<T extends string>(wire: string, words: readonly T[], name: string): T {
  const found = words.find((each) => each === wire)
  if (found === undefined) throw malformed(`${name} is not one of ${words.join(', ')}`)
  return found
}

/** For `@max`. */
export function atMost<T extends Sized>(wire: T, limit: number, complaint: string): T {
  if (wire.length > limit) throw malformed(complaint)
  return wire
}

/** For `@length`. */
export function exactly<T extends Sized>(wire: T, length: number, name: string): T {
  if (wire.length !== length) throw malformed(`${name} is not ${length} bytes long`)
  return wire
}
