/** One gRPC channel per address, opened on demand and dropped when it fails. */
import net from 'node:net'
import tls from 'node:tls'
import {
  Client,
  connectivityState,
  credentials,
  InterceptingCall,
  Metadata,
  status,
  type ChannelCredentials,
  type ClientOptions,
  type Interceptor,
} from '@grpc/grpc-js'
import { featureLevelMax } from '../../core/approval/index.js'
import { isLoopback, splitAddress } from '../../base/address.js'
import { caches } from '../../base/caches.js'
import { CountersignError } from '../../base/errors.js'
import { encodeRefusal, readerHeader, readNotCounted, refusalTrailer } from '../../wire/index.js'
import { onAbort, refusalIn } from './attempt.js'
import { StreamCaller } from './call-stream.js'
import { IdleWatch } from './idle-watch.js'
import { isClockSkew, ReadTokens, TokenClocks } from './read-token.js'
import { tunnelledClient } from './tunnelled-client.js'
import type { ConnectOptions } from './types.js'

/** Fits a change's 16 revisions with 1 MiB of detached content each, and as much again for decisions. */
const receiveBytesMax = 64 * 1024 * 1024

/** Bounds the handshakes that readers cause while a cluster refuses them all. */
const lookUpEveryMs = 5_000

/** A reader moves from node to node, and must not keep a connection to each. */
const idleMs = 60_000

/** The TLS server name sent in place of an IP address, which RFC 6066 does not allow there. */
export const greetingName = 'countersign.invalid'

export const channelOptions: ClientOptions = {
  // A node of 0.6 takes a client that names no level for one that is too old.
  'grpc.primary_user_agent': `countersign-level/${featureLevelMax}`,
  'grpc.max_receive_message_length': receiveBytesMax,
  // Fits the receipts that a list asks for at once, so a node can send them while earlier ones are verified.
  'grpc-node.flow_control_window': 4 * 1024 * 1024,
  // A channel in backoff repeats its last error without dialling, so a restarted node still looks down. Failed channels
  // are therefore dropped. The new channel dials at once only if it does not share the subchannel pool.
  'grpc.use_local_subchannel_pool': 1,
  'grpc.initial_reconnect_backoff_ms': 100,
  'grpc.max_reconnect_backoff_ms': 1000,
  'grpc.keepalive_time_ms': 10_000,
  'grpc.keepalive_timeout_ms': 5_000,
  // `IdleWatch` does this job, so grpc-js gets the longest time that a timer can have.
  'grpc.client_idle_timeout_ms': 2 ** 31 - 1,
  // Nodes are dialled directly, whatever proxy the environment sets.
  'grpc.enable_http_proxy': 0,
  // This client does its own retries, with the same bytes and to the right node.
  'grpc.enable_retries': 0,
  'grpc.service_config_disable_resolution': 1,
  'grpc.enable_channelz': 0,
}

type ConnectionOptions = Pick<
  ConnectOptions,
  'ca' | 'plaintext' | 'readAs' | 'readAsIfPrivate' | 'nodeCertified' | 'via'
>

export class Connections {
  readonly #options: ConnectionOptions
  readonly #tokenClocks: TokenClocks
  #tokens: ReadTokens | undefined
  #identified: Promise<boolean> | undefined
  readonly #clients = new Map<string, Client>()
  readonly #callers = new WeakMap<Client, StreamCaller>()
  readonly #idleWatches = new WeakMap<Client, IdleWatch>()
  readonly #openedAtMs = new WeakMap<Client, number>()
  /** By host and CA. A node that is down is dialled again and again, and a TLS context is much of that cost. */
  readonly #credentials = caches.recent<string, ChannelCredentials>(16)
  #isClosed = false

  /** Throws INPUT_INVALID unless the options have a CA or `plaintext`. */
  constructor(options: ConnectionOptions) {
    this.#options = options
    this.#tokenClocks = new TokenClocks(options.readAs?.clockWrong ?? warn)
    this.#tokens = options.readAs && new ReadTokens(options.readAs)
    if (options.plaintext !== true && options.ca === undefined) {
      throw new CountersignError('INPUT_INVALID', 'TLS needs the CA of the cluster (ca.pem).')
    }
    if (options.via === undefined) return
    splitAddress(options.via)
    if (options.plaintext === true)
      throw new CountersignError(
        'INPUT_INVALID',
        '`via` needs TLS, and so the CA of the cluster (ca.pem).',
      )
  }

