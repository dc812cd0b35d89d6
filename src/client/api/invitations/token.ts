/**
 * An invitation as one word that needs no quoting: `cs1`, its fields in base64url, and a checksum. The fields are
 * binary, because the word must fit into a QR code in a terminal.
 */
import { isAddress, isId, isRecipient, isRestoreName } from '../../../core/approval/index.js'
import type { CountersignError } from '../../../base/errors.js'
import { badInput } from '../../../base/failures.js'
import {
  fromBase64,
  fromHex,
  sha256OfText,
  toBase64,
  toHex,
  decodeUtf8,
} from '../../../core/signing/index.js'
import {
  isRelayUrl,
  type ClusterPins,
  type Invitation,
  type MemberInvitation,
  type InvitationTerms,
} from './invitation.js'
import { addsScopedService, programIn } from './program.js'

const prefix = 'cs1'
/** Hex digits. They also keep a `-` or `_` from the end, where chat programs would cut it off a link. */
const checksumLength = 6
const kinds = ['founding', 'person', 'key', 'node', 'recipient', 'reader'] as const
const linkPath = '#/join/'
const tokenLengthMin = 64
export const tokenLengthMax = 8192

export function encodeInvitation(invitation: Invitation): string {
  const bytes = Uint8Array.from(fieldsOf(invitation))
  const text = toBase64(bytes).replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '')
  return `${prefix}${text}${checksumOf(text)}`
}

/** `page` is the address of the web page. The token is in the fragment, which browsers do not send. */
export function invitationLink(page: string, token: string): string {
  return `${page.replace(/#.*$/, '').replace(/\/?$/, '/')}${linkPath}${token}`
}

/** Accepts a token, its link or its whole line, as pasted. Throws INPUT_INVALID, and never repeats the secret text. */
export function decodeInvitation(given: string): Invitation {
  const text = tokenIn(given).slice(prefix.length, -checksumLength)
  const padded = text.padEnd(4 * Math.ceil(text.length / 4), '=')
  const bytes = fromBase64(padded.replaceAll('-', '+').replaceAll('_', '/'))
  if (bytes === null) throw damaged()
  const reader = new Reader(bytes)
  const invitation = readInvitation(reader)
  if (!reader.isDone) throw damaged()
  return invitation
}

function tokenIn(given: string): string {
  // Mail puts `>` before quoted lines, a shell `\` after broken ones, and chat programs invisible signs into long words.
  const pasted = given.slice(0, 4 * tokenLengthMax).replace(/[\s>\\\p{Cf}]+/gu, '')
  // A host name may contain the prefix too, so the words that are too short to be a token come last.
  const words = [...pasted.matchAll(/cs1[\w-]*/gi)].map(([word]) => word)
  const word = words.find(({ length }) => length > tokenLengthMin) ?? words[0]
  if (word === undefined) {
    throw /(^|\W|join)cs[2-9][\w-]*\W*$/.test(pasted)
      ? badInput('This invitation was made by a newer version.', 'Update Countersign.')
      : badInput(
          'This is not an invitation.',
          `An invitation is one long word that starts with ${prefix}, or a link that ends with it. A member makes one with \`countersign invite\`.`,
        )
  }
  const token = word.slice(0, tokenLengthMax).replace(/[_-]+$/, '')
  if (isWhole(token)) return token
  for (let end = token.length - 1; end > tokenLengthMin; end--) {
    if (!isWhole(token.slice(0, end))) continue
    throw badInput(
      'Other text follows the invitation.',
      'Give only the long word or the link. Options such as --as go outside the quotes.',
    )
  }
  throw damaged()
}

function isWhole(token: string): boolean {
  const checksum = token.slice(-checksumLength)
  const text = token.slice(prefix.length, -checksumLength)
  return /^[0-9a-f]+$/.test(checksum) && checksum === checksumOf(text)
}

function checksumOf(text: string): string {
  return sha256OfText(text).slice(0, checksumLength)
}

function damaged(): CountersignError {
  return badInput(
    'This invitation is incomplete or damaged.',
    'Copy the whole line again, in quotes if it is broken into lines. Chat programs can change `_` and `--`: have it sent as code.',
  )
}

function fieldsOf(invitation: Invitation): number[] {
  if (invitation.kind === 'founding') {
    const { address, pin, secret } = invitation
    return [0, ...text(address), ...digest(pin), ...sized(secret)]
  }
  if (invitation.kind === 'reader') {
    return [kinds.indexOf('reader'), ...digest(invitation.clusterId), ...pinFields(invitation)]
  }
  const { terms, signature, secret, others } = invitation
  const last = terms.program === undefined ? terms.replaces : JSON.stringify(terms.program)
  return [
    kinds.indexOf(terms.adds),
    ...digest(terms.clusterId),
    ...digest(terms.keyId),
    ...text(terms.id),
    ...list(terms.groups, text),
    ...whole(terms.notAfter),
    ...pinFields(invitation),
    ...sized(signature),
    ...sized(secret),
    ...(last === undefined ? [] : text(last)),
    ...(others === undefined ? [] : list(others, environmentFields)),
  ]
}

