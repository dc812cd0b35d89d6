import { decidesAccess } from '../../approval/access.js'
import {
  locateDocument,
  type DocumentName,
  type ValueOfKind,
} from '../../approval/documents/registry.js'
import type {
  GenesisNode,
  Group,
  Person,
  PersonKey,
  PolicyDocument,
} from '../../approval/documents/types.js'
import type { Governed, NamedPolicy } from '../../approval/governed.js'
import type { Hex32, Id, Path } from '../../approval/types.js'
import { caches } from '../../../base/caches.js'
import { invariant } from '../../../base/invariant.js'
import type { Json } from '../../signing/json.js'
import { decodePersonKey } from '../../signing/person-key.js'
import type { PublicKey } from '../../signing/verify.js'
import type { EntryRow, KeyRow, MetaRow } from './records.js'
import type { Table } from './table.js'

type Documents<Kind extends DocumentName> = Map<string, Exclude<ValueOfKind<Kind>, 'deleted'>>

/**
 * The documents under `/sys/`, typed and indexed by name. They were validated before they were written, and are not
 * validated again. Every kind in the registry is held; those that other code looks up have a member here.
 */
export class GovernanceIndex implements Governed {
  private readonly byKind = new Map<DocumentName, Map<string, unknown>>()
  readonly freezes = this.documents('freeze')
  readonly schemas = this.documents('schema')
  readonly services = this.documents('service')
  readonly readers = this.documents('readers')
  readonly standing = this.documents('standing')
  readonly signals = this.documents('signal')
  readonly federation = this.documents('federation')
  /** The keys whose `registeredAt` is set by the next Tick. */
  readonly waitingKeys = new Set<Hex32>()
  featureLevel = 0
  /** Increases with each write of a policy or of the feature level, and never decreases, so it can key a cache. */
  policiesVersion = 0
  /** Like `policiesVersion`, for schemas. */
  schemasVersion = 0
  /** Like `policiesVersion`, for node documents. */
  nodesVersion = 0
  /** Like `policiesVersion`, for the documents that decide access and for the feature level. */
  accessVersion = 0
  /** The names of the latest written policies, newest last. */
  private recentPolicies: Id[] = []
  private readonly levels = { founding: 0, written: 0 }
  private readonly peopleById = this.documents('person')
  private readonly keysById = this.documents('key')
  private readonly groupsByName = this.documents('group')
  private readonly policiesByName = this.documents('policy')
  private readonly nodesById = this.documents('node')
  private readonly keysByPerson = new Map<Id, Set<Hex32>>()
  private readonly publicKeys = caches.untilDeleted<Hex32, PublicKey>()

  constructor(entries: Table<EntryRow>, keyStates: Table<KeyRow>, meta: Table<MetaRow>) {
    meta.listen((_id, _before, after) => {
      const founding = after?.foundingLevel ?? 0
      if (founding !== this.levels.founding) this.noteLevel({ founding })
    })
    entries.listen((path, _before, after) => {
      if (path.startsWith('/sys/')) this.take(path, after)
    })
    keyStates.listen((keyId, _before, after) => {
      if (after !== undefined && after.registeredAt === undefined) this.waitingKeys.add(keyId)
      else this.waitingKeys.delete(keyId)
    })
  }

  keysOf(person: Id): ReadonlySet<Hex32> {
    return this.keysByPerson.get(person) ?? nothing
  }

  person(id: Id): Person | undefined {
    return this.peopleById.get(id)
  }

  key(keyId: Hex32): PersonKey | undefined {
    return this.keysById.get(keyId)
  }

  group(name: Id): Group | undefined {
    return this.groupsByName.get(name)
  }

  policy(name: Id): PolicyDocument | undefined {
    return this.policiesByName.get(name)
  }

  node(id: Id): GenesisNode | undefined {
    return this.nodesById.get(id)
  }

  people(): Iterable<Person> {
    return this.peopleById.values()
  }

