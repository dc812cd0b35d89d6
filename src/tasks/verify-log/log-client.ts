/**
 * Fetches a log that is served as static files over HTTP (C2SP tlog-tiles). Every response has a size limit. A server
 * that is down, slow or failing proves nothing about the log's content, so after a few attempts the result is
 * LOG_UNAVAILABLE, never an alarm.
 */
import { doubledDelayMs } from '../../base/doubled-delay.js'
import {
  bundleBytesMax,
  decodeBundle,
  hashBytes,
  partsInLeaf,
  pathOf,
  tileWidthMax,
  type Tile,
} from '../../core/audit/index.js'
import { nodesProofBytesMax, nodesProofName } from '../../core/audit/receipt/index.js'
import { definedFields } from '../../base/defined-fields.js'
import { causeMessageOf, CountersignError } from '../../base/errors.js'
import { tryParseJson } from '../../base/parse-json.js'
import { readBounded } from '../../base/read-bounded.js'
import { membersOf } from '../../base/unknown-json.js'
import { version } from '../../base/version.js'
import { withTimeout } from '../../base/with-timeout.js'
import { detachedDigest, malformed, noteBytesMax, type Parsed } from '../../core/signing/index.js'
import { documentBytesMax } from '../../domain/formats/index.js'
import { usage } from '../../base/failures.js'
import { fetchExternal, type Fetch } from '../../base/proxy-fetch.js'
import {
  answerTimeoutMs,
  attemptsMax,
  backoffMs,
  partsAheadMax,
  refusalBytesMax,
} from './limits.js'

/** How the caller gets at the log with a given URL. */
export interface LogAccess {
  /** Returns a read token, if there is one for this log. It is called only after the server has asked for one. */
  readonly token?: (url: string) => Promise<string | undefined>
  /**
   * Returns a connection with TLS to a node, or undefined if the URL is fetched as it is. With `needsTls`, the server
   * has asked for a token or for TLS.
   */
  readonly connection?: (url: string, needsTls: boolean) => Promise<Fetch | undefined>
}

interface LogClientOptions {
  /** The log's URL prefix, without a trailing slash. */
  readonly url: string
  /** Aborts requests and waits, which then throw the signal's reason. */
  readonly signal: AbortSignal
  readonly wait: (ms: number, signal: AbortSignal) => Promise<void>
  readonly timeoutMs?: number
  /** If true, a request that timed out is not retried, because the caller has other servers to try. */
  readonly isImpatient?: boolean
  readonly access?: LogAccess | undefined
}

type Answer =
  | { readonly kind: 'bytes'; readonly bytes: Uint8Array }
  /** `entriesFrom` is set if the server reports that it has pruned the entries before that index. */
  | { readonly kind: 'missing'; readonly entriesFrom: number }
  /** The response exceeded its size limit. A retry would not help. */
  | { readonly kind: 'too-large' }

export class LogClient {
  readonly #options: LogClientOptions
  #needsToken = false

  constructor(options: LogClientOptions) {
    this.#options = options
  }

  /** Fetches the checkpoint. `isFresh` bypasses HTTP caches. Throws LOG_UNAVAILABLE or CHECKPOINT_MALFORMED. */
  async checkpoint(isFresh: boolean): Promise<Uint8Array> {
    const answer = await this.#get('checkpoint', noteBytesMax, isFresh)
    if (answer.kind === 'bytes') return answer.bytes
    const where = `${this.#options.url}/checkpoint`
    if (answer.kind === 'missing') throw unavailable(where, 'there is nothing at this address')
    throw new CountersignError('CHECKPOINT_MALFORMED', `${where}: it is larger than 1 MiB.`)
  }

  /**
   * Fetches the `tile.width` entries of a bundle. A log may delete a partial bundle once the full one exists, so the
   * full one is the fallback. Throws LOG_UNAVAILABLE, or UNKNOWN_TILE if the log has pruned the entries.
   */
  async bundle(tile: Tile, isFresh: boolean): Promise<Parsed<readonly Uint8Array[]>> {
    const full = { ...tile, width: tileWidthMax }
    const first = await this.#bundle(tile, isFresh, tile.width === tileWidthMax)
    if (first !== null) return first
    const second = await this.#bundle(full, isFresh, true)
    if (second?.kind !== 'ok') {
      return second ?? malformed('a bundle is missing')
    }
    return { kind: 'ok', value: second.value.slice(0, tile.width) }
  }

