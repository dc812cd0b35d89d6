/** Lets a service try a proposed change with its own program, isolated, before people sign it (docs/guides/trials.md). */
export { followTrials, listDueTrials } from './dispatch/index.js'
export { programOfExec } from './exec-program.js'
export { observerOf } from './observe.js'
export { programOfPlan } from './plan-program.js'
export type { TriedProgram } from './program.js'
export { findIsolation } from '../sandbox/index.js'
export { tryChange } from './try-change.js'
export { runWorker } from '../sandbox/worker.js'
