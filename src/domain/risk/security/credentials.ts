/**
 * Recognises credentials under names such as `AUTH` or `DSN`. Those names also hold modes, addresses and images, so the
 * form of the value decides. The nodes refuse no proposal for this.
 */
import { fromBase64 } from '../../../core/signing/index.js'
import { hasAny, wordSet } from './changed-fields.js'
import { isPlaceholder, isSpelledOut } from './references.js'

/** Only the start of a text is read. */
const scannedLength = 4096

const pairWords = wordSet('basic basicauth cred creds userpass userpwd userinfo htpasswd')
const loginWords = wordSet('auth authn authentication authorization login logins')
const userWords = wordSet('user users account accounts admin admins')
const addressWords = wordSet('dsn url uri conn connection connect database db datasource proxy')
/** These last words leave the meaning of a name as it is, as in `AUTH_HEADER`. */
const suffix = /^(\d+|header|string|str|value|data|info|pair|list|old|new|prod|staging|test|dev)$/

/** `name` has the words of the field's name, in lower case. */
export function holdsCredentials(name: readonly string[], whole: string): boolean {
  const text = whole.slice(0, scannedLength).trim()
  if (isHeaderValue(text)) return true
  const last = name.findLast((word) => !suffix.test(word)) ?? ''
  const isLogin = loginWords.has(last) || pairWords.has(last)
  if (!isLogin && !userWords.has(last) && !addressWords.has(last)) return false
  if (!isSpelledOut(text)) return false
  if (isDsn(text, last)) return true
  if (addressWords.has(last)) return false
  if (isLogin && (isEncodedPair(text) || isToken(text))) return true
  return [text, ...text.split(/[\s,;]+/)].some((item) => {
    const [, user = '', password = ''] = /^([\w.@+\\-]{1,100}):(?!\/\/)(\S+)$/.exec(item) ?? []
    if (!isPassword(password)) return false
    if (isLogin && /^(admin|root|user|guest)$/i.test(user)) return !port.test(password)
    // A list of addresses is tried item by item.
    if (port.test(password) || tag.test(password) || /[,;].*:/.test(password)) return false
    if (hasAny(name, pairWords) || last === 'login') return true
    return !words.test(password)
  })
}

const port = /^\d{1,5}([/?,;]|$)/
const tag =
  /^(v?\d+(\.\d+)+([-+_][\w.-]+)?|v\d+|(v?\d+|latest|stable|main|sha)-[a-z\d.-]+|latest|stable|[\da-f]{7})$|@sha256:/
/** A mode, a role or a group, as in `oidc:google` and `www-data:www-data`. */
const words = /^([A-Z]?[a-z]+|[A-Z]+)([-_.:/@]([a-z]+|[A-Z]+))*$|^(oauth2|auth0|saml2|x509|sha\d+)$/

const isPassword = (text: string): boolean => isSpelledOut(text) && !isPlaceholder(text)

/** The name of a method, such as `OAuth2Bearer` or `scram-sha-256`, has at most one number in a word. */
const isToken = (text: string): boolean => /^[^\s:.]{8,}$/.test(text) && /\d[a-z]+\d/i.test(text)

function isHeaderValue(text: string): boolean {
  const [, scheme, token = ''] = /^(basic|bearer|token|apikey) +([\w.~+/=-]{8,})$/i.exec(text) ?? []
  if (scheme?.toLowerCase() === 'basic') return isEncodedPair(token)
  return isPassword(token) && /\d|[a-z][A-Z].*[a-z][A-Z]/.test(token)
}

function isEncodedPair(text: string): boolean {
  const bytes = fromBase64(text.padEnd(Math.ceil(text.length / 4) * 4, '=')) ?? new Uint8Array()
  return /^[\w.@+-]{2,}:[ -~]{3,}$/.test(new TextDecoder().decode(bytes))
}

/** Matches `shop:password@db`, Oracle's `shop/password@db`, and a DSN that has a key in the place of a user. */
function isDsn(text: string, name: string): boolean {
  if (name === 'dsn' && /^https?:\/\/\w{16,}@/.test(text)) return true
  if (/^(mailto|sips?|xmpp|acct|npm|github):|@(sha256:|v?\d+(\.\d+){0,2}$)/.test(text)) return false
  const login = text.replace(/^jdbc:oracle:\w+:/, '')
  return isPassword(/^[\w-]{1,100}[:/]([^\s/:@]{1,200})@[\w/([]/.exec(login)?.[1] ?? '')
}
