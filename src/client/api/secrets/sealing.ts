/**
 * Values that only named services can read. They are encrypted in the age format on the author's machine, and decrypted
 * where the service has its identity. The `age` program can decrypt them too.
 *
 * The library is loaded on first use, so that programs without sealed values do not pay for it.
 */
import {
  binaryMark,
  documentIn,
  isBinary,
  isSealedJson,
  jsonMark,
  limits,
  listServices,
  placeStanza,
  readAgeHeader,
  readSealedFor,
  sealedPlace,
  servicesStanza,
  writeSealedFor,
  type Id,
  type Path,
} from '../../../core/approval/index.js'
import { CountersignError } from '../../../base/errors.js'
import { canonicalText, fromBase64, toBase64, type Json } from '../../../core/signing/index.js'
import { badInput, failure } from '../../../base/failures.js'
import { firstFew } from '../../../base/wording.js'
import { entriesAt } from '../current-entries.js'
import { claimOf, type ClaimedDiff, type ShownDiff } from '../../../domain/differences/index.js'
import type { CountersignClient } from '../types.js'

const namesShownMax = 20

export interface SealedContent {
  /** An age file, in base64. */
  readonly ciphertext: string
  readonly keyReference: string
}

/** A service and its public key, from `/sys/services/<name>`. */
export interface SealTarget {
  readonly name: Id
  readonly recipient: string
}

export interface Identity {
  /** The service's private key: `AGE-SECRET-KEY-1...`. */
  readonly secret: string
  readonly recipient: string
}

export async function generateIdentity(): Promise<Identity> {
  const age = await import('age-encryption')
  const secret = await age.generateX25519Identity()
  return { secret, recipient: await age.identityToRecipient(secret) }
}

/** Reads documents that decide who can open a secret. A node that could make one up would get the secret. */
export function verifiedDocuments(
  client: Pick<CountersignClient, 'get'>,
  verify: (claimed: ClaimedDiff) => Promise<readonly ShownDiff[]>,
): Pick<CountersignClient, 'get'> {
  return {
    async get(path, options) {
      const answer = await client.get(path, options)
      const [checked] = await verify(claimOf([{ ...answer.value, path }]))
      if (checked?.before !== undefined && checked.unverified === undefined)
        return { ...answer, value: { ...answer.value, content: checked.before } }
      const message = `Nothing was sealed, because ${path} is not verified: ${checked?.unverified ?? 'it has no proof'}.`
      const next = 'Try another node. If none has the receipt, propose that document again.'
      throw new CountersignError('UNPROVEN', message, { details: { path, next } })
    },
  }
}

/** Returns the current public keys of these services. Give it a client that verifies its reads. Throws INPUT_INVALID. */
export async function recipientsOf(
  client: Pick<CountersignClient, 'get'>,
  names: readonly string[],
): Promise<readonly SealTarget[]> {
  const paths = names.map((name) => `/sys/services/${name}`)
  const entries = await entriesAt(client, paths)
  return names.map((name, i) => {
    const service = documentIn('service', entries.get(paths[i] ?? ''))
    if (service?.recipient !== undefined) return { name, recipient: service.recipient }
    throw new CountersignError(
      'INPUT_INVALID',
      service === undefined
        ? `There is no service ${name}.`
        : `The service ${name} has no recipient (public key for sealed values).`,
      {
        details: {
          next: `Run \`countersign invite ${name} ${service === undefined ? '--reads PREFIX' : '--sealed'}\`, and the line that it prints on the machine of the service.`,
        },
      },
    )
  })
}

/** Encrypts a secret for these services. The path is sealed with it, so that a copy at another path is refused. */
export function sealValue(
  path: Path,
  secret: Uint8Array | string,
  services: readonly SealTarget[],
): Promise<SealedContent> {
  return seal({ path, mark: isBinary(secret) ? binaryMark : '' }, secret, services)
}

/** Like {@link sealValue}, but a list, mapping or number keeps its type for {@link openSealedJson}. */
export async function sealJson(
  path: Path,
  value: Json,
  services: readonly SealTarget[],
): Promise<SealedContent> {
  const { ciphertext, keyReference } = await sealWithKey(path, value, services)
  return { ciphertext, keyReference }
}

/** Like {@link sealJson}, and also returns the key of the age file, which opens it. */
export async function sealWithKey(
  path: Path,
  value: Json,
  services: readonly SealTarget[],
): Promise<SealedContent & { readonly fileKey: Uint8Array }> {
  const isText = typeof value === 'string'
  const mark = !isText ? jsonMark : isBinary(value) ? binaryMark : ''
  const fileKey = new Uint8Array(16)
  const sealed = await seal(
    { path, mark },
    isText ? value : canonicalText(value),
    services,
    fileKey,
  )
  return { ...sealed, fileKey }
}

/** Reports whether the key reference can name these services. A longer list needs feature level 18. */
export function fitsKeyReference(names: readonly Id[]): boolean {
  const recipient = 'age1'.padEnd(62, 'q')
  const list = listServices(names.map((name) => ({ name, recipient })))
  return list.length <= limits.keyReferenceBytesMax
}

