/** One made-up key for each process, and all that belongs to it. So any of these certificates matches any of these keys. */
import {
  generateKeyPairSync,
  getDiffieHellman,
  sign,
  X509Certificate,
  type KeyPairKeyObjectResult,
} from 'node:crypto'
import * as asn1 from 'asn1js'

let certificate: string | undefined
let pair: KeyPairKeyObjectResult | undefined

/** RSA is the one type that TLS, SSH and most libraries for tokens all take. */
const keys = (): KeyPairKeyObjectResult =>
  (pair ??= generateKeyPairSync('rsa', { modulusLength: 2048 }))
const publicInfo = (): asn1.AsnType =>
  asn1.fromBER(keys().publicKey.export({ type: 'spki', format: 'der' })).result

const sequence = (...value: asn1.BaseBlock[]): asn1.Sequence => new asn1.Sequence({ value })
const oid = (value: string): asn1.ObjectIdentifier => new asn1.ObjectIdentifier({ value })
/** The tag that RFC 5280 writes as `[n]`. */
const tag = (tagNumber: number) => ({ idBlock: { tagClass: 3, tagNumber } })

const commonName = oid('2.5.4.3')
const alternativeNames = oid('2.5.29.17')
const basicConstraints = oid('2.5.29.19')
const sha256WithRsa = sequence(oid('1.2.840.113549.1.1.11'), new asn1.Null())
const localhost = new asn1.Utf8String({ value: 'localhost' })
const name = sequence(new asn1.Set({ value: [sequence(commonName, localhost)] }))
const notBefore = new asn1.UTCTime({ valueDate: new Date('2000-01-01') })
const notAfter = new asn1.GeneralizedTime({ valueDate: new Date('2099-12-31') })

function pemOf(label: string, content: asn1.Sequence): string {
  const base64 = Buffer.from(content.toBER()).toString('base64')
  return `-----BEGIN ${label}-----\n${base64.replace(/.{1,64}/g, '$&\n')}-----END ${label}-----\n`
}

function signed(label: string, body: asn1.Sequence): string {
  const valueHex = sign('sha256', Buffer.from(body.toBER()), keys().privateKey)
  return pemOf(label, sequence(body, sha256WithRsa, new asn1.BitString({ valueHex })))
}

export const madeUpKey = (): string =>
  String(keys().privateKey.export({ type: 'pkcs8', format: 'pem' }))

export const madeUpPublicKey = (): string =>
  String(keys().publicKey.export({ type: 'spki', format: 'pem' }))

/** The certificate is its own CA, so it also serves as a CA bundle. */
export const madeUpCertificate = (): string => (certificate ??= makeCertificate())

function makeCertificate(): string {
  const isAuthority = sequence(new asn1.Boolean({ value: true }))
  const names = sequence(
    new asn1.Primitive({ ...tag(2), valueHex: Buffer.from('localhost') }),
    new asn1.Primitive({ ...tag(7), valueHex: Uint8Array.of(127, 0, 0, 1) }),
  )
  const extensions = sequence(
    sequence(basicConstraints, new asn1.OctetString({ valueHex: isAuthority.toBER() })),
    sequence(alternativeNames, new asn1.OctetString({ valueHex: names.toBER() })),
  )
  const body = sequence(
    new asn1.Constructed({ ...tag(0), value: [new asn1.Integer({ value: 2 })] }),
    new asn1.Integer({ value: 1 }),
    sha256WithRsa,
    name,
    sequence(notBefore, notAfter),
    name,
    publicInfo(),
    new asn1.Constructed({ ...tag(3), value: [extensions] }),
  )
  return signed('CERTIFICATE', body)
}

export const madeUpRevocations = (): string =>
  signed('X509 CRL', sequence(sha256WithRsa, name, notBefore, notAfter))

/** Group 14 of RFC 3526 saves the seconds that new parameters would take. */
export function madeUpDhParameters(): string {
  const prime = asn1.Integer.fromBigInt(`0x${getDiffieHellman('modp14').getPrime('hex')}`)
  return pemOf('DH PARAMETERS', sequence(prime, new asn1.Integer({ value: 2 })))
}

/**
 * Puts the made-up public key into the first certificate of a text, which keeps its names, its dates and its chain. A
 * damaged certificate stays as it is, so that the program still refuses it.
 */
export function withMadeUpKey(text: string): string {
  const first = /-----BEGIN CERTIFICATE-----[^-]{1,60000}-----END CERTIFICATE-----/
  return text.replace(first, (pem) => {
    try {
      const whole = asn1.fromBER(new X509Certificate(pem).raw).result
      const body = whole instanceof asn1.Sequence ? whole.valueBlock.value[0] : undefined
      if (!(body instanceof asn1.Sequence)) return pem
      const fields = body.valueBlock.value
      // RFC 5280, section 4.1, gives the order of the fields. The version before the serial number is optional.
      const serialAt = fields[0] instanceof asn1.Integer ? 0 : 1
      fields[serialAt + 1] = sha256WithRsa
      fields[serialAt + 5] = publicInfo()
      return signed('CERTIFICATE', body).trimEnd()
    } catch {
      return pem
    }
  })
}
