/** Makes up secrets and credentials, for checks and trials, which never open the real ones. */
export { withMadeUpKey } from './certificates.js'
export { credentialContent, credentialKindOf, wordsOf, type CredentialKind } from './credentials.js'
export { withSecretStandIns, type SecretStandIns } from './sealed-values.js'
export { hasMadeUpWord, madeUpWord } from './words.js'
