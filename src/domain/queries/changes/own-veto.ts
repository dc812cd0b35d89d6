/** Warns of a change that the people who lose rights by it can veto, because it is more than one person's removal. */
import {
  removedBy,
  whoLosesRights,
  type EffectiveRule,
  type Group,
  type Op,
  type Person,
  type PersonKey,
} from '../../../core/approval/index.js'
import { firstFew } from '../../../base/wording.js'
import type { EntryView } from '../views.js'

const namesMax = 5

export function warnOfOwnVeto(
  reads: { get(path: string): EntryView | undefined },
  ops: readonly Op[],
  rules: readonly EffectiveRule[],
): readonly string[] {
  const documentAt = (path: string): unknown => {
    const content = reads.get(path)?.content
    return content?.kind === 'value' ? content.value : undefined
  }
  const documents = {
    person: (id: string) => documentAt(`/sys/people/${id}`) as Person | undefined,
    key: (id: string) => documentAt(`/sys/keys/${id}`) as PersonKey | undefined,
    group: (name: string) => documentAt(`/sys/groups/${name}`) as Group | undefined,
  }
  const isHuman = (id: string): boolean => documents.person(id)?.kind === 'human'
  const losers = [...new Set(ops.flatMap((op) => whoLosesRights(documents, op)))].filter(isHuman)
  if (losers.length === 0 || removedBy(documents, ops).filter(isHuman).length === 1) return []
  const groups = rules.flatMap(({ rule }) => rule.veto ?? []).map(({ group }) => group)
  const holders = new Set(groups.flatMap((name) => documents.group(name)?.members ?? []))
  const able = losers.filter((id) => holders.has(id) && documents.person(id)?.status === 'active')
  if (able.length === 0) return []
  return [
    `A rejection by ${firstFew(able, namesMax)} counts toward a veto, although this change takes away their rights or a key. To prevent that, propose each person's loss alone, with \`key revoke\`, \`person remove\` or \`person groups\`.`,
  ]
}
