/** One made-up key for each process, and all that belongs to it. So any of these certificates matches any of these keys. */
import {
  generateKeyPairSync,
  getDiffieHellman,
  sign,
  X509Certificate,
  type KeyPairKeyObjectResult,
} from 'node:crypto'
import { element, elementsIn, pemOf, sequence, tags } from './der.js'

let certificate: string | undefined
let pair: KeyPairKeyObjectResult | undefined

/** RSA is the one type that TLS, SSH and most libraries for tokens all take. */
const keys = (): KeyPairKeyObjectResult =>
  (pair ??= generateKeyPairSync('rsa', { modulusLength: 2048 }))
const publicDer = (): Buffer => keys().publicKey.export({ type: 'spki', format: 'der' })

const hex = (text: string): Buffer => Buffer.from(text, 'hex')
const commonName = element(tags.oid, hex('550403'))
const alternativeNames = element(tags.oid, hex('551d11'))
const basicConstraints = element(tags.oid, hex('551d13'))
const isAuthority = sequence(hex('0101ff'))
const sha256WithRsa = sequence(element(tags.oid, hex('2a864886f70d01010b')), hex('0500'))
const localhost = Buffer.from('localhost')
const name = sequence(element(tags.set, sequence(commonName, element(tags.text, localhost))))
const validity = [
  element(tags.shortTime, Buffer.from('000101000000Z')),
  element(tags.time, Buffer.from('20991231000000Z')),
]

function signed(label: string, fields: readonly Buffer[]): string {
  const body = sequence(Buffer.concat(fields))
  const signature = element(tags.bits, hex('00'), sign('sha256', body, keys().privateKey))
  return pemOf(label, sequence(body, sha256WithRsa, signature))
}

export const madeUpKey = (): string =>
  String(keys().privateKey.export({ type: 'pkcs8', format: 'pem' }))

export const madeUpPublicKey = (): string => pemOf('PUBLIC KEY', publicDer())

/** The certificate is its own CA, so it also serves as a CA bundle. */
export const madeUpCertificate = (): string => (certificate ??= makeCertificate())

function makeCertificate(): string {
  const names = sequence(element(tags.dnsName, localhost), element(tags.address, hex('7f000001')))
  const extensions = sequence(
    sequence(basicConstraints, element(tags.octets, isAuthority)),
    sequence(alternativeNames, element(tags.octets, names)),
  )
  return signed('CERTIFICATE', [
    element(tags.version, element(tags.integer, hex('02'))),
    element(tags.integer, hex('01')),
    sha256WithRsa,
    name,
    sequence(Buffer.concat(validity)),
    name,
    publicDer(),
    element(tags.extensions, extensions),
  ])
}

export const madeUpRevocations = (): string =>
  signed('X509 CRL', [sha256WithRsa, name, ...validity])

/** Group 14 of RFC 3526 saves the seconds that new parameters would take. */
export function madeUpDhParameters(): string {
  const prime = element(tags.integer, hex('00'), getDiffieHellman('modp14').getPrime())
  return pemOf('DH PARAMETERS', sequence(prime, element(tags.integer, hex('02'))))
}

/**
 * Puts the made-up public key into the first certificate of a text, which keeps its names, its dates and its chain. A
 * damaged certificate stays as it is, so that the program still refuses it.
 */
export function withMadeUpKey(text: string): string {
  const first = /-----BEGIN CERTIFICATE-----[^-]{1,60000}-----END CERTIFICATE-----/
  return text.replace(first, (pem) => {
    try {
      const fields = elementsIn(new X509Certificate(pem).raw).slice(0, 1).flatMap(elementsIn)
      // RFC 5280, section 4.1, gives the order of the fields.
      const serialAt = fields[0]?.[0] === tags.version ? 1 : 0
      fields[serialAt + 1] = sha256WithRsa
      fields[serialAt + 5] = publicDer()
      return signed('CERTIFICATE', fields).trimEnd()
    } catch {
      return pem
    }
  })
}
