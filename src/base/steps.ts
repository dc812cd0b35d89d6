/** Long work of a pure folder, cut into steps so that a node can do other things between them (turns.ts). */

/** Yields after each step about how many bytes it has handled (0: few), and returns the result. */
export type Steps<T> = Generator<number, T, undefined>

/** Takes all steps without a pause, where nothing else waits: in a command, a worker thread or a test. */
export function atOnce<T>(steps: Steps<T>): T {
  for (;;) {
    const step = steps.next()
    if (step.done === true) return step.value
  }
}
