export { followTrials, listDueTrials } from './follow.js'
