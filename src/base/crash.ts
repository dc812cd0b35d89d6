/** Gives every unexpected end of a program the internal exit code. Node's own codes, 1 and 13, are verdicts here. */
import { errorTable } from './error-table.js'
import { CountersignError, messageOf } from './errors.js'

/** Node also reports an unhandled rejection as an uncaught exception. */
export function exitOnCrash(report: (error: CountersignError) => void): void {
  process.on('uncaughtException', (thrown: unknown) => {
    // A running node has its own listener, which writes the error into its log.
    if (process.listenerCount('uncaughtException') > 1) return
    try {
      report(internalError(thrown))
    } finally {
      process.exit(errorTable.INTERNAL.exit)
    }
  })
}

/** For a program that ends by `process.exit`. If its event loop runs empty, it waits for something that cannot happen. */
export function crashWhenStalled(): void {
  process.once('beforeExit', () => {
    throw new Error('The program stopped before it had finished its work.')
  })
}

const framesShown = 3

/** Converts an error that this process did not expect. It names the innermost functions, which a bug report needs. */
export function internalError(thrown: unknown): CountersignError {
  const stack = thrown instanceof Error ? (thrown.stack ?? '') : ''
  const names = Array.from(stack.matchAll(/^ +at (.+?) \(/gm), ([, name]) => name)
  return new CountersignError('INTERNAL', messageOf(thrown), {
    cause: thrown,
    details: {
      ...(names.length > 0 && { where: names.slice(0, framesShown).join(' < ') }),
      next: 'This is a bug in Countersign, or its installation is damaged. Install it again. If that does not help, report this message.',
    },
  })
}
