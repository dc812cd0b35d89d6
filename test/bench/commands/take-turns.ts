/** Interleaves the steps of several builds, so that a busy moment of the machine hits them alike. */

/** Yields each step with the index of its source. The source that goes first changes with every step. */
export async function* takeTurns<Step>(
  sources: readonly AsyncGenerator<Step, void>[],
): AsyncGenerator<readonly [source: number, step: Step], void> {
  const waiting = [...sources.entries()]
  try {
    while (waiting.length > 0) {
      for (const entry of [...waiting]) {
        const [at, source] = entry
        const next = await source.next()
        if (next.done === true) waiting.splice(waiting.indexOf(entry), 1)
        else yield [at, next.value]
      }
      waiting.push(...waiting.splice(0, 1))
    }
  } finally {
    // After a failure, the other sources must still stop what they have started.
    for (const [, source] of waiting) await source.return()
  }
}
