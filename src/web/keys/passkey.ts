/** Passkeys and security keys, through the browser's WebAuthn. Each call asks the person for a touch. */
import { CountersignError, messageOf } from '../../base/errors.js'
import {
  decodePersonKey,
  encodeAssertion,
  fromBase64,
  isBackupEligible,
  isEs256,
  p256SignatureFromDer,
  sha256,
  toBase64,
  whyAssertionMisfits,
  type AuthenticatorAlgorithm,
  type KeyDescription,
} from '../../core/signing/index.js'

/** The public part of a passkey, as it is registered. */
export interface Passkey extends Required<KeyDescription> {
  readonly algorithm: AuthenticatorAlgorithm
}

/** The algorithms by COSE number, the more widely supported first. */
const algorithms = new Map<number, AuthenticatorAlgorithm>([
  [-7, 'webauthn-es256'],
  [-8, 'webauthn-ed25519'],
])

/**
 * RS256, which Windows Hello uses on some computers. No node accepts it. It is offered last, because the browser would
 * otherwise report such an authenticator as a cancelled request.
 */
const rs256 = -257

/** Nodes require only a touch. The authenticator decides whether to ask for a PIN or fingerprint too. */
const userVerification = 'discouraged'

interface NewPasskey {
  readonly person: string
  readonly clusterName: string
  readonly rpId: string
  /** Sorted. */
  readonly origins: readonly string[]
}

/** Throws CANCELLED or KEY_USE. */
export async function createPasskey(request: NewPasskey): Promise<Passkey> {
  const { person, clusterName, rpId, origins } = request
  const name = `${person} (Countersign ${clusterName})`
  const credential = await asked(
    navigator.credentials.create({
      publicKey: {
        rp: { id: rpId, name: 'Countersign' },
        // Use a random id: with the id of an earlier passkey, the authenticator would overwrite that one.
        user: { id: randomBytes(), name, displayName: name },
        // This response is never verified. Possession is proved by a separate signature.
        challenge: randomBytes(),
        pubKeyCredParams: [...algorithms.keys(), rs256].map((alg) => ({ type: 'public-key', alg })),
        // The cluster keeps the credential's id, so a security key need not spend a slot on it.
        authenticatorSelection: { residentKey: 'discouraged', userVerification },
      },
    }),
  )
  const response = credential.response as AuthenticatorAttestationResponse
  if (response.getPublicKeyAlgorithm() === rs256) throw unusable(onlyRsa)
  const algorithm = algorithms.get(response.getPublicKeyAlgorithm())
  const spki = response.getPublicKey()
  if (algorithm === undefined || spki === null) throw unusable(unsupported)
  const canBeCopied = isBackupEligible(new Uint8Array(response.getAuthenticatorData()))
  return {
    algorithm,
    publicKey: toBase64(new Uint8Array(spki)),
    authenticator: {
      rpId,
      origins,
      credentialId: toBase64(new Uint8Array(credential.rawId)),
      deviceBound: canBeCopied ? 'no' : 'yes',
    },
  }
}

/** `message` holds the bytes that a plain key would sign. Throws CANCELLED or KEY_USE. */
export async function signWithPasskey(passkey: Passkey, message: Uint8Array): Promise<Uint8Array> {
  const { algorithm } = passkey
  const credential = await touched([passkey], sha256(message))
  const response = credential.response as AuthenticatorAssertionResponse
  const given = new Uint8Array(response.signature)
  const core = isEs256(algorithm) ? p256SignatureFromDer(given) : given
  if (core?.length !== 64) throw unusable('The passkey made a malformed signature.')
  const signature = encodeAssertion({
    algorithm,
    core,
    authenticatorData: new Uint8Array(response.authenticatorData),
    clientData: new Uint8Array(response.clientDataJSON),
  })
  const { publicKey } = decoded(passkey)
  const misfit = whyAssertionMisfits(publicKey, signature)
  if (misfit === null) return signature
  throw unusable(`The nodes would refuse this signature: ${misfit}. Nothing was sent.`)
}

/** Finds out which passkey the person has at hand, by having it sign a random challenge that is then discarded. */
export async function pickPasskey(passkeys: readonly Passkey[]): Promise<Passkey> {
  const id = toBase64(new Uint8Array((await touched(passkeys, randomBytes())).rawId))
  const picked = passkeys.find(({ authenticator }) => authenticator.credentialId === id)
  if (picked === undefined) throw unusable('The browser chose a passkey that is not registered.')
  return picked
}

/** Throws KEY_USE for a key that no node would register. */
export function decoded(passkey: Passkey) {
  const key = decodePersonKey(passkey)
  if (key.kind === 'ok') return key
  throw unusable(`This passkey cannot be used: ${key.refusal.message}.`)
}

/** A WebAuthn request has one relying party, so that of the first passkey is used. */
function touched(passkeys: readonly Passkey[], challenge: Uint8Array) {
  const rpId = passkeys[0]?.authenticator.rpId ?? ''
  const allowCredentials = passkeys.map(({ authenticator: { credentialId = '' } }) => ({
    type: 'public-key' as const,
    id: fromBase64(credentialId) as BufferSource,
  }))
  const publicKey = { rpId, allowCredentials, userVerification } as const
  return asked(
    navigator.credentials.get({
      publicKey: { ...publicKey, challenge: challenge as BufferSource },
    }),
  )
}

const onlyRsa =
  'This authenticator makes only RSA keys (RS256), as Windows Hello does on some computers, and the nodes do not accept those. Nothing was registered, so you can delete the new passkey. Create one on a phone, on a security key or in a password manager.'

const untrusted =
  'The browser allows no passkey here, because it does not trust the certificate of this page. Nothing was sent. Have it trust the CA of that certificate, and restart it.'

const unsupported = 'This authenticator offers neither ES256 nor Ed25519. Try another one.'

async function asked(answer: Promise<Credential | null>): Promise<PublicKeyCredential> {
  const credential = await answer.catch((thrown: unknown) => {
    const name = thrown instanceof Error ? thrown.name : ''
    // eslint-disable-next-line local/no-sentence-matching -- Chromium tells this cause only in its message.
    if (messageOf(thrown).includes('TLS certificate errors')) throw unusable(untrusted)
    // Browsers give one error for a refusal, a timeout and a missing key, so that pages cannot probe for keys.
    if (name === 'NotAllowedError' || name === 'AbortError') return null
    if (name === 'NotSupportedError') throw unusable(unsupported)
    const hint = name === 'SecurityError' ? ' All its addresses must be in one domain.' : ''
    throw unusable(`The browser refused to use a passkey here.${hint} ${String(thrown)}`)
  })
  if (credential !== null) return credential as PublicKeyCredential
  const message = 'The passkey was not used: you cancelled, or it is not at hand. Nothing was sent.'
  throw new CountersignError('CANCELLED', message)
}

const randomBytes = () => crypto.getRandomValues(new Uint8Array(32))

const unusable = (message: string): CountersignError => new CountersignError('KEY_USE', message)
