/** Serves the two endpoints of C2SP tlog-witness, and one for a cluster's new nodes, over plain HTTP. TLS is left to a proxy. */
import Fastify, { type FastifyInstance } from 'fastify'
import {
  answerSubmission,
  makeCosignerKey,
  parseSubmission,
  treeSizeType,
  witnessedOf,
  type Cosigner,
  type Submission,
  type WitnessAnswer,
  type Witnessed,
  type WitnessedLog,
} from '../../core/audit/index.js'
import { nodesProofBytesMax, nodesProofName } from '../../core/audit/receipt/index.js'
import { CountersignError } from '../../base/errors.js'
import { membersOf } from '../../base/unknown-json.js'
import { encodeVerifierKey, renderNote, sha256OfText, toHex } from '../../core/signing/index.js'
import type { WitnessState } from '../../server/storage/index.js'
import { badInput } from '../../base/failures.js'
import { KnownLogs } from './known-logs.js'

/** Connections. Enough for many logs. Exceeded: the new one is closed. See docs/reference/limits.md#witness-port. */
const connectionsMax = 256
/** Body of a request. It fits a note of 1 MiB, 63 hash lines and the line with the old size. Exceeded: HTTP 413. */
const bodyBytesMax = 1024 * 1024 + 4096
/** Headers of a request. Exceeded: HTTP 431. Unlisted. */
const headerBytesMax = 8192
/** Time to receive a request. Exceeded: HTTP 408. Unlisted. */
const requestTimeoutMs = 10_000
/** Idle time of a connection. Exceeded: the connection is closed. Unlisted. */
const keepAliveTimeoutMs = 30_000

interface WitnessServerOptions {
  readonly service: WitnessService
  readonly prefix: string
  /** Called when the state could not be written. The witness must stop. */
  readonly onFailure: (error: unknown) => void
}

const textType = 'text/plain; charset=utf-8'

export function createWitnessServer(options: WitnessServerOptions): FastifyInstance {
  const { service, prefix, onFailure } = options
  const server = Fastify({
    bodyLimit: bodyBytesMax,
    requestTimeout: requestTimeoutMs,
    keepAliveTimeout: keepAliveTimeoutMs,
    forceCloseConnections: true,
    routerOptions: { maxParamLength: 100 },
    http: { maxHeaderSize: headerBytesMax, headersTimeout: requestTimeoutMs },
  })
  server.server.maxConnections = connectionsMax
  // Read the body as bytes, whatever its content type.
  server.removeAllContentTypeParsers()
  server.addContentTypeParser('*', { parseAs: 'buffer' }, (_request, body, done) => {
    done(null, body)
  })
  server.post(`${prefix}/add-checkpoint`, async (request, reply) => {
    const body = request.body instanceof Uint8Array ? request.body : new Uint8Array()
    const answer = await service.submit(body)
    const type = answer.status === 409 ? treeSizeType : textType
    // Send bytes, because fastify would add a charset to a string.
    return reply.code(answer.status).type(type).send(Buffer.from(answer.body))
  })
  server.get<{ Params: { readonly hash: string } }>(
    `${prefix}/:hash/checkpoint`,
    async (request, reply) => {
      const checkpoint = service.checkpoint(request.params.hash)
      void reply.type(textType).header('cache-control', 'no-store')
      if (checkpoint === null)
        return reply.code(404).send('no checkpoint of this log is cosigned\n')
      return reply.send(checkpoint)
    },
  )
  addNodesRoutes(server, options)
  server.setNotFoundHandler(async (_request, reply) =>
    reply.code(404).type(textType).send('there is nothing at this address\n'),
  )
  server.setErrorHandler(async (thrown, _request, reply) => {
    const status = statusOf(thrown)
    if (status >= 500) onFailure(thrown)
    const why = status >= 500 ? 'the witness has failed' : 'this is not a request to a witness'
    return reply.code(status).type(textType).send(`${why}\n`)
  })
  return server
}

/** The proof needs no authentication, because only the nodes that the witness knows can sign it. */
function addNodesRoutes(server: FastifyInstance, { service, prefix }: WitnessServerOptions): void {
  server.route<{ Params: { readonly hash: string } }>({
    method: ['GET', 'POST'],
    url: `${prefix}/:hash/${nodesProofName}`,
    bodyLimit: nodesProofBytesMax,
    async handler({ method, params, body }, reply) {
      const origin = service.originOf(params.hash)
      void reply.type(textType).header('cache-control', 'no-store')
      if (origin === undefined) return reply.code(404).send('this witness does not know the log\n')
      const proof = body instanceof Uint8Array ? body : new Uint8Array()
      if (method === 'POST' && !service.logs.learn(origin, proof))
        return reply.code(409).send('this proves no later nodes than the known ones\n')
      const keys = service.logs.get(origin)?.keys ?? []
      return reply.send(keys.map((key) => `${encodeVerifierKey(key)}\n`).join(''))
    },
  })
}

