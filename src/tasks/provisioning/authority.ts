/**
 * Creates the cluster's certificate authority and its nodes' certificates, without openssl. Keys are P-256, which all
 * TLS stacks support. A node's certificate has the DNS name `<nodeId>.node`, by which peers identify it, and the names
 * and addresses that clients dial.
 */
// This import must come first: the certificate library needs it when it is loaded.
import 'reflect-metadata'
import { createPrivateKey, randomBytes, webcrypto } from 'node:crypto'
import { existsSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { isIP } from 'node:net'
import path from 'node:path'
import {
  AuthorityKeyIdentifierExtension,
  BasicConstraintsExtension,
  ExtendedKeyUsage,
  ExtendedKeyUsageExtension,
  KeyUsageFlags,
  KeyUsagesExtension,
  PemConverter,
  SubjectAlternativeNameExtension,
  SubjectKeyIdentifierExtension,
  X509Certificate,
  X509CertificateGenerator,
} from '@peculiar/x509'
import { certificatesIn } from '../../base/certificates.js'
import { systemCodeOf } from '../../base/errors.js'
import { decodeLeniently } from '../../base/text.js'
import { badInput, readFailure } from '../../base/failures.js'
import type { ClusterDirectory } from '../../client/api/index.js'

export interface CertificateAuthority {
  readonly certificate: X509Certificate
  /** All trusted CAs in PEM, during a CA rotation. If absent, only this CA is trusted. */
  readonly trusted?: string
  readonly keys: webcrypto.CryptoKeyPair
  readonly validity: Validity
}

export interface Validity {
  readonly notBefore: Date
  readonly notAfter: Date
}

export interface PemPair {
  readonly certificate: string
  /** The private key in PKCS#8. */
  readonly privateKey: string
}

export async function makeAuthority(
  clusterName: string,
  { wallMs, validForMs = 10 * yearMs }: { readonly wallMs: number; readonly validForMs?: number },
): Promise<CertificateAuthority> {
  const keys = await makeKeys()
  const validity = {
    // Backdated, because the clocks of the cluster's machines may differ.
    notBefore: new Date(wallMs - hourMs),
    notAfter: new Date(wallMs + validForMs),
  }
  const certificate = await X509CertificateGenerator.createSelfSigned({
    name: [{ CN: [`Countersign ${clusterName}`] }],
    serialNumber: serialNumber(),
    ...validity,
    signingAlgorithm,
    keys,
    extensions: [
      new BasicConstraintsExtension(true, 0, true),
      new KeyUsagesExtension(KeyUsageFlags.keyCertSign | KeyUsageFlags.cRLSign, true),
      await SubjectKeyIdentifierExtension.create(keys.publicKey),
    ],
  })
  return { certificate, keys, validity }
}

/** Issues a key and a certificate for `<nodeId>.node` and `names`. Without `validity`, it expires with the CA. */
export function issueNodeCertificate(
  authority: CertificateAuthority,
  node: IssuedNode,
): Promise<PemPair> {
  return issue(authority, subjectOf(node))
}

/** Issues a certificate (PEM) for a key that the node keeps. `spki` is DER. */
export async function certifyNodeKey(
  authority: CertificateAuthority,
  node: IssuedNode,
  spki: Uint8Array,
): Promise<string> {
  const publicKey = await webcrypto.subtle.importKey('spki', spki, curve, true, ['verify'])
  return certify(authority, subjectOf(node), publicKey)
}

function subjectOf({ id, names, validity }: IssuedNode): Subject {
  const uses = [ExtendedKeyUsage.serverAuth, ExtendedKeyUsage.clientAuth]
  return { commonName: id, names: [`${id}.node`, ...names], uses, ...(validity && { validity }) }
}

interface IssuedNode extends Issued {
  readonly id: string
}

interface Subject extends Issued {
  readonly commonName: string
  readonly uses: readonly ExtendedKeyUsage[]
}

interface Issued {
  readonly names: readonly string[]
  readonly validity?: Validity
}

/** Issues a server-only certificate, as for an edge. Nodes do not accept its holder as a peer. */
export function issueServerCertificate(
  authority: CertificateAuthority,
  names: readonly string[],
  validity?: Validity,
): Promise<PemPair> {
  const uses = [ExtendedKeyUsage.serverAuth]
  return issue(authority, { commonName: 'edge', names, uses, ...(validity && { validity }) })
}

async function issue(authority: CertificateAuthority, subject: Subject): Promise<PemPair> {
  const keys = await makeKeys()
  const certificate = await certify(authority, subject, keys.publicKey)
  return { certificate, privateKey: await privateKeyPem(keys) }
}

async function certify(
  authority: CertificateAuthority,
  { commonName, names, uses, validity = authority.validity }: Subject,
  publicKey: webcrypto.CryptoKey,
): Promise<string> {
  const certificate = await X509CertificateGenerator.create({
    subject: [{ CN: [commonName] }],
    issuer: authority.certificate.subjectName,
    serialNumber: serialNumber(),
    ...validity,
    signingAlgorithm,
    publicKey,
    signingKey: authority.keys.privateKey,
    extensions: [
      new BasicConstraintsExtension(false, undefined, true),
      new KeyUsagesExtension(KeyUsageFlags.digitalSignature, true),
      new ExtendedKeyUsageExtension([...uses]),
      new SubjectAlternativeNameExtension(
        [...new Set(names)].map(
          (value) => ({ type: isIP(value) === 0 ? 'dns' : 'ip', value }) as const,
        ),
      ),
      await SubjectKeyIdentifierExtension.create(publicKey),
      await AuthorityKeyIdentifierExtension.create(authority.certificate),
    ],
  })
  return pemOf(certificate)
}

export async function authorityPem(authority: CertificateAuthority): Promise<PemPair> {
  return {
    certificate: pemOf(authority.certificate),
    privateKey: await privateKeyPem(authority.keys),
  }
}

/** Loads the CA among those in `pem.certificate` that matches the private key. Returns null if none does. */
export async function readAuthority(pem: PemPair): Promise<CertificateAuthority | null> {
  const key = createPrivateKey(pem.privateKey)
  const own = certificatesIn(pem.certificate).find((each) => each.checkPrivateKey(key))
  if (own === undefined) return null
  const certificate = new X509Certificate(own.raw)
  const der = PemConverter.decodeFirst(pem.privateKey)
  const privateKey = await webcrypto.subtle.importKey('pkcs8', der, curve, true, ['sign'])
  const spki = certificate.publicKey.rawData
  const publicKey = await webcrypto.subtle.importKey('spki', spki, curve, true, ['verify'])
  const { notBefore, notAfter } = certificate
  const keys = { privateKey, publicKey }
  return { certificate, trusted: pem.certificate, keys, validity: { notBefore, notAfter } }
}

const curve = { name: 'ECDSA', namedCurve: 'P-256' } as const
const hourMs = 3_600_000
const yearMs = 365 * 24 * hourMs
const signingAlgorithm = { name: 'ECDSA', hash: 'SHA-256' } as const

async function makeKeys(): Promise<webcrypto.CryptoKeyPair> {
  return webcrypto.subtle.generateKey(curve, true, ['sign', 'verify'])
}

/** Returns 16 random bytes with the top bit clear, because a serial number must be positive (RFC 5280, 4.1.2.2). */
function serialNumber(): string {
  const bytes = randomBytes(16)
  bytes[0] = ((bytes[0] ?? 0) & 0x3f) | 0x40
  return bytes.toString('hex')
}

function pemOf(certificate: X509Certificate): string {
  return `${certificate.toString('pem')}\n`
}

async function privateKeyPem(keys: webcrypto.CryptoKeyPair): Promise<string> {
  const der = await webcrypto.subtle.exportKey('pkcs8', keys.privateKey)
  return `${PemConverter.encode(der, PemConverter.PrivateKeyTag)}\n`
}

/** Returns the default path of the CA's private key. During a CA rotation, that is the new CA's key. */
export function defaultCaKeyFile(directory: string): string {
  const coming = path.join(directory, newCaKeyName)
  return existsSync(coming) ? coming : path.join(directory, 'ca.key.pem')
}

export const newCaKeyName = 'ca.new.key.pem'

/** Loads a cluster's CA from its folder and the separately stored key (PEM). Throws INPUT_INVALID. */
export async function authorityOf(
  cluster: ClusterDirectory,
  keyFile: string,
): Promise<CertificateAuthority> {
  const privateKey = await readFile(keyFile)
    .then(decodeLeniently)
    .catch((error: unknown) => {
      if (systemCodeOf(error) !== 'ENOENT') throw readFailure(keyFile, error)
      throw badInput(
        `The CA's private key was not found at ${keyFile}.`,
        'Get it from your offline storage and add --ca-key <file>.',
      )
    })
  const authority = await readAuthority({ certificate: cluster.ca, privateKey }).catch(
    (error: unknown) => {
      throw readFailure(keyFile, error)
    },
  )
  if (authority !== null) return authority
  throw badInput(
    `${keyFile} is not the key of a CA in ${path.join(cluster.directory, 'ca.pem')}.`,
    'Use the CA key of this cluster: --ca-key <file>.',
  )
}
