/**
 * An enrolment is the answer to a node's request: its certificate and the cluster's public files. It is a single
 * document, not an archive, so that its sender cannot overwrite the node's keys or configuration.
 */
import { mkdir } from 'node:fs/promises'
import path from 'node:path'
import type { GenesisNode } from '../../core/approval/index.js'
import { certificatesIn } from '../../base/certificates.js'
import type { ClusterNode } from '../../client/api/index.js'
import { DocumentFields, readDocument } from '../../domain/formats/index.js'
import type { Json } from '../../core/signing/index.js'
import { badInput } from '../../base/failures.js'
import { replaceFile } from '../../base/replace-file.js'
import { exists } from '../../base/durable-files.js'
import {
  parseNodeEndpoints,
  endpointsText,
  clusterNodeOf,
  type NodeEndpoints,
} from './node-addresses.js'

export type EnrolledMember = Pick<GenesisNode, 'id' | 'address' | 'incarnation' | 'nodeKey'>

export interface Enrolment {
  readonly place: NodeEndpoints
  /** The text of genesis.json. */
  readonly genesis: string
  /** `ca` and `certificate` are in PEM. */
  readonly ca: string
  readonly certificate: string
  /** The members that a node not in genesis dials until it learns the membership from the log. */
  readonly members: readonly EnrolledMember[]
  /** Set if the node starts from the data directory that `restore finish` writes. */
  readonly restored?: true
}

export function enrolmentFileOf(directory: string, id: string): string {
  return path.join(directory, 'enrolments', `${id}.enrolment.json`)
}

export function memberOf({ id, address, incarnation, nodeKey }: EnrolledMember): EnrolledMember {
  return { id, address, incarnation, nodeKey }
}

export async function writeEnrolment(
  directory: string,
  { place, ...rest }: Enrolment,
): Promise<void> {
  const file = enrolmentFileOf(directory, place.id)
  await mkdir(path.dirname(file), { recursive: true })
  await replaceFile(
    file,
    `${JSON.stringify({ format: 1, node: endpointsText(place), ...rest }, null, 2)}\n`,
  )
}

export async function readEnrolment(file: string): Promise<Enrolment> {
  return decodeEnrolment(await readDocument(file), file)
}

/** `file` names the document in errors. */
export function decodeEnrolment(document: Json, file: string): Enrolment {
  const fields = new DocumentFields(document, file)
  if (fields.any('format') !== 1 || !fields.has('certificate')) {
    throw badInput(
      `${file} is not the enrolment of a node.`,
      'Use the file that `countersign init` or `countersign node add` wrote for this node.',
    )
  }
  const enrolment: Enrolment = {
    place: parseNodeEndpoints(fields.text('node')),
    ...(fields.any('restored') === true && { restored: true }),
    genesis: fields.text('genesis'),
    ca: fields.text('ca'),
    certificate: fields.text('certificate'),
    members: fields.list('members').map((item) => {
      const member = new DocumentFields(item, fields.place('members'))
      return {
        id: member.text('id'),
        address: member.text('address'),
        incarnation: member.text('incarnation'),
        nodeKey: member.text('nodeKey'),
      }
    }),
  }
  // Stored enrolments can have this field. Their genesis says the same.
  fields.any('needsFeatureLevel')
  fields.end()
  return enrolment
}

/** Returns an enrolled node's entry for cluster.json, or null if the cluster folder has no enrolment for it. */
export async function enrolledClusterNode(
  directory: string,
  id: string,
): Promise<ClusterNode | null> {
  const file = enrolmentFileOf(directory, id)
  return (await exists(file)) ? clusterNodeOf((await readEnrolment(file)).place) : null
}

export interface CertifiedMember {
  /** The public key as SPKI DER. */
  readonly tlsKey: Uint8Array
  readonly subjectAltName: string | undefined
}

/** Returns the key and names certified for a node that keeps its own keys, or null if it has no enrolment. */
export async function certifiedFor(directory: string, id: string): Promise<CertifiedMember | null> {
  const file = enrolmentFileOf(directory, id)
  if (!(await exists(file))) return null
  const [own] = certificatesIn((await readEnrolment(file)).certificate)
  if (own === undefined) throw badInput(`${file} has no certificate.`)
  const { publicKey, subjectAltName } = own
  return { tlsKey: publicKey.export({ type: 'spki', format: 'der' }), subjectAltName }
}
