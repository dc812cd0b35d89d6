/** A protocol bug that is injected into the source to check that the tests catch it. */
export interface Mutant {
  readonly name: string
  /** The effect of the bug. */
  readonly breaks: string
  /** Where the bug is documented: a paper, or an issue of a project that had it. */
  readonly source: string
  /** The file to change. `find` must occur in it exactly once. */
  readonly file: string
  readonly find: string
  readonly replace: string
  /** The simulator level that runs the file. Defaults to the core level. */
  readonly level?: 'cluster'
  /** Marks the ten mutants that run on every merge. */
  readonly ten?: true
}

/** Returns the mutated source. Throws unless the text to replace occurs exactly once. */
export function mutate(mutant: Mutant, source: string): string {
  const parts = source.split(mutant.find)
  if (parts.length !== 2) {
    throw new Error(
      `the mutant "${mutant.name}" no longer fits ${mutant.file}: its text is there ${parts.length - 1} times`,
    )
  }
  return parts.join(mutant.replace)
}
