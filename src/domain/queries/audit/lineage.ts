/**
 * Selects the approved changes that a verifier needs to get from genesis to one activation (docs/reference/receipts.md#lineage).
 *
 * For each document it takes the oldest version that has been sufficient ever since: for example the change that added
 * the approvers to a group, and none of the group's later edits. Any later version that another step writes is
 * sufficient too, so the needs of each step can be collected independently.
 */
import {
  Effect,
  matchPolicy,
  rulesThatBind,
  boundBy,
  ratifyingRules,
  ruleMatches,
  requiredGroups,
  standingWrittenBy,
  type EffectiveRule,
  type Hex32,
  type Id,
  type Path,
  type Person,
  type ProposeBody,
  type Rule,
} from '../../../core/approval/index.js'
import {
  isGoverning,
  ruleNameOf,
  type Lineage,
  type LineageStep,
} from '../../../core/audit/receipt/index.js'
import { caches } from '../../../base/caches.js'
import { groupedBy } from '../../../base/grouped-by.js'
import { invariant } from '../../../base/invariant.js'
import { compareCodeUnits, decodeDetached, detachedDigest } from '../../../core/signing/index.js'
import { decodeStoredRevision } from '../../../core/state-machine/apply-context.js'
import type { Activation, CountedApproval } from '../../../core/state-machine/events.js'
import {
  activationRowId,
  revisionRowId,
  writeRowId,
  type ChangeRow,
  type RevisionRow,
} from '../../../core/state-machine/state/records.js'
import { valueIn } from '../../../core/state-machine/state/config-tree.js'
import type { State } from '../../../core/state-machine/state/state.js'
import { GovernanceHistory, hasEnded, type HistoryPosition } from './governance-history.js'
import { riskOf, signedBy } from './signed-messages.js'
import { aside } from '../../../base/pacing.js'
import { mapInSteps } from '../../../base/steps.js'
import { CountersignError } from '../../../base/errors.js'
import { signerBefore } from '../../../core/state-machine/readers/rewrites.js'

interface Link {
  readonly steps: readonly LineageStep[]
  /** The steps that a verifier must apply before these. */
  readonly needs: readonly HistoryPosition[]
}

/** A value with the activation that approved it, and its digest if it is detached. */
interface OpenedWrite {
  readonly position: HistoryPosition
  readonly digest: Hex32 | null
}

interface RestoredWrite extends OpenedWrite {
  /** The path, if it was deleted because the change at `position` had created it and was rolled back beneath a choice. */
  readonly undone?: Path
}

/** The size of the cache that receipts share. One lineage has a few dozen links at most. */
const linksKeptMax = 1024

const genesisRevision = 1

const finderFor = caches.memoize((state: State) => new LineageFinder(state))

/** Returns the lineage of an activated change, or null if genesis is enough. */
export function lineageOf(state: State, change: ChangeRow): Lineage | null {
  return finderFor(state).find(change)
}

class LineageFinder {
  readonly #state: State
  readonly #history: GovernanceHistory
  readonly #links = new Map<HistoryPosition, Link>()

  constructor(state: State) {
    this.#state = state
    this.#history = new GovernanceHistory(state)
  }

