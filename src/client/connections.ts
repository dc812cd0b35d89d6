/** One gRPC channel an address, made when needed, thrown away when it fails. */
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
import { isLoopback, splitAddress } from '../base/address.js'
import { CountersignError } from '../base/errors.js'
import { encodeRefusal, readerHeader, readNotCounted, refusalTrailer } from '../wire/index.js'
import { refusalIn } from './attempt.js'
import { Caller } from './call-stream.js'
import { isClockSkew, ReadTokens, TokenClocks } from './read-token.js'
import type { ConnectOptions } from './types.js'

/** Up to 16 revisions with 1 MiB of detached parts each, and as much again for decisions. */
const receiveBytesMax = 64 * 1024 * 1024

/** Stands for an address literal in the TLS greeting, where RFC 6066 allows names only. */
const greetingName = 'countersign.invalid'

const channelOptions: ClientOptions = {
  'grpc.max_receive_message_length': receiveBytesMax,
  // While it backs off, a channel answers from its last error without dialling: a node that is back
  // still looks gone. So a failed channel is dropped and the next one dials at once.
  'grpc.use_local_subchannel_pool': 1,
  'grpc.initial_reconnect_backoff_ms': 100,
  'grpc.max_reconnect_backoff_ms': 1000,
  'grpc.keepalive_time_ms': 10_000,
  'grpc.keepalive_timeout_ms': 5_000,
  // Nodes are dialled as they are named; a proxy from the environment has no place in between.
  'grpc.enable_http_proxy': 0,
  // This client retries by itself, with the same bytes and to the right node.
  'grpc.enable_retries': 0,
  'grpc.service_config_disable_resolution': 1,
  'grpc.enable_channelz': 0,
}

type ConnectionOptions = Pick<ConnectOptions, 'ca' | 'plaintext' | 'readAs' | 'nodeCertified'>

export class Connections {
  readonly #options: ConnectionOptions
  readonly #tokenClocks: TokenClocks
  readonly #tokens: ReadTokens | undefined
  readonly #clients = new Map<string, Client>()
  readonly #callers = new WeakMap<Client, Caller>()
  #isClosed = false

  /** Throws INPUT_INVALID when there is neither a CA nor leave to do without. */
  constructor(options: ConnectionOptions) {
    this.#options = options
    this.#tokenClocks = new TokenClocks(options.readAs?.clockWrong ?? warn)
    this.#tokens = options.readAs && new ReadTokens(options.readAs)
    if (options.plaintext !== true && options.ca === undefined) {
      throw new CountersignError('INPUT_INVALID', 'TLS needs the CA of the cluster (ca.pem).')
    }
  }

  /** Throws INPUT_INVALID for an address that may not be dialled without TLS. */
  to(address: string): Client {
    if (this.#isClosed) throw new CountersignError('CANCELLED', 'The client was closed.')
    const known = this.#clients.get(address)
    if (known !== undefined) return known
    const client = this.#open(address)
    this.#clients.set(address, client)
    return client
  }

  /** Makes the unary calls of this channel. */
  callerOn(client: Client): Caller {
    let caller = this.#callers.get(client)
    if (caller === undefined) {
      caller = new Caller(client)
      this.#callers.set(client, caller)
    }
    return caller
  }

  /** This server refused a token for its time. Why no other one will do there; null: the next one may. */
  untimely(address: string): CountersignError | null {
    return this.#tokenClocks.hopeless(address)
  }

  /**
   * One of `addresses` was lost, and with it perhaps the leader: whoever leads next will be called
   * soon, so the others are dialled while they elect, and nobody waits for it. What is wrong with an
   * address is said by the call that goes there.
   */
  warmOthers(addresses: readonly string[], lost: string): void {
    for (const address of addresses) {
      if (address === lost || this.#isClosed) continue
      try {
        this.to(address).getChannel().getConnectivityState(true)
      } catch (error) {
        if (!(error instanceof CountersignError)) throw error
      }
    }
  }

  /**
   * Waits until the connection stands or has failed. False: neither, after `waitMs`. Nothing was sent yet, so
   * an address that swallows everything costs no more than that.
   */
  async settled(client: Client, waitMs: number): Promise<boolean> {
    const deadline = Date.now() + waitMs
    const channel = client.getChannel()
    for (;;) {
      const state = channel.getConnectivityState(true)
      const isOpen = state !== connectivityState.IDLE && state !== connectivityState.CONNECTING
      if (isOpen || Date.now() >= deadline) return isOpen
      await new Promise<void>((resolve) => {
        channel.watchConnectivityState(state, deadline, () => {
          resolve()
        })
      })
    }
  }

  /** This channel failed; another call may have made a new one already. */
  drop(address: string, failed: Client): void {
    if (this.#clients.get(address) === failed) this.#clients.delete(address)
    this.#shut(failed)
  }

  close(): void {
    this.#isClosed = true
    for (const client of this.#clients.values()) this.#shut(client)
    this.#clients.clear()
  }

  #shut(client: Client): void {
    this.#callers.get(client)?.close()
    client.close()
  }

  #open(address: string): Client {
    const { host } = splitAddress(address)
    const options: ClientOptions = this.#tokens
      ? { ...channelOptions, interceptors: [authorizing(this.#tokens, address, this.#tokenClocks)] }
      : channelOptions
    if (this.#options.plaintext === true) {
      if (!isLoopback(host)) {
        throw new CountersignError(
          'INPUT_INVALID',
          `${address} needs TLS. Only loopback addresses can be used without it.`,
        )
      }
      return new Client(address, credentials.createInsecure(), options)
    }
    const isLiteral = net.isIP(host) !== 0
    return new Client(address, this.#tls(host), {
      ...options,
      ...(isLiteral && {
        'grpc.ssl_target_name_override': greetingName,
        'grpc.default_authority': address,
      }),
    })
  }

  /** The certificate must name the address that was dialled, under the cluster's own CA. */
  #tls(host: string): ChannelCredentials {
    const { ca = '' } = this.#options
    const text = typeof ca === 'function' ? ca() : ca
    try {
      return credentials.createSsl(Buffer.from(text as string), null, null, {
        checkServerIdentity: (_name, certificate) => {
          const fault = tls.checkServerIdentity(host, certificate)
          if (fault === undefined) this.#options.nodeCertified?.(nodeIn(certificate))
          return fault
        },
      })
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

/** Puts a token on every call to this server. */
function authorizing(tokens: ReadTokens, address: string, clocks: TokenClocks): Interceptor {
  const { readAs } = tokens
  return (options, nextCall) => {
    const byMs = clocks.aheadMs(address)
    let unsigned: CountersignError | undefined
    // As credentials, and not in `start`: only so do deadline and cancellation hold while the key is waited for.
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
            // The library shows a call without an answer as one with null.
            if (message !== null) clocks.taken(address, byMs)
            pass(message)
          },
          onReceiveStatus(ended, pass) {
            if (unsigned !== undefined) {
              // So it is not tried at node after node, with a question to the key's owner each time.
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
