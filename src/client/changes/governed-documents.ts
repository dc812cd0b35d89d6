import {
  asDocument,
  decodeDocuments,
  featureLevelMax,
  governedBy,
  openStates,
  overlay,
  type Freeze,
  type Genesis,
  type GenesisNode,
  type Governed,
  type GovernedDocument,
  type Group,
  type Op,
  type Person,
  type PersonKey,
} from '../../core/approval/index.js'
import { unlessRefused } from '../../base/failures.js'
import type { ProposedOp } from '../api/index.js'
import type { ClusterReads, ListedChange } from '../api/internal.js'
import type { EntryView, KeyStanding } from '../../domain/queries/index.js'
import type { Json } from '../../core/signing/index.js'

export interface Governance {
  readonly people: readonly Person[]
  readonly keys: readonly PersonKey[]
  /** The state of each key and from when it counts, by key id. Empty if the node's version does not report this. */
  readonly standings: ReadonlyMap<string, KeyStanding>
  readonly groups: readonly Group[]
  readonly governed: Governed
  readonly revision: number
}

export async function readGovernance(
  client: ClusterReads,
  genesis: Genesis,
  options: { readonly local?: boolean } = {},
): Promise<Governance> {
  const read = { local: options.local === true }
  const [people, ...others] = await Promise.all(
    ['/sys/people/', '/sys/keys/', '/sys/groups/', '/sys/policies/'].map((prefix) =>
      client.list(prefix, read),
    ),
  )
  const entries = [...(people?.value ?? []), ...others.flatMap(({ value }) => value)]
  const governed = governedAfter(genesis, decodeEntries(entries))
  return {
    people: [...governed.people()],
    keys: [...governed.keys()],
    standings: new Map(entries.flatMap(standingOf)),
    groups: [...governed.groups()],
    governed,
    revision: people?.revision ?? 0,
  }
}

export function decodeEntries(entries: readonly EntryView[]): readonly GovernedDocument[] {
  return unlessRefused(decodeDocuments(entries.flatMap(putOf), 'stored')).documents
}

/** Takes only the minimum approvals and the nodes from genesis. Its other documents may have been replaced since. */
export function governedAfter(genesis: Genesis, documents: readonly GovernedDocument[]): Governed {
  return overlay(
    governedBy({ ...genesis, people: [], keys: [], groups: [], policies: [] }),
    documents,
  )
}

function standingOf({ path, key }: EntryView): [string, KeyStanding][] {
  return key === undefined ? [] : [[path.slice('/sys/keys/'.length), key]]
}

function putOf({ path, content }: EntryView): Op[] {
  return content.kind === 'value' ? [{ action: 'put', path, value: content.value }] : []
}

export function putDocument(path: string, document: object): ProposedOp {
  return { action: 'put', path, value: document as Json }
}

export function putPerson(person: Person): ProposedOp {
  return putDocument(`/sys/people/${person.id}`, person)
}

export function putKey(key: PersonKey): ProposedOp {
  return putDocument(`/sys/keys/${key.keyId}`, key)
}

export function revokeKey(key: PersonKey): ProposedOp {
  return putKey({ ...key, status: 'revoked' })
}

type Kind = GovernedDocument['kind']

type ValueOf<Of extends Kind> = Exclude<Extract<GovernedDocument, { kind: Of }>['value'], 'deleted'>

export function valuesOf<Of extends Kind>(
  documents: readonly GovernedDocument[],
  kind: Of,
): readonly ValueOf<Of>[] {
  return documents.filter((one) => one.kind === kind).map(({ value }) => value as ValueOf<Of>)
}

export const nodePath = (id: string): string => `/sys/nodes/${id}`

/** Returns the approved nodes, sorted by id. */
export async function readNodes(
  client: Pick<ClusterReads, 'list'>,
  options: { readonly signal?: AbortSignal } = {},
): Promise<readonly GenesisNode[]> {
  const { value: entries } = await client.list('/sys/nodes/', options)
  return decodeEntries(entries).flatMap((document) =>
    document.kind === 'node' && document.value !== 'deleted' ? [document.value] : [],
  )
}

export async function wasRemoved(
  client: Pick<ClusterReads, 'history'>,
  id: string,
): Promise<boolean> {
  const { value: writes } = await client.history(nodePath(id), { limit: 1 })
  return writes[0]?.content.kind === 'deleted'
}

export async function openChangeOf(
  client: ClusterReads,
  id: string,
): Promise<ListedChange | undefined> {
  const { value: changes } = await client.listChanges({
    states: openStates,
    prefix: nodePath(id),
    limit: 1,
  })
  return changes[0]
}

export interface NamedFreeze extends Freeze {
  readonly id: string
}

export const freezePrefix = '/sys/freezes/'

/** Returns the freezes, sorted by start time. */
export async function readFreezes(client: ClusterReads): Promise<readonly NamedFreeze[]> {
  const { value } = await client.list(freezePrefix)
  const found = value.flatMap(({ path, content }): NamedFreeze[] => {
    if (content.kind !== 'value') return []
    const put: Op = { action: 'put', path, value: content.value }
    const decoded = decodeDocuments([put], featureLevelMax)
    const [document] = decoded.kind === 'ok' ? decoded.documents : []
    if (document?.kind !== 'freeze') return []
    return [{ ...asDocument('freeze', content.value), id: path.slice(freezePrefix.length) }]
  })
  return found.sort((a, b) => a.from - b.from)
}
