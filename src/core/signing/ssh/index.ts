/** Existing SSH keys, in an ssh-agent or in OpenSSH files. This folder does I/O, so it has its own entry point. */
export { agentSigner, listAgentKeys, type AgentOptions } from './agent.js'
export { fingerprintOf, readPublicKeyLine, readPublicKeys, type SshKey } from './public-key.js'
export { readOpenSshKey } from './private-key.js'
