/** Decides who may propose a change, and who counts as its author and so cannot approve it. */
import { refusal, type Refusal } from '../../base/errors.js'
import { globMatchesSegments, namesOf, parsedGlobs } from '../forms/path.js'
import { isActiveHuman, isMember, type Governed } from '../governed.js'
import type { EffectiveRule, Person } from '../documents/types.js'
import type { Glob, Id, Path } from '../types.js'
import { ruleMatches } from './effective.js'

interface AuthorInput {
  readonly rules: readonly EffectiveRule[]
  readonly paths: readonly Path[]
  readonly author: Person
  /** The sponsor named in the body. */
  readonly sponsor?: Id
  /** The proposal carries proof from another cluster. */
  readonly isProven?: boolean
  readonly governed: Governed
}

/**
 * Fails with AUTHOR_NOT_ALLOWED unless each path has a rule with `propose`, and all such rules admit the author. The
 * state machine checks an agent's quota.
 */
export function checkAuthor(input: AuthorInput): Refusal | null {
  for (const path of input.paths) {
    const opening = input.rules.filter(
      ({ rule }) => rule.propose !== undefined && ruleMatches(rule, path),
    )
    if (opening.length === 0) {
      return refusal('AUTHOR_NOT_ALLOWED', `no rule lets anybody propose on ${path}`, { path })
    }
    for (const effective of opening) {
      const why = whyNotAdmitted(effective, path, input)
      if (why !== null) return notAllowed(effective, path, why, input.author.id)
    }
  }
  return null
}

function whyNotAdmitted(
  { rule }: EffectiveRule,
  path: Path,
  { author, sponsor, isProven = false, governed }: AuthorInput,
): string | null {
  const groups = rule.propose?.groups ?? []
  const holdsOne = (person: Id): boolean => groups.some((name) => isMember(governed, name, person))
  switch (author.kind) {
    case 'human':
      return holdsOne(author.id) ? null : `${author.id} is in none of ${groups.join(', ')}`
    case 'service':
      if (!isProven) return 'services do not propose'
      return holdsOne(author.id) ? null : `${author.id} is in none of ${groups.join(', ')}`
    case 'agent': {
      if (rule.propose?.agents !== 'sponsored') return 'it admits no agents'
      const covered = parsedGlobs(author.scope ?? noGlobs).some((glob) =>
        globMatchesSegments(glob, namesOf(path)),
      )
      if (!covered) return `the scope of ${author.id} does not cover it`
      if (sponsor === undefined) return 'an agent names its sponsor'
      if (!isActiveHuman(governed.person(sponsor))) return `sponsor ${sponsor} is no active human`
      return holdsOne(sponsor) ? null : `sponsor ${sponsor} is in none of ${groups.join(', ')}`
    }
  }
}

const noGlobs: readonly Glob[] = []

function notAllowed({ policy, rule }: EffectiveRule, path: Path, why: string, person: Id): Refusal {
  const message = `rule ${policy}/${rule.id} does not admit ${person} on ${path}: ${why}`
  return refusal('AUTHOR_NOT_ALLOWED', message, { path, policy, rule: rule.id, person })
}

/**
 * Returns the author, the sponsor named in the body, and the agent's registered sponsor. Callers add those of earlier
 * revisions. None of them may approve, even as an admin.
 */
export function authorSetOf(author: Person, sponsor: Id | undefined): ReadonlySet<Id> {
  const people = new Set<Id>([author.id])
  if (sponsor !== undefined) people.add(sponsor)
  if (author.sponsor !== undefined) people.add(author.sponsor)
  return people
}
