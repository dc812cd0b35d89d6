/**
 * The one list of the names that secrets go by (docs/reference/sealed-values.md#names-of-secrets). Its users differ only in what a
 * false alarm costs them, so the questions go from the narrowest to the widest. The state machine never asks.
 */

const passwords = 'passwords?|passwd|passphrase|pwd'
const keyUses = 'api|private|access|signing|encryption|secret|master'
/** These mean a secret wherever they stand in a name. */
const fullWords = `${passwords}|secret|token|credentials?`
const certain = `${fullWords}|pass|(?:${keyUses})[-_. ]?key|secret_key_base`
const abbreviations = 'pw|pswd?|pword|passw|passcode|psk'
/** These can mean something else, so no node refuses a proposal for them. */
const likely = [
  abbreviations,
  '(?<![a-z])(?:salt|pepper)|masterauth|key[-_. ]?base',
  '(?:app|auth|account|hmac|jwt|licen[cs]e|priv|shared)[-_. ]?key',
].join('|')

const versions = '\\d{1,20}|old|new|previous|next|prod|staging|test|dev'
const variants = `${versions}|production|admin|replica|ro|rw|b64|base64|plain|value`
const certainName = new RegExp(`(?:${certain})(?:[-_.]?(?:${versions}))?$`, 'i')
const secretName = new RegExp(
  `(?:${certain}|${likely})(?: ?(?:${versions})| (?:${variants})){0,2}$`,
)

/** The source of a pattern for the end of a name, with which a scanner finds the candidates in a text. */
export const secretNameEnd = `(?:${certain}|${likely})(?:[-_.]?(?:${variants}))?`

/** After these words, a name refers to a secret that is stored elsewhere (`existingSecret`), or counts (`max_tokens`). */
const referring = 'existing|external|from|pull|max'
const harmless = /public|(by|com)pass$|max[-_. ]?token$/i
/** These mostly name a server or a stored secret, but `PROXY_PASS` can be the password for a proxy. */
const pointing = new RegExp(`(proxy|cgi|uwsgi|grpc)[_ ]pass$|(${referring})[-_. ]?secret$`, 'i')
const doubtful = new RegExp(`^(old)?pwd$|(${referring}|tls)[-_.]?(secret|token)$`, 'i')
/** These last words describe a secret without holding it, as in `password_file`, `token_ttl` and `secret_name`. */
const describing = new RegExp(
  [
    '\\b(file|path|dir|names?|ref|ids?|url|uri|endpoint|issuer|type|namespace|method|mode|format|prefix|cidrs?|subnets?',
    'ttl|expiry|expires|timeout|lifetime|interval|period|ms|seconds|minutes|hours|days|length|limit|scopes?|claim',
    'audience|policy|store|provider|backend|manager|class|header|algorithm|env|var|variable)$',
  ].join('|'),
)

const fullWord = new RegExp(`(?:\\b(${referring}) )?\\b(?:${fullWords}|secrets|tokens|apikey)\\b`)
const keyName = new RegExp(`\\b(${keyUses})\\b.* key$`)
const password = new RegExp(`${passwords}|pass|${abbreviations}`, 'i')
const mention = new RegExp(
  `${fullWords}|(?:${keyUses}).?key|private|bearer|authorization|(?:pass|${likely})(?![a-z])`,
  'i',
)

/** Only the end of a name is read, so that a scan takes linear time. */
const nameLengthMax = 100

const withSpaces = (text: string): string => text.replace(/([a-z\d])([A-Z])/g, '$1 $2')

const spaced = (name: string): string =>
  withSpaces(name.slice(-nameLengthMax))
    .toLowerCase()
    .replace(/[^a-z\d]+/g, ' ')
    .trim()

/** Matches `PGPASSWORD` and `token_old`. The nodes refuse these, so a new word here can stop a released program. */
export function isCertainSecretName(whole: string): boolean {
  const name = whole.slice(-nameLengthMax)
  return certainName.test(name) && ![harmless, pointing, doubtful].some((one) => one.test(name))
}

/** Also matches `DB_PW`, `rootpw` and `WIFI_PSK`. Only `value` tells a shell's `PWD` from that of a database. */
export function isSecretName(name: string, value = ''): boolean {
  return isCertainSecretName(name) || (isSealedName(name, value) && !pointing.test(spaced(name)))
}

/** Also matches `PULL_SECRET`. `import` seals these, because a value that is sealed in vain still reaches its service. */
export function isSealedName(name: string, value: string): boolean {
  if (isCertainSecretName(name)) return true
  const words = spaced(name)
  const isFolder = /^(old)?pwd$/.test(words) && /^([.~]{0,2}\/|[A-Z]:[\\/])/.test(value)
  return secretName.test(words) && !harmless.test(words) && !isFolder
}

/** People choose a password, so it can be a number. Under the name of a token, a number is a count. */
export function mentionsPassword(name: string): boolean {
  return password.test(name)
}

/** Matches a full word anywhere in a name, as in `TOKEN_FOR_GITHUB`. */
export function hasSecretWord(name: string): boolean {
  const words = spaced(name)
  // Charts name the entry of a Kubernetes Secret with `passwordKey`.
  if (describing.test(words) || /\bpublic\b|\bpassword key$/.test(words)) return false
  const found = fullWord.exec(words)
  return found === null ? keyName.test(words) : found[1] === undefined
}

/** Each member of a mapping with this name is a secret. */
export function isSecretGroup(name: string): boolean {
  return /^(secrets|credentials|passwords)$/i.test(name)
}

/** A PIN is too often that of a version or a circuit to be sealed, but is never compared with other values. */
export function isPinName(name: string): boolean {
  return /\bpin$/.test(spaced(name))
}

/** Decides whether a value may be compared with others. */
export function mayHoldSecret(name: string): boolean {
  return !describing.test(spaced(name)) && (isPinName(name) || mentionsSecret(name))
}

/** The last words of settings about passwords. Words that can name an account, such as `backend`, are not among them. */
const passwordRule =
  /\b(algorithm|hash|hasher|encoder|scheme|method|format|pattern|regex|policy|table|file|path|dir|url|ttl|age|expiry|lifetime)$/

export function isPasswordRule(name: string): boolean {
  return passwordRule.test(spaced(name))
}

/** Decides whether a message may quote a value. It takes a name or any other text. */
export function mentionsSecret(text: string): boolean {
  return mention.test(text) || isSecretName(text)
}

/** This is for places where nobody would notice a secret that was missed. */
export function hintsAtSecret(text: string): boolean {
  return /pass|key|credential|auth|salt/i.test(text) || mentionsSecret(text)
}

/** Also matches whatever else can give access. This is for places where a false alarm costs nothing. */
export function hintsAtAccess(name: string): boolean {
  const others =
    /cred|pepper|cookie|session|signature|licen[cs]e|hook|\b(pin|pat|otp|seed|jwt|hmac)\b/
  return hintsAtSecret(name) || others.test(spaced(name))
}
