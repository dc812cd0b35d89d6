import { decodeBody } from '../approval/bodies/decode-body.js'
import { featureLevelMax, predates } from '../approval/bodies/features.js'
import { isOpen } from '../approval/change-state.js'
import type { EffectiveRule, Genesis } from '../approval/documents/types.js'
import { durationMs } from '../approval/forms/duration.js'
import { atPath } from '../approval/forms/path-list.js'
import { limits } from '../approval/limits.js'
import { isRestrictedBy, restrictionsAgainst } from '../approval/read-rights.js'
import { isLayoutPath } from '../approval/layout-path.js'
import { Effect, findMembers, findMembersAt, type Inside } from '../approval/rules/effect.js'
import {
  boundBy,
  matchPolicies,
  matchPolicy,
  rulesDigest,
  rulesThatBind,
  type ChangeScope,
  type MatchedPolicies,
} from '../approval/rules/effective.js'
import { requiredGroups } from '../approval/rules/quorum.js'
import { combineTerms, type Terms } from '../approval/rules/terms.js'
import type {
  Hex16,
  Hex32,
  Id,
  Ms,
  Path,
  ProposeBody,
  Revision,
  Tier,
  Op,
} from '../approval/types.js'
import { caches } from '../../base/caches.js'
import type { Refusal } from '../../base/errors.js'
import { invariant } from '../../base/invariant.js'
import { compareCodeUnits, type Json } from '../signing/json.js'
import type { Verify } from '../signing/verify.js'
import { checkValues, writesSchemas, checkNotDisguised } from './check-values.js'
import { decodePart } from './decode-part.js'
import type { MachineEvent } from './events.js'
import { findPassedRestrictions, writesAccess } from './readers/widenings.js'
import { isRollingOut } from './state/change-index.js'
import type { Parts } from './state/config-tree.js'
import { inOwnSlice } from './state/large-change.js'
import {
  revisionRowId,
  writeRowId,
  type ChangeRow,
  type RevisionRow,
  type WriteRow,
} from './state/records.js'
import type { State } from './state/state.js'
import { standingWrittenBy } from '../approval/documents/standing.js'
import { effectOfStanding } from '../approval/rules/standing.js'

export interface ApplyContext {
  readonly constants: ClusterConstants
  readonly state: State
  readonly reader: ChangeReader
  readonly verify: Verify
  readonly index: Revision
  readonly term: number
  /** True while a Tick (the entry that advances log time) is applied. New deadlines can then start at once. */
  readonly isTick: boolean
  /** The signer of the command. Undefined before admission and for unsigned commands. */
  signer?: { readonly person: Id; readonly messageDigest: Hex32; readonly parts: Parts }
  /** The previous log time, if this entry set the time back (set-log-time.ts). */
  wentBackFrom?: Ms
  /** Events in order. The caller publishes them only after the entry's writes are committed. */
  readonly events: MachineEvent[]
  /** The number of activations in this entry so far. */
  activated: number
}

/** The part of the context that checks need. Only effects need all of it. */
export type ReadContext = Pick<ApplyContext, 'constants' | 'state' | 'reader'>

/** Values that genesis fixes for ever, with durations in milliseconds. */
export interface ClusterConstants {
  readonly clusterId: Hex32
  readonly genesis: Genesis
  readonly coolOffMs: number
  readonly riskTimeoutMs: number
  readonly lifeMaxMs: number
}

/** How far ahead of log time a `notAfter` may be. */
export const notAfterAheadMs: Ms = limits.notAfterAheadMs

export function deriveConstants(genesis: Genesis, clusterId: Hex32): ClusterConstants {
  return {
    clusterId,
    genesis,
    coolOffMs: durationMs(genesis.coolOff),
    riskTimeoutMs: durationMs(genesis.riskTimeout),
    lifeMaxMs: durationMs(genesis.lifeMax),
  }
}

/** The rules that apply to a change, and their combined terms. */
interface CombinedRules {
  readonly rules: readonly EffectiveRule[]
  readonly digest: Hex32
  readonly terms: Terms
  /** The risk tier of the current report. It is `high` while a rule requires a report and none has arrived. */
  readonly tier: Tier
  /** The groups from which at least one approval is required. */
  readonly groups: readonly Id[]
}

export interface BindingRules extends CombinedRules {
  readonly effect: Effect
}

interface CachedRevision {
  readonly contentDigest: Hex32
  readonly body: ProposeBody
  binding?: CachedBinding
  values?: CachedSchemaCheck
}

