/** Finds a key in the ssh-agent: one that the user names, or one that is registered in the cluster. */
import type { PersonKey } from '../../core/approval/index.js'
import { failure } from '../../base/failures.js'
import { pushAll } from '../../base/lists.js'
import { toHex, type AsyncSigner } from '../../core/signing/index.js'
import {
  agentSigner,
  fingerprintOf,
  listAgentKeys,
  type AgentOptions,
  type SshKey,
} from '../../core/signing/ssh/index.js'
import type { Output } from '../output.js'
import type { CliEnvironment } from '../environment.js'
import { escapeLine } from '../terminal-text.js'
import { agentSockets } from './agent-sockets.js'

export interface AgentKey {
  readonly key: SshKey
  readonly signer: AsyncSigner
}

export interface Terminal {
  readonly environment: CliEnvironment
  readonly output: Pick<Output, 'note' | 'warn'>
}

/** Prefix of a `--key` value that names a key in the agent. */
export const agentPrefix = 'ssh:'

const create = 'Create one with `ssh-keygen -t ed25519`, and load it with `ssh-add`.'

function agentsOf({ environment, output }: Terminal): readonly AgentOptions[] {
  const onSlow = (): void => {
    output.note('Waiting for your ssh-agent. Touch your key, or confirm in its window.')
  }
  return agentSockets(environment.variables).map((socket) => ({ socket, onSlow }))
}

/** An agent lists a key once more for each of its certificates. The key itself is preferred, because it stays longer. */
function eachOnce(keys: readonly AgentKey[]): readonly AgentKey[] {
  const isPlain = ({ key }: AgentKey): boolean => key.certificate === undefined
  const sorted = [...keys.filter(isPlain), ...keys.filter((each) => !isPlain(each))]
  return sorted.filter((one) => sorted.find(({ key }) => isSameKey(key, one.key)) === one)
}

function usable(agent: AgentOptions, keys: readonly SshKey[]): readonly AgentKey[] {
  return keys.flatMap((key) => {
    const signer = agentSigner(agent, key)
    return signer === null ? [] : [{ key, signer }]
  })
}

/** Timeout for an agent that the user did not ask for. A forwarded agent may hang forever. */
const guessMsMax = 2000

/** Lists the keys of all agents on a best-effort basis: a missing or unresponsive agent has none. */
export async function keysInAgentIfAny(terminal: Terminal): Promise<readonly AgentKey[]> {
  const lists = agentsOf(terminal).map(async (agent) => {
    const brief = { socket: agent.socket, timeoutMs: guessMsMax }
    return usable(agent, await listAgentKeys(brief).catch(() => []))
  })
  return eachOnce((await Promise.all(lists)).flat())
}

export const isSameKey = (a: SshKey, b: SshKey): boolean => toHex(a.blob) === toHex(b.blob)

/** Picks the first of `keys` that an agent can sign with. If there is none, it picks the first, for the error to name. */
export async function firstInAgent(
  terminal: Terminal,
  keys: readonly SshKey[],
): Promise<SshKey | undefined> {
  if (keys.length < 2) return keys[0]
  const loaded = await keysInAgentIfAny(terminal)
  const found = keys.find((one) => loaded.some(({ key }) => isSameKey(key, one)))
  if (found === undefined) return keys[0]
  terminal.output.note(`Of ${keys.length} public keys, using ${sshKeyText(found)}.`)
  return found
}

/**
 * Returns the first agent's keys that match `wanted`: a public key, a comment, a fingerprint prefix, or empty for all.
 * If none matches or can sign, throws SSH_AGENT.
 */
export async function keysInAgent(
  terminal: Terminal,
  wanted: SshKey | string,
): Promise<readonly AgentKey[]> {
  const agents = agentsOf(terminal)
  if (agents.length === 0) {
    const next = 'Start one with `eval "$(ssh-agent)"`, and load your key with `ssh-add`.'
    throw failure('SSH_AGENT', 'There is no ssh-agent: SSH_AUTH_SOCK is not set.', next)
  }
  const all: SshKey[] = []
  const failures: unknown[] = []
  for (const agent of agents) {
    const listed = await listAgentKeys(agent).catch((thrown: unknown) => {
      failures.push(thrown)
      return []
    })
    const found = usable(
      agent,
      listed.filter((key) => matches(key, wanted)),
    )
    if (found.length > 0) return eachOnce(found)
    pushAll(all, listed)
  }
  if (all.length === 0 && failures.length > 0) throw failures[0]
  if (all.length === 0) {
    throw failure(
      'SSH_AGENT',
      'The ssh-agent has no keys.',
      'Load one with `ssh-add`, or unlock the agent.',
    )
  }
  const matching = all.filter((key) => matches(key, wanted))
  if (matching.length === 0) {
    const name = typeof wanted === 'string' ? `"${escapeLine(wanted)}"` : fingerprintOf(wanted)
    throw failure(
      'SSH_AGENT',
      `The ssh-agent has no key ${name}.`,
      `It has ${all.map(sshKeyText).join(', ')}.`,
    )
  }
  const types = [...new Set(matching.map(({ type }) => escapeLine(type)))].join(' or ')
  throw failure(
    'SSH_AGENT',
    `A key of type ${types} cannot sign here. It must be Ed25519, or a security key whose application begins with ssh:.`,
    create,
  )
}

function matches(key: SshKey, wanted: SshKey | string): boolean {
  if (typeof wanted !== 'string') return isSameKey(key, wanted)
  if (wanted.startsWith('SHA256:')) return fingerprintOf(key).startsWith(wanted)
  return wanted === '' || key.comment === wanted
}

/** If there are several keys, the error suggests choosing one with `option`. */
export function onlyKey(keys: readonly AgentKey[], option: string): AgentKey {
  const [only] = keys
  if (only !== undefined && keys.length === 1) return only
  const choices = keys.map(({ key }) => sshKeyText(key)).join(', ')
  throw failure(
    'SSH_AGENT',
    `The ssh-agent has ${keys.length} keys that fit: ${choices}.`,
    `Name one by its comment or fingerprint: ${option}SHA256:...`,
  )
}

export function sshKeyText(key: SshKey): string {
  const comment = key.comment === '' ? '' : ` (${escapeLine(key.comment)})`
  return `${fingerprintOf(key)}${comment}`
}

/** Returns the keys that are registered and not revoked, each with its owner. */
export async function registered(
  keys: readonly AgentKey[],
  documentOf: (keyId: string) => Promise<PersonKey | undefined>,
): Promise<readonly (AgentKey & { readonly person: string })[]> {
  const documents = await Promise.all(keys.map(({ signer }) => documentOf(signer.keyId)))
  return keys.flatMap((key, at) => {
    const document = documents[at]
    return document?.status === 'active' ? [{ ...key, person: document.person }] : []
  })
}