  /** Fetches the concatenated hashes of a full bundle (256 entries). Throws LOG_UNAVAILABLE. */
  async hashes(index: bigint): Promise<Uint8Array> {
    const path = pathOf({ kind: 'hashes', tile: { level: 0, index, width: tileWidthMax } })
    const bytesMax = tileWidthMax * hashBytes
    const answer = await this.#get(path, bytesMax, false)
    if (answer.kind === 'bytes' && answer.bytes.length === bytesMax) return answer.bytes
    throw unavailable(`${this.#options.url}/${path}`, 'this tile is missing or incomplete')
  }

  /** Fetches a detached part (a value or text kept outside the log), or null if absent. Throws LOG_UNAVAILABLE. */
  async part(digest: string): Promise<Uint8Array | null> {
    const answer = await this.#get(`parts/${digest}`, documentBytesMax, false)
    return answer.kind === 'bytes' ? answer.bytes : null
  }

  /** Fetches the proof of a cluster's nodes, or null if absent. Throws LOG_UNAVAILABLE. */
  async nodes(): Promise<Uint8Array | null> {
    const answer = await this.#get(nodesProofName, nodesProofBytesMax, true)
    return answer.kind === 'bytes' ? answer.bytes : null
  }

  /** Fetches `latest` (the description of the newest snapshot) or `<index>/<piece>`. Throws LOG_UNAVAILABLE. */
  async snapshot(name: string): Promise<Uint8Array> {
    const answer = await this.#get(`snapshot/${name}`, bundleBytesMax, true)
    if (answer.kind === 'bytes' && answer.bytes.length > 0) return answer.bytes
    throw unavailable(`${this.#options.url}/snapshot/${name}`, 'there is no such snapshot')
  }

  async #bundle(
    tile: Tile,
    isFresh: boolean,
    isLast: boolean,
  ): Promise<Parsed<readonly Uint8Array[]> | null> {
    const path = pathOf({ kind: 'entries', tile })
    const where = `${this.#options.url}/${path}`
    const answer = await this.#get(path, bundleBytesMax, isFresh)
    if (answer.kind === 'too-large') return malformed(`${path} is larger than a bundle can be`)
    if (answer.kind === 'bytes') return decodeBundle(answer.bytes, tile.width)
    const { entriesFrom } = answer
    if ((tile.index + 1n) * BigInt(tileWidthMax) <= entriesFrom) {
      const message =
        `${this.#options.url} no longer keeps the leaves before ${entriesFrom} ` +
        '(/sys/cluster/auditFrom). Use a mirror that was made before they were removed.'
      throw new CountersignError('UNKNOWN_TILE', message, { details: { url: where, entriesFrom } })
    }
    if (!isLast) return null
    throw unavailable(where, 'the log does not have it')
  }

  async #get(path: string, bytesMax: number, isFresh: boolean): Promise<Answer> {
    const { url, wait, signal, isImpatient = false, timeoutMs = answerTimeoutMs } = this.#options
    const where = `${url}/${path}`
    const hasTriedToken = this.#needsToken
    const { access } = this.#options
    const connection = await access?.connection?.(url, hasTriedToken)
    const isHttps = url.startsWith('https:')
    // No token is sent in clear, not even to loopback, which may be a forwarded port.
    const isEncrypted = connection !== undefined || isHttps
    // Nodes are never reached through the environment's proxy.
    const get = connection ?? (isHttps ? fetchExternal : fetch)
    for (let attempt = 1; ; attempt++) {
      // Opening a key may wait for its owner, so it is outside the time limit.
      const token = hasTriedToken && isEncrypted ? await access?.token?.(url) : undefined
      const headers = {
        'user-agent': `countersign/${version()}`,
        ...(isFresh && { 'cache-control': 'no-cache' }),
        ...(token !== undefined && { authorization: `Bearer ${token}` }),
      }
      try {
        return await withTimeout(timeoutMs, signal, (limited) =>
          this.#once(get, where, bytesMax, headers, limited),
        )
      } catch (thrown) {
        signal.throwIfAborted()
        if (thrown instanceof CountersignError) {
          if (hasTriedToken) throw thrown
          this.#needsToken = true
          return this.#get(path, bytesMax, isFresh)
        }
        const failure = failureOf(where, thrown)
        const isOverdue = isImpatient && isTimeout(thrown)
        if (attempt === attemptsMax || isOverdue || !isRetryable(thrown)) throw failure
        await wait(doubledDelayMs({ minMs: backoffMs }, attempt - 1), signal)
      }
    }
  }

  async #once(
    get: Fetch,
    where: string,
    bytesMax: number,
    headers: Readonly<Record<string, string>>,
    signal: AbortSignal,
  ): Promise<Answer> {
    const response = await get(where, { signal, headers })
    if (response.status === 404 || response.status === 410) {
      const start = (await errorIn(response)).details?.entriesFrom
      return { kind: 'missing', entriesFrom: Number.isSafeInteger(start) ? Number(start) : 0 }
    }
    if (response.status === 401 || response.status === 403) {
      throw refusedReader(where, await errorIn(response)) ?? new BadStatus(response.status)
    }
    if (!response.ok) {
      await response.body?.cancel()
      throw new BadStatus(response.status)
    }
    const body = await readBounded(response.body, bytesMax)
    return body === null ? { kind: 'too-large' } : { kind: 'bytes', bytes: new Uint8Array(body) }
  }
}

