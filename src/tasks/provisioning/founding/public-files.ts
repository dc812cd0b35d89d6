/** The public files of a new cluster as a joiner receives them. The founder is not trusted with any of it. */
import { mkdir } from 'node:fs/promises'
import path from 'node:path'
import { decodeGenesis, isAddress, type Genesis } from '../../../core/approval/index.js'
import { parseAddress } from '../../../base/address.js'
import { certificatesOrNone } from '../../../base/certificates.js'
import { badInput, unlessRefused } from '../../../base/failures.js'
import { replaceFile } from '../../../base/replace-file.js'
import type { ClusterFile, ClusterNode } from '../../../client/api/index.js'
import { DocumentFields } from '../../../domain/formats/index.js'
import {
  copyKeyDescription,
  encodeCanonical,
  toHex,
  type Json,
} from '../../../core/signing/index.js'
import { clusterFileText, nodeDocument } from '../cluster-folder.js'
import { accountsOf, type Arrival } from './arrival.js'

export interface FoundingFiles {
  /** The text of genesis.json. */
  readonly genesis: string
  readonly ca: string
  readonly nodes: readonly ClusterNode[]
}

export interface Founded {
  readonly genesis: Genesis
  readonly clusterId: string
}

export function publicFilesIn(document: Json | undefined): FoundingFiles {
  const fields = new DocumentFields(document, 'files')
  const nodes = fields.list('nodes').map((item) => {
    const node = new DocumentFields(item, 'files.nodes')
    return { id: node.text('id'), client: node.text('client'), status: node.text('status') }
  })
  return { genesis: fields.text('genesis'), ca: fields.text('ca'), nodes }
}

/** Throws INPUT_INVALID unless genesis has the joiner exactly as requested, and the addresses are those of its nodes. */
export function checkPublicFiles(files: FoundingFiles, self: Arrival): Founded {
  const { genesis, clusterId } = unlessRefused(decodeGenesis(Buffer.from(files.genesis)))
  const problem =
    problemWith(genesis, self) ??
    problemWithNodes(genesis, files) ??
    problemWithAccounts(genesis, self)
  if (problem === null) return { genesis, clusterId }
  throw badInput(
    `The founder's files are not what you asked to join: ${problem}.`,
    `Nothing was saved. Tell the others not to use this cluster. Your fingerprint is ${self.code}.`,
  )
}

export function isInGenesis(genesis: Genesis, arrival: Arrival): boolean {
  return problemWith(genesis, arrival) === null
}

function problemWith(genesis: Genesis, self: Arrival): string | null {
  const { id } = self
  if (self.kind === 'node') {
    const listed = genesis.nodes.find((node) => node.id === id)
    if (listed === undefined) return `genesis has no node ${id}`
    const asked = nodeDocument(self.request.place, self.request.keys, listed)
    return isSame(listed, asked) ? null : `genesis has other keys or another address for ${id}`
  }
  const person = genesis.people.find((one) => one.id === id)
  if (person?.kind !== 'human' || person.status !== 'active') {
    return `genesis does not have ${id} as an active human`
  }
  const keys = genesis.keys.filter((key) => key.person === id)
  const [key] = keys
  if (key === undefined || keys.some(({ keyId }) => keyId !== self.request.keyId)) {
    return `genesis has another key for ${id}`
  }
  const isAsAsked =
    isSame(copyKeyDescription(key), copyKeyDescription(self.request)) &&
    isSame(key.uses, self.request.uses)
  return isAsAsked ? null : `genesis describes the key of ${id} differently`
}

/** No signature covers the accounts of a request, so a relay could change them. */
function problemWithAccounts(genesis: Genesis, self: Arrival): string | null {
  const listed = genesis.people.find(({ id }) => id === self.id)?.accounts ?? []
  if (self.kind === 'node' || isSame(listed, accountsOf(self))) return null
  return `the accounts of ${self.id} in genesis are not those of --account, but ${listed.join(', ') || 'none'}`
}

/** Genesis has no client ports, but its short code covers the hosts. */
function problemWithNodes(genesis: Genesis, { nodes, ca }: FoundingFiles): string | null {
  if (certificatesOrNone(ca).length !== 1) return 'they must have exactly one CA certificate'
  const hostOf = (address: string): string | undefined =>
    isAddress(address) ? parseAddress(address)?.host : undefined
  const isListed = ({ id, address }: Genesis['nodes'][number]): boolean =>
    nodes.some(
      (node) =>
        node.id === id && [node.client, node.status].every((at) => hostOf(at) === hostOf(address)),
    )
  const isSameSet = nodes.length === genesis.nodes.length && genesis.nodes.every(isListed)
  return isSameSet ? null : 'the addresses are not those of the nodes in genesis'
}

function isSame(one: object, other: object): boolean {
  return toHex(encodeCanonical(one as Json)) === toHex(encodeCanonical(other as Json))
}

/** cluster.json is written last, and from checked fields only. */
export async function writePublicFiles(
  folder: string,
  { genesis, ca, nodes, restores = [] }: FoundingFiles & Pick<ClusterFile, 'restores'>,
  { clusterId, genesis: { name } }: Founded,
): Promise<void> {
  await mkdir(folder, { recursive: true })
  await replaceFile(path.join(folder, 'genesis.json'), genesis)
  await replaceFile(path.join(folder, 'ca.pem'), ca)
  const text = clusterFileText({ clusterId, name, nodes, restores })
  await replaceFile(path.join(folder, 'cluster.json'), text)
}
