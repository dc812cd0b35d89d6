/**
 * The rules that compare values have their own entry point, because they load parsers. The state machine, the page and
 * most commands import risk/index.ts and need none of them.
 */
export { findSecurityFaults } from './security/find-faults.js'
export { checkValues } from './values/check-change.js'
export { findQuantityFaults } from './quantities/find-faults.js'
export { gatherBasis } from './basis/gather-basis.js'
export { findStructuralFaults } from './structure/find-faults.js'
export { findBrokenRelations } from './relations/find-faults.js'
export { withoutRepeats } from './quantities/repeats.js'
export { withoutImageApprovals, withReleasesAsSettings } from './kubernetes/as-settings.js'
export { findReleaseFaults, withReleaseFaults } from './kubernetes/find-faults.js'
export { withoutMoves } from './shared-values.js'