  find(change: ChangeRow): Lineage | null {
    const own = change.activation ?? ''
    const restored = this.#restored(change)
    const { ratified } = change.review ?? {}
    const needs = new Set([
      ...this.#changeNeeds(own),
      ...restored.map(({ position }) => position),
      ...(ratified
        ? this.#quorumNeeds(change, ratified.by, activationRowId(ratified.index, 0))
        : []),
    ])
    const flagSteps = [own, ...restored.map(({ position }) => position)].flatMap((position) =>
      this.#flagStepAt(position),
    )
    const opened = groupedBy(flagSteps, ({ position }) => position)
    for (const position of opened.keys()) needs.add(position)
    const steps: (readonly [HistoryPosition, LineageStep])[] = []
    // Iterating a Set also visits the items added during the loop.
    for (const position of needs) {
      if (position === '' || position === own) continue
      const link = this.#linkAt(position)
      const parts = this.#partsAt(position, opened.get(position) ?? [])
      for (const step of link.steps)
        steps.push([position, { ...step, ...(parts.length > 0 && { parts }) }])
      for (const need of link.needs) needs.add(need)
    }
    for (const [position, writes] of groupedBy(restored, (one) => one.position)) {
      const paths = writes.flatMap(({ undone }) => undone ?? [])
      if (paths.length > 0)
        steps.push([position, { rollback: this.#activationAt(position).changeId, paths }])
    }
    steps.sort(([a], [b]) => compareCodeUnits(a, b))
    const salts = restored.flatMap(({ position, digest }) => this.#saltOf(position, digest))
    if (steps.length === 0 && salts.length === 0 && ratified === undefined) return null
    return {
      before: steps.flatMap(([position, step]) => (position < own ? [step] : [])),
      after: steps.flatMap(([position, step]) => (position > own ? [step] : [])),
      ratifications: signedBy(this.#state, change.changeId, ratified?.by ?? []),
      ...(ratified && this.#reached(change, ratified.by)),
      salts: Object.fromEntries(salts),
    }
  }

  /** Returns the writes whose values a verifier compares, if this activation is a step of a flag: its own, and its base. */
  #flagStepAt(position: HistoryPosition): readonly OpenedWrite[] {
    const { activations, changes, writes } = this.#state
    const { changeId = '', index = 0, standing } = activations.get(position) ?? {}
    const { stepBase, paths: [path = ''] = [] } =
      (standing === undefined ? undefined : changes.get(changeId)) ?? {}
    if (stepBase === undefined) return []
    return [index, stepBase].flatMap((revision) => {
      const write = writes.get(writeRowId(path, revision))
      if (write === undefined || write.content.kind === 'deleted') return []
      const digest = write.content.kind === 'detached' ? write.content.digest : null
      return { position: changes.get(write.changeId)?.activation ?? '', digest }
    })
  }

  #partsAt(position: HistoryPosition, opened: readonly OpenedWrite[]): readonly Uint8Array[] {
    const digests = new Set(opened.flatMap(({ digest }) => digest ?? []))
    if (digests.size === 0) return []
    const { detached } = this.#revisionOf(this.#activationAt(position))
    return detached.filter((part) => digests.has(detachedDigest(part)))
  }

  #linkAt(position: HistoryPosition): Link {
    let link = this.#links.get(position)
    if (link === undefined) {
      const activation = this.#activationAt(position)
      link =
        activation.mode === 'rollback'
          ? this.#rollbackLink(activation)
          : { steps: [this.#changeStep(activation)], needs: this.#changeNeeds(position) }
      if (this.#links.size >= linksKeptMax) this.#links.clear()
      this.#links.set(position, link)
    }
    return link
  }

  #changeStep(activation: Activation): LineageStep {
    return {
      revision: this.#revisionOf(activation).envelope,
      approvals: signedBy(this.#state, activation.changeId, activation.counted),
      risk: riskOf(this.#state, activation),
      ...this.#reached(activation, activation.counted),
    }
  }

  /** Names the rules that these people signed under, and that a verifier cannot find by the change's paths. */
  #reached(
    { changeId }: Pick<Activation, 'changeId'>,
    [first]: readonly CountedApproval[],
  ): Pick<Lineage, 'reached'> {
    const { changes, decisionIndex, rules } = this.#state
    const row = decisionIndex.of(changeId).find((one) => one.messageDigest === first?.messageDigest)
    const change = changes.get(changeId)
    // Nobody signs the rules of a choice.
    const bound = change?.standing === undefined ? row : this.#state.activationOf(change)
    // Older feature levels did not store all rules, but there every rule matched a path.
    const text = (bound && rules.get(bound.rulesDigest)?.text) ?? '[]'
    const paths = change?.paths ?? []
    const reached = (JSON.parse(text) as readonly EffectiveRule[])
      .filter(({ rule }) => !paths.some((path) => ruleMatches(rule, path)))
      .map(ruleNameOf)
    return reached.length === 0 ? {} : { reached }
  }

  /**
   * A verifier rolls back to the version that it had before the change, so it needs exactly that version. Where a
   * temporary change beneath was over, the step undoes that one.
   */
  #rollbackLink({ changeId, index, written }: Activation): Link {
    const { changes, writes } = this.#state
    const governing = written.map(({ path }) => path).filter(isGoverning)
    const undone = groupedBy(governing, (path) => {
      const { skips = index } = writes.get(writeRowId(path, index)) ?? {}
      return writes.get(writeRowId(path, skips))?.changeId ?? changeId
    })
    const steps = [...undone].map(([rollback, paths]) => ({ rollback, paths }))
    const needs = steps.flatMap(({ rollback, paths }) => {
      const position = changes.get(rollback)?.activation ?? ''
      return [position, ...paths.map((path) => this.#history.latest(path, position))]
    })
    return { steps, needs }
  }

  #changeNeeds(position: HistoryPosition): readonly HistoryPosition[] {
    const activation = this.#activationAt(position)
    const body = decodeStoredRevision(this.#revisionOf(activation))
    const governing = body.base.filter(({ path }) => isGoverning(path))
    const target = this.#state.activationOf(
      body.target && this.#state.changes.get(body.target.changeId),
    )
    return [
      ...this.#quorumNeeds(activation, activation.counted, position, body),
      ...this.#standingNeeds(activation, position, body),
      // A path that is created again needs the step that deleted it.
      ...governing.flatMap(({ path, modRevision }) =>
        modRevision === 0 ? [this.#history.latest(path, position)] : [],
      ),
      ...(target ? governing.map(({ path }) => signerBefore(this.#state, path, target.index)) : []),
    ]
  }

  /** Returns the standing approval of a use, and the steps by which it names the author and still has its quorum. */
  #standingNeeds(
    use: Activation,
    at: HistoryPosition,
    body: ProposeBody,
  ): readonly HistoryPosition[] {
    if (use.standing === undefined) return []
    const position = this.#state.changes.get(use.standing)?.activation ?? ''
    const approval = this.#activationAt(position)
    const { ops } = decodeStoredRevision(this.#revisionOf(approval))
    const { groups = [] } = standingWrittenBy(ops) ?? {}
    const sponsor = this.#sponsorAt(body.person, at)
    return [
      position,
      ...this.#quorumNeeds(use, [...use.counted, ...approval.counted], at, body),
      ...groups.map((group) => this.#joined(group, [body.person], at)),
      ...(sponsor === undefined ? [] : [this.#history.latest(`/sys/people/${sponsor}`, at)]),
    ]
  }

  #sponsorAt(person: Id, at: HistoryPosition): Id | undefined {
    const { activations, writes } = this.#state
    const path = `/sys/people/${person}`
    const { index = genesisRevision } = activations.get(this.#history.latest(path, at)) ?? {}
    const value: unknown = valueIn(writes.get(writeRowId(path, index))?.content)
    return (value as Person | undefined)?.sponsor
  }

  /** Returns the steps that introduced the author, the approvers, their keys, the rules and the rules' groups. */
  #quorumNeeds(
    change: Pick<Activation, 'changeId' | 'revision'>,
    counted: readonly CountedApproval[],
    at: HistoryPosition,
    body: ProposeBody = decodeStoredRevision(this.#revisionOf(change)),
  ): readonly HistoryPosition[] {
    const authors = body.sponsor === undefined ? [body.person] : [body.person, body.sponsor]
    const approvers = counted.map(({ person }) => person)
    const keys = [body.keyId, ...counted.map(({ keyId }) => keyId)]
    const { rules, needs } = this.#rulesAt(body, at, this.#reached(change, counted))
    const ratifying = ratifyingRules(rules, this.#state.governance.featureLevel)
    const approving = requiredGroups([...rules, ...ratifying], 'high')
    const proposing = new Set(rules.flatMap(({ rule }) => rule.propose?.groups ?? []))
    return [
      ...needs,
      ...keys.map((keyId) => this.#history.latest(`/sys/keys/${keyId}`, at)),
      ...[...authors, ...approvers].map((person) =>
        this.#history.latest(`/sys/people/${person}`, at),
      ),
      ...approving.map((group) => this.#joined(group, approvers, at)),
      ...[...proposing].map((group) => this.#joined(group, authors, at)),
    ]
  }

  /** Policies that no longer match are included too, because an older version of one might match. */
  #rulesAt(
    { kind, ops, origin }: ProposeBody,
    at: HistoryPosition,
    { reached = [] }: Pick<Lineage, 'reached'>,
  ): { readonly rules: readonly EffectiveRule[]; readonly needs: readonly HistoryPosition[] } {
    const paths = ops.map(({ path }) => path)
    const scope = { kind, paths, effect: new Effect(paths) }
    const matched = new Map<Id, readonly EffectiveRule[]>()
    const needs = this.#history.policyNames().map((name) => {
      const spans = this.#history.rules(name, at)
      const document = { format: 1, rules: spans.flatMap(({ rule }) => rule ?? []) } as const
      const everMatched = new Set(matchPolicy({ name, document }, scope).map(({ rule }) => rule))
      const binds = (rule: Rule): boolean =>
        everMatched.has(rule) || reached.includes(ruleNameOf({ policy: name, rule }))
      const matching = spans.filter(({ rule }) => rule !== null && binds(rule))
      const inForce = matching.flatMap((span) => (hasEnded(span, at) ? [] : (span.rule ?? [])))
      matched.set(
        name,
        inForce.map((rule) => ({ policy: name, rule })),
      )
      return lastOf(matching.map((span) => (hasEnded(span, at) ? span.to : span.from)))
    })
    return { rules: rulesThatBind(kind, matched).map((rule) => boundBy(rule, origin)), needs }
  }

  /** Returns the position since which the group has contained those of `people` who are members at `at`. */
  #joined(group: Id, people: readonly Id[], at: HistoryPosition): HistoryPosition {
    return lastOf(people.map((person) => this.#history.joined(group, person, at)))
  }

  /** Returns, for each value that the change's rollback wrote, the change in which that value was approved. */
  #restored({
    changeId,
    activation = '',
    takenBack: rollbackId = '',
  }: ChangeRow): readonly RestoredWrite[] {
    const back = this.#state.activations.get(rollbackId)
    if (back?.mode !== 'rollback' || back.changeId !== changeId) return []
    const { written } = this.#activationAt(activation)
    const created = new Set(
      written.flatMap((one) => (one.previousModRevision === 0 ? one.path : [])),
    )
    const finding = mapInSteps(back.written, ({ path, modRevision }): readonly RestoredWrite[] => {
      if (this.#state.recordReader.isClosed)
        throw new CountersignError('BUSY', 'This node has just installed a snapshot.')
      const { content, skips = modRevision } =
        this.#state.writes.get(writeRowId(path, modRevision)) ?? {}
      if (content === undefined) return []
      // The change itself has signed that the setting did not exist. An earlier deletion may have other readers.
      if (content.kind === 'deleted' && created.has(path) && !isGoverning(path)) return []
      // That the path did not exist before a skipped rollout was signed with that rollout.
      const position = signerBefore(
        this.#state,
        path,
        (content.kind === 'deleted' ? skips : modRevision) + 1,
      )
      if (content.kind === 'deleted' && skips !== modRevision && this.#needsRollbackStep(position))
        return [{ position, digest: null, undone: path }]
      return [{ position, digest: content.kind === 'detached' ? content.digest : null }]
    })
    // The past does not change between the steps.
    return aside(`signers of ${changeId}`, finding).flat()
  }

  /** Reports whether a verifier lets this change be skipped only after its rollback. Others may end by themselves. */
  #needsRollbackStep(position: HistoryPosition): boolean {
    const { changeId, grant, stages } = this.#activationAt(position)
    const { end, review } = this.#state.changes.get(changeId) ?? {}
    return grant?.plan === 'inverse' && (stages ?? end ?? review) === undefined
  }

  #saltOf(position: HistoryPosition, digest: Hex32 | null): readonly (readonly [Hex32, string])[] {
    if (position === '' || digest === null) return []
    const { detached } = this.#revisionOf(this.#activationAt(position))
    const part = detached.find((each) => detachedDigest(each) === digest)
    const decoded = part && decodeDetached(part)
    return decoded?.kind === 'ok' ? [[digest, decoded.salt]] : []
  }

  #activationAt(position: HistoryPosition): Activation {
    const activation = this.#state.activations.get(position)
    invariant(activation !== undefined, 'A write names an activation that is not kept.', {
      position,
    })
    return activation
  }

  #revisionOf({ changeId, revision }: Pick<Activation, 'changeId' | 'revision'>): RevisionRow {
    const row = this.#state.revisions.get(revisionRowId(changeId, revision))
    invariant(row !== undefined, 'An activation names a revision that is not kept.', { changeId })
    return row
  }
}

function lastOf(positions: readonly HistoryPosition[]): HistoryPosition {
  return positions.reduce((last, position) => (position > last ? position : last), '')
}
