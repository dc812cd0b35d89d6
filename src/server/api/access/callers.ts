/** Identifies callers by a token that a registered key has signed. Only recently verified tokens are cached. */
import {
  decodeReadToken,
  isTrialKey,
  lengthInWords,
  type Id,
  type LoginReaders,
  type Person,
  type PersonKey,
} from '../../../core/approval/index.js'
import { isKeyOfNode } from '../../../domain/queries/index.js'
import { CountersignError } from '../../../base/errors.js'
import { failure } from '../../../base/failures.js'
import { invariant } from '../../../base/invariant.js'
import { tryParseRequest } from '../../../base/parse-request.js'
import { RateLimit } from '../../../base/rate-limit.js'
import { shortId } from '../../../base/short-id.js'
import type { PresentState } from '../../node/ports/index.js'
import {
  decodePersonKey,
  envelopeFromJson,
  verifyEnvelope,
  type Json,
} from '../../../core/signing/index.js'

/** The longest accepted lifetime of a token. Clients renew much earlier, and a leaked token soon becomes useless. */
const tokenLifeMsMax = 10 * 60 * 1000
const tokenCharactersMax = 4096
const cachedTokensMax = 1000

interface VerifiedClaim extends Claim {
  readonly notAfter: number
}

export interface CallerOptions {
  readonly present: PresentState
  /** Tokens for any other audience are refused. */
  readonly audience?: string
  /** Rate limits per person, across all connections. A burst may be five times as large. */
  readonly messagesPerSecond?: number
  readonly readsPerSecond?: number
  readonly wallMs?: () => number
}

/** Calls that the per-person rate limits have refused since the process started. */
export interface RefusedCalls {
  readonly messages: number
  readonly reads: number
}

export class Callers {
  readonly #present: PresentState
  readonly #audience: string
  readonly #wallMs: () => number
  readonly #verified = new Map<string, VerifiedClaim>()
  readonly #limits: Readonly<Record<keyof RefusedCalls, RateLimit>>
  readonly #refused = { messages: 0, reads: 0 }

