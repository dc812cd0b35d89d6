/** Names that a policy lists. */

/** The names of what mutating webhooks add to pods. A name may end in `*`. */
export interface Injected {
  readonly containers?: readonly string[]
  readonly volumes?: readonly string[]
  readonly env?: readonly string[]
}

export function isNamedIn(patterns: readonly string[] | undefined, name: string): boolean {
  return (patterns ?? []).some((pattern) =>
    pattern.endsWith('*') ? name.startsWith(pattern.slice(0, -1)) : pattern === name,
  )
}
