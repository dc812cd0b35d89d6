/** Identifies callers by a token that a registered key has signed. Only recently verified tokens are cached. */
import {
  decodeReadToken,
  lengthInWords,
  type Id,
  type Person,
  type PersonKey,
} from '../../approval/index.js'
import { CountersignError } from '../../base/errors.js'
import { RateLimit } from '../../base/rate-limit.js'
import { shortId } from '../../base/short-id.js'
import type { PresentState } from '../../node/ports/index.js'
import {
  decodePersonKey,
  envelopeFromJson,
  verifyEnvelope,
  type Json,
} from '../../signing/index.js'

/** A client makes a new one long before; a token that is found later opens nothing. */
const tokenLifeMsMax = 10 * 60 * 1000
const tokenCharactersMax = 4096
const rememberedMax = 1000

interface Proved extends Claim {
  readonly notAfter: number
}

export interface CallerOptions {
  readonly present: PresentState
  /** Tokens for others are not taken here. */
  readonly audience?: string
  /** What one person may do here in a second, whatever the number of connections; five times as much at once. */
  readonly messagesPerSecond?: number
  readonly readsPerSecond?: number
  readonly wallMs?: () => number
}

/** Since the start, because one person did too much. */
export interface RefusedCalls {
  readonly messages: number
  readonly reads: number
}

export class Callers {
  readonly #present: PresentState
  readonly #audience: string
  readonly #wallMs: () => number
  readonly #proved = new Map<string, Proved>()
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
   * For a signed message, before it is looked at: so many at once cannot slip through. Returns how to take it
   * back, for a message that this key has not signed. Throws RATE_LIMITED.
   */
  takeMessage(keyId: string): () => void {
    const name = ownerOf(this.#present, keyId) ?? keyId
    this.#take('messages', name)
    return () => {
      this.#limits.messages.refund(name)
    }
  }

  /**
   * Who reads, by an `authorization` header. Throws TOKEN_REFUSED for a token that is at fault itself, and
   * RATE_LIMITED. `isRequired`: throws TOKEN_REFUSED too for a person or key that counts for nothing here, who
   * else reads what everybody may read.
   */
  reader(authorization: string | undefined, isRequired = false): ReaderIdentity {
    if (authorization === undefined) return everybody
    const claim = this.#claimIn(authorization)
    const identity = { notCounted: () => notCounted(this.#present, claim) }
    const problem = identity.notCounted()
    if (problem === null) {
      this.#take('reads', claim.person)
      return { ...identity, person: claim.person }
    }
    if (isRequired) throw refusedBecause(problem)
    return { ...identity, person: null }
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
    const token = /^bearer +(\S+)$/i.exec(authorization)?.[1]
    if (token === undefined || token.length > tokenCharactersMax) {
      throw refused('it is not of the form `Bearer <token>`')
    }
    const proved = this.#proved.get(token) ?? this.#prove(token)
    const nowMs = this.#wallMs()
    const leftMs = proved.notAfter - nowMs
    if (leftMs <= 0) throw untimely(`it expired ${lengthInWords(leftMs)} ago`, nowMs)
    if (leftMs > tokenLifeMsMax) {
      throw untimely(`it is valid for ${lengthInWords(leftMs)}, and the limit is 10 minutes`, nowMs)
    }
    return proved
  }

  #prove(token: string): Proved {
    const envelope = envelopeIn(token)
    const decoded = decodeReadToken(envelope)
    if (decoded.kind === 'refused') throw refused(decoded.refusal.message)
    const { body } = decoded
    if (body.clusterId !== this.#present.clusterId()) throw refused('it is for another cluster')
    if (body.audience !== this.#audience) {
      throw refused(`its audience is "${body.audience}", but this server is "${this.#audience}"`)
    }
    const { person, keyId, notAfter } = body
    const proved = { person, keyId, notAfter }
    const document = valueAt(this.#present, `/sys/keys/${keyId}`) as PersonKey | undefined
    // Nothing can be proved of a key that nobody has registered, and nothing is given for it.
    if (document === undefined) return proved
    if (document.person !== person) throw refused(`its key does not belong to ${person}`)
    const key = decodePersonKey(document)
    if (key.kind === 'refused' || !verifyEnvelope(envelope, key.publicKey)) {
      throw refused('its signature is not valid')
    }
    this.#proved.set(token, proved)
    const [oldest] = this.#proved.keys()
    if (this.#proved.size > rememberedMax && oldest !== undefined) this.#proved.delete(oldest)
    return proved
  }
}

/** Undefined for an unknown or revoked key, so that a stolen one cannot use up the rate of its owner's new key. */
function ownerOf(present: PresentState, keyId: string): string | undefined {
  const key = valueAt(present, `/sys/keys/${keyId}`) as PersonKey | undefined
  return key?.status === 'active' ? key.person : undefined
}

function envelopeIn(token: string) {
  let json: Json
  try {
    json = JSON.parse(Buffer.from(token, 'base64url').toString()) as Json
  } catch {
    throw refused('it is not JSON in base64url')
  }
  const decoded = envelopeFromJson(json)
  if (decoded.kind === 'ok') return decoded.envelope
  throw refused(decoded.refusal.message)
}

function refused(why: string): CountersignError {
  return new CountersignError('TOKEN_REFUSED', `The token was refused: ${why}.`)
}

/** Names the server's time, so that the caller can compare clocks and make another token. */
function untimely(why: string, serverTimeMs: number): CountersignError {
  const shown = new Date(serverTimeMs).toISOString().replace(/\.\d+/, '')
  const next = `Make a new token. If that is refused too, check the clock of the machine that made it. The server time is ${shown}.`
  return new CountersignError('TOKEN_REFUSED', `The token was refused: ${why}.`, {
    details: { serverTimeMs, next },
  })
}

/** For a reader who is known and counts for nothing. */
export function refusedBecause({ why, next }: NotCounted): CountersignError {
  return new CountersignError('TOKEN_REFUSED', `${why}.`, { details: { next } })
}

/**
 * Who reads. A key or person that counts for nothing here reads what everybody may read, so nobody is worse off
 * for having signed; the answer says why.
 */
export type Documents = Pick<PresentState, 'get' | 'list'>

export interface ReaderIdentity {
  /** Null: reads what everybody may read. */
  readonly person: Id | null
  /** Why somebody who signed reads as everybody does; null for others. Evaluated each time. */
  readonly notCounted: () => NotCounted | null
}

export interface NotCounted {
  readonly why: string
  /** What the person can do about it. */
  readonly next: string
}

export const everybody: ReaderIdentity = { person: null, notCounted: () => null }

interface Claim {
  readonly person: Id
  readonly keyId: string
}

/** Null while person and key count. */
function notCounted(documents: Documents, { person, keyId }: Claim): NotCounted | null {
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
      next: `Use another key of ${person}, or make one with \`countersign key new --as ${person}\` and have it registered.`,
    }
  }
  return null
}

function valueAt(documents: Documents, path: string): unknown {
  const content = documents.get(path, 'tree')?.content
  return content?.kind === 'value' ? content.value : undefined
}
