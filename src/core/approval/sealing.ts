/**
 * Checks a sealed (age-encrypted) value against its key reference. Without the private key, the file reveals neither
 * its recipients nor the content. So this checks only the number of recipients, the path that the value was sealed for,
 * and that each service still has the same recipient (public key). The service verifies the rest when it decrypts.
 */
import { refusal, type Refusal } from '../../base/errors.js'
import { approvalText } from '../../base/refusals/approval-texts.js'
import { fromBase64 } from '../signing/base64.js'
import { sha256 } from '../signing/hash.js'
import { compareCodeUnits } from '../signing/json.js'
import { featureLevelMax, features, predates } from './bodies/features.js'
import { invalid, isId, type FormCheck } from './forms/shape.js'
import type { Service } from './documents/types.js'
import { limits } from './limits.js'
import type { Id, Op, Path } from './types.js'

type Sealed = Extract<Op, { readonly sealed: unknown }>['sealed']

/** The stanza that binds a ciphertext to its path, so that a copy at another path is refused. */
export const placeStanza = 'countersign-path'

/** The stanza that lists the services if they do not fit into the key reference. */
export const servicesStanza = 'countersign-services'

export function checkSealed(
  path: Path,
  sealed: Sealed,
  serviceOf: (name: Id) => Service | undefined,
  level: number = featureLevelMax,
): Refusal | null {
  const { ciphertext, keyReference } = sealed
  if (!isForServices(keyReference)) return null
  const listed = listedInHeader(sealed)
  const predatesLists = predates(level, 'manyRecipients')
  const services = (predatesLists ? null : listed) ?? parseServices(keyReference)
  if (services === null) {
    const form = 'age:<service>/<beginning of recipient>'
    const message = `The sealed value for ${path} does not fit: its reference is not of the form ${form}.`
    return refusal('SEAL_MISFIT', message, { path })
  }
  for (const { service, mark } of services) {
    const now = serviceOf(service)?.recipient
    if (now !== undefined && recipientMark(now) === mark) continue
    const message =
      predatesLists && listed !== null
        ? `A secret for ${listed.length} services needs feature level ${features.manyRecipients}.`
        : now === undefined
          ? `The value for ${path} is sealed for ${service}, which has no recipient.`
          : approvalText.recipientChanged({ path, service })
    return refusal('RECIPIENT_CHANGED', message, { path, service })
  }
  const stanzas = readAgeHeader(fromBase64(ciphertext) ?? new Uint8Array(0))
  if (stanzas === null) return misfit(path, approvalText.notAge)
  if (sealedPlace(stanzas) !== path) return misfit(path, approvalText.sealedForOtherPath)
  const notes = services === listed ? [placeStanza, servicesStanza] : [placeStanza]
  const recipients = stanzas.filter(({ words: [type = ''] }) => !notes.includes(type))
  const isSame = recipients.length === services.length && recipients.every(isX25519)
  return isSame ? null : misfit(path, approvalText.sealedForOthers)
}

/** Returns the path in the header, or undefined unless there is exactly one. */
export function sealedPlace(
  stanzas: readonly { readonly words: readonly string[] }[],
): Path | undefined {
  const places = stanzas.filter(({ words }) => words[0] === placeStanza)
  return places.length === 1 && places[0]?.words.length === 2 ? places[0].words[1] : undefined
}

function isX25519({
  words,
  body,
}: {
  readonly words: readonly string[]
  readonly body: Uint8Array
}) {
  return words[0] === 'X25519' && words.length === 2 && body.length === 32
}

function misfit(path: Path, text: (values: { path: Path }) => string): Refusal {
  return refusal('SEAL_MISFIT', text({ path }), { path })
}

interface SealedFor {
  readonly service: Id
  /** See {@link recipientMark}. */
  readonly mark: string
}

const scheme = 'age:'

const isForServices = (keyReference: string): boolean => keyReference.startsWith(scheme)

/** Returns null if the reference is malformed, or names an external key such as `kms/payments`. */
export function readSealedFor(sealed: Sealed): readonly SealedFor[] | null {
  return listedInHeader(sealed) ?? parseServices(sealed.keyReference)
}

/** Reports whether the reference may only stand for a list of services, which is then in the ciphertext's header. */
export const mayBeSummary = (keyReference: string): boolean =>
  /^age:\d+-services\/\w+$/.test(keyReference)

/** Returns null unless the header has exactly one list, and the reference is the summary of that list. */
export function listedInHeader({ ciphertext, keyReference }: Sealed): readonly SealedFor[] | null {
  if (!mayBeSummary(keyReference)) return null
  const [stanza, ...others] = (
    readAgeHeader(fromBase64(ciphertext) ?? new Uint8Array(0)) ?? []
  ).filter(({ words }) => words[0] === servicesStanza)
  if (stanza === undefined || others.length > 0) return null
  const list = new TextDecoder().decode(stanza.body)
  const services = referenceOf(list) === keyReference ? parseServices(list) : null
  return services !== null && services.length <= limits.sealedServicesMax ? services : null
}

/** Parses `age:payments/ql3z7hjy,shop/x0d8pfqw`: each service with the start of its recipient. */
function parseServices(keyReference: string): readonly SealedFor[] | null {
  if (!isForServices(keyReference)) return null
  const found = keyReference
    .slice(scheme.length)
    .split(',')
    .map((each) => {
      const [service = '', mark = '', ...more] = each.split('/')
      return { service, mark, isWhole: more.length === 0 && isId(service) && isMark(mark) }
    })
  const isSorted = found.every(
    ({ service }, i) => i === 0 || compareCodeUnits(found[i - 1]?.service ?? '', service) < 0,
  )
  return isSorted && found.every(({ isWhole }) => isWhole)
    ? found.map(({ service, mark }) => ({ service, mark }))
    : null
}

