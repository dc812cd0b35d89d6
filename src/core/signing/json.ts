export type Json = null | boolean | number | string | readonly Json[] | JsonObject
export interface JsonObject {
  readonly [name: string]: Json
}

/** `T` itself if all of its members are JSON. A member such as a function, a map or bytes has no match in it. */
type JsonShaped<T> = T extends Json
  ? T
  : T extends (...parameters: never) => unknown
    ? never
    : T extends object
      ? { readonly [Name in keyof T]: JsonShaped<T[Name]> }
      : never

/**
 * Gives a typed document the type of plain JSON. TypeScript does not do that for an interface, and unlike a cast, this
 * compiles only if every member is JSON.
 */
export function asJson<T>(document: T & JsonShaped<T>): JsonOf<T> {
  return document as JsonOf<T>
}

type JsonOf<T> = T extends readonly unknown[]
  ? readonly Json[]
  : T extends object
    ? JsonObject
    : Json

/** Checks that the text has no lone surrogate. */
export function isWellFormed(text: string): boolean {
  for (let i = 0; i < text.length; i++) {
    const unit = text.charCodeAt(i)
    if (unit < 0xd800 || unit > 0xdfff) continue
    if (unit > 0xdbff) return false
    const next = text.charCodeAt(i + 1)
    if (!(next >= 0xdc00 && next <= 0xdfff)) return false
    i++
  }
  return true
}

/** Orders all keys and sets by UTF-16 code units (RFC 8785, 3.2.3), as JavaScript's `<` does, never by locale. */
export function compareCodeUnits(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0
}
