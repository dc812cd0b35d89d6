/** Adds what only a running node knows to the views that people read before they sign. */
export { warnedChange, warnedPreview, withServiceWarnings } from './warnings.js'
