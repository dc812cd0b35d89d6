/** What the audit commands trust: their options, or else the cluster folder. A note names any default used. */
import { existsSync } from 'node:fs'
import path from 'node:path'
import { logOriginName } from '../../core/approval/index.js'
import { parseTrustPolicy, policyOfNodes, type TrustPolicy } from '../../core/audit/index.js'
import type { Trust } from '../../core/audit/receipt/index.js'
import { CountersignError } from '../../base/errors.js'
import type { Fetch } from '../../base/proxy-fetch.js'
import type { ClusterDirectory } from '../../client/api/index.js'
import { ReadTokens } from '../../client/api/read-token.js'
import { readBytes, readJsonBytes } from '../../domain/formats/index.js'
import { usage } from '../../base/failures.js'
import {
  checkpointIn,
  LogClient,
  logOfNode,
  trustedLogAt,
  trustInFolder,
  trustInGenesis,
  withRestores,
  tunnelledLog,
  type LogAccess,
} from '../../tasks/verify-log/index.js'
import type { Session } from '../session.js'
import { escapeLine } from '../terminal-text.js'

export async function resolveGenesis(
  session: Session,
  file: string | undefined,
): Promise<Uint8Array> {
  if (file !== undefined) return readJsonBytes(session.resolve(file))
  const { genesisBytes } = await requireClusterFolder(session, '--genesis <file>')
  session.output.note(`Trusting ${escapeLine(path.join(session.directory, 'genesis.json'))}`)
  return genesisBytes
}

export interface TrustFlags {
  readonly genesis?: string
  readonly policy?: string
  readonly restore?: readonly string[]
}

/** Trusts `--policy`, else `--genesis`, else the cluster folder. The folder's restores count only in the last case. */
export async function resolveTrust(session: Session, flags: TrustFlags): Promise<Trust> {
  const { genesis, policy, restore } = flags
  if (policy !== undefined) {
    const trust = {
      kind: 'policy',
      policy: await readTrustPolicy(session.resolve(policy)),
    } as const
    return withRestores(trust, restore)
  }
  return trustInResolved(session, await resolveGenesis(session, genesis), flags)
}

/** `genesisBytes` are what `resolveGenesis` has returned for these flags. */
export async function trustInResolved(
  session: Session,
  genesisBytes: Uint8Array,
  { genesis, restore }: TrustFlags,
): Promise<Trust> {
  const trust = trustInGenesis(genesisBytes)
  return withRestores(
    genesis === undefined ? trustInFolder(await session.cluster()) : trust,
    restore,
  )
}

/**
 * Returns the trust policy: `--policy`, or else a majority of the founding nodes. With `isOnline` it is a majority of
 * the current nodes if a node is reachable. That node's answer is verified against genesis.
 */
export async function resolveTrustPolicy(
  session: Session,
  file: string | undefined,
  { isOnline }: { readonly isOnline: boolean },
): Promise<TrustPolicy> {
  if (file !== undefined) return readTrustPolicy(session.resolve(file))
  const { genesis, clusterId } = await requireClusterFolder(session, '--policy <file>')
  const { output, directory } = session
  const by = escapeLine(path.join(directory, 'genesis.json'))
  if (isOnline) {
    try {
      const policy = await policyOfCurrentNodes(session)
      output.note(`Trusting a majority of the current nodes, verified with ${by}`)
      return policy
    } catch (thrown) {
      const { code } = CountersignError.from(thrown)
      if (code !== 'UNREACHABLE' && code !== 'NODE_STARTING') throw thrown
    }
  }
  output.note(`Trusting a majority of the founding nodes in ${by}`)
  return policyOfNodes(logOriginName(genesis, clusterId), genesis.nodes)
}

/** Asks any node, and verifies its answer against genesis. */
export async function policyOfCurrentNodes(session: Session): Promise<TrustPolicy> {
  const client = await session.client({ proven: true, local: true })
  return (await trustedLogAt(client, await session.cluster())).policy
}

/** Returns the log URL of the node with the largest checkpoint, because other nodes may be partitioned. */
export async function newestLogUrl(session: Session): Promise<string> {
  const { nodes } = await requireClusterFolder(session, 'the address of a log')
  let lastError: unknown = usage('The cluster has no node to ask.', 'Give the address of a log.')
  const wait = (): Promise<void> => Promise.resolve()
  // After the first answer, the other nodes get only `eachNodeMs` more.
  const late = new AbortController()
  let timer: NodeJS.Timeout | undefined
  const asking = {
    wait,
    signal: late.signal,
    timeoutMs: session.eachNodeMs,
    access: anonymousLogAccess(session),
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
        lastError = thrown
        return []
      }
    }),
  ).finally(() => {
    clearTimeout(timer)
  })
  const [newest] = shown.flat().sort((a, b) => Number(b.size - a.size))
  if (newest === undefined) throw lastError
  return newest.url
}

/** The log of a node is reached by the same route as the node. */
export function anonymousLogAccess(session: Session): LogAccess {
  const connections = new Map<string, Fetch>()
  return {
    async connection(url, needsTls) {
      // A log that is named by its URL can be read without a usable cluster folder.
      const cluster = await session.clusterIfThere().catch(() => undefined)
      if (cluster === undefined) return undefined
      const node = nodeAt(url, cluster)
      const { via } = session.route
      const isTunnelled = node !== undefined && via !== undefined
      // Any other https address has a public certificate. An open log needs no TLS, because its checkpoint is signed.
      const isSecured = url.startsWith('https:') ? node !== undefined : needsTls
      if (!isTunnelled && !isSecured) return undefined
      const connection =
        connections.get(url) ??
        (isTunnelled ? tunnelledLog(via, node.client, cluster.caNow) : logOfNode(url, cluster))
      connections.set(url, connection)
      return connection
    },
  }
}

function nodeAt(url: string, { nodes }: Pick<ClusterDirectory, 'nodes'>) {
  return nodes.find(({ status }) => url.replace(/^https?:/, '').startsWith(`//${status}/`))
}

/**
 * Anybody who gets a token can use it for some minutes. So a server that is no node of the cluster gets one only with `--as`,
 * and never because of $COUNTERSIGN_AS.
 */
export function logAccessOf(session: Session): LogAccess {
  let tokens: Promise<ReadTokens | undefined> | undefined
  const token: LogAccess['token'] = async (url) => {
    const { nodes = [] } = (await session.clusterIfThere()) ?? {}
    const isNode = nodeAt(url, { nodes }) !== undefined
    if (!isNode && session.options.as === undefined) return undefined
    tokens ??= session.readAs().then(({ readAs }) => readAs && new ReadTokens(readAs))
    return (await tokens)?.current(0)
  }
  return { ...anonymousLogAccess(session), token }
}

export function resolveMirror({ directory, resolve }: Session, given: string | undefined): string {
  return given === undefined ? path.join(directory, 'mirror') : resolve(given)
}

async function requireClusterFolder(session: Session, missing: string): Promise<ClusterDirectory> {
  const { directory } = session
  if (existsSync(path.join(directory, 'cluster.json'))) return session.cluster()
  throw usage(
    `There is no cluster folder at ${directory}.`,
    `Add ${missing}, or name the folder with --dir.`,
  )
}

/** Throws TRUST_POLICY_INVALID, naming the invalid line. */
export async function readTrustPolicy(file: string): Promise<TrustPolicy> {
  const policy = parseTrustPolicy(await readBytes(file))
  if (policy.kind === 'ok') return policy.value
  throw new CountersignError('TRUST_POLICY_INVALID', `${file}: ${policy.why}.`)
}
