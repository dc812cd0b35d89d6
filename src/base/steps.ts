/** Lets code without I/O split long work into steps, so that a node can do other things in between (turns.ts). */

/** After each step, yields roughly how many bytes it handled (0 for few). Returns the result at the end. */
export type Steps<T> = Generator<number, T, undefined>

/** Runs all steps without pausing. Use it where nothing else waits: in a command, a worker thread or a test. */
export function atOnce<T>(steps: Steps<T>): T {
  for (;;) {
    const step = steps.next()
    if (step.done === true) return step.value
  }
}
