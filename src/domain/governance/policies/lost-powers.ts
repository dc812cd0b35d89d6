/**
 * Finds the vetoes and rollbacks that a change weakens without touching their policy: through people, keys, groups or
 * another policy. This needs the whole state, so only the risk report says it.
 */
import { compareCodeUnits } from '../../../core/signing/index.js'
import type { Line, Rule } from '../../../core/approval/documents/types.js'
import { membersOf, type Governed } from '../../../core/approval/governed.js'
import { ruleKindOf } from '../../../core/approval/rules/effective.js'
import type { Id } from '../../../core/approval/types.js'
import {
  clause,
  isSame,
  linesText,
  listed,
  sentencesAbout,
  type Sentence,
} from '../../wording/index.js'
import { Globs } from '../globs.js'

export function describeLostPowers(before: Governed, after: Governed): readonly Sentence[] {
  const could = ableMembers(before)
  const can = ableMembers(after)
  const isLost = ({ count, group }: Line): boolean => can(group) < count && count <= could(group)
  const leavers = (group: Id): readonly Id[] =>
    [...membersOf(before, group)].filter((id) => !membersOf(after, group).has(id))
  const policies = [...after.policies()].sort((a, b) => compareCodeUnits(a.name, b.name))
  return policies
    .flatMap(({ document }) => document.rules)
    .flatMap(({ id, veto = [], rollback }) => {
      const by = rollback?.plan === 'inverse' ? rollback.by : []
      return sentencesAbout(`Rule ${id}`, [
        ...veto.flatMap((line) => {
          if (isLost(line)) return clause(`too few of ${line.group} are left to veto`, 'veto')
          const gone = listed(leavers(line.group))
          return gone === ''
            ? []
            : clause(`${gone} can no longer veto for ${line.group}`, 'safeguard')
        }),
        ...by
          .filter(isLost)
          .map(({ group }) => clause(`too few of ${group} are left to roll back`, 'rollback')),
      ])
    })
}

/** A rollback must meet one line of every rule, so the list of a new rule can shut out a group of an old one. */
export function describeNarrowedRollbacks(before: Governed, after: Governed): readonly Sentence[] {
  const globs = new Globs()
  const grantsOf = (side: Governed, other: Governed, isKept: boolean): readonly Rule[] =>
    [...side.policies()]
      .filter(({ name, document }) => (document === other.policy(name)) === isKept)
      .sort((a, b) => compareCodeUnits(a.name, b.name))
      .flatMap(({ document }) => document.rules.filter((rule) => linesOf(rule).length > 0))
  const kept = grantsOf(after, before, true)
  const olds = grantsOf(before, after, false)
  return grantsOf(after, before, false).flatMap((rule) => {
    const isLike = (other: Rule): boolean => ruleKindOf(other) === ruleKindOf(rule)
    const known = olds.filter((old) => isLike(old) && isSame(linesOf(old), linesOf(rule)))
    const gained = globs.outside(
      rule.paths,
      known.flatMap(({ paths }) => paths),
    )
    const isShutOut = ({ group, count }: Line): boolean =>
      !linesOf(rule).some((line) => line.group === group && line.count <= count)
    return kept
      .filter((other) => isLike(other) && linesOf(other).some(isShutOut))
      .filter(({ paths }) => globs.overlap(paths, gained))
      .slice(0, narrowedMax)
      .flatMap((other) => {
        const lost = linesText(linesOf(other).filter(isShutOut), 'or')
        const text = `${lost} can no longer roll back alone where the rule ${rule.id} applies too`
        return sentencesAbout(`Rule ${other.id}`, [clause(text, 'rollback')])
      })
  })
}

/** The most rules that are named for one new rule. */
const narrowedMax = 8

function linesOf({ rollback }: Rule): readonly Line[] {
  return rollback?.plan === 'inverse' ? rollback.by : []
}

/** Returns a function that counts the active members of a group who have a key to decide or to detect with. */
function ableMembers(governed: Governed): (group: Id) => number {
  const able = new Set<Id>()
  for (const { person, status, uses } of governed.keys()) {
    const fits = status === 'active' && (uses.includes('approve') || uses.includes('detect'))
    if (fits && governed.person(person)?.status === 'active') able.add(person)
  }
  const counts = new Map<Id, number>()
  return (group) => {
    const count =
      counts.get(group) ?? [...membersOf(governed, group)].filter((id) => able.has(id)).length
    counts.set(group, count)
    return count
  }
}
