/** Runs a program with the values under a prefix as its environment. */
export { runProgram, usualStopMs, type RunOptions } from './run-program.js'
export { shellWords } from '../exact-command.js'
export { checkMsMax, parseHealthUrl } from '../health.js'
export type { ProgramEnding } from './program.js'
export { findInheritedDescriptors } from './descriptors.js'
export { parseMetricsSource } from '../scrape/index.js'
export { parseServeAddress } from '../serve-address.js'
