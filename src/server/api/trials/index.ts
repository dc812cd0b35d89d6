export { TrialDispatcher } from './dispatcher.js'
