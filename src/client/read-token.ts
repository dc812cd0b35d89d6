/** Proves to a server who reads (docs/security.md#read-access), with the reader's own key. */
import { lengthInWords, type Hex32, type Id } from '../approval/index.js'
import { CountersignError } from '../base/errors.js'
import {
  encodeCanonical,
  envelopeToJson,
  pae,
  payloadType,
  type AsyncSigner,
  type JsonObject,
  type Signer,
} from '../signing/index.js'

export interface ReadAs<Key extends AsyncSigner = Signer> {
  readonly clusterId: Hex32
  readonly person: Id
  readonly signer: Key
  /** A token that was made just now, so that waiting for the key does not use up the first call's deadline. */
  readonly firstToken?: string
  /** The name that the servers go by; as they have it by default, when it is left out. */
  readonly audience?: string
  /**
   * Calls fail with TOKEN_REFUSED once the cluster takes the key for nothing. Without it they are answered as
   * everybody is, and a program would run on less without noticing.
   */
  readonly isRequired?: boolean
  /** Told of each answer that is that of everybody, and why: the key is revoked, or not registered yet. */
  readonly notCounted?: (why: string) => void
  /**
   * Told once when a server refuses a token for its time: which clock is wrong, this machine's or that of the server.
   * Without it Node prints it as a warning.
   */
  readonly clockWrong?: (problem: string) => void
}

/** A stolen token is valid for this long; servers take none for more than 10 minutes. */
export const lifeMs = 5 * 60 * 1000

/** What a token says, for whoever signs it elsewhere. */
export function composeReadClaim(
  {
    clusterId,
    person,
    keyId,
    audience = 'countersign',
  }: Pick<ReadAs, 'clusterId' | 'person' | 'audience'> & { readonly keyId: Hex32 },
  nowMs: number,
): JsonObject {
  return { v: 1, clusterId, person, keyId, notAfter: nowMs + lifeMs, audience }
}

/** For an `authorization` header: `Bearer <token>`. */
export function composeReadToken(readAs: ReadAs, nowMs = Date.now()): string {
  const body = tokenBody(readAs, nowMs)
  return tokenOf(readAs, body, readAs.signer.sign(pae(tokenType, body)))
}

/** The same with a key that has to be waited for. */
export async function composeReadTokenAsync(
  readAs: ReadAs<AsyncSigner>,
  nowMs = Date.now(),
): Promise<string> {
  const body = tokenBody(readAs, nowMs)
  return tokenOf(readAs, body, await readAs.signer.sign(pae(tokenType, body)))
}

const tokenType = payloadType('read')

function tokenBody({ signer, ...reader }: ReadAs<AsyncSigner>, nowMs: number): Uint8Array {
  return encodeCanonical(composeReadClaim({ ...reader, keyId: signer.keyId }, nowMs))
}

function tokenOf({ signer }: ReadAs<AsyncSigner>, body: Uint8Array, signature: Uint8Array): string {
  const envelope = envelopeToJson({ type: tokenType, body, signature, keyId: signer.keyId })
  return Buffer.from(JSON.stringify(envelope)).toString('base64url')
}

/** A reader's tokens, renewed in good time. Servers whose clocks agree share one, since each may cost a touch. */
export class ReadTokens {
  readonly readAs: ReadAs<AsyncSigner>
  /** By how far they are put forward. */
  readonly #made = new Map<number, { readonly token: Promise<string>; readonly atMs: number }>()

  constructor(readAs: ReadAs<AsyncSigner>) {
    this.readAs = readAs
    if (readAs.firstToken === undefined) return
    this.#made.set(0, { token: Promise.resolve(readAs.firstToken), atMs: Date.now() })
  }

  current(byMs: number): Promise<string> {
    const nowMs = Date.now()
    for (const [each, { atMs }] of this.#made) {
      if (Math.abs(nowMs - atMs) > lifeMs / 2) this.#made.delete(each)
    }
    const made = this.#made.get(byMs)
    if (made !== undefined) return made.token
    const token = composeReadTokenAsync(this.readAs, nowMs + byMs)
    this.#made.set(byMs, { token, atMs: nowMs })
    token.catch(() => this.#made.delete(byMs))
    return token
  }
}

/**
 * A token is put forward by no more than this. Whoever names a later time than there is gets a token that is good
 * then; one for a time that is over does no harm.
 */
const forwardMsMax = 24 * 60 * 60 * 1000
/** Another token is another try only if it is made for another time. */
const sameTimeMs = 60_000

/**
 * By which clock the tokens for each server are made. A server takes none whose time is over or that is good for
 * too long, by its own clock, and says what that one shows when it refuses. Then one of two clocks is wrong; what
 * the other servers take tells which.
 */
export class TokenClocks {
  readonly #say: (problem: string) => void
  /** Of servers that refused a token for its time: how far they are ahead of this machine. */
  readonly #aheadMs = new Map<string, number>()
  /** Servers that take what this machine's clock says. */
  readonly #agreeing = new Set<string>()
  readonly #hopeless = new Map<string, CountersignError>()
  #isSaid = false

  /** `say` is called once with which clock is wrong. */
  constructor(say: (problem: string) => void) {
    this.#say = say
  }

  /** By which a token for this server is put forward, or back. */
  aheadMs(address: string): number {
    return this.#aheadMs.get(address) ?? 0
  }

  /** Why no token will do there; null: the next one may. */
  hopeless(address: string): CountersignError | null {
    return this.#hopeless.get(address) ?? null
  }

  /** The server has taken a token that was put forward by so much, whatever came of the call. */
  taken(address: string, byMs: number): void {
    this.#hopeless.delete(address)
    if (byMs === 0) {
      this.#agreeing.add(address)
      this.#aheadMs.delete(address)
    }
    const [wrong] = this.#aheadMs
    if (this.#isSaid || wrong === undefined) return
    this.#isSaid = true
    this.#say(this.#problemWith(...wrong))
  }

  refused(address: string, byMs: number, error: CountersignError): void {
    const { serverTimeMs } = error.details
    if (typeof serverTimeMs !== 'number') return
    if (byMs === 0) this.#agreeing.delete(address)
    const aheadMs = serverTimeMs - Date.now()
    this.#aheadMs.set(address, aheadMs)
    this.#hopeless.delete(address)
    if (Math.abs(aheadMs - byMs) >= sameTimeMs && aheadMs <= forwardMsMax) return
    const message = `The read token was refused because the clocks differ. ${this.#problemWith(address, aheadMs)}`
    const next = 'Run `timedatectl` on that machine to see whether its clock is synchronised.'
    const details = { ...error.details, next }
    this.#hopeless.set(
      address,
      new CountersignError(error.code, message, { details, cause: error }),
    )
    this.#aheadMs.delete(address)
  }

  #problemWith(address: string, aheadMs: number): string {
    const length = lengthInWords(aheadMs)
    if (this.#agreeing.size === 0) {
      return `This machine's clock is ${length} ${aheadMs > 0 ? 'behind' : 'ahead of'} the cluster's. Set it.`
    }
    return `The clock of the server at ${address} is ${length} ${aheadMs > 0 ? 'ahead of' : 'behind'} this machine's. Other servers agree with this machine, so set the clock of that server.`
  }
}

/** Nothing is wrong with the token but its time, by the clock of who refused it. */
export function isClockSkew({ code, details }: CountersignError): boolean {
  return code === 'TOKEN_REFUSED' && typeof details['serverTimeMs'] === 'number'
}
