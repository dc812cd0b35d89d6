/** Lets a service try a proposed change with its own program, isolated, before people sign it (docs/guides/trials.md). */
export { followTrials, listDueTrials } from './jobs.js'
export { programOfExec } from './exec-program.js'
export { observerOf } from './observe.js'
export { programOfPlan } from './plan-program.js'
export type { TriedProgram } from './program.js'
export { trialMsMax, tryChange } from './try-change.js'
