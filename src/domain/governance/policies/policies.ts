/**
 * Describes the policies of one change together, because a rule may be renamed, split, or moved to another policy. All
 * matching rules apply, so what counts is what each path loses or gains. Policies that the change does not write are
 * left out: a signer has no proof of them.
 */
import { groupedBy } from '../../../base/grouped-by.js'
import { asJson, canonicalText } from '../../../core/signing/index.js'
import type { EffectiveRule, PolicyDocument, Rule } from '../../../core/approval/documents/types.js'
import { ruleKindOf } from '../../../core/approval/rules/effective.js'
import type { Glob, Id } from '../../../core/approval/types.js'
import {
  clause,
  compareField,
  compareFields,
  counted,
  fieldsIn,
  inSubject,
  isSame,
  isWeaker,
  listed,
  prefixed,
  sentencesAbout,
  unmarked,
  type Clause,
  type DescriptionContext,
  type Sentence,
  type Sides,
  type Wording,
} from '../../wording/index.js'
import type { Globs } from '../globs.js'
import { ruleWording } from './rule.js'

export interface PolicyEdit extends Sides<PolicyDocument> {
  readonly name: Id
}

/** Returns the sentences by policy name. */
export function describePolicies(
  edits: readonly PolicyEdit[],
  context: DescriptionContext,
  globs: Globs,
): ReadonlyMap<Id, readonly Sentence[]> {
  const rulesOf = (side: keyof Sides<unknown>): readonly EffectiveRule[] =>
    edits.flatMap((edit) => (edit[side]?.rules ?? []).map((rule) => ({ policy: edit.name, rule })))
  const olds = rulesOf('before')
  const news = rulesOf('after')
  const successors = pairRules(olds, news)
  const predecessors = new Map([...successors].map(([old, now]) => [now, old]))
  const rules = new RuleComparison(olds, news, context, globs)
  const sentences = new Map(edits.map((edit) => [edit.name, [...policySentences(edit)]]))
  const add = ({ policy, rule }: EffectiveRule, clauses: readonly Clause[]): void => {
    const subject = `${subjects[ruleKindOf(rule)]} ${rule.id}`
    for (const sentence of sentencesAbout(subject, clauses)) sentences.get(policy)?.push(sentence)
  }
  for (const old of olds) {
    const now = successors.get(old)
    if (now === undefined) add(old, rules.removed(old.rule))
    else if (now.policy !== old.policy) add(old, [clause(`moves to the policy ${now.policy}`)])
  }
  for (const now of news) {
    const old = predecessors.get(now)
    if (old === undefined) add(now, rules.added(now.rule))
    else add(now, [...originClauses(old, now), ...rules.changed(old.rule, now.rule)])
  }
  return sentences
}

const subjects = { ordinary: 'Rule', rollback: 'Rollback rule', emergency: 'Emergency rule' }

function policySentences({ name, before, after }: PolicyEdit): readonly Sentence[] {
  const subject = `Policy ${name}`
  if (after === undefined) return sentencesAbout(subject, [clause('is deleted')])
  if (before === undefined) {
    return sentencesAbout(subject, [clause(`is new, with ${counted(after.rules.length, 'rule')}`)])
  }
  const order = ({ rules }: PolicyDocument, other: PolicyDocument): readonly Id[] =>
    rules.map(({ id }) => id).filter((id) => other.rules.some((rule) => rule.id === id))
  const isReordered = !isSame(order(before, after), order(after, before))
  return sentencesAbout(subject, [
    ...compareFields({ format: inSubject }, { ...before, rules: [] }, { ...after, rules: [] }),
    ...(isReordered ? [clause('its rules are in another order, which has no effect')] : []),
  ])
}

function originClauses(old: EffectiveRule, now: EffectiveRule): readonly Clause[] {
  return [
    ...(old.policy === now.policy ? [] : [clause(`comes from the policy ${old.policy}`)]),
    ...(old.rule.id === now.rule.id ? [] : [clause(`is renamed from ${old.rule.id}`)]),
  ]
}

const contentOf = (rule: Rule): string => canonicalText(asJson({ ...rule, id: '' }))

