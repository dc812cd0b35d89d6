/**
 * What a parser of a text format gives: the value, or why the bytes are none. Formats of others
 * (C2SP) are refused in words; the code of errors.ts is chosen by the caller.
 */
export type Parsed<Value> =
  | { readonly kind: 'ok'; readonly value: Value }
  | { readonly kind: 'refused'; readonly why: string }

export type Malformed = Extract<Parsed<never>, { kind: 'refused' }>

export function parsed<Value>(value: Value): Parsed<Value> {
  return { kind: 'ok', value }
}

/** `why` completes "this is no note: ...", without a full stop. */
export function malformed(why: string): Malformed {
  return { kind: 'refused', why }
}
