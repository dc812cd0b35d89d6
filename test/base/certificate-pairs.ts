/** Certificates with chosen times, so that no clock has to be moved. */
import type { CertificateIdentity } from '../../src/base/certificates.js'
import {
  authorityPem,
  issueNodeCertificate,
  makeAuthority,
  type CertificateAuthority,
} from '../../src/tasks/provisioning/authority.js'

export const dayMs = 24 * 3_600_000

export const authorityOf = (nowMs: number, days = 3650): Promise<CertificateAuthority> =>
  makeAuthority('test', { wallMs: nowMs, validForMs: days * dayMs })

export interface CertificateOptions {
  readonly id?: string
  /** Days until the certificate expires; negative if it has expired. */
  readonly days?: number
  readonly names?: readonly string[]
}

/** Returns a node's certificate and key, with the CA that issued them. */
export async function identityOf(
  authority: CertificateAuthority,
  nowMs: number,
  { id = 'node-1', days = 100, names = [] }: CertificateOptions = {},
): Promise<CertificateIdentity> {
  const notAfter = new Date(nowMs + days * dayMs)
  const validity = { notBefore: new Date(Math.min(nowMs, notAfter.getTime()) - dayMs), notAfter }
  const [ca, pair] = await Promise.all([
    authorityPem(authority),
    issueNodeCertificate(authority, { id, names, validity }),
  ])
  return { ca: ca.certificate, certificate: pair.certificate, key: pair.privateKey }
}
