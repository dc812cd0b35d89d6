/** Read tokens signed with the open key, so that its owner sees the restricted values that they may read. */
import { composeReadClaim, readTokenLifeMs } from '../../client/api/in-browser.js'
import { encodeCanonical, payloadType, toBase64 } from '../../core/signing/index.js'
import { currentAudience } from '../store.js'
import { currentSigner, signed, type Signer } from './signer.js'

let made: { signer: Signer; audience: string; atMs: number; token: Promise<string> } | undefined
let touched: { signer: Signer; untilMs: number; token: string } | undefined

/** A token is dropped this long before it expires, so that no request arrives with an expired one. */
const marginMs = 15_000

/** Signs a token with a passkey and returns the time until which it is used. Rejects if the passkey is not touched. */
export async function unlockReading(signer: Signer): Promise<number> {
  const nowMs = Date.now()
  const token = await tokenOf(signer, currentAudience(), nowMs)
  touched = { signer, token, untilMs: nowMs + readTokenLifeMs - marginMs }
  return touched.untilMs
}

/** Returns the token for a request, or null for an anonymous read. */
export async function readToken(): Promise<string | null> {
  const [signer, audience, nowMs] = [currentSigner(), currentAudience(), Date.now()]
  // A passkey needs a touch, so it cannot sign for every request.
  if (signer?.privateKey === undefined) {
    return touched?.signer === signer && nowMs < touched.untilMs ? touched.token : null
  }
  if (
    made?.signer !== signer ||
    made.audience !== audience ||
    Math.abs(nowMs - made.atMs) > readTokenLifeMs / 2
  ) {
    made = { signer, audience, atMs: nowMs, token: tokenOf(signer, audience, nowMs) }
  }
  return made.token
}

async function tokenOf(signer: Signer, audience: string, nowMs: number): Promise<string> {
  const bytes = encodeCanonical(composeReadClaim({ ...signer, audience }, nowMs))
  const envelope = await signed({ type: payloadType('read'), bytes }, signer)
  const base64 = toBase64(new TextEncoder().encode(JSON.stringify(envelope)))
  return base64.replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '')
}
