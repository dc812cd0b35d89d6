export { TrialDispatcher } from './dispatcher.js'
export { Simulations } from './simulations.js'