  /** Throws INPUT_INVALID for an address that may not be dialled without TLS. */
  to(address: string): Client {
    if (this.#isClosed) throw new CountersignError('CANCELLED', 'The client was closed.')
    const known = this.#clients.get(address)
    if (known !== undefined) {
      this.#idleWatches.get(known)?.noteUse()
      return known
    }
    const client = this.#open(address, (...call) => idle.interceptor(...call))
    const idle: IdleWatch = new IdleWatch(idleMs, () => this.drop(address, client))
    this.#idleWatches.set(client, idle)
    this.#clients.set(address, client)
    this.#openedAtMs.set(client, performance.now())
    return client
  }

  get isAnonymous(): boolean {
    return this.#tokens === undefined
  }

  /** Asks for a key, once. Resolves to true if calls carry a token from now on. */
  identify(): Promise<boolean> {
    return (this.#identified ??= (async () => {
      const readAs = await this.#options.readAsIfPrivate?.()
      if (readAs === undefined) return false
      this.#tokens = new ReadTokens(readAs)
      // The channels stay, because other calls may be under way on them.
      for (const client of this.#clients.values()) this.#callers.get(client)?.retireStream()
      return true
    })())
  }

  callerOn(client: Client): StreamCaller {
    let caller = this.#callers.get(client)
    if (caller === undefined) {
      caller = new StreamCaller(client)
      this.#callers.set(client, caller)
    }
    return caller
  }

  /**
   * Call this after a server has refused a token for clock skew. Returns the error to report if no token can succeed
   * there, or null if the next one may.
   */
  clockSkew(address: string): CountersignError | null {
    return this.#tokenClocks.hopeless(address)
  }

  /**
   * Starts connecting to the other addresses after one was lost. If it was the leader, the connection to its successor
   * is then ready when the election ends.
   */
  warmOthers(addresses: readonly string[], lost: string): void {
    this.warm(addresses.filter((address) => address !== lost))
  }

  /** Starts connecting. Errors are left to the calls that use these addresses. */
  warm(addresses: readonly string[]): void {
    for (const address of addresses) {
      try {
        this.to(address).getChannel().getConnectivityState(true)
      } catch (error) {
        if (!(error instanceof CountersignError)) throw error
      }
    }
  }

  /**
   * Waits until the connection is up or has failed, and returns false if neither happens within `waitMs`. Nothing has
   * been sent yet, so an address that drops all packets costs only that time.
   */
  async settled(client: Client, waitMs: number, signal?: AbortSignal): Promise<boolean> {
    const endAtMs = performance.now() + waitMs
    const channel = client.getChannel()
    for (;;) {
      const state = channel.getConnectivityState(false)
      const isOpen = state !== connectivityState.IDLE && state !== connectivityState.CONNECTING
      const leftMs = Math.ceil(endAtMs - performance.now())
      if (isOpen || signal?.aborted === true || leftMs <= 0) return isOpen
      await new Promise<void>((resolve) => {
        const stopListening = signal && onAbort(signal, resolve)
        channel.watchConnectivityState(state, Date.now() + leftMs, () => {
          stopListening?.()
          resolve()
        })
        // This comes after the check above, because grpc-js would also dial again for a channel that was closed.
        channel.getConnectivityState(true)
      })
    }
  }

  /**
   * Dials the others beside `slow`, and returns the first of them that connects. Returns `slow` if that connects or
   * fails before, and undefined if nothing of this happens within `waitMs`.
   */
  firstReached(
    slow: string,
    others: readonly string[],
    { waitMs, signal }: { readonly waitMs: number; readonly signal: AbortSignal },
  ): Promise<string | undefined> {
    const reach = async (address: string): Promise<string> => {
      const client = this.to(address)
      const isSettled = await this.settled(client, waitMs, signal)
      const isUp = client.getChannel().getConnectivityState(false) === connectivityState.READY
      if (address === slow ? isSettled : isUp) return address
      throw new CountersignError('UNREACHABLE', `${address} did not connect.`)
    }
    return Promise.any([slow, ...others].map(reach)).catch(() => undefined)
  }

