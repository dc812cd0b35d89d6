/** Tells from names alone what kind of credential a file holds, and makes one up. */
import { isSecretName, mentionsPassword } from '../../base/secret-names.js'
import {
  madeUpCertificate,
  madeUpDhParameters,
  madeUpKey,
  madeUpPublicKey,
  madeUpRevocations,
} from './certificates.js'
import { madeUpWord } from './words.js'

const contents = {
  key: madeUpKey,
  publicKey: madeUpPublicKey,
  certificate: madeUpCertificate,
  authority: madeUpCertificate,
  combined: (): string => madeUpCertificate() + madeUpKey(),
  revocations: madeUpRevocations,
  dhParameters: madeUpDhParameters,
  // Keys for TLS session tickets have 48 or 80 bytes.
  ticketKey: (seed: string): string => madeUpWord(seed, 80),
  trustAnchor: (seed: string): string => `. IN DS 1 8 2 ${madeUpWord(seed, 64)}\n`,
  users: (): string => '',
  // A "password file" holds one password, or a list of users. In a list, this line is a comment.
  password: (seed: string): string => `#${madeUpWord(seed)}\n`,
  token: (seed: string): string => madeUpWord(seed, 64),
} as const

export type CredentialKind = keyof typeof contents

export const credentialContent = (kind: CredentialKind, seed: string): string =>
  contents[kind](seed)

/** Turns `SSLCertificateFile` and `ssl-certificate_file` into `ssl certificate file`. */
export function wordsOf(name: string): string {
  return name
    .slice(-200)
    .replace(/(?<=[a-z\d])(?=[A-Z])|(?<=[A-Z])(?=[A-Z][a-z])/g, ' ')
    .toLowerCase()
    .replace(/[^a-z\d]+/g, ' ')
    .replace(/(?<=[a-z]{2})(?<!pro|re)(file|path|dir)\b/g, ' $1')
    .trim()
}

/** Keys of these uses come in pairs, so they are PEM texts and not words. */
const pairedKey = /(priv|private|signing|jwt|app|auth|account) ?key$/

/** Returns each word of a name that names a secret, with the word before it: `db pw` in `db pw file`. */
function secretsAmong(words: string): readonly string[] {
  return words
    .split(' ')
    .map((word, at, all) => `${all[at - 1] ?? ''} ${word}`)
    .filter((pair) => isSecretName(pair) && !pairedKey.test(pair))
}

/** The first row that matches decides. */
const kinds: readonly (readonly [Pick<RegExp, 'test'>, CredentialKind])[] = [
  [/\b(dh|dhparams?|ffdhe)\d*\b/, 'dhParameters'],
  [/\b(ssl)?crl\b|\brevocation\b/, 'revocations'],
  [/\bticket keys?\b/, 'ticketKey'],
  [/\btrust anchor\b/, 'trustAnchor'],
  [/\bpub(lic)? ?key\b/, 'publicKey'],
  [/\b(htpasswd|userlist|pgpass|(user|auth|acl|psk) file|user cakeys)\b/, 'users'],
  [{ test: (words) => secretsAmong(words).some(mentionsPassword) }, 'password'],
  [{ test: (words) => secretsAmong(words).length > 0 }, 'token'],
  [/\b(ssl|tls|priv|private|host)?key\b|\bid (rsa|ecdsa|ed25519)$/, 'key'],
  [/\b(cas?|cacerts?|sslca|(ssl)?root ?cert|cert bundle|trusted cert\w*)\b/, 'authority'],
  [/\b((ssl|tls)?cert(ificate)?s?|cer|fullchain)\b/, 'certificate'],
  [/\b(crt|pem)$/, 'combined'],
]

/** Takes the words of a setting's or a file's name. */
export function credentialKindOf(words: string): CredentialKind | undefined {
  return kinds.find(([pattern]) => pattern.test(words))?.[1]
}