type Targets = readonly { readonly name: Id; readonly recipient: string }[]

/** Returns the key reference. It changes with every service and key, so references can be compared. */
export const writeSealedFor = (services: Targets): string => referenceOf(listServices(services))

/**
 * A list that is too long is summarised as `age:100-services/<hash>`. That has the form of one service, because readers
 * of version 0.5 open no other form.
 */
function referenceOf(list: string): string {
  if (list.length <= limits.keyReferenceBytesMax) return list
  const hash = sha256(new TextEncoder().encode(list)).subarray(0, markLength)
  const mark = Array.from(hash, (byte) => alphabet.charAt(byte % alphabet.length)).join('')
  return `${scheme}${list.split(',').length}-services/${mark}`
}

export function listServices(services: Targets): string {
  const sorted = services.toSorted((a, b) => compareCodeUnits(a.name, b.name))
  return (
    scheme + sorted.map(({ name, recipient }) => `${name}/${recipientMark(recipient)}`).join(',')
  )
}

/** A service's age public key: `age1...`, the bech32 encoding of 32 bytes. */
export const recipient: FormCheck = (value, at) =>
  typeof value === 'string' && isRecipient(value)
    ? null
    : invalid(at, 'must be a recipient of age, such as age1... (X25519, 62 characters)')

/** Validates bech32 (BIP 173). The checksum catches typing errors. */
export function isRecipient(text: string): boolean {
  if (text.length !== prefix.length + digitsOfKey + digitsOfChecksum) return false
  if (!text.startsWith(prefix)) return false
  const digits = Array.from(text.slice(prefix.length), (letter) => alphabet.indexOf(letter))
  if (digits.includes(-1)) return false
  // 52 digits of 5 bits hold 256 bits and 4 that are 0.
  const last = digits[digitsOfKey - 1] ?? -1
  return (last & 0b1111) === 0 && checksum([...expandedPrefix, ...digits]) === 1
}

/** Returns the first characters after `age1`, which are enough to notice that a service's key was replaced. */
export function recipientMark(recipientText: string): string {
  return recipientText.slice(prefix.length, prefix.length + markLength)
}

function isMark(text: string): boolean {
  return text.length === markLength && Array.from(text).every((letter) => alphabet.includes(letter))
}

const prefix = 'age1'
const alphabet = 'qpzry9x8gf2tvdw0s3jn54khce6mua7l'
const digitsOfKey = 52
const digitsOfChecksum = 6
const markLength = 8

/** BIP 173's expansion of `age`: the letters' high bits, 0, then their low bits. */
const expandedPrefix = [3, 3, 3, 0, 1, 7, 5]
const generator = [0x3b6a57b2, 0x26508e6d, 0x1ea119fa, 0x3d4233dd, 0x2a1462b3]

function checksum(digits: readonly number[]): number {
  let sum = 1
  for (const digit of digits) {
    const top = sum >>> 25
    sum = ((sum & 0x1ffffff) << 5) ^ digit
    for (const [bit, factor] of generator.entries()) if ((top >>> bit) & 1) sum ^= factor
  }
  return sum
}

interface Stanza {
  /** The stanza's type and arguments. */
  readonly words: readonly string[]
  readonly body: Uint8Array
}

/**
 * Parses the unencrypted header of an age file (https://c2sp.org/age). The header is authenticated with the file key,
 * so a stanza cannot be swapped without that key. Returns null if the file is malformed or has no payload.
 */
export function readAgeHeader(file: Uint8Array): readonly Stanza[] | null {
  const lines = new Lines(file)
  if (lines.next() !== 'age-encryption.org/v1') return null
  const stanzas: Stanza[] = []
  for (;;) {
    const line = lines.next()
    if (line === null) return null
    if (line.startsWith('--- ')) {
      const isWhole = unpadded(line.slice(4))?.length === 32 && lines.left >= contentBytesMin
      return isWhole ? stanzas : null
    }
    const [mark, ...words] = line.split(' ')
    if (mark !== '->' || words.length === 0 || words.includes('')) return null
    const body = bodyAt(lines)
    if (body === null) return null
    stanzas.push({ words, body })
  }
}

/** A nonce, and the tag of the last chunk. */
const contentBytesMin = 16 + 16
const columns = 64

/** Reads a stanza's body: full lines, then one shorter or empty line. */
function bodyAt(lines: Lines): Uint8Array | null {
  let text = ''
  for (;;) {
    const line = lines.next()
    if (line === null || line.length > columns) return null
    text += line
    if (line.length < columns) return unpadded(text)
  }
}

function unpadded(text: string): Uint8Array | null {
  return text.endsWith('=') ? null : fromBase64(text + '='.repeat((4 - (text.length % 4)) % 4))
}

class Lines {
  readonly #bytes: Uint8Array
  #at = 0

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes
  }

  get left(): number {
    return this.#bytes.length - this.#at
  }

  /** Returns null at the end, and for a line that is not printable ASCII. */
  next(): string | null {
    const end = this.#bytes.indexOf(0x0a, this.#at)
    if (end < 0) return null
    const line = this.#bytes.subarray(this.#at, end)
    this.#at = end + 1
    const isPrintable = line.every((byte) => byte >= 0x20 && byte <= 0x7e)
    return isPrintable ? new TextDecoder().decode(line) : null
  }
}
