/** Existing SSH keys, in an ssh-agent or in OpenSSH files. This folder does I/O, so it has its own entry point. */
export { agentSigner, listAgentKeys, type AgentOptions } from './agent.js'
export {
  fingerprintOf,
  readPublicKeyLine,
  readPublicKeys,
  spkiOfSshKey,
  type SshKey,
} from './public-key.js'
export { openOpenSshKey, openSshHeader, readOpenSshKey } from './private-key.js'
export { SshReader, decodeSsh, sshString, uint32 } from './encoding.js'
export { ed25519Type, sshKeyOf } from './public-key.js'
export { assertionOf, isSecurityKey, securityKeyOf } from './security-key.js'
