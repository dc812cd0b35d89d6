/** A parser's result: the value, or the reason for rejecting the input. The caller chooses the error code. */
export type Parsed<Value> =
  | { readonly kind: 'ok'; readonly value: Value }
  | { readonly kind: 'refused'; readonly why: string }

export type Malformed = Extract<Parsed<never>, { kind: 'refused' }>

export function parsed<Value>(value: Value): Parsed<Value> {
  return { kind: 'ok', value }
}

/** `why` is a clause without a full stop, as after "this is not a note:". */
export function malformed(why: string): Malformed {
  return { kind: 'refused', why }
}
