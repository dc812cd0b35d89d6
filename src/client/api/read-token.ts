/** Read tokens, which identify a reader to a server with the reader's own key (docs/operating/read-access.md). */
import { lengthInWords, type Hex32, type Id } from '../../core/approval/index.js'
import { CountersignError } from '../../base/errors.js'
import { steadyNow } from '../../base/steady-time.js'
import {
  encodeCanonical,
  envelopeToJson,
  pae,
  payloadType,
  type AsyncSigner,
  type JsonObject,
  type Signer,
} from '../../core/signing/index.js'
import { checkArgument } from './arguments/check-argument.js'
import * as forms from './arguments/forms.js'

export interface ReadAs<Key extends AsyncSigner = Signer> {
  readonly clusterId: Hex32
  readonly person: Id
  readonly signer: Key
  /** A fresh token to start with, so that waiting for the key does not use up the first call's deadline. */
  readonly firstToken?: string
  /** The audience that the servers are configured with. Default: `countersign`, as on the servers. */
  readonly audience?: string
  /**
   * If true, calls fail with TOKEN_REFUSED once the cluster stops accepting the key. Otherwise they are answered as
   * anonymous calls, and a program could run on fewer values without noticing.
   */
  readonly isRequired?: boolean
  /**
   * Called for each call that was answered as anonymous, with the reason: the key is revoked, or not registered yet.
   */
  readonly notCounted?: (why: string) => void
  /**
   * Called once if a server refuses a token for clock skew. `problem` says whether this machine's clock or the server's
   * is wrong. Default: a process warning.
   */
  readonly clockWrong?: (problem: string) => void
}

/** The lifetime of a token, and so of a stolen one. Servers accept at most 10 minutes. */
export const lifeMs = 5 * 60 * 1000

/** Returns the body of a token, for a caller that signs it elsewhere. */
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

/** Returns a signed token for the header `authorization: Bearer <token>`. */
export function composeReadToken(readAs: ReadAs, nowMs = Date.now()): string {
  const body = tokenBody(readAs, nowMs)
  return tokenOf(readAs, body, readAs.signer.sign(pae(tokenType, body)))
}

/** Like {@link composeReadToken}, for an asynchronous key. */
export async function composeReadTokenAsync(
  readAs: ReadAs<AsyncSigner>,
  nowMs = Date.now(),
): Promise<string> {
  const body = tokenBody(readAs, nowMs)
  return tokenOf(readAs, body, await readAs.signer.sign(pae(tokenType, body)))
}

const tokenType = payloadType('read')

function tokenBody(readAs: ReadAs<AsyncSigner>, nowMs: number): Uint8Array {
  const { signer, ...reader } = checkArgument(forms.readAs, readAs, 'readAs')
  return encodeCanonical(composeReadClaim({ ...reader, keyId: signer.keyId }, nowMs))
}

function tokenOf({ signer }: ReadAs<AsyncSigner>, body: Uint8Array, signature: Uint8Array): string {
  const envelope = envelopeToJson({ type: tokenType, body, signature, keyId: signer.keyId })
  return Buffer.from(JSON.stringify(envelope)).toString('base64url')
}

/**
 * Caches a reader's tokens and renews them at half their life. One token is used for all servers whose clocks agree,
 * since each signature may need a touch of a security key.
 */
export class ReadTokens {
  readonly readAs: ReadAs<AsyncSigner>
  /** Tokens by their clock offset in ms. */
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
 * The most that a token is dated forward. A server that falsely claims a future time would obtain a token that is valid
 * at that time. A token for the past is harmless.
 */
const forwardMsMax = 24 * 60 * 60 * 1000
/** What only makes up for a jump back of this machine's clock does not count as forward. */
const aheadMsMax = (): number => forwardMsMax + Math.max(0, steadyNow() - Date.now())
/** A retry is worthwhile only if the new token's offset differs by at least this much. */
const sameTimeMs = 60_000

/**
 * Tracks each server's clock offset for read tokens. A server refuses a token that has expired or lasts too long by its
 * own clock, and reports its time. Whether other servers accept unadjusted tokens shows which of the two clocks is
 * wrong.
 */
export class TokenClocks {
  readonly #report: (problem: string) => void
  /** How far each server that refused a token is ahead of this machine. */
  readonly #aheadMs = new Map<string, number>()
  /** Servers that accept tokens dated by this machine's clock. */
  readonly #agreeing = new Set<string>()
  readonly #hopeless = new Map<string, CountersignError>()
  #isReported = false

  constructor(report: (problem: string) => void) {
    this.#report = report
  }

  /** Returns the offset to apply to tokens for this server. It may be negative. */
  aheadMs(address: string): number {
    const aheadMs = this.#aheadMs.get(address) ?? 0
    // The clock may have been set right since.
    return aheadMs <= aheadMsMax() ? aheadMs : 0
  }

  /** Returns the error to report if no token can succeed at this server, or null if the next one may. */
  hopeless(address: string): CountersignError | null {
    return this.#hopeless.get(address) ?? null
  }

  /** Records that the server accepted a token with this offset, whatever the result of the call. */
  taken(address: string, byMs: number): void {
    this.#hopeless.delete(address)
    if (byMs === 0) {
      this.#agreeing.add(address)
      this.#aheadMs.delete(address)
    }
    const [wrong] = this.#aheadMs
    if (this.#isReported || wrong === undefined) return
    this.#isReported = true
    this.#report(this.#problemWith(...wrong))
  }

  refused(address: string, byMs: number, error: CountersignError): void {
    const { serverTimeMs } = error.details
    if (typeof serverTimeMs !== 'number') return
    if (byMs === 0) this.#agreeing.delete(address)
    const aheadMs = serverTimeMs - Date.now()
    this.#aheadMs.set(address, aheadMs)
    this.#hopeless.delete(address)
    if (Math.abs(aheadMs - byMs) >= sameTimeMs && aheadMs <= aheadMsMax()) return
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

export function isClockSkew({ code, details }: CountersignError): boolean {
  return code === 'TOKEN_REFUSED' && typeof details['serverTimeMs'] === 'number'
}

/** Reports whether a private cluster has refused a caller without a key that counts. */
export function isPrivateCluster(thrown: unknown): boolean {
  return thrown instanceof CountersignError && thrown.details['isPrivate'] === true
}
