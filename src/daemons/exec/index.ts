/** Runs a program with the values under a prefix as its environment. */
export { runProgram, type RunOptions } from './run-program.js'
export { usualStopMs } from './limits.js'
export type { Ending } from './program.js'
