/** Verifies a change that was activated in another cluster. Pure: every node runs it at apply. */
export { carriedOps, checkOrigin, type ProvenOrigin } from './check-origin.js'
