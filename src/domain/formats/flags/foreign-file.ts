/** What the readers of other products' files have in common. */
import { truncate } from '../../../base/wording.js'
import type { Json } from '../../../core/signing/index.js'
import { isRawMap, PlainValue, type RawValue } from '../settings/raw-value.js'
import type { ImportedFlagDraft } from './build-flag.js'

/** Parsed JSON, in which a whole number that would lose digits is a bigint. */
export type ForeignMembers = Readonly<Record<string, unknown>>

export interface ForeignFlag {
  readonly name: string
  /** Throws Inexpressible. */
  readonly draft: () => ImportedFlagDraft
  /** What all users get while it is switched off. Such a flag can be imported without its rules. */
  readonly valueWhileOff?: Json | undefined
}

export interface ForeignFile {
  readonly product: 'Unleash' | 'flagd'
  readonly flags: readonly ForeignFlag[]
  /** Sentences about what differs for all its flags. */
  readonly notes: readonly string[]
}

/** Reads scalars by the rules of the file's format, as the other product does. */
export function exactJsonOf(written: RawValue): unknown {
  if (written instanceof PlainValue) {
    const { text, inFormat } = written
    if (typeof inFormat !== 'number' || Math.abs(inFormat) <= Number.MAX_SAFE_INTEGER)
      return inFormat
    return /^-?\d+$/.test(text) ? BigInt(text) : inFormat
  }
  if (isRawMap(written))
    return Object.fromEntries([...written].map(([name, item]) => [name, exactJsonOf(item)]))
  return typeof written === 'object' && written !== null ? written.map(exactJsonOf) : written
}

/** Reports whether it can be stored without losing a digit. */
export function isExact(value: unknown): value is Json {
  if (typeof value === 'number') return Math.abs(value) <= Number.MAX_SAFE_INTEGER
  if (typeof value === 'object' && value !== null) return Object.values(value).every(isExact)
  return typeof value !== 'bigint'
}

/** Shows a piece of the file in a message. */
export const quoted = (value: unknown): string =>
  truncate(
    JSON.stringify(value ?? null, (_, one: unknown) => (typeof one === 'bigint' ? `${one}` : one)),
    60,
  )
