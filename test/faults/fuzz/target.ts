/** What is fuzzed: parsers, each with good input to start from and with what must hold for any input. */
import { CountersignError, type ErrorCode } from '../../../src/base/errors.js'

export interface Parser {
  readonly name: string
  /** Input that it accepts. Mutations start from these. */
  readonly seeds: readonly Uint8Array[]
  /** Whether the input was accepted. Throws on a fault: any outcome but a result or a clean refusal. */
  readonly run: (input: Uint8Array) => boolean | Promise<boolean>
}

/** Parsers that share one fuzzer process and its corpus. */
export type Target = readonly Parser[]

/** A fuzzer makes plain bytes: the first one chooses the parser. */
export function inputFor(place: number, input: Uint8Array): Uint8Array {
  return Buffer.concat([Uint8Array.of(place), input])
}

export function runTarget(target: Target, input: Uint8Array): boolean | Promise<boolean> {
  return target[(input[0] ?? 0) % target.length]?.run(input.subarray(1)) ?? false
}

export const utf8 = (text: string): Uint8Array => new TextEncoder().encode(text)

/** For a `catch` around a parser that refuses by throwing: anything but these codes is a fault. */
export function refusedWith(thrown: unknown, ...codes: readonly ErrorCode[]): false {
  if (thrown instanceof CountersignError && codes.includes(thrown.code)) return false
  throw thrown
}
