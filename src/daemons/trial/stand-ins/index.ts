/** Stands in for what an isolated program cannot have: secrets, hosts, certificates and folders (docs/reference/trials.md#stand-ins). */
export { withSecretStandIns, type SecretStandIns } from '../../made-up/index.js'
export { findStandIns, type StandIns, type StandInsRequest } from './find-stand-ins.js'
export { inheritedStandIns } from './inherited.js'
export { mentionsStandIn } from './mentions.js'
