/** What the audit commands take from the cluster's folder when the command line leaves it out. They say so. */
import { existsSync } from 'node:fs'
import path from 'node:path'
import { epochPath, originOf } from '../../approval/index.js'
import { parseTrustPolicy, type TrustPolicy } from '../../audit/index.js'
import { policyOfNodes, type Trust } from '../../audit/receipt/index.js'
import { CountersignError } from '../../base/errors.js'
import { readCurrent, type ClusterDirectory, type CountersignClient } from '../../client/index.js'
import { readNodes } from '../governed-documents.js'
import { readBytes, readJsonBytes } from '../../formats/index.js'
import { usage } from '../../base/failures.js'
import {
  checkpointIn,
  LogClient,
  trustInFolder,
  trustInGenesis,
  withRestores,
} from '../../client/audit-log/index.js'
import type { Session } from '../session.js'
import { escapeLine } from '../terminal-text.js'

/** The founding document that is trusted: `--genesis`, else that of the folder. */
export async function genesisOr(session: Session, file: string | undefined): Promise<Uint8Array> {
  if (file !== undefined) return readJsonBytes(session.resolve(file))
  const { genesisBytes } = await folderFor(session, '--genesis <file>')
  session.output.note(`Trusting ${escapeLine(path.join(session.directory, 'genesis.json'))}`)
  return genesisBytes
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
      const client = await session.client({ proven: true, local: true })
      const { policy } = await trustedLogAt(client, await session.cluster())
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

/** The log as a node of the folder's cluster serves it: the one that shows the most, since another may be cut off. */
export async function servedLogOf(session: Session, signal: AbortSignal): Promise<string> {
  const { nodes } = await folderFor(session, 'the address of a log')
  let away: unknown = usage('The cluster has no node to ask.', 'Give the address of a log.')
  const wait = (): Promise<void> => Promise.resolve()
  // After the first answer, a silent node is waited for only a moment.
  const late = new AbortController()
  let timer: NodeJS.Timeout | undefined
  const asking = {
    wait,
    signal: AbortSignal.any([signal, late.signal]),
    timeoutMs: session.eachNodeMs,
  }
  const shown = await Promise.all(
    nodes.map(async ({ status }) => {
      const url = `http://${status}/tlog`
      try {
        const bytes = await new LogClient({ ...asking, url }).checkpoint(true)
        const { size } = checkpointIn(bytes, `${url}/checkpoint`).checkpoint
        timer ??= setTimeout(() => {
          late.abort()
        }, session.eachNodeMs)
        return [{ url, size }]
      } catch (thrown) {
        signal.throwIfAborted()
        away = thrown
        return []
      }
    }),
  ).finally(() => {
    clearTimeout(timer)
  })
  const [newest] = shown.flat().sort((a, b) => Number(b.size - a.size))
  if (newest === undefined) throw away
  return newest.url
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

/** Whose cosignatures a log is to have: the nodes of today, followed from genesis on. */
export interface TrustedLog {
  readonly policy: TrustPolicy
  /** 0 in a cluster that was never restored. */
  readonly epoch: number
  readonly voters: readonly string[]
}

/** `client` verifies what it reads against genesis, so any one node will do. */
export async function trustedLogAt(
  client: CountersignClient,
  { genesis, clusterId }: ClusterDirectory,
  signal?: AbortSignal,
): Promise<TrustedLog> {
  const options = signal === undefined ? {} : { signal }
  const content = (await readCurrent(client, [], options)).entries.get(epochPath)?.content
  const epoch = content?.kind === 'value' ? Number(content.value) : 0
  const nodes = await readNodes(client, options)
  const voters = nodes.filter(({ role }) => role === 'voter').map(({ id }) => id)
  return { policy: policyOfNodes(originOf(genesis, clusterId, epoch), nodes), epoch, voters }
}