interface CachedSchemaCheck {
  readonly schemasVersion: number
  readonly featureLevel: number
  readonly fault: Refusal | null
}

interface CachedBinding {
  /** Set for a change of documents that decide access, because its effect depends on the others. */
  readonly accessVersion: number | undefined
  readonly policiesVersion: number
  readonly reported: Tier | undefined
  readonly matched: MatchedPolicies
  readonly rules: BindingRules
}

/**
 * Caches what follows from a change's signed bytes and the current rules, so that a decision need not decode and match
 * again. It covers changes that are open or in a staged rollout, and is never stored.
 */
export class ChangeReader {
  private readonly state: State
  private readonly constants: ClusterConstants
  private readonly kept = caches.untilDeleted<Hex16, CachedRevision>()
  /** Large changes are too costly to read again for each question, even once they are active. */
  private readonly large = caches.recent<Hex32, CachedRevision>(8)
  private readonly knownTerms = caches.bounded<Hex32, { version: number; terms: Terms }>(
    knownTermsMax,
  )
  /** Most changes fall under the same few rules, so they share a result. The key is {@link bindingKey}. */
  private readonly shared = caches.bounded<string, CombinedRules>(sharedMax)
  private readonly versions = new Map<Path, number>()

  constructor(state: State, constants: ClusterConstants) {
    this.state = state
    this.constants = constants
    state.changes.listen((changeId, before, after) => {
      if (after === undefined || !isInProgress(after)) this.kept.delete(changeId)
      const written = [before, after].find((row) => row?.activation !== undefined)
      for (const [prefix, version] of this.versions) {
        if (written?.paths.some((path) => path.startsWith(prefix))) {
          this.versions.set(prefix, version + 1)
        }
      }
    })
  }

  /**
   * Returns a number that grows whenever a change that wrote under the prefix is activated or updated, and when a
   * dropped transaction takes that back. It differs between nodes, so it serves only to invalidate caches.
   */
  versionUnder(prefix: Path): number {
    const version = this.versions.get(prefix) ?? 0
    this.versions.set(prefix, version)
    return version
  }

  /** Returns the current revision. */
  body(change: ChangeRow): ProposeBody {
    return this.keep(change).body
  }

  /** Caches the body of a revision that was just written, so that it is not decoded twice. */
  remember({ changeId, contentDigest }: ChangeRow, body: ProposeBody): void {
    this.kept.set(changeId, { contentDigest, body })
  }

  binding(change: ChangeRow): BindingRules {
    const kept = this.keep(change)
    const { policiesVersion, accessVersion } = this.state.governance
    if ((kept.binding?.accessVersion ?? accessVersion) !== accessVersion) delete kept.binding
    const reported = change.risk?.tier
    const isSameTier = kept.binding?.reported === reported
    if (isSameTier && kept.binding?.policiesVersion === policiesVersion) return kept.binding.rules
    const effect =
      kept.binding?.rules.effect ?? this.findEffect(kept.body, () => this.parts(change), change)
    const matched = this.matchAgain(kept, effect)
    const rules =
      isSameTier && matched === kept.binding?.matched
        ? kept.binding.rules
        : { effect, ...this.bindMatched(kept.body, matched, reported) }
    const version = writesAccess(kept.body.ops) ? accessVersion : undefined
    kept.binding = { policiesVersion, accessVersion: version, reported, matched, rules }
    return rules
  }

  /** Returns the terms of {@link binding}, cached separately for active changes, which are queried repeatedly. */
  terms(change: ChangeRow): Terms {
    const { policiesVersion, accessVersion } = this.state.governance
    // Both only grow, so their sum changes with either.
    const version = policiesVersion + accessVersion
    const known = this.knownTerms.get(change.contentDigest)
    if (known?.version === version) return known.terms
    const { terms } = this.binding(change)
    this.knownTerms.set(change.contentDigest, { version, terms })
    return terms
  }

  /**
   * Returns why the change's values fail the current schemas, or null. The result is cached because validation can be
   * slow and a failing change is checked at every Tick.
   */
  valueFault(change: ChangeRow): Refusal | null {
    const { state } = this
    const kept = this.keep(change)
    const { schemasVersion, featureLevel } = state.governance
    const { values } = kept
    if (values?.schemasVersion === schemasVersion && values.featureLevel === featureLevel)
      return values.fault
    const { ops } = kept.body
    const parts = (): Parts => this.parts(change)
    const fault = checkValues({ state }, ops, parts) ?? checkNotDisguised(state, kept.body, parts)
    if (!writesSchemas(ops)) kept.values = { schemasVersion, featureLevel, fault }
    return fault
  }

