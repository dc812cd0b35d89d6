export { followTrials, listDueTrials } from '../jobs.js'
