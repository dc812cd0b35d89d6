/** Read tokens signed with the open key, so that its owner sees the restricted values that they may read. */
import { composeReadClaim, readTokenLifeMs } from '../../client/api/in-browser.js'
import { encodeCanonical, payloadType, toBase64 } from '../../core/signing/index.js'
import type { Settled } from '../http.js'
import { createState } from '../state.js'
import { currentAudience } from '../store.js'
import { currentSigner, signed, useSigner, type PageSigner } from './signer.js'

let made: { signer: PageSigner; audience: string; atMs: number; token: Promise<string> } | undefined
const touched = createState<{ signer: PageSigner; untilMs: number; token: string } | null>(null)

/** A token is dropped this long before it expires, so that no request arrives with an expired one. */
const marginMs = 15_000

/** Signs a token with a passkey and returns the time until which it is used. Rejects if the passkey is not touched. */
export async function unlockReading(signer: PageSigner): Promise<number> {
  const nowMs = Date.now()
  const token = await tokenOf(signer, currentAudience(), nowMs)
  const untilMs = nowMs + readTokenLifeMs - marginMs
  touched.set({ signer, token, untilMs })
  return untilMs
}

function touchedToken(signer: PageSigner | null): string | null {
  const last = touched.get()
  return last?.signer === signer && Date.now() < last.untilMs ? last.token : null
}

/** Reports whether requests have a token now. */
export function useHasToken(): boolean {
  const signer = useSigner()
  return touched.use(() => signer?.privateKey !== undefined || touchedToken(signer) !== null)
}

/** Repeats a request that needs a token after a touch of the passkey. A login is not enough for a preview. */
export async function unlocking<T>(
  signer: PageSigner,
  ask: () => Promise<Settled<T>>,
): Promise<Settled<T>> {
  const answer = await ask()
  const isLocked = answer.kind === 'failed' && answer.failure.code === 'TOKEN_NEEDED'
  if (!isLocked || signer.passkey === undefined || touchedToken(signer) !== null) return answer
  return unlockReading(signer).then(ask, () => answer)
}

/** Returns the token for a request, or null for an anonymous read. */
export async function readToken(): Promise<string | null> {
  const signer = currentSigner()
  const audience = currentAudience()
  const nowMs = Date.now()
  // A passkey needs a touch, so it cannot sign for every request.
  if (signer?.privateKey === undefined) return touchedToken(signer)
  if (
    made?.signer !== signer ||
    made.audience !== audience ||
    Math.abs(nowMs - made.atMs) > readTokenLifeMs / 2
  ) {
    made = { signer, audience, atMs: nowMs, token: tokenOf(signer, audience, nowMs) }
  }
  return made.token
}

async function tokenOf(signer: PageSigner, audience: string, nowMs: number): Promise<string> {
  const bytes = encodeCanonical(composeReadClaim({ ...signer, audience }, nowMs))
  const envelope = await signed({ type: payloadType('read'), bytes }, signer)
  const base64 = toBase64(new TextEncoder().encode(JSON.stringify(envelope)))
  return base64.replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '')
}
