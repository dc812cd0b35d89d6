/** Lets code without I/O split long work into steps, so that a node can do other things in between (time-slices.ts). */

/** After each step, yields roughly how many bytes it handled (0 for few). Returns the result at the end. */
export type Steps<T> = Generator<number, T, undefined>

/** Runs all steps without pausing. Use it where nothing else waits: in a command, a worker thread or a test. */
export function atOnce<T>(steps: Steps<T>): T {
  for (;;) {
    const step = steps.next()
    if (step.done === true) return step.value
  }
}

/** Enough small items, such as the paths of a change, to be worth a step. */
const itemsPerStep = 64

export function* mapInSteps<Item, T>(items: Iterable<Item>, map: (item: Item) => T): Steps<T[]> {
  const results: T[] = []
  for (const item of items) if (results.push(map(item)) % itemsPerStep === 0) yield 0
  return results
}

/** Returns a function whose callers share one run of the work: each takes its next step. After an error it begins again. */
export function sharedSteps<T>(begin: () => Steps<T>): () => Steps<T> {
  let steps: Steps<T> | undefined
  let last: IteratorResult<number, T> = { value: 0 }
  return function* () {
    while (last.done !== true) {
      const running = steps ?? begin()
      steps = undefined
      last = running.next()
      if (last.done === true) break
      steps = running
      yield 0
    }
    return last.value
  }
}