  bindRules(body: ProposeBody, parts: Parts): BindingRules {
    return inOwnSlice(this.state, 'rules', body.ops, () => {
      const effect = this.findEffect(body, () => parts)
      const matched = matchPolicies(this.state.governance, scopeOf(body, effect))
      return { effect, ...this.bindMatched(body, matched) }
    })
  }

  /** The old values are those of the signed base, so the effect is the same before and after the activation. */
  private findEffect(body: ProposeBody, partsOf: () => Parts, change?: ChangeRow): Effect {
    const { ops, base, rollback, person } = body
    const isBlind = change === undefined ? isBlindWrite(this.state, body) : change.isBlind === true
    const { governance, writes } = this.state
    // The effect is cached, so it must not hold on to the large values themselves.
    const inParts: Partial<Record<'layout' | 'value', ReadonlyMap<Hex32, readonly Inside[]>>> = {}
    const membersAfter = (op: Op): readonly Inside[] => {
      if (!('detached' in op)) return findMembersAt(op.path, op)
      const byDigest = (inParts[isLayoutPath(op.path) ? 'layout' : 'value'] ??= new Map(
        [...partsOf()].map(([digest, value]) => [digest, findMembersAt(op.path, { value })]),
      ))
      return byDigest.get(op.detached.digest) ?? ['unknown']
    }
    const membersAt = (path: Path): readonly Inside[] => {
      const { modRevision = 0 } = atPath(base, path) ?? {}
      const before = modRevision === 0 ? undefined : writes.get(writeRowId(path, modRevision))
      const own = [ops, rollback?.ops ?? []].flatMap((list) => atPath(list, path) ?? [])
      const isHidden = isBlind && hidesMembersFrom(this.state, person, before)
      const old = isHidden ? (['any'] as const) : findMembersAt(path, before?.content)
      return [...old, ...own.flatMap(membersAfter)]
    }
    const approval = standingWrittenBy(ops)
    return new Effect(
      ops.map(({ path }) => path),
      governance,
      membersAt,
      change?.activation === undefined ? findPassedRestrictions(this.state, ops) : passedBy(change),
      approval && effectOfStanding(approval, governance),
    )
  }

  /** Returns the same object if no policy written since the last match affects the change. */
  private matchAgain({ body, binding }: CachedRevision, effect: Effect): MatchedPolicies {
    const { governance } = this.state
    const scope = scopeOf(body, effect)
    const written = binding && governance.policiesWrittenSince(binding.policiesVersion)
    if (binding === undefined || written === undefined || effect.dependsOnAllPolicies) {
      return matchPolicies(governance, scope)
    }
    let matched: Map<Id, readonly EffectiveRule[]> | undefined
    for (const name of written) {
      const document = governance.policy(name)
      const rules = document === undefined ? [] : matchPolicy({ name, document }, scope)
      if (rules.length === 0 && !binding.matched.has(name)) continue
      matched ??= new Map(binding.matched)
      if (rules.length === 0) matched.delete(name)
      else matched.set(name, rules)
    }
    return matched ?? binding.matched
  }

  private bindMatched(body: ProposeBody, matched: MatchedPolicies, reported?: Tier): CombinedRules {
    const paths = body.ops.map(({ path }) => path)
    const rules = rulesThatBind(body.kind, matched, paths)
    const hasOwnTerms = (body.origin ?? body.open ?? body.use ?? body.stages) !== undefined
    if (hasOwnTerms) return this.computeBinding(body, rules, reported)
    const { policiesVersion } = this.state.governance
    const name = bindingKey(policiesVersion, body, rules, reported)
    return this.shared.of(name, () => this.computeBinding(body, rules, reported))
  }

  private computeBinding(
    body: ProposeBody,
    binding: readonly EffectiveRule[],
    reported?: Tier,
  ): CombinedRules {
    const rules = binding.map((one) => boundBy(one, body.origin))
    const terms = combineTerms(rules, this.constants.genesis.defaults, body)
    const tier = terms.asksRisk ? (reported ?? 'high') : 'low'
    return { rules, digest: rulesDigest(rules), terms, tier, groups: requiredGroups(rules, tier) }
  }