/** The ways to recognise a rule, the surest first. */
const identities: readonly ((one: EffectiveRule) => string)[] = [
  ({ policy, rule }) => `${policy} ${rule.id} ${contentOf(rule)}`,
  ({ rule }) => contentOf(rule),
  ({ policy, rule }) => `${policy} ${rule.id}`,
  ({ rule }) => rule.id,
  ({ rule }) => rule.paths.join(' '),
]

/** Maps old rules to what they become. A rule that changes its kind applies to other changes, so it is a new one. */
function pairRules(
  olds: readonly EffectiveRule[],
  news: readonly EffectiveRule[],
): ReadonlyMap<EffectiveRule, EffectiveRule> {
  const pairs = new Map<EffectiveRule, EffectiveRule>()
  for (const identity of identities) {
    const keyOf = (one: EffectiveRule): string => `${ruleKindOf(one.rule)} ${identity(one)}`
    const taken = new Set(pairs.values())
    const free = groupedBy(
      news.filter((now) => !taken.has(now)),
      keyOf,
    )
    for (const old of olds.filter((one) => !pairs.has(one))) {
      const now = free.get(keyOf(old))?.find((one) => !taken.has(one))
      if (now === undefined) continue
      pairs.set(old, now)
      taken.add(now)
    }
  }
  return pairs
}

type Name = keyof Rule

/** These fields restrict nothing, so a path that leaves a rule loses nothing by them. */
const notRestrictions: readonly string[] = ['id', 'note', 'kind', 'paths', 'origins']

/** The most rules that one rule is compared with. Leaving out the rest can only add weakenings. */
const neighboursMax = 8

class RuleComparison {
  readonly #olds: readonly Rule[]
  readonly #news: readonly Rule[]
  readonly #wording: Wording<Rule>
  readonly #globs: Globs
  /** With `distinct: global` the approvals of several rules add up, so none stands in for another. */
  readonly #addsUp: boolean

  constructor(
    olds: readonly EffectiveRule[],
    news: readonly EffectiveRule[],
    context: DescriptionContext,
    globs: Globs,
  ) {
    this.#olds = olds.map(({ rule }) => rule)
    this.#news = news.map(({ rule }) => rule)
    this.#wording = ruleWording(context, this.#news)
    this.#globs = globs
    this.#addsUp = this.#olds.some(({ distinct }) => distinct === 'global')
  }

