/** A log to read once, from a mirror's folder or from the URL of a node or another server. */
import { setTimeout as delay } from 'node:timers/promises'
import { tileAt, tileWidthMax } from '../../core/audit/index.js'
import { CountersignError } from '../../base/errors.js'
import {
  readMirroredNodes,
  readMirroredPart,
  type MirroredCheckpoint,
} from '../../server/storage/index.js'
import { checkpointIn } from './checkpoint.js'
import { answerTimeoutMs } from './limits.js'
import { fetchParts, LogClient, type LogAccess } from './log-client.js'
import { openMirror, type AuditMirror } from './mirror.js'

export interface LogSource {
  /** The checkpoint as served or mirrored. Its signatures are not yet verified. */
  readonly signed: MirroredCheckpoint
  /** Yields the checkpoint's entries in order, one bundle at a time, starting at bundle `from`. */
  bundles(from?: bigint): AsyncIterable<readonly Uint8Array[]>
  /** Returns the concatenated leaf hashes of a full bundle. */
  hashes(bundle: bigint): Promise<Uint8Array>
  /** Returns a detached part, unverified, or null if the log does not have it. */
  part(digest: string): Promise<Uint8Array | null>
  /** Returns the proof of a cluster's nodes, unverified, or null if the log does not have it. */
  nodes(): Promise<Uint8Array | null>
  /** Returns the available detached parts that these leaves refer to, keyed by digest. */
  partsOf(leaves: readonly Uint8Array[]): Promise<ReadonlyMap<string, Uint8Array>>
}

/** The nodes that take over if the first stops answering. */
interface OtherNodes {
  readonly urls: readonly string[]
  /** How long a node may take for one answer, the first time that it is asked. */
  readonly timeoutMs: number
}

/** Opens a log by its folder or URL. Throws INPUT_INVALID, LOG_UNAVAILABLE or CHECKPOINT_MALFORMED. */
export async function openLogSource(
  place: string,
  resolve: (file: string) => string,
  access?: LogAccess,
  others: OtherNodes = { urls: [], timeoutMs: answerTimeoutMs },
): Promise<LogSource> {
  return /^https?:\/\//.test(place)
    ? servedLog(place.replace(/\/+$/, ''), others, access)
    : mirroredLog(await openMirror(resolve(place)))
}

async function servedLog(url: string, others: OtherNodes, access?: LogAccess): Promise<LogSource> {
  const ask = askingOneByOne(url, others, access)
  const signed = checkpointIn(await ask((client) => client.checkpoint(true)), `${url}/checkpoint`)
  return {
    signed,
    bundles: (from = 0n) =>
      bundlesOf(signed, from, async (index, width) => {
        const bundle = await ask((client) => client.bundle({ level: 0, index, width }, false))
        if (bundle.kind === 'ok') return bundle.value
        throw new CountersignError('LOG_UNAVAILABLE', `${url}: ${bundle.why}.`)
      }),
    hashes: (index) => ask((client) => client.hashes(index)),
    part: (digest) => ask((client) => client.part(digest)),
    nodes: () => ask((client) => client.nodes()),
    partsOf: (leaves) => ask((client) => fetchParts(client, leaves)),
  }
}

type Ask = <T>(call: (client: LogClient) => Promise<T>) => Promise<T>

/**
 * Stays with a node until it fails. Every node has the same tiles, and the checkpoint's root verifies them. Each round
 * through the nodes waits longer, because the caller's own connection may be the slow part.
 */
function askingOneByOne(url: string, { urls, timeoutMs }: OtherNodes, access?: LogAccess): Ask {
  const common = { access, signal: new AbortController().signal, wait: (ms: number) => delay(ms) }
  const rounds = urls.length === 0 ? [] : [timeoutMs, 5 * timeoutMs, answerTimeoutMs]
  const left = rounds.flatMap((timeoutMs) =>
    [url, ...urls].map((url) => new LogClient({ ...common, url, timeoutMs, isImpatient: true })),
  )
  let client = left.shift() ?? new LogClient({ ...common, url })
  return async (call) => {
    for (;;) {
      const asked = client
      try {
        return await call(asked)
      } catch (thrown) {
        // A concurrent call has moved on to the next node already.
        if (asked !== client) continue
        const isDown = CountersignError.from(thrown).code === 'LOG_UNAVAILABLE'
        const next = isDown ? left.shift() : undefined
        if (next === undefined) throw thrown
        client = next
      }
    }
  }
}

export function mirroredLog({ directory, checkpoint, note, tiles }: AuditMirror): LogSource {
  const part = (digest: string) => readMirroredPart(directory, digest)
  return {
    signed: { checkpoint, note },
    bundles: (from = 0n) => bundlesOf({ checkpoint }, from, (index) => tiles.bundle(index)),
    hashes: (index) => tiles.tile({ level: 0, index, width: tileWidthMax }),
    part,
    nodes: () => readMirroredNodes(directory),
    partsOf: (leaves) => fetchParts({ part }, leaves),
  }
}

async function* bundlesOf(
  { checkpoint }: Pick<MirroredCheckpoint, 'checkpoint'>,
  from: bigint,
  read: (index: bigint, width: number) => Promise<readonly Uint8Array[]>,
): AsyncGenerator<readonly Uint8Array[]> {
  const { size } = checkpoint
  for (let index = from; index * BigInt(tileWidthMax) < size; index += 1n) {
    const tile = tileAt(0, index, size)
    if (tile !== null) yield await read(index, tile.width)
  }
}
