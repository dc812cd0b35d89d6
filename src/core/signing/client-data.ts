/**
 * The client data of a passkey's signature: JSON in which the browser names the challenge and the page. General JSON
 * parsers disagree about duplicate names and escapes, so it is accepted in two exactly defined forms. This is
 * replicated behaviour and must never change (docs/reference/signing.md#passkeys-and-security-keys).
 */
import { malformed, parsed, type Parsed } from './parsed.js'

export interface ClientData {
  /** In base64url. */
  readonly challenge: string
  /** False for the form that needs feature level 14. */
  readonly isStandard: boolean
}

/** `text` has one character for each byte. Accepts only an assertion that was made on one of the origins, unframed. */
export function readClientData(text: string, origins: readonly string[]): Parsed<ClientData> {
  if (origins.some((origin) => isStandard(text, origin))) {
    return parsed({ challenge: text.slice(opening.length, originAt), isStandard: true })
  }
  const members = new Reader(text).whole()
  if (members === null) {
    return malformed('the browser or password manager wrote client data that is not plain JSON')
  }
  const challenge = members.get('challenge')
  const origin = members.get('origin')
  if (members.get('type') !== 'webauthn.get' || typeof challenge !== 'string') {
    return malformed('its client data is not that of a WebAuthn assertion')
  }
  if (!origins.some((each) => each === origin)) {
    return malformed(`it was made on another page than ${origins.join(', ')}`)
  }
  const isFramed = members.has('crossOrigin') && members.get('crossOrigin') !== false
  return isFramed || members.has('topOrigin')
    ? malformed('it may have been made in a frame of another site')
    : parsed({ challenge, isStandard: false })
}

const opening = '{"type":"webauthn.get","challenge":"'
/** The challenge is 32 bytes in base64url. */
const originAt = opening.length + 43
const notFramed = ',"crossOrigin":false'

/** The standard fixes the first members and their order (WebAuthn level 3, 5.8.1.2). Older browsers end after the origin. */
function isStandard(text: string, origin: string): boolean {
  const member = `","origin":"${origin}"`
  if (!text.startsWith(opening) || !text.startsWith(member, originAt)) return false
  const rest = text.slice(originAt + member.length)
  return rest === '}' || rest === `${notFramed}}` || rest.startsWith(`${notFramed},`)
}

type Value = string | boolean | null | Members
type Members = ReadonlyMap<string, Value>

/**
 * Reads the subset of JSON that has only one meaning: an object of printable ASCII in which no name occurs twice or has
 * an escape. A value is a string whose only escape is `\/`, `true`, `false`, `null`, or an object of such values.
 */
class Reader {
  readonly #text: string
  #at = 0

  constructor(text: string) {
    this.#text = text
  }

  whole(): Members | null {
    const members = this.#object(true)
    this.#skipSpace()
    return members !== undefined && this.#at === this.#text.length ? members : null
  }

  #object(isOuter: boolean): Members | undefined {
    if (!this.#take('{')) return undefined
    const members = new Map<string, Value>()
    if (this.#take('}')) return members
    do {
      const name = this.#string(false)
      if (name === undefined || members.has(name) || !this.#take(':')) return undefined
      const value = this.#value(isOuter)
      if (value === undefined) return undefined
      members.set(name, value)
    } while (this.#take(','))
    return this.#take('}') ? members : undefined
  }

  #value(mayNest: boolean): Value | undefined {
    for (const literal of [true, false, null]) if (this.#take(String(literal))) return literal
    if (this.#text.charAt(this.#at) === '"') return this.#string(true)
    return mayNest ? this.#object(false) : undefined
  }

  #string(mayEscape: boolean): string | undefined {
    if (!this.#take('"')) return undefined
    for (let value = ''; ;) {
      if (mayEscape && this.#text.startsWith('\\/', this.#at)) this.#at += 1
      const char = this.#text.charAt(this.#at++)
      if (char === '"') return value
      if (char < ' ' || char > '~' || char === '\\') return undefined
      value += char
    }
  }

  #take(token: string): boolean {
    this.#skipSpace()
    if (!this.#text.startsWith(token, this.#at)) return false
    this.#at += token.length
    return true
  }

  #skipSpace(): void {
    while ([' ', '\t', '\r', '\n'].includes(this.#text.charAt(this.#at))) this.#at += 1
  }
}
