/** Tells which secrets somebody who leaves has seen. */
export { findLeaverSecrets, type LeaverSecrets } from './leaver-secrets.js'
export {
  laterReadsText,
  searchSecrets,
  secretsSeenBy,
  seenReasons,
  type SecretSearch,
} from './seen-secrets.js'