  revision(changeId: Hex16, revision: number): RevisionRow {
    const row = this.state.revisions.get(revisionRowId(changeId, revision))
    invariant(row !== undefined, 'A change names a revision that is not kept.', {
      changeId,
      revision,
    })
    return row
  }

  parts(change: ChangeRow): Parts {
    return decodeParts(this.revision(change.changeId, change.revision).detached)
  }

  private keep(change: ChangeRow): CachedRevision {
    const known = this.kept.get(change.changeId)
    if (known?.contentDigest === change.contentDigest) return known
    const { changeId, revision, contentDigest, paths } = change
    const read = (): CachedRevision => ({
      contentDigest,
      body: decodeStoredRevision(this.revision(changeId, revision)),
    })
    const kept = paths.length > limits.opsMax ? this.large.of(contentDigest, read) : read()
    if (isInProgress(change)) this.kept.set(change.changeId, kept)
    return kept
  }
}

/** The documents that an active change has replaced are gone, so its row keeps the answer. */
const passedBy = ({ paths, passed }: ChangeRow): (readonly [Path, readonly Path[]])[] =>
  passed === undefined ? [] : paths.map((path) => [path, passed])

/** Reports whether the author writes a path that they may not read. */
export function isBlindWrite({ governance }: State, { person, ops }: ProposeBody): boolean {
  if (predates(governance, 'rightToRead')) return false
  if (governance.readers.size === 0) return false
  const restrictions = restrictionsAgainst(governance, person)
  return ops.some(({ path }) => isRestrictedBy(restrictions, path))
}

/** The rules of a change would tell its author the names in a hidden mapping. So one by somebody else can have any. */
function hidesMembersFrom(state: State, person: Id, write: WriteRow | undefined): boolean {
  const members = findMembers(write?.content)
  if (write === undefined || typeof members === 'string' || members.size === 0) return false
  const writer = state.changes.get(write.changeId)
  const isOwn = writer?.author === person && state.activationOf(writer)?.index === write.modRevision
  return !isOwn
}

const sharedMax = 64
const knownTermsMax = 4096

/** The cache key of the binding rules for a change without terms of its own. Ids contain no space or slash. */
function bindingKey(
  policiesVersion: number,
  { kind }: ProposeBody,
  rules: readonly EffectiveRule[],
  reported?: Tier,
): string {
  let name = `${policiesVersion} ${kind} ${reported ?? 'none'}`
  for (const { policy, rule } of rules) name += ` ${policy}/${rule.id}`
  return name
}

/** Reports whether the change is still checked repeatedly, for activation or for its next stage. */
function isInProgress(change: ChangeRow): boolean {
  return isOpen(change) || isRollingOut(change)
}

export function atTopTier(binding: BindingRules): BindingRules {
  const { rules, terms, tier } = binding
  if (!terms.asksRisk || tier === 'high') return binding
  return { ...binding, tier: 'high', groups: requiredGroups(rules, 'high') }
}

function scopeOf({ kind, ops }: ProposeBody, effect: Effect): ChangeScope {
  return { kind, paths: ops.map(({ path }) => path), effect }
}

/** Decodes detached parts by digest, and skips those that cannot be decoded. */
export function decodeParts(detached: readonly Uint8Array[]): Parts {
  const parts = new Map<Hex32, Json>()
  for (const bytes of detached) {
    const { digest, decoded } = decodePart(bytes)
    if (decoded.kind === 'ok') parts.set(digest, decoded.value)
  }
  return parts
}

/** Decodes a revision that was accepted earlier. */
export function decodeStoredRevision(row: RevisionRow): ProposeBody {
  // The level at acceptance is not stored. The newest level decodes whatever an older one accepted.
  const decoded = decodeBody(row.envelope, featureLevelMax)
  invariant(
    decoded.kind === 'ok' && decoded.signed.word === 'propose',
    'A kept revision cannot be decoded.',
  )
  return decoded.signed.body
}

/** Returns all proposers of a change with their sponsors, both named and registered, sorted by code units. */
export function extendAuthorSet(
  state: State,
  earlier: readonly Id[],
  author: Id,
  sponsor: Id | undefined,
): readonly Id[] {
  const people = new Set(earlier)
  people.add(author)
  if (sponsor !== undefined) people.add(sponsor)
  const registered = state.governance.person(author)?.sponsor
  if (registered !== undefined) people.add(registered)
  return [...people].sort(compareCodeUnits)
}
