/** What the audit commands take from the cluster's folder when the command line leaves it out. They say so. */
import { existsSync } from 'node:fs'
import path from 'node:path'
import { epochPath, originOf } from '../../approval/index.js'
import { parseTrustPolicy, type TrustPolicy } from '../../audit/index.js'
import { policyOfNodes, type Trust } from '../../audit/receipt/index.js'
import { CountersignError } from '../../base/errors.js'
import { readCurrent, type ClusterDirectory } from '../../client/index.js'
import { readNodes } from '../documents/governed-documents.js'
import { readBytes, readJsonBytes } from '../documents/read-text.js'
import { usage } from '../failures.js'
import { trustInGenesis, withRestores } from '../receipt/check-file.js'
import type { Session } from '../session.js'
import { escapeLine } from '../terminal-text.js'
import { LogClient } from './log-client.js'

/** The founding document that is trusted: `--genesis`, else that of the folder. */
export async function genesisOr(session: Session, file: string | undefined): Promise<Uint8Array> {
  if (file !== undefined) return readJsonBytes(session.resolve(file))
  const { genesisBytes } = await folderFor(session, '--genesis <file>')
  session.output.note(`Trusting ${escapeLine(path.join(session.directory, 'genesis.json'))}`)
  return genesisBytes
}

/** The cluster of a folder, with the restores that its cluster.json names. */
export function trustInFolder({ clusterId, restores }: ClusterDirectory): Trust {
  return { kind: 'genesis', clusterId, restores, namedIn: 'file' }
}

export interface TrustFlags {
  readonly genesis?: string
  readonly policy?: string
  readonly restore?: readonly string[]
}

/** `--policy`, else `--genesis`, else the folder. Beside either option the folder names no restore. */
export async function trustOr(session: Session, flags: TrustFlags): Promise<Trust> {
  const { genesis, policy, restore } = flags
  if (policy !== undefined) {
    const trust = {
      kind: 'policy',
      policy: await readTrustPolicy(session.resolve(policy)),
    } as const
    return withRestores(trust, restore)
  }
  const trust = trustInGenesis(await genesisOr(session, genesis))
  return withRestores(
    genesis === undefined ? trustInFolder(await session.cluster()) : trust,
    restore,
  )
}

/**
 * The trust policy: `--policy`, else a majority of the nodes that founded the cluster of the folder. With
 * `isOnline` a majority of the nodes of today, if one of them can be asked: what it says is held against genesis.
 */
export async function policyOr(
  session: Session,
  file: string | undefined,
  { isOnline }: { readonly isOnline: boolean },
): Promise<TrustPolicy> {
  if (file !== undefined) return readTrustPolicy(session.resolve(file))
  const { genesis, clusterId } = await folderFor(session, '--policy <file>')
  const { output, directory } = session
  const by = escapeLine(path.join(directory, 'genesis.json'))
  if (isOnline) {
    try {
      const { policy } = await trustedLog(session)
      output.note(`Trusting a majority of the current nodes, verified with ${by}`)
      return policy
    } catch (thrown) {
      const { code } = CountersignError.from(thrown)
      if (code !== 'UNREACHABLE' && code !== 'NODE_STARTING') throw thrown
    }
  }
  output.note(`Trusting a majority of the founding nodes in ${by}`)
  return policyOfNodes(originOf(genesis, clusterId), genesis.nodes)
}

/** The log as a node of the folder's cluster serves it: the first that answers. */
export async function servedLogOf(session: Session, signal: AbortSignal): Promise<string> {
  const { nodes } = await folderFor(session, 'the address of a log')
  let away: unknown = usage('The cluster has no node to ask.', 'Give the address of a log.')
  for (const { status } of nodes) {
    const url = `http://${status}/tlog`
    try {
      const wait = (): Promise<void> => Promise.resolve()
      await new LogClient({ url, signal, wait, timeoutMs: 2_000 }).checkpoint(true)
      return url
    } catch (thrown) {
      if (CountersignError.from(thrown).code !== 'LOG_UNAVAILABLE') throw thrown
      away = thrown
    }
  }
  throw away
}

/** Where `audit monitor` keeps the log when nobody says where. */
export function mirrorOr({ directory, resolve }: Session, given: string | undefined): string {
  return given === undefined ? path.join(directory, 'mirror') : resolve(given)
}

async function folderFor(session: Session, missing: string): Promise<ClusterDirectory> {
  const { directory } = session
  if (existsSync(path.join(directory, 'cluster.json'))) return session.cluster()
  throw usage(
    `There is no cluster folder at ${directory}.`,
    `Add ${missing}, or name the folder with --dir.`,
  )
}

/** Throws TRUST_POLICY_INVALID with the line that is wrong. */
export async function readTrustPolicy(file: string): Promise<TrustPolicy> {
  const policy = parseTrustPolicy(await readBytes(file))
  if (policy.kind === 'ok') return policy.value
  throw new CountersignError('TRUST_POLICY_INVALID', `${file}: ${policy.why}.`)
}

/** Whose cosignatures a backup is to have: the nodes of today, followed from genesis on. */
export interface TrustedLog {
  readonly policy: TrustPolicy
  /** 0 in a cluster that was never restored. */
  readonly epoch: number
}

/** Any one node will do, also when no majority answers: what it says is held against genesis. */
export async function trustedLog(session: Session): Promise<TrustedLog> {
  const { genesis, clusterId } = await session.cluster()
  const client = await session.client({ proven: true, local: true })
  const content = (await readCurrent(client, [])).entries.get(epochPath)?.content
  const epoch = content?.kind === 'value' ? Number(content.value) : 0
  return {
    policy: policyOfNodes(originOf(genesis, clusterId, epoch), await readNodes(client)),
    epoch,
  }
}