/** Keeps the 4xx status of a request that fastify refused. Any other error is a 500. */
function statusOf(thrown: unknown): number {
  const status = membersOf(thrown)['statusCode']
  return typeof status === 'number' && status >= 400 && status < 500 ? status : 500
}

interface WitnessOptions {
  readonly cosigner: Cosigner
  readonly logs: ReadonlyMap<string, WitnessedLog>
  readonly state: WitnessState
  readonly wallMs: () => number
  /** Called for every submission that a known log has signed. */
  readonly onAnswer: (submission: Submission, answer: WitnessAnswer) => void
}

/**
 * Handles submissions one at a time, and returns a cosignature only after the new state is on disk. So even after a
 * crash, the witness never signs a second root for the same size or a smaller tree.
 */
export class WitnessService {
  readonly logs: KnownLogs
  readonly #options: WitnessOptions
  readonly #latest = new Map<string, Witnessed>()
  readonly #originByHash: ReadonlyMap<string, string>
  #last: Promise<unknown> = Promise.resolve()

  /**
   * Throws WITNESS_STATE_LOST if a stored record is not by this cosigner, and INPUT_INVALID if its key is also a log's.
   */
  constructor(options: WitnessOptions) {
    const { cosigner, logs, state } = options
    this.#options = options
    this.logs = new KnownLogs(logs)
    refuseSharedKey(cosigner, logs)
    for (const [origin, note] of state.notes()) {
      this.#latest.set(origin, recordOf(origin, note, cosigner))
    }
    this.#originByHash = new Map([...logs.keys()].map((origin) => [originHash(origin), origin]))
  }

  /** Handles the body of an add-checkpoint request. Rejects if the state could not be written. */
  async submit(body: Uint8Array): Promise<WitnessAnswer> {
    const submission = parseSubmission(body)
    if (submission.kind === 'refused') {
      return { status: 400, body: `${submission.why}\n`, next: null }
    }
    const answer = this.#last.then(() => this.#answer(submission.value))
    this.#last = answer.catch(() => undefined)
    return answer
  }

  originOf(hash: string): string | undefined {
    return this.#originByHash.get(hash)
  }

  checkpoint(hash: string): string | null {
    const origin = this.originOf(hash)
    const witnessed = origin === undefined ? undefined : this.#latest.get(origin)
    return witnessed === undefined ? null : renderNote(witnessed.note)
  }

  async #answer(submission: Submission): Promise<WitnessAnswer> {
    const { cosigner, state, wallMs, onAnswer } = this.#options
    const { origin } = submission.checkpoint
    const answer = answerSubmission(submission, {
      log: this.logs.get(origin),
      stored: this.#latest.get(origin) ?? null,
      cosigner,
      seconds: BigInt(Math.floor(wallMs() / 1000)),
    })
    if (answer.status === 200) {
      await state.replace(origin, renderNote(answer.next.note))
      this.#latest.set(origin, answer.next)
    }
    if (answer.status !== 404 && answer.status !== 403) onAnswer(submission, answer)
    return answer
  }
}

/** Returns the `<origin hash>` of a monitoring URL. */
export function originHash(origin: string): string {
  return sha256OfText(origin)
}

function recordOf(origin: string, note: string, cosigner: Cosigner): Witnessed {
  const record = witnessedOf(new TextEncoder().encode(note), cosigner)
  if (record.kind === 'ok' && record.value.origin === origin) return record.value
  const why = record.kind === 'refused' ? record.why : 'it belongs to another log'
  throw new CountersignError(
    'WITNESS_STATE_LOST',
    `The record of ${origin} cannot be trusted: ${why}. Does the data folder belong to another witness key?`,
    { details: { origin } },
  )
}

/** A cosigner's key must have no other use (C2SP tlog-cosignature). */
function refuseSharedKey({ name, signer }: Cosigner, logs: WitnessOptions['logs']): void {
  const own = makeCosignerKey(name, signer)
  for (const { origin, keys } of logs.values()) {
    const shared = keys.some(({ publicKey }) => toHex(publicKey) === toHex(own.publicKey))
    if (shared)
      throw badInput(
        `The witness key is also a key of the log ${origin}. A witness needs its own key.`,
      )
  }
}
