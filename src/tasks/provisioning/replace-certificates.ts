/** Replaces CAs and certificates in the local node folders, and checks which nodes have loaded them. */
import type { X509Certificate } from 'node:crypto'
import { chown, copyFile, readdir, readFile, stat, type FileHandle } from 'node:fs/promises'
import path from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { splitAddress } from '../../base/address.js'
import { certificatesIn, summaryOf } from '../../base/certificates.js'
import { systemCodeOf } from '../../base/errors.js'
import { decodeLeniently } from '../../base/text.js'
import { readFailure } from '../../base/failures.js'
import { pathTo, tlsHandshake } from '../../base/tls-handshake.js'
import type { ClusterNode, StatusView } from '../../client/api/index.js'
import { replaceWithDraft } from '../../base/replace-file.js'
import type { CertifiedMember } from './enrolment.js'

/** A node checks its certificate files every few seconds. */
export const loadedWithinMs = 10_000
export const askEveryMs = 500

export type NodeCertificates = Pick<StatusView, 'nodeId' | 'certificates'>

/** Returns null if the node reports no CA, which shows nothing either way. */
export function trusts({ certificates }: NodeCertificates, authority: string): boolean | null {
  const known = certificates.filter(({ kind }) => kind === 'ca')
  return known.length === 0 ? null : known.some(({ fingerprint }) => fingerprint === authority)
}

/** Returns the fingerprint of the CA that issued the node's own certificate. */
export function issuerUsedBy({ nodeId, certificates }: NodeCertificates): string | null {
  return certificates.find(({ kind, name }) => kind === 'node' && name === nodeId)?.issuer ?? null
}

export function hostOf({ client }: Pick<ClusterNode, 'client'>): string {
  return splitAddress(client).host
}

/**
 * Returns the certificate that a node presents, even an expired one. It is not verified, because no data is sent.
 * Returns 'refused' if nothing listens at the address, and null for any other failure.
 */
export async function presentedCertificate(
  { client }: ClusterNode,
  waitMs: number,
  via?: string,
): Promise<X509Certificate | null | 'refused'> {
  const target = await pathTo(client, via)
  if (target === null) return 'refused'
  const options = { ...target, rejectUnauthorized: false }
  const { shown, code } = await tlsHandshake(options, waitMs, (socket) =>
    socket.getPeerX509Certificate(),
  )
  return shown ?? (code === 'ECONNREFUSED' ? 'refused' : null)
}

export type Use = 'in use' | 'not yet' | 'no answer'

/** Waits briefly for the node to load the certificate with this fingerprint. */
export async function useOf(
  node: ClusterNode,
  fingerprint: string,
  eachMs: number,
  via?: string,
): Promise<Use> {
  const endAtMs = performance.now() + loadedWithinMs
  for (;;) {
    const shown = await presentedCertificate(node, eachMs, via)
    if (shown === 'refused') return 'no answer'
    if (shown !== null && summaryOf(shown).fingerprint === fingerprint) return 'in use'
    if (performance.now() > endAtMs) return shown === null ? 'no answer' : 'not yet'
    await delay(askEveryMs)
  }
}

export interface CertificateFiles {
  /** The node's id, or null for a server-only certificate such as an edge's. */
  readonly node: string | null
  readonly ca: string | null
  readonly certificate: string
  readonly key: string
  /** Set if the node's folder is on another machine. The files are created here and must be copied there. */
  readonly copyTo?: string
  /** Set if the node made its own key and keeps it. */
  readonly kept?: CertifiedMember
}

export async function nodeCertificateFiles(
  directory: string,
): Promise<ReadonlyMap<string, CertificateFiles>> {
  const nodes = path.join(directory, 'nodes')
  const places = new Map<string, CertificateFiles>()
  for (const id of (await readdir(nodes).catch(() => [])).sort()) {
    const place = await certificateFilesIn(path.join(nodes, id))
    if (place !== null) places.set(place.node ?? id, place)
  }
  return places
}

/** Reads the certificate paths from the folder's node.json. Returns null if there is no node.json. */
export async function certificateFilesIn(folder: string): Promise<CertificateFiles | null> {
  const file = path.join(folder, 'node.json')
  const text = await readFile(file)
    .then(decodeLeniently)
    .catch((error: unknown) => {
      if (['ENOENT', 'ENOTDIR'].includes(String(systemCodeOf(error)))) return null
      throw readFailure(file, error)
    })
  if (text === null) return null
  try {
    const { nodeId, tls } = JSON.parse(text) as {
      readonly nodeId: string
      readonly tls: Readonly<Record<'caFile' | 'certificateFile' | 'keyFile', string>>
    }
    const [ca, certificate, key] = [tls.caFile, tls.certificateFile, tls.keyFile].map((name) =>
      path.resolve(folder, name),
    )
    return { node: nodeId, ca: ca ?? '', certificate: certificate ?? '', key: key ?? '' }
  } catch (error) {
    throw readFailure(file, error)
  }
}

/** Returns the names and addresses in a certificate file, or null if it has no readable certificate. */
export async function namesIn(file: string): Promise<readonly string[] | null> {
  try {
    return subjectAltNames(certificatesIn(decodeLeniently(await readFile(file)))[0]?.subjectAltName)
  } catch {
    return null
  }
}

/** Parses `DNS:a, IP Address:b`. Our names have no special characters, which Node would quote. */
export function subjectAltNames(subjectAltName: string | undefined): readonly string[] | null {
  if (subjectAltName === undefined) return null
  return subjectAltName.split(', ').map((name) => name.replace(/^(DNS|IP Address):/, ''))
}

/**
 * Replaces a file atomically and keeps its owner, because the node may run as another user. The previous content stays
 * in `<file>.old` until the next replacement.
 */
export async function replaceKeepingOld(
  file: string,
  content: string,
  mode = 0o644,
): Promise<void> {
  const before = await stat(file).catch(() => null)
  const fill = async (draft: FileHandle): Promise<void> => {
    await draft.writeFile(content)
    if (before === null) return
    await copyFile(file, `${file}.old`)
    if (process.getuid?.() !== 0) return
    await draft.chown(before.uid, before.gid)
    await chown(`${file}.old`, before.uid, before.gid)
  }
  await replaceWithDraft(file, fill, before === null ? mode : before.mode & 0o777)
}