  added(rule: Rule): readonly Clause[] {
    const wider = this.#covering(this.#news, rule, rule.paths).filter((other) => other !== rule)
    const ids = listed(wider.map(({ id }) => id))
    const text = ids === '' ? 'is new' : `is new, and applies in addition to ${ids}`
    return [clause(text), ...this.#gains(rule, rule.paths)]
  }

  removed(rule: Rule): readonly Clause[] {
    const losses = this.#losses(rule, rule.paths)
    const kept = losses.length === 0 && this.#covering(this.#news, rule, rule.paths).length > 0
    const from = `is removed from ${listed(rule.paths)}`
    return [clause(kept ? `${from}, where other rules require as much` : from), ...losses]
  }

  changed(before: Rule, after: Rule): readonly Clause[] {
    const sides = { before: { ...before, id: after.id }, after }
    const own = fieldsIn(this.#wording, sides).flatMap((name) => {
      const clauses = compareField(this.#wording, name, sides)
      const keeper = clauses.some(isWeaker) ? this.#takenOver(name, before, after) : undefined
      if (keeper === undefined) return clauses
      const kept = (said: Clause): Clause =>
        unmarked({ ...said, text: `${said.text}, but the rule ${keeper.id} keeps that` })
      return clauses.map((said) => (isWeaker(said) ? kept(said) : said))
    })
    const lost = this.#globs.outside(before.paths, after.paths)
    const gained = this.#globs.outside(after.paths, before.paths)
    const on = (paths: readonly Glob[], others: readonly Glob[]): string =>
      `on ${this.#globs.overlap(paths, others) ? 'the rest of ' : ''}${listed(paths)}, `
    return [
      ...own,
      ...(lost.length === 0 ? [] : prefixed(on(lost, after.paths), this.#losses(before, lost))),
      ...(gained.length === 0
        ? []
        : prefixed(on(gained, before.paths), this.#gains(after, gained).filter(isWeaker))),
    ]
  }

  /** Finds another rule that keeps what a rule drops. Who may propose or roll back depends on all rules at once. */
  #takenOver(name: Name, before: Rule, after: Rule): Rule | undefined {
    if (['origins', 'propose', 'rollback'].includes(name)) return undefined
    const others = this.#covering(this.#news, before, before.paths).filter((one) => one !== after)
    return others.find((other) => this.#keeps(name, before, other))
  }

  /** Words what paths lose when they leave a rule, compared with the rules that still cover them. */
  #losses(rule: Rule, paths: readonly Glob[]): readonly Clause[] {
    const kind = ruleKindOf(rule)
    if (kind !== 'ordinary' && this.#overlapping(this.#news, kind, paths).length === 0) {
      const what = kind === 'emergency' ? 'emergencies' : 'proposed rollbacks'
      return [clause(`no longer provides for ${what}`, 'safeguard')]
    }
    const heirs = paths.map((glob) => this.#covering(this.#news, rule, [glob]))
    return fieldsIn(this.#wording, { before: rule, after: undefined }).flatMap((name) => {
      if (notRestrictions.includes(name)) return []
      const bare = heirs.filter((some) => !some.some((heir) => this.#keeps(name, rule, heir)))
      if (bare.length === 0) return []
      const heir = bare[0]?.find(
        (one) => one[name] !== undefined && bare.every((some) => some.includes(one)),
      )
      const fewer = heir === undefined ? [] : this.#weaker(name, rule, heir)
      if (heir === undefined || fewer.length === 0) return this.#weaker(name, rule, undefined)
      return prefixed(`under the rule ${heir.id}, `, fewer)
    })
  }

  /** Words a rule that paths come under. What an old rule already granted there is not a weakening. */
  #gains(rule: Rule, paths: readonly Glob[]): readonly Clause[] {
    const sides = { before: undefined, after: rule }
    const earlier = paths.map((glob) => this.#covering(this.#olds, rule, [glob]))
    const own = fieldsIn(this.#wording, sides).flatMap((name) => {
      const clauses = compareField(this.#wording, name, sides)
      // A second `propose` only narrows. If the first one goes, its loss is reported.
      const had = (old: Rule): boolean =>
        old[name] !== undefined &&
        (name === 'propose' || this.#weaker(name, old, rule).length === 0)
      const isKnown = clauses.some(isWeaker) && earlier.every((some) => some.some(had))
      return isKnown ? clauses.map(unmarked) : clauses
    })
    const skipsRules = own.some(({ weakens }) => weakens === 'bypass')
    const ordinary = skipsRules ? this.#overlapping(this.#olds, 'ordinary', paths) : []
    // A rollback must meet one line of every rule, so a second list can shut out a group of the first.
    const granting =
      rule.rollback?.plan === 'inverse'
        ? this.#overlapping(this.#olds, ruleKindOf(rule), paths)
        : []
    const against = (old: Rule, name: Name): readonly Clause[] =>
      prefixed(`compared with the rule ${old.id}, `, this.#weaker(name, old, rule))
    return [
      ...own,
      ...ordinary.flatMap((old) => [...against(old, 'need'), ...against(old, 'veto')]),
      ...granting
        .flatMap((old) => against(old, 'rollback'))
        .filter(({ weakens }) => weakens === 'rollback'),
    ]
  }

  #keeps(name: Name, old: Rule, heir: Rule): boolean {
    if (heir[name] === undefined || this.#weaker(name, old, heir).length > 0) return false
    if (name !== 'need' && name !== 'risk') return true
    return !this.#addsUp && this.#weaker('origins', old, heir).length === 0
  }

  #weaker(name: Name, before: Rule, after: Rule | undefined): readonly Clause[] {
    return compareField(this.#wording, name, { before, after }).filter(isWeaker)
  }

  #covering(rules: readonly Rule[], like: Rule, paths: readonly Glob[]): readonly Rule[] {
    return rules
      .filter((rule) => ruleKindOf(rule) === ruleKindOf(like))
      .filter((rule) => paths.every((glob) => this.#globs.covers(rule.paths, glob)))
      .slice(0, neighboursMax)
  }

  #overlapping(
    rules: readonly Rule[],
    kind: Rule['kind'],
    paths: readonly Glob[],
  ): readonly Rule[] {
    return rules
      .filter((rule) => ruleKindOf(rule) === kind && this.#globs.overlap(rule.paths, paths))
      .slice(0, neighboursMax)
  }
}
