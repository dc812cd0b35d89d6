/** Keys that people already have: in an ssh-agent, or in OpenSSH's files. A side door, because it talks to the agent. */
export { agentSigner, listAgentKeys, type AgentOptions } from './agent.js'
export { fingerprintOf, readPublicKeyLine, spkiOfSshKey, type SshKey } from './public-key.js'
export { openOpenSshKey, openSshHeader, readOpenSshKey } from './private-key.js'