/** The rest of its terms are those of the first environment. */
function environmentFields(other: Pick<MemberInvitation, 'terms' | 'signature'>): number[] {
  const { id, program } = other.terms
  return [...text(id), ...text(JSON.stringify(program)), ...sized(other.signature)]
}

function pinFields({ nodes, caPins, restores }: ClusterPins): number[] {
  return [
    ...list(nodes, ({ id, client, status }) => [
      ...text(id),
      ...text(client),
      // The host is written once if both ports have the same.
      ...text(hostOf(status) === hostOf(client) ? status.slice(hostOf(client).length) : status),
    ]),
    ...list(caPins, digest),
    ...list(restores, text),
  ]
}

function readInvitation(reader: Reader): Invitation {
  const adds = kinds[reader.whole()]
  if (adds === undefined) throw damaged()
  if (adds === 'founding') {
    const address = reader.text((one) => isAddress(one) || isRelayUrl(one))
    return { kind: 'founding', address, pin: reader.digest(), secret: reader.sized() }
  }
  if (adds === 'reader') return { kind: 'reader', clusterId: reader.digest(), ...readPins(reader) }
  const invitation: MemberInvitation = {
    kind: 'member',
    terms: {
      adds,
      clusterId: reader.digest(),
      keyId: reader.digest(),
      id: reader.text(isId),
      groups: reader.list(() => reader.text(isId)),
      notAfter: reader.whole(),
    },
    ...readPins(reader),
    signature: reader.sized(),
    secret: reader.sized(),
  }
  if (invitation.secret.length !== 32) throw damaged()
  const terms = { ...invitation.terms, ...(!reader.isDone && readLast(reader, invitation.terms)) }
  return {
    ...invitation,
    terms,
    ...(!reader.isDone && { others: readEnvironments(reader, terms) }),
  }
}

function readEnvironments(
  reader: Reader,
  first: InvitationTerms,
): Required<MemberInvitation>['others'] {
  const others = reader.list(() => {
    const terms = { ...first, id: reader.text(isId) }
    return { terms: { ...terms, ...readLast(reader, terms) }, signature: reader.sized() }
  })
  const all = [first, ...others.map(({ terms }) => terms)]
  const areDistinct = new Set(all.map(({ id }) => id)).size === all.length
  if (others.length === 0 || !areDistinct || !all.every(addsScopedService)) throw damaged()
  return others
}

function readLast(
  reader: Reader,
  { adds, id }: InvitationTerms,
): Pick<InvitationTerms, 'program' | 'replaces'> {
  if (adds === 'recipient') return { replaces: reader.text(isRecipient) }
  try {
    return { program: programIn(JSON.parse(reader.text(() => adds !== 'node')), id) }
  } catch {
    throw damaged()
  }
}

function readPins(reader: Reader): ClusterPins {
  const pins = {
    nodes: reader.list(() => {
      const id = reader.text(isId)
      const client = reader.text(isAddress)
      const written = reader.text(() => true)
      const status = written.startsWith(':') ? hostOf(client) + written : written
      if (!isAddress(status)) throw damaged()
      return { id, client, status }
    }),
    caPins: reader.list(() => reader.digest()),
    restores: reader.list(() => reader.text(isRestoreName)),
  }
  if (pins.nodes.length === 0) throw damaged()
  return pins
}

function hostOf(address: string): string {
  return address.slice(0, address.lastIndexOf(':'))
}

/** LEB128: seven bits in each byte, the lowest first. */
function whole(value: number): number[] {
  return value < 128 ? [value] : [128 + (value % 128), ...whole(Math.floor(value / 128))]
}

function sized(bytes: Uint8Array): number[] {
  return [...whole(bytes.length), ...bytes]
}

function text(value: string): number[] {
  return sized(new TextEncoder().encode(value))
}

function digest(hex: string): number[] {
  const bytes = fromHex(hex)
  if (bytes?.length !== 32) throw new RangeError('a digest is 32 bytes in lower-case hex')
  return [...bytes]
}

function list<Item>(items: readonly Item[], write: (item: Item) => number[]): number[] {
  return [...whole(items.length), ...items.flatMap(write)]
}

class Reader {
  readonly #bytes: Uint8Array
  #at = 0

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes
  }

  get isDone(): boolean {
    return this.#at === this.#bytes.length
  }

  whole(): number {
    let value = 0
    // Seven bytes hold every date, and stay a safe integer.
    for (let place = 0; place < 7; place++) {
      const [byte = 0] = this.#take(1)
      value += (byte % 128) * 128 ** place
      if (byte < 128) return value
    }
    throw damaged()
  }

  sized(): Uint8Array {
    return this.#take(this.whole())
  }

  digest(): string {
    return toHex(this.#take(32))
  }

  text(isValid: (value: string) => boolean): string {
    const value = decodeUtf8(this.sized())
    if (value === null || !isValid(value)) throw damaged()
    return value
  }

  list<Item>(read: () => Item): Item[] {
    const items: Item[] = []
    for (let left = this.whole(); left > 0; left--) items.push(read())
    return items
  }

  #take(length: number): Uint8Array {
    if (this.#at + length > this.#bytes.length) throw damaged()
    return this.#bytes.slice(this.#at, (this.#at += length))
  }
}