  keys(): Iterable<PersonKey> {
    return this.keysById.values()
  }

  groups(): Iterable<Group> {
    return this.groupsByName.values()
  }

  *policies(): Iterable<NamedPolicy> {
    for (const [name, document] of this.policiesByName) yield { name, document }
  }

  nodes(): Iterable<GenesisNode> {
    return this.nodesById.values()
  }

  /**
   * Returns the policies written since a {@link policiesVersion}, including those that a dropped transaction restored.
   * Undefined if that version is too old.
   */
  policiesWrittenSince(version: number): ReadonlySet<Id> | undefined {
    const count = this.policiesVersion - version
    if (count > this.recentPolicies.length) return undefined
    return new Set(this.recentPolicies.slice(this.recentPolicies.length - count))
  }

  /** Cached by key id, which is a hash of everything that is decoded. */
  publicKey(keyId: Hex32): PublicKey {
    const known = this.publicKeys.get(keyId)
    if (known !== undefined) return known
    const key = this.keysById.get(keyId)
    invariant(key !== undefined, 'The public key of an unknown key is asked for.', { keyId })
    const decoded = decodePersonKey(key)
    invariant(decoded.kind === 'ok', 'A registered public key cannot be decoded.', { keyId })
    this.publicKeys.set(keyId, decoded.publicKey)
    return decoded.publicKey
  }

  private documents<Kind extends DocumentName>(kind: Kind): Documents<Kind> {
    let documents = this.byKind.get(kind)
    if (documents === undefined) this.byKind.set(kind, (documents = new Map<string, unknown>()))
    return documents as Documents<Kind>
  }

  private take(path: Path, row: EntryRow | undefined): void {
    const place = locateDocument(path)
    // The path has no document kind, like the record of a restore, which cannot be proposed.
    if (place === null) return
    const { kind, name } = place
    const documents = this.documents(kind) as Map<string, unknown>
    const before = documents.get(name)
    const after = row === undefined ? undefined : requirePlainValue(row)
    if (after === undefined) documents.delete(name)
    else documents.set(name, after)
    if (decidesAccess(path) || kind === 'featureLevel') this.accessVersion++
    if (kind === 'key') this.noteKey(name, before as PersonKey | undefined, this.key(name))
    else if (kind === 'policy') this.notePolicy(name)
    else if (kind === 'schema') this.schemasVersion++
    else if (kind === 'node') this.nodesVersion++
    else if (kind === 'featureLevel') this.noteLevel({ written: Number(after ?? 0) })
  }

  /** The level decides which rules a change reaches, so no earlier match may be reused. */
  private noteLevel(level: Partial<typeof this.levels>): void {
    const { founding, written } = Object.assign(this.levels, level)
    this.featureLevel = Math.max(founding, written)
    this.policiesVersion++
    this.recentPolicies = []
  }

  private notePolicy(name: Id): void {
    this.policiesVersion++
    this.recentPolicies.push(name)
    if (this.recentPolicies.length > 2 * recentPoliciesKept) {
      this.recentPolicies = this.recentPolicies.slice(-recentPoliciesKept)
    }
  }

  private noteKey(keyId: Hex32, before: PersonKey | undefined, key: PersonKey | undefined): void {
    if (before !== undefined) this.keysByPerson.get(before.person)?.delete(keyId)
    if (key === undefined) {
      this.publicKeys.delete(keyId)
      return
    }
    const keys = this.keysByPerson.get(key.person)
    if (keys === undefined) this.keysByPerson.set(key.person, new Set([keyId]))
    else keys.add(keyId)
  }
}

/** A caller that falls further behind must match all policies again. */
const recentPoliciesKept = 256

const nothing: ReadonlySet<string> = new Set()

function requirePlainValue(row: EntryRow): Json {
  invariant(row.content.kind === 'value', 'A governed document is not a plain value.', {
    path: row.path,
  })
  return row.content.value
}
