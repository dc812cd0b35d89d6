/** Runs the command of a plan's check on the open changes that require it (`agent --check`). */
export { Checks, type CheckEvent } from './jobs.js'
export { readsChange } from './reads-change.js'