  /** Closes a failed channel. Another call may have replaced it already. */
  drop(address: string, failed: Client): void {
    if (this.#clients.get(address) === failed) this.#clients.delete(address)
    this.#shut(failed)
  }

  /** Call this when a server refuses. Its name, or the load balancer before it, may lead to another machine by now. */
  lookUpAgain(address: string, refused: Client, mayBeBalancer = false): void {
    const mayMove = mayBeBalancer || net.isIP(splitAddress(address).host) === 0
    const ageMs = performance.now() - (this.#openedAtMs.get(refused) ?? 0)
    if (mayMove && ageMs >= lookUpEveryMs) this.drop(address, refused)
  }

  close(): void {
    this.#isClosed = true
    this.dropAll()
  }

  /** Closes all channels. The next call dials again. */
  dropAll(): void {
    for (const client of this.#clients.values()) this.#shut(client)
    this.#clients.clear()
  }

  #shut(client: Client): void {
    this.#callers.get(client)?.close()
    this.#idleWatches.get(client)?.stop()
    client.close()
  }

  #open(address: string, counting: Interceptor): Client {
    const { host } = splitAddress(address)
    const signing: Interceptor = (call, nextCall) =>
      this.#tokens === undefined
        ? new InterceptingCall(nextCall(call))
        : authorizing(this.#tokens, address, this.#tokenClocks)(call, nextCall)
    const options: ClientOptions = { ...channelOptions, interceptors: [signing, counting] }
    if (this.#options.plaintext === true) {
      if (!isLoopback(host)) {
        throw new CountersignError(
          'INPUT_INVALID',
          `${address} needs TLS. Only loopback addresses can be used without it.`,
        )
      }
      return new Client(address, credentials.createInsecure(), options)
    }
    const { via } = this.#options
    const unnamed = {
      ...options,
      'grpc.ssl_target_name_override': greetingName,
      'grpc.default_authority': address,
    }
    if (via !== undefined) return tunnelledClient(via, address, this.#tls(host), unnamed)
    return new Client(address, this.#tls(host), net.isIP(host) === 0 ? options : unnamed)
  }

  /** The certificate must be signed by the cluster's CA and name the address that was dialled. */
  #tls(host: string): ChannelCredentials {
    const { ca = '' } = this.#options
    const text = typeof ca === 'function' ? ca() : ca
    try {
      const pem = Buffer.from(text as string)
      return this.#credentials.of(`${host} ${pem.toString()}`, () =>
        credentials.createSsl(pem, null, null, {
          checkServerIdentity: (_name, certificate) => {
            const fault = tls.checkServerIdentity(host, certificate)
            if (fault === undefined) this.#options.nodeCertified?.(nodeIn(certificate))
            return fault
          },
        }),
      )
    } catch (error) {
      throw new CountersignError('INPUT_INVALID', 'The CA is not a PEM certificate.', {
        cause: error,
      })
    }
  }
}

/** A node's certificate has the DNS name `<id>.node`. Node.js quotes a name with unusual characters, such as a comma. */
function nodeIn({ subjectaltname = '' }: tls.PeerCertificate): string | null {
  const names = subjectaltname.includes('"') ? [] : subjectaltname.split(', ')
  const [id = null, ...others] = names.flatMap(
    (name) => /^DNS:([^.]+)\.node$/.exec(name)?.[1] ?? [],
  )
  return others.length === 0 ? id : null
}

function warn(problem: string): void {
  process.emitWarning(problem, 'CountersignWarning')
}

/** Returns an interceptor that adds a read token to every call to this server. */
function authorizing(tokens: ReadTokens, address: string, clocks: TokenClocks): Interceptor {
  const { readAs } = tokens
  return (options, nextCall) => {
    const byMs = clocks.aheadMs(address)
    let unsigned: CountersignError | undefined
    // The token is added as credentials, not in `start`, so that deadline and cancellation apply while the key signs.
    const bearer = credentials.createFromMetadataGenerator((_call, done) => {
      tokens.current(byMs).then(
        (token) => {
          const metadata = new Metadata()
          metadata.set('authorization', `Bearer ${token}`)
          done(null, metadata)
        },
        (thrown: unknown) => {
          unsigned = CountersignError.from(thrown)
          done(unsigned)
        },
      )
    })
    return new InterceptingCall(nextCall({ ...options, credentials: bearer }), {
      start(metadata, _listener, next) {
        if (readAs.isRequired === true) metadata.set(readerHeader, 'required')
        next(metadata, {
          onReceiveMetadata(answered, pass) {
            const why = readNotCounted(answered.get(readerHeader)[0])
            if (why !== null) readAs.notCounted?.(why)
            pass(answered)
          },
          onReceiveMessage(message: unknown, pass) {
            // grpc-js passes null for a call that had no answer.
            if (message !== null) clocks.taken(address, byMs)
            pass(message)
          },
          onReceiveStatus(ended, pass) {
            if (unsigned !== undefined) {
              // Report a signing failure as a refusal. Otherwise the call would be retried at every node, prompting the
              // key's owner each time.
              const { code, message, details } = unsigned
              ended.metadata.set(
                refusalTrailer,
                Buffer.from(encodeRefusal({ code, message, details })),
              )
              pass(ended)
              return
            }
            const refused = refusalIn(ended.metadata)
            if (refused !== undefined && isClockSkew(refused))
              clocks.refused(address, byMs, refused)
            else if (refused !== undefined || ended.code === status.OK) clocks.taken(address, byMs)
            pass(ended)
          },
        })
      },
    })
  }
}