interface NodeError {
  readonly code?: unknown
  readonly message?: unknown
  /** `entriesFrom` is the index of the first retained entry. */
  readonly details?: { readonly entriesFrom?: unknown }
}

async function errorIn(response: Response): Promise<NodeError> {
  const body = await readBounded(response.body, refusalBytesMax)
  if (body === null) return {}
  // A server that is not a Countersign node sends its own error page.
  return membersOf(membersOf(tryParseJson(new TextDecoder().decode(body)))['error'])
}

function refusedReader(url: string, { code, message }: NodeError): CountersignError | null {
  if (code === 'TLS_NEEDED') {
    const next = 'Name the cluster folder with --dir, and add --as NAME.'
    return new CountersignError(code, String(message), { details: { url, next } })
  }
  if (code !== 'TOKEN_NEEDED' && code !== 'NOT_A_READER' && code !== 'TOKEN_REFUSED') return null
  const next =
    code === 'TOKEN_REFUSED'
      ? 'Check --audience, and the clock of this machine.'
      : 'Add --as NAME, with the key of a reader whom every document under /sys/readers/ names.'
  return new CountersignError(code, String(message), { details: { url, next } })
}

/** An HTTP error status other than 404 and 410. */
class BadStatus extends Error {
  readonly status: number

  constructor(status: number) {
    super(`HTTP ${status}`)
    this.status = status
  }
}

/** A 4xx status will not change within seconds, except for 408 and 429. */
function isRetryable(thrown: unknown): boolean {
  if (!(thrown instanceof BadStatus)) return true
  return thrown.status >= 500 || thrown.status === 429 || thrown.status === 408
}

function isTimeout(thrown: unknown): boolean {
  return thrown instanceof DOMException && thrown.name === 'TimeoutError'
}

function failureOf(where: string, thrown: unknown): CountersignError {
  if (isTimeout(thrown)) {
    return unavailable(where, 'the request timed out', thrown)
  }
  // fetch throws "fetch failed" and puts the real error in `cause`.
  return unavailable(where, causeMessageOf(thrown), thrown)
}

function unavailable(where: string, why: string, cause?: unknown): CountersignError {
  return new CountersignError('LOG_UNAVAILABLE', `${where}: ${why}.`, {
    details: { url: where },
    ...definedFields({ cause }),
  })
}

/** Checks the URL of a log and removes trailing slashes. Throws USAGE. */
export function logAddress(text: string): string {
  const url = URL.canParse(text) ? new URL(text) : null
  const isPrefix = url !== null && url.search === '' && url.hash === '' && url.username === ''
  if (isPrefix && ['http:', 'https:'].includes(url.protocol)) return url.href.replace(/\/+$/, '')
  throw usage(`"${text}" is not the http or https address of a log.`)
}

/** Returns the parts by digest. Those that the log has deleted are left out, and the replay reports them. */
export async function fetchParts(
  client: Pick<LogClient, 'part'>,
  leaves: readonly Uint8Array[],
): Promise<ReadonlyMap<string, Uint8Array>> {
  const wanted = [...new Set(leaves.flatMap(partsInLeaf))]
  const found = new Map<string, Uint8Array>()
  for (let at = 0; at < wanted.length; at += partsAheadMax) {
    const some = wanted.slice(at, at + partsAheadMax)
    const parts = await Promise.all(some.map((digest) => client.part(digest)))
    for (const [i, digest] of some.entries()) {
      const part = parts[i] ?? null
      if (part !== null && detachedDigest(part) === digest) found.set(digest, part)
    }
  }
  return found
}
