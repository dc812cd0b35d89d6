/** Finds the parts of a text that are random enough to be a key or a token. */
import { hintsAtSecret } from '../../../base/secret-names.js'

export interface RandomRun {
  readonly text: string
  /** The entropy per character. */
  readonly bits: number
  /** Set for a part of a URL that may as well identify a public document. */
  readonly mayBeId?: true
}

/** Templates, host names, UUIDs, ids of cloud resources, scripts, objects in a bucket, public SSH keys and algorithms are no secrets, however random they look. */
const names = [
  /\{\{[^{}]{1,200}\}\}|\$\{[\w.]{1,200}\}/g,
  /(?<![\w-])(?:[a-z\d-]{1,63}\.){2,10}[a-z]{2,12}(?![\w-])/g,
  /\b[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}\b/gi,
  /\b[a-z]{1,10}-0[\da-f]{16}\b|^[\w/-]{1,200}\.(?:py|sh|js|rb)$/g,
  /\b(?:s3a?|gs):\/\/[a-z\d.-]{3,63}\/[\w./-]*/g,
  /\b(?:ssh-(?:rsa|dss|ed25519)|ecdsa-sha2-nistp\d{3}) AAAA[\w+/]+/g,
  /\b(?:sha[23]?|aes|umac|nistp)-?(?:128|192|256|384|512|521)/gi,
]

const url = /\b(?:(href|src)=["']?)?(https?:\/\/[^\s"'<>]+)/g

export function randomRuns(text: string): readonly RandomRun[] {
  if (!/[A-Za-z0-9+/_-]{20}/.test(text)) return []
  const inUrls = [...text.matchAll(url)].flatMap(([, attribute, address = '']) =>
    runsInUrl(address, attribute !== undefined),
  )
  return [...runsIn(text.replace(url, ' ')), ...inUrls]
}

/** The user, a parameter such as `token` and the path of a webhook grant access. The path of a page or picture does not. */
function runsInUrl(address: string, isLink: boolean): readonly RandomRun[] {
  const [place = '', ...parameters] = address.split(/[?&#]/)
  const user = /^\w+:\/\/([^/@]*)@/.exec(place)?.[1] ?? ''
  const granting = parameters.filter((one) => {
    const name = one.slice(0, 48).replace(/=.*/, '')
    return hintsAtSecret(name) || /sig|code/i.test(name)
  })
  const granted = runsIn([user, ...granting].join(' '))
  if (granted.length > 0) return granted
  if (/hook|\/bot\d|\/v\d\/[\w-]+$/i.test(place)) return runsIn(place)
  if (isLink || /\.(png|jpe?g|gif|svg|webp|ico|css|js|html?|pdf|md)$/i.test(place)) return []
  return runsIn(address).map((run) => ({ ...run, mayBeId: true }))
}

/** Long random hex has almost 4 bits per character. Words spelled with a to f stay far below 3. */
const hexBitsMin = 3
/** Twenty characters of random base64 have about 4.1 bits each. Long English identifiers have 3.6. */
const mixedBitsMin = 3.9

function runsIn(whole: string): readonly RandomRun[] {
  const rest = names.reduce((text, name) => text.replace(name, ' '), whole)
  // Below 20 characters, words cannot be distinguished from tokens by their entropy.
  return (rest.match(/[A-Za-z0-9+/_-]{20,}={0,2}/g) ?? []).flatMap((text) => {
    const bits = entropyOf(text)
    const isRandom = /^[0-9a-f]+$/i.test(text)
      ? text.length >= 32 && /[a-f]/i.test(text) && bits >= hexBitsMin
      : bits >= mixedBitsMin && text.split(/[/_=+-]+/).some(isJumbled)
    return isRandom ? { text, bits } : []
  })
}

/** Requires a long word of letters and digits that is not mostly capitalised words, as `s3BucketAccessPolicy` is. */
function isJumbled(word: string): boolean {
  if (word.length < 12 || !/[0-9]/.test(word) || !/[A-Za-z]/.test(word)) return false
  const unread = word.replace(/[A-Z][a-z]{3,}/g, '')
  return unread.length * 3 > word.length
}

/** Shannon entropy, in bits per character. */
function entropyOf(text: string): number {
  const counts = new Map<string, number>()
  for (const letter of text) counts.set(letter, (counts.get(letter) ?? 0) + 1)
  let bits = 0
  for (const count of counts.values()) {
    const share = count / text.length
    bits -= share * Math.log2(share)
  }
  return bits
}
