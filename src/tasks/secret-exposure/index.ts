/** Tells from the history who has seen a secret. */
export { alikeSecretText, whoHasSeen, type Exposure } from './who-has-seen.js'
export { findLeaverSecrets, type LeaverSecrets } from './leaver-secrets.js'
export {
  laterReadsText,
  searchSecrets,
  secretsSeenBy,
  seenReasons,
  type SecretSearch,
} from './seen-secrets.js'
export { keyFolderTexts } from './key-folders.js'
