/** A parser to fuzz, with valid seed inputs and the properties that must hold for any input. */
import type { ErrorCode } from '../../../src/base/error-table.js'
import { CountersignError } from '../../../src/base/errors.js'

export interface Parser {
  readonly name: string
  /** Valid inputs that mutations start from. */
  readonly seeds: readonly Uint8Array[]
  /** Returns whether the input was accepted. Throws on any outcome other than a result or a clean refusal. */
  readonly run: (input: Uint8Array) => boolean | Promise<boolean>
}

/** Parsers that share one fuzzer process and its corpus. */
export type Target = readonly Parser[]

/** Prefixes the input with the byte that selects the parser, since a fuzzer produces only plain bytes. */
export function inputFor(place: number, input: Uint8Array): Uint8Array {
  return Buffer.concat([Uint8Array.of(place), input])
}

export function runTarget(target: Target, input: Uint8Array): boolean | Promise<boolean> {
  return target[(input[0] ?? 0) % target.length]?.run(input.subarray(1)) ?? false
}

export const utf8 = (text: string): Uint8Array => new TextEncoder().encode(text)

/** Returns false if `thrown` is a refusal with one of these codes, and rethrows anything else. */
export function refusedWith(thrown: unknown, ...codes: readonly ErrorCode[]): false {
  if (thrown instanceof CountersignError && codes.includes(thrown.code)) return false
  throw thrown
}
