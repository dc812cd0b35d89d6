/**
 * Finds a secret in what people write for each other: a title, a reason or a comment. Such a text is full of hashes,
 * links and talk about passwords, so it needs more evidence than a value does. This file loads no parser.
 */
import { hintsAtAccess, isSecretName } from '../../../base/secret-names.js'
import { plainSecretsIn } from './plain-secrets.js'
import { randomRuns } from './random-text.js'
import { isPlaceholder, isSpelledOut } from './references.js'
import { hasTokenFormat } from './token-formats.js'

export function proseHoldsSecret(text: string): boolean {
  return spellsOutSecret(text) || namesSecret(text) || hasRandomWord(text)
}

/** Goes by the form alone, such as that of a token, a private key, a password in a URL or `password=...`. */
export function spellsOutSecret(text: string): boolean {
  if (hasTokenFormat(text)) return true
  return [...plainSecretsIn('', text)].some((found) => {
    const secret = String(found)
    return text.includes(`:${secret}@`) ? !isExample(secret) : !isOrdinary(bare(secret))
  })
}

const isExample = (password: string): boolean =>
  isPlaceholder(password) || /^(pass(word)?|secret|token|pw)$/i.test(password)

/** Words that can stand between the name of a secret and the secret, as in "the token for staging is now". */
const wordsBetweenMax = 4
const leadsToSecret = /^(is|was|now|to|be|[=:]|[-=]>)$|[=:]$/i

/** Finds "the new password is ..." and "--api-key ...". */
function namesSecret(text: string): boolean {
  const words = text.split(/\s+/)
  return words.some((word, at) => {
    if (!looksChosen(bare(word))) return false
    const isLedTo = leadsToSecret.test(words[at - 1] ?? '')
    const earlier = words.slice(Math.max(0, at - (isLedTo ? wordsBetweenMax + 2 : 1)), at)
    return earlier.some((one, place) =>
      isSecretName(`${bare(earlier[place - 1] ?? '')} ${bare(one)}`),
    )
  })
}

function looksChosen(word: string): boolean {
  if (word.length < 7 || word.length > wordLengthMax) return false
  return /\d/.test(word) && /[a-z]/i.test(word) && !isOrdinary(word) && isSpelledOut(word)
}

function hasRandomWord(text: string): boolean {
  return (
    randomRuns(text.replace(publicRun, ' ')).some(
      ({ text: run, mayBeId }) => mayBeId !== true && isMixed(run),
    ) || hasGrantingLink(text)
  )
}

/** Hex digits are a hash, and an id of a pod or a request has letters of one case. */
const isMixed = (run: string): boolean =>
  run
    .split(/[/_=+-]+/)
    .some(
      (part) => part.length >= 12 && /[A-Z]/.test(part) && /[a-z]/.test(part) && /\d/.test(part),
    )

/** Fingerprints, checksums of packages and public keys of age. */
const publicRun = /\b(?:sha\d{1,3}|h1)[:-][\w+/=-]+|\bage1[a-z\d]+/gi

/** In a parameter such as `token`, hex digits are a secret too. */
function hasGrantingLink(text: string): boolean {
  return [...text.matchAll(/[?&]([\w-]{1,40})=[\da-f]{32}/g)].some(([, name = '']) =>
    hintsAtAccess(name),
  )
}

/** A longer word is no word of a sentence, so the patterns for those need not read it. */
const wordLengthMax = 200

/** What follows "token:" in an ordinary sentence. */
const ordinary: readonly RegExp[] = [
  // Words, and names in code.
  /^[\p{L}_'’./-]*(\(\))?$/u,
  /^[A-Z][A-Z\d]*(_[A-Z\d]+)+$/,
  // A ticket, a short hash, a link and a path.
  /^([A-Z][A-Z\d]{1,9}-|#|[A-Z]{2,4})\d+$|^[\da-f]{7,12}$|^https?:\/\/|^[.~]{0,2}\/[\w.-]+\//,
  // A number with its unit, a date and a version.
  /^\d{1,5}(\.\d+)?-?[a-z%]{0,10}$|^\d{4}-\d\d(-\d\d\S*)?$|^v?\d+(\.\d+)+\S*$/i,
  // A name of a host or of a stored secret, such as `db-2.internal` or `shop-credentials-v2`.
  /^[a-z]+(\d{0,2}[-_.]([a-z]+|[a-z]?\d{1,4}))+$/,
  /^(base(32|64)|(sha|aes|[hre]s|rsa)-?\d{3,4}(-\w+)?|ed25519|argon2i?d?|oauth2|pbkdf2)$/i,
]

const isOrdinary = (word: string): boolean =>
  word.length <= wordLengthMax && ordinary.some((form) => form.test(word))

/** Removes the punctuation around a word. */
const bare = (word: string): string => word.replace(/^[("'`“‘[*]{1,4}|[)"'`”’\]*.,;:!?]{1,4}$/g, '')