  constructor(options: CallerOptions) {
    const { messagesPerSecond = 500, readsPerSecond = 500 } = options
    this.#present = options.present
    this.#audience = options.audience ?? 'countersign'
    this.#wallMs = options.wallMs ?? Date.now
    this.#limits = {
      messages: new RateLimit({ burst: 5 * messagesPerSecond, perSecond: messagesPerSecond }),
      reads: new RateLimit({ burst: 5 * readsPerSecond, perSecond: readsPerSecond }),
    }
  }

  get refused(): RefusedCalls {
    return { ...this.#refused }
  }

  /**
   * Charges a message to the key's owner before its signature is checked, so that concurrent messages cannot exceed the
   * limit. Returns a function that refunds the charge if the signature turns out to be invalid. Throws RATE_LIMITED.
   */
  takeMessage(keyId: string): () => void {
    const name = activeOwnerOf(this.#present, keyId) ?? keyId
    this.#take('messages', name)
    return () => {
      this.#limits.messages.refund(name)
    }
  }

  /**
   * Identifies the reader from an `authorization` header. Throws RATE_LIMITED, and TOKEN_REFUSED for an invalid token.
   * An unregistered or inactive person or key reads anonymously, or gets TOKEN_REFUSED if `isRequired` is set.
   */
  reader(authorization: string | undefined, isRequired = false): ReaderIdentity {
    const identity = this.identify(authorization, isRequired)
    const { person, hasTrialKey } = identity
    // Trials must not use up the reads of the running service.
    if (person !== null) this.#take('reads', hasTrialKey ? `the trials of ${person}` : person)
    return identity
  }

  /** Charges a read to somebody who has logged in and sends no token. Throws RATE_LIMITED. */
  takeRead(email: string): void {
    this.#take('reads', email)
  }

  /** Like `reader`, for reports of replicas. They have a rate limit of their own, and must not use up that of reads. */
  identify(authorization: string | undefined, isRequired = false): ReaderIdentity {
    if (authorization === undefined) return everybody
    const claim = this.#claimIn(authorization)
    const identity = {
      notCounted: () => notCounted(this.#present, claim) ?? notAReader(this.#present, claim),
    }
    const problem = identity.notCounted()
    if (problem === null) {
      const { person, keyId } = claim
      return { person, keyId, hasTrialKey: isTrialKeyAt(this.#present, claim), ...identity }
    }
    if (isRequired) throw refusedBecause(problem)
    return { ...identity, person: null }
  }

  /** Returns the signer of a token that has been verified, also if their key no longer counts, unless it is a trial key. */
  signerOf(authorization: string): Id | undefined {
    const claim = this.#verified.get(tokenIn(authorization) ?? '')
    return claim === undefined || isTrialKeyAt(this.#present, claim) ? undefined : claim.person
  }

  #take(what: keyof RefusedCalls, person: string): void {
    const waitMs = this.#limits[what].waitMs(person)
    if (waitMs === 0) {
      this.#limits[what].charge(person)
      return
    }
    this.#refused[what] += 1
    const message = `Too many requests from ${person}. Wait ${waitMs} ms.`
    throw new CountersignError('RATE_LIMITED', message, { details: { retryAfterMs: waitMs } })
  }

  #claimIn(authorization: string): Claim {
    const token = tokenIn(authorization)
    if (token === undefined || token.length > tokenCharactersMax) {
      throw refused('it is not of the form `Bearer <token>`')
    }
    const verified = this.#verified.get(token) ?? this.#verify(token)
    const nowMs = this.#wallMs()
    const leftMs = verified.notAfter - nowMs
    if (leftMs <= 0) throw refusedForTime(`it expired ${lengthInWords(leftMs)} ago`, nowMs)
    if (leftMs > tokenLifeMsMax) {
      throw refusedForTime(
        `it is valid for ${lengthInWords(leftMs)}, and the limit is 10 minutes`,
        nowMs,
      )
    }
    return verified
  }

  #verify(token: string): VerifiedClaim {
    const envelope = envelopeIn(token)
    const decoded = decodeReadToken(envelope)
    if (decoded.kind === 'refused') throw refused(decoded.refusal.message)
    const { body } = decoded
    if (body.clusterId !== this.#present.clusterId()) throw refused('it is for another cluster')
    if (body.audience !== this.#audience) {
      throw refused(`its audience is "${body.audience}", but this server is "${this.#audience}"`)
    }
    const { person, keyId, notAfter } = body
    const verified = { person, keyId, notAfter }
    const document = valueAt(this.#present, `/sys/keys/${keyId}`) as PersonKey | undefined
    // An unregistered key's signature cannot be verified. Its token grants no access and is not cached.
    if (document === undefined) return verified
    if (document.person !== person) throw refused(`its key does not belong to ${person}`)
    const key = decodePersonKey(document)
    if (key.kind === 'refused' || !verifyEnvelope(envelope, key.publicKey)) {
      throw refused('its signature is not valid')
    }
    this.#verified.set(token, verified)
    const [oldest] = this.#verified.keys()
    if (this.#verified.size > cachedTokensMax && oldest !== undefined) this.#verified.delete(oldest)
    return verified
  }
}

/** Returns undefined for an unknown or revoked key, so that a stolen key cannot use up its owner's rate limit. */
export function activeOwnerOf(present: PresentState, keyId: string): string | undefined {
  const key = valueAt(present, `/sys/keys/${keyId}`) as PersonKey | undefined
  return key?.status === 'active' ? key.person : undefined
}

/** Returns the document of an active key of an active person. Throws TOKEN_REFUSED, as for a token of that key. */
export function activeKeyOf(documents: CallerDocuments, keyId: string): PersonKey {
  const key = valueAt(documents, `/sys/keys/${keyId}`) as PersonKey | undefined
  const problem = notCounted(documents, { person: key?.person ?? 'the sender', keyId })
  if (problem !== null) throw refusedBecause(problem)
  invariant(key !== undefined, 'A key that counts is registered.')
  return key
}

export function isTrialKeyAt(documents: CallerDocuments, { person, keyId }: Claim): boolean {
  const key = valueAt(documents, `/sys/keys/${keyId}`) as PersonKey | undefined
  return isTrialKey(key, valueAt(documents, `/sys/people/${person}`) as Person | undefined)
}

const tokenIn = (authorization: string): string | undefined =>
  /^bearer +(\S+)$/i.exec(authorization)?.[1]

function envelopeIn(token: string) {
  const json = tryParseRequest(Buffer.from(token, 'base64url').toString()) as Json | undefined
  if (json === undefined) throw refused('it is not JSON in base64url')
  const decoded = envelopeFromJson(json)
  if (decoded.kind === 'ok') return decoded.envelope
  throw refused(decoded.refusal.message)
}

function refused(why: string): CountersignError {
  return new CountersignError('TOKEN_REFUSED', `The token was refused: ${why}.`)
}

/** The error includes the server's time, so that the caller can compare clocks and make another token. */
function refusedForTime(why: string, serverTimeMs: number): CountersignError {
  const shown = new Date(serverTimeMs).toISOString().replace(/\.\d+/, '')
  const next = `Make a new token. If that is refused too, check the clock of the machine that made it. The server time is ${shown}.`
  return failure('TOKEN_REFUSED', `The token was refused: ${why}.`, next, { serverTimeMs })
}

export function refusedBecause({ why, next }: NotCounted): CountersignError {
  return failure('TOKEN_REFUSED', `${why}.`, next)
}

export type CallerDocuments = Pick<PresentState, 'get' | 'list'>

export interface ReaderIdentity {
  /**
   * Null for an anonymous reader. An unregistered or inactive signer also reads anonymously, so that sending a token
   * never gives less access than sending none.
   */
  readonly person: Id | null
  /** The key that signed the token of `person`. */
  readonly keyId?: string
  /** The groups of a reader who has logged in on the page. */
  readonly login?: LoginReaders
  /** Such a caller reads as its service, but is none of its replicas. */
  readonly hasTrialKey?: boolean
  /** Returns why a signer is treated as anonymous, or null. Each call checks the current state. */
  readonly notCounted: () => NotCounted | null
}

export interface NotCounted {
  readonly why: string
  readonly next: string
}

export const everybody: ReaderIdentity = { person: null, notCounted: () => null }

interface Claim {
  readonly person: Id
  readonly keyId: string
}

/** Returns why the claim grants no access, or null if both the person and the key are active. */
function notCounted(documents: CallerDocuments, { person, keyId }: Claim): NotCounted | null {
  const key = valueAt(documents, `/sys/keys/${keyId}`) as PersonKey | undefined
  const owner = valueAt(documents, `/sys/people/${person}`) as Person | undefined
  const short = shortId(keyId)
  if (key === undefined || owner === undefined) {
    return {
      why: `The key ${short} of ${person} is not registered`,
      next: 'Ask a person who can propose changes to people to register it.',
    }
  }
  if (owner.status !== 'active') {
    return {
      why: `${person} is ${owner.status}`,
      next: 'If that is a mistake, ask a person who can propose changes to people.',
    }
  }
  if (key.status !== 'active') {
    return {
      why: `The key ${short} of ${person} is revoked`,
      next: `Use another key of ${person}, or ask a colleague for a new one: \`countersign invite ${person}${isTrialKey(key, owner) ? ' --uses check' : ''}\`.`,
    }
  }
  return null
}

/** A node reads its own state, so these keys need no token. Copies of them outlast the node, on its disk. */
function notAReader(documents: CallerDocuments, { person, keyId }: Claim): NotCounted | null {
  const key = valueAt(documents, `/sys/keys/${keyId}`) as PersonKey | undefined
  const owner = valueAt(documents, `/sys/people/${person}`) as Person | undefined
  if (key === undefined || !isKeyOfNode(key, owner?.node)) return null
  return {
    why: `The key ${shortId(keyId)} of ${person} is that of a node's analyser or detector, which does not read`,
    next: 'Read with another key. For a service, ask a colleague: `countersign invite NAME --kind service`.',
  }
}

function valueAt(documents: CallerDocuments, path: string): unknown {
  const content = documents.get(path, 'tree')?.content
  return content?.kind === 'value' ? content.value : undefined
}
