/** Plans changes of people, their keys and their groups. */
export {
  withMember,
  activeKeysOf,
  putMembers,
  documentsOf,
  delayOf,
  type IdentityChange,
} from './identity-change.js'
export { agentsOf, planHandover, type Handover } from './plan-handover.js'
export { planRemoval } from './plan-removal.js'
