/** Decides who may propose a change, and who counts as its author and so cannot approve it. */
import { refusal, type Refusal } from '../../../base/errors.js'
import { approvalText } from '../../../base/refusals/approval-texts.js'
import { parsedGlobs } from '../forms/path.js'
import { isActiveHuman, isMember, type Governed } from '../governed.js'
import type { EffectiveRule, Person } from '../documents/types.js'
import type { Glob, Id, Path } from '../types.js'
import { Effect } from './effect.js'
import { ruleMatches, globsOfAll, ruleKindOf } from './effective.js'

interface AuthorInput {
  readonly rules: readonly EffectiveRule[]
  readonly paths: readonly Path[]
  /** Without it, only the paths count. */
  readonly effect?: Effect
  readonly author: Person
  readonly sponsor?: Id
  /** The proposal carries proof from another cluster. */
  readonly isProven?: boolean
  readonly governed: Governed
}

/**
 * Fails with AUTHOR_NOT_ALLOWED unless each path has a rule with `propose`, and all such rules that it reaches admit the
 * author. The state machine checks an agent's quota.
 */
export function checkAuthorByRules(input: AuthorInput): Refusal | null {
  const { rules, paths, author, effect = new Effect(paths) } = input
  const opening = rules
    .filter(({ rule }) => rule.propose !== undefined)
    .map((effective) => ({
      effective,
      reached: new Set(effect.pathsReaching(effective.rule.paths)),
    }))
  // Rules of other kinds replace the ordinary ones, so they must cover all that those would have protected.
  const isReplacing = rules.some(({ rule }) => ruleKindOf(rule) !== 'ordinary')
  const uncovered = isReplacing ? effect.pathsOutside(globsOfAll(rules)) : []
  const unscoped = pathsOutOfScope(author, effect)
  for (const path of paths) {
    const isOpened = opening.some(({ effective }) => ruleMatches(effective.rule, path))
    if (!isOpened) return refusal('AUTHOR_NOT_ALLOWED', approvalText.noRule({ path }), { path })
    if (uncovered.includes(path)) {
      const message = `${path} can also change settings that the rules for this kind of change do not cover. Propose it as an ordinary change.`
      return refusal('AUTHOR_NOT_ALLOWED', message, { path })
    }
    for (const { effective } of opening.filter(({ reached }) => reached.has(path))) {
      const why = whyNotAdmitted(effective, !unscoped.includes(path), input)
      if (why !== null) return notAllowed(effective, path, why, author.id)
    }
  }
  return null
}

/** Checks the author of a use. Its standing approval takes the place of `propose`, but an agent's own bounds remain. */
export function checkAuthorOfUse({
  paths,
  author,
  governed,
  effect = new Effect(paths),
}: AuthorInput): Refusal | null {
  const { id: person, kind, sponsor = '' } = author
  if (kind === 'agent' && !isActiveHuman(governed.person(sponsor))) {
    return refusal('AUTHOR_NOT_ALLOWED', `The sponsor of ${person} is not an active human.`, {
      person,
    })
  }
  const [path] = pathsOutOfScope(author, effect)
  if (path === undefined) return null
  return refusal('AUTHOR_NOT_ALLOWED', `${path} is outside the scope of ${person}.`, {
    path,
    person,
  })
}

/** A path that no rule opens for proposals has no quorum, so no standing approval can cover it. */
export function checkOpened(
  rules: readonly EffectiveRule[],
  paths: readonly Path[],
): Refusal | null {
  const opening = rules.filter(({ rule }) => rule.propose !== undefined)
  const path = paths.find((each) => !opening.some(({ rule }) => ruleMatches(rule, each)))
  return path === undefined
    ? null
    : refusal('AUTHOR_NOT_ALLOWED', approvalText.noRule({ path }), { path })
}

/** Only agents have a scope. */
export function pathsOutOfScope(
  { kind, scope = noGlobs }: Person,
  effect: Effect,
): readonly Path[] {
  return kind === 'agent' ? effect.pathsOutside(parsedGlobs(scope)) : []
}

function whyNotAdmitted(
  { rule }: EffectiveRule,
  isInScope: boolean,
  { author, sponsor, isProven = false, governed }: AuthorInput,
): string | null {
  const groups = rule.propose?.groups ?? []
  const holdsOne = (person: Id): boolean => groups.some((name) => isMember(governed, name, person))
  const outsider = (person: Id) => ({ person, list: groups.join(', ') })
  switch (author.kind) {
    case 'human':
      return holdsOne(author.id) ? null : approvalText.notInGroups(outsider(author.id))
    case 'service':
      if (!isProven) return approvalText.serviceProposes
      return holdsOne(author.id) ? null : approvalText.notInGroups(outsider(author.id))
    case 'agent': {
      if (rule.propose?.agents !== 'sponsored') return approvalText.noAgents
      if (!isInScope) return approvalText.outOfScope({ person: author.id })
      if (sponsor === undefined) return approvalText.sponsorMissing
      if (!isActiveHuman(governed.person(sponsor)))
        return approvalText.sponsorInactive({ person: sponsor })
      return holdsOne(sponsor) ? null : approvalText.sponsorNotInGroups(outsider(sponsor))
    }
  }
}

const noGlobs: readonly Glob[] = []

function notAllowed({ policy, rule }: EffectiveRule, path: Path, why: string, person: Id): Refusal {
  const message = approvalText.authorNotAllowed({ rule: `${policy}/${rule.id}`, person, path, why })
  return refusal('AUTHOR_NOT_ALLOWED', message, { path, policy, rule: rule.id, person })
}

/**
 * Returns the author, the sponsor named in the body, and the agent's registered sponsor. Callers add those of earlier
 * revisions. None of them may approve, even as an admin.
 */
export function authorAndSponsors(author: Person, sponsor: Id | undefined): ReadonlySet<Id> {
  const people = new Set<Id>([author.id])
  if (sponsor !== undefined) people.add(sponsor)
  if (author.sponsor !== undefined) people.add(author.sponsor)
  return people
}
