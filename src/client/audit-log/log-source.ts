/** Where a log is read from once: the folder of a mirror, or the address of a node or another server. */
import { setTimeout as delay } from 'node:timers/promises'
import { tileAt, tileWidthMax } from '../../audit/index.js'
import { CountersignError } from '../../base/errors.js'
import { readMirroredPart, type SignedCheckpoint } from '../../storage/index.js'
import type { Session } from '../../cli/session.js'
import { checkpointIn } from './checkpoint.js'
import { progressMs } from './limits.js'
import { fetchParts, LogClient } from './log-client.js'
import { openMirror, type Mirror } from './mirror.js'

export interface LogSource {
  /** As it was served or mirrored; its signatures are not verified yet. */
  readonly signed: SignedCheckpoint
  /** The entries of that tree, in order, a bundle at a time; `from` is the first bundle. */
  bundles(from?: bigint): AsyncIterable<readonly Uint8Array[]>
  /** The leaf hashes of a full bundle, one behind the other. */
  hashes(bundle: bigint): Promise<Uint8Array>
  /** The detached parts that these leaves name, as far as they are kept there, by digest. */
  partsOf(leaves: readonly Uint8Array[]): Promise<ReadonlyMap<string, Uint8Array>>
}

/** `place`: a folder, or `http:`. Throws INPUT_INVALID, LOG_UNAVAILABLE, CHECKPOINT_MALFORMED. */
export async function openLogSource(
  place: string,
  resolve: (file: string) => string,
): Promise<LogSource> {
  return /^https?:\/\//.test(place)
    ? servedLog(place.replace(/\/+$/, ''))
    : mirroredLog(await openMirror(resolve(place)))
}

async function servedLog(url: string): Promise<LogSource> {
  const { signal } = new AbortController()
  const wait = (ms: number): Promise<void> => delay(ms)
  const client = new LogClient({ url, signal, wait })
  const signed = checkpointIn(await client.checkpoint(true), `${url}/checkpoint`)
  return {
    signed,
    bundles: (from = 0n) =>
      bundlesOf(signed, from, async (index, width) => {
        const bundle = await client.bundle({ level: 0, index, width }, false)
        if (bundle.kind === 'ok') return bundle.value
        throw new CountersignError('LOG_UNAVAILABLE', `${url}: ${bundle.why}.`)
      }),
    hashes: (index) => client.hashes(index),
    partsOf: (leaves) => fetchParts(client, leaves),
  }
}

export function mirroredLog({ directory, checkpoint, note, tiles }: Mirror): LogSource {
  const part = (digest: string) => readMirroredPart(directory, digest)
  return {
    signed: { checkpoint, note },
    bundles: (from = 0n) => bundlesOf({ checkpoint }, from, (index) => tiles.bundle(index)),
    hashes: (index) => tiles.tile({ level: 0, index, width: tileWidthMax }),
    partsOf: (leaves) => fetchParts({ part }, leaves),
  }
}

async function* bundlesOf(
  { checkpoint }: Pick<SignedCheckpoint, 'checkpoint'>,
  from: bigint,
  read: (index: bigint, width: number) => Promise<readonly Uint8Array[]>,
): AsyncGenerator<readonly Uint8Array[]> {
  const { size } = checkpoint
  for (let index = from; index * BigInt(tileWidthMax) < size; index += 1n) {
    const tile = tileAt(0, index, size)
    if (tile !== null) yield await read(index, tile.width)
  }
}

interface Fetched {
  readonly entries: string
  readonly size: string
}

/**
 * Says how many entries of a log are there, not more often than people can read. `onFetched`: to programs as well,
 * by a command that prints an event a line; others print one result and nothing else.
 */
export function progressLine(
  { output, environment }: Session,
  onFetched?: (fetched: Fetched) => void,
): (entries: bigint | number, size: bigint) => void {
  let lastMs = environment.wallMs()
  return (entries, size) => {
    if (environment.wallMs() - lastMs < progressMs) return
    lastMs = environment.wallMs()
    const fetched = { entries: String(entries), size: String(size) }
    output.progress(`${fetched.entries} of ${fetched.size} entries`)
    onFetched?.(fetched)
  }
}
