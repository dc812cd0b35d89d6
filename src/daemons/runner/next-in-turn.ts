/** Decides which change a runner checks next, so that the slow changes of one author cannot starve the others. */

interface Turns<Job> {
  /** Oldest first. */
  readonly due: readonly Job[]
  readonly running: readonly Job[]
  /** The authors whose changes were started before, the most recent last. */
  readonly served: readonly string[]
  readonly parallel: number
}

/** Authors take turns, and none gets the last of several places while holding all the others. */
export function nextInTurn<Job extends { readonly author: string }>({
  due,
  running,
  served,
  parallel,
}: Turns<Job>): Job | undefined {
  const share = Math.max(1, parallel - 1)
  const hasRoom = ({ author }: Job): boolean =>
    running.filter((other) => other.author === author).length < share
  const rank = ({ author }: Job): number => served.indexOf(author)
  return due.filter(hasRoom).sort((a, b) => rank(a) - rank(b))[0]
}