async function seal(
  { path, mark }: { readonly path: Path; readonly mark: string },
  secret: Uint8Array | string,
  services: readonly SealTarget[],
  keyCopy?: Uint8Array,
): Promise<SealedContent> {
  if (services.length > limits.sealedServicesMax) {
    throw failure(
      'BODY_INVALID',
      `${path} cannot be sealed for ${services.length} services: the limit is ${limits.sealedServicesMax}.`,
      'Divide the services among several prefixes, and seal the secret under each. One change can write them all.',
    )
  }
  const list = listServices(services)
  const keyReference = writeSealedFor(services)
  const age = await import('age-encryption')
  const encrypter = new age.Encrypter()
  encrypter.addRecipient({
    wrapFileKey(fileKey) {
      keyCopy?.set(fileKey)
      const place = new age.Stanza([placeStanza, path], new TextEncoder().encode(mark))
      if (list === keyReference) return [place]
      return [place, new age.Stanza([servicesStanza], new TextEncoder().encode(list))]
    },
  })
  for (const { recipient } of services) encrypter.addRecipient(recipient)
  const ciphertext = toBase64(await encrypter.encrypt(secret))
  return { ciphertext, keyReference }
}

/**
 * Decrypts a sealed value. `identities` is the text of an identity file with one `AGE-SECRET-KEY-1...` per line, so it
 * can hold the old and the new key during a rotation. Throws CANNOT_OPEN.
 */
export async function openSealed(
  path: Path,
  sealed: SealedContent,
  identities: string,
): Promise<Uint8Array> {
  const { ciphertext, keyReference } = sealed
  const services = readSealedFor(sealed)
  const file = fromBase64(ciphertext)
  const stanzas = file && readAgeHeader(file)
  if (services === null || file === null || stanzas === null) {
    throw cannotOpen(path, `it is sealed with the key ${keyReference}, not for a service`)
  }
  const age = await import('age-encryption')
  const decrypter = new age.Decrypter()
  const keys = readIdentities(identities)
  if (keys.length === 0) throw cannotOpen(path, 'the identity file holds no AGE-SECRET-KEY-1...')
  let secret: Uint8Array
  try {
    for (const key of keys) decrypter.addIdentity(key)
    secret = await decrypter.decrypt(file)
  } catch {
    const names = firstFew(services, namesShownMax, ({ service }) => service)
    throw cannotOpen(path, `it is sealed for ${names}, and no identity in the file matches`)
  }
  // The header is authenticated only by a successful decryption, so the path is checked afterwards.
  if (sealedPlace(stanzas) !== path) throw cannotOpen(path, 'it was sealed for another path')
  return secret
}

/** Seals the same bytes, with the same type, for other recipients. Throws CANNOT_OPEN. */
export async function resealValue(
  path: Path,
  sealed: SealedContent,
  identities: string,
  services: readonly SealTarget[],
  newPath: Path = path,
): Promise<SealedContent> {
  const secret = await openSealed(path, sealed, identities)
  return isSealedJson(sealed.ciphertext)
    ? seal({ path: newPath, mark: jsonMark }, secret, services)
    : sealValue(newPath, secret, services)
}

/**
 * Decrypts a sealed value, and returns it with the type that it was sealed with. Throws CANNOT_OPEN, and INPUT_INVALID
 * for a binary secret.
 */
export async function openSealedJson(
  path: Path,
  sealed: SealedContent,
  identities: string,
): Promise<Json> {
  const content = await openSealedContent(path, sealed, identities)
  if (!(content instanceof Uint8Array)) return content
  throw badInput(
    `The secret at ${path} is not UTF-8 text.`,
    'Encode it as base64 and seal it again.',
  )
}

/** Like {@link openSealedJson}, but returns the bytes of a binary secret. */
export async function openSealedContent(
  path: Path,
  sealed: SealedContent,
  identities: string,
): Promise<Json | Uint8Array> {
  const bytes = await openSealed(path, sealed, identities)
  const text = textOf(bytes)
  if (text === null) return bytes
  if (!isSealedJson(sealed.ciphertext)) return text
  try {
    return JSON.parse(text) as Json
  } catch {
    // The parser's own message would quote the secret.
    throw cannotOpen(path, 'it is marked as JSON, but is not')
  }
}

function textOf(secret: Uint8Array): string | null {
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(secret)
  } catch {
    return null
  }
}

/** Returns the public keys of the valid lines in an identity file. */
export async function recipientsIn(identities: string): Promise<readonly string[]> {
  const age = await import('age-encryption')
  const found = await Promise.allSettled(
    readIdentities(identities).map((key) => age.identityToRecipient(key)),
  )
  return found.flatMap((one) => (one.status === 'fulfilled' ? one.value : []))
}

/** Comments begin with `#`, as in the files of `age-keygen`. */
function readIdentities(text: string): readonly string[] {
  return text
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => line !== '' && !line.startsWith('#'))
}

function cannotOpen(path: Path, why: string): CountersignError {
  return new CountersignError('CANNOT_OPEN', `The value at ${path} cannot be opened: ${why}.`, {
    details: { path },
  })
}
