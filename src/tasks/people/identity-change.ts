/** The writes of a change of people, and whether the rules would delay it. */
import {
  isWeakening,
  registerAfter,
  passedRestrictionsOf,
  findWidenings,
  pathOf,
  effectiveRules,
  durationMs,
  decodeDocuments,
  featureLevelMax,
  type GovernedDocument,
  type Genesis,
  type Duration,
  type Group,
  type Person,
  type PersonKey,
} from '../../core/approval/index.js'
import { unlessRefused } from '../../base/failures.js'
import type { Governance } from '../../client/changes/governed-documents.js'
import type { ProposedOp } from '../../client/api/index.js'

export interface IdentityChange {
  readonly ops: readonly ProposedOp[]
  readonly title: string
  /** Notes to show before signing. */
  readonly remarks?: readonly string[]
  /** The alternative to suggest if too few approvers would be left. */
  readonly otherwise?: string
}

/** Returns how long the change waits after approval because it loosens the rules. Undefined if it is not delayed. */
export function delayOf(
  { governed }: Governance,
  documents: readonly GovernedDocument[],
  genesis: Genesis,
  readers: readonly GovernedDocument[] = [],
): Duration | undefined {
  if (!isWeakening({ before: governed, documents, defaults: genesis.defaults })) return undefined
  const before = registerAfter({ ...governed, readers: new Map(), services: new Map() }, readers)
  const passed = passedRestrictionsOf(
    findWidenings(before, registerAfter(before, documents), documents),
  )
  const paths = [...documents.map(pathOf), ...[...passed.values()].flatMap((some) => [...some])]
  const delays = effectiveRules(governed, { kind: 'identity', paths }).flatMap(
    ({ rule }) => rule.weakeningDelay ?? [],
  )
  const [longest] = delays.sort((a, b) => durationMs(b) - durationMs(a))
  return longest === undefined || durationMs(longest) === 0 ? undefined : longest
}

export function delayText(delay: Duration): string {
  return `This change gives somebody more rights, so it takes effect ${delay} after it is approved.`
}

export function documentsOf(ops: readonly ProposedOp[]): readonly GovernedDocument[] {
  const decoded = unlessRefused(
    decodeDocuments(ops as Parameters<typeof decodeDocuments>[0], featureLevelMax),
  )
  return decoded.documents
}

export function withMember(group: Group, id: string): ProposedOp {
  return putMembers(group, [...new Set([...group.members, id])])
}

export function withoutMember(group: Group, id: string): ProposedOp {
  return putMembers(
    group,
    group.members.filter((member) => member !== id),
  )
}

export function putMembers(group: Group, members: readonly string[]): ProposedOp {
  const value = { ...group, members: [...members].sort() }
  return { action: 'put', path: `/sys/groups/${group.name}`, value }
}

export function activeKeysOf({ keys }: Governance, { id }: Person): readonly PersonKey[] {
  return keys.filter(({ person, status }) => person === id && status === 'active')
}
