import type {
  GenesisNode,
  Governed,
  Group,
  NamedPolicy,
  Person,
  PersonKey,
  PolicyDocument,
  Service,
} from '../../../core/approval/index.js'
import type { PresentState } from '../../node/ports/index.js'

export interface GovernedNow extends Governed {
  /** Returns the key with which values are sealed for this service. */
  readonly recipient: (service: string) => string | undefined
}

const everything = { limit: Number.MAX_SAFE_INTEGER }

/** Reads the governing documents of the local state on demand. They were validated before they came into force. */
export function governedIn(present: Pick<PresentState, 'get' | 'list'>): GovernedNow {
  const one = (folder: string, name: string): unknown => {
    const content = present.get(`/sys/${folder}/${name}`, 'tree')?.content
    return content?.kind === 'value' ? content.value : undefined
  }
  const named = (folder: string): { readonly name: string; readonly document: unknown }[] => {
    const prefix = `/sys/${folder}/`
    return present
      .list(prefix, everything, 'tree')
      .flatMap(({ path, content }) =>
        content.kind === 'value'
          ? { name: path.slice(prefix.length), document: content.value }
          : [],
      )
  }
  const all = (folder: string): unknown[] => named(folder).map(({ document }) => document)
  let policies: NamedPolicy[] | undefined
  return {
    person: (id) => one('people', id) as Person | undefined,
    key: (keyId) => one('keys', keyId) as PersonKey | undefined,
    group: (name) => one('groups', name) as Group | undefined,
    policy: (name) => one('policies', name) as PolicyDocument | undefined,
    node: (id) => one('nodes', id) as GenesisNode | undefined,
    recipient: (name) => (one('services', name) as Service | undefined)?.recipient,
    people: () => all('people') as Person[],
    keys: () => all('keys') as PersonKey[],
    groups: () => all('groups') as Group[],
    policies: () => (policies ??= named('policies') as NamedPolicy[]),
    nodes: () => all('nodes') as GenesisNode[],
  }
}
