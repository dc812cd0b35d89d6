/**
 * Reports that the program's own state is impossible. It is never used for bad input and never caught: the process logs
 * it and exits. The message is stable text that an operator can search for.
 */
export class InvariantViolation extends Error {
  override readonly name = 'InvariantViolation'
  readonly facts: Readonly<Record<string, unknown>>

  constructor(sentence: string, facts: Readonly<Record<string, unknown>> = {}) {
    super(sentence)
    this.facts = facts
  }
}

export function invariant(
  condition: unknown,
  sentence: string,
  facts?: Readonly<Record<string, unknown>>,
): asserts condition {
  if (!condition) throw new InvariantViolation(sentence, facts)
}
