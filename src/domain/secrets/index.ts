/** Searches the history for where a secret has been: who has seen it, and which changes hold a copy. */
export { ageNonceBytes, ageTagBytes, sealedBytes, splitAgeFile } from './age-file.js'
export { findCopies, writesOf, type ChangeCopy, type FoundCopies } from './copies.js'
export { findKeyFolders, keyFolderTexts, type KeyFolder } from './key-folders.js'
export { alikeSecretText, whoHasSeen, type Exposure, type Exposures } from './who-has-seen.js'
