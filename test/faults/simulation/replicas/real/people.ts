/** Carries out each action in the real cluster, and notes what took effect. */
import type { Applied } from '../../../../../src/core/state-machine/index.js'
import { why } from '../../../../support/state-machine/emergencies.js'
import {
  json,
  minute,
  outcome,
  type ProposeFields,
} from '../../../../support/state-machine/harness.js'
import type { Past } from '../edits.js'
import type { Scenario } from '../scenario.js'
import { settingsAfter } from '../sim-log.js'
import type { Action, Write } from '../vocabulary.js'
import { Cluster, serviceDocuments } from './cluster.js'
import { Notes, type Noted, type Proposal } from './notes.js'
import { firstName, isLayout } from './readers.js'
import { canary } from './replicas.js'

const stages = [
  { labels: canary, bake: '5m' },
  { share: 100, bake: '5m' },
]

export class People implements Past {
  readonly cluster: Cluster
  readonly notes = new Notes()
  readonly standing = this.notes.changes
  proposals = 0
  awaitsUpgrade: boolean
  wasRefused = false
  readonly #featureLevel: number
  #draft: Proposal | undefined

  constructor({ foundedAt, featureLevel }: Pick<Scenario, 'foundedAt' | 'featureLevel'>) {
    this.cluster = new Cluster(foundedAt)
    this.awaitsUpgrade = foundedAt < featureLevel
    this.#featureLevel = featureLevel
  }

  get hasDraft(): boolean {
    return this.#draft !== undefined
  }

  undoable(isEnd: boolean): readonly Noted[] {
    return this.standing.filter(
      ({ changeId, write: { writes, lastsMs = 0 } }, at) =>
        this.cluster.harness.state(changeId) === 'ACTIVE' &&
        (!isEnd || lastsMs > 0) &&
        [...writes.keys()].every(
          (path) =>
            !path.endsWith(firstName) || settingsAfter(this.standing.slice(0, at)).has(path),
        ),
    )
  }

  /** Returns the state of the change or the code of the refusal, or undefined if there is nothing to do. */
  async act(action: Action): Promise<string | undefined> {
    const result = this.#isMoot(action)
      ? undefined
      : await this.cluster.publish(() => this.#apply(action))
    this.wasRefused = !['ACTIVE', 'OPEN', 'ROLLED_BACK', 'done', undefined].includes(result)
    return result
  }

  #isMoot(action: Action): boolean {
    if (action.word === 'wait') return this.undoable(true).length === 0
    if (action.word === 'restriction')
      return action.to === null && !this.notes.restrictions.has(action.name)
    return (
      action.word === 'last stage' &&
      !this.standing.some((one) => one.isStaged && action.paths.some((at) => one.writes.has(at)))
    )
  }

  async #apply(action: Action): Promise<string> {
    const { cluster, notes } = this
    switch (action.word) {
      case 'write':
        return this.#write(action)
      case 'rewrite':
        return this.#rewrite(action.paths)
      case 'approval': {
        const draft = this.#draft
        this.#draft = undefined
        return draft ? this.#note(draft, cluster.approve(draft.changeId)) : 'UNKNOWN_CHANGE'
      }
      case 'rollback':
      case 'inverse':
      case 'early end': {
        const change = this.standing[action.index - 1]
        if (change === undefined) return 'UNKNOWN_CHANGE'
        if (action.word === 'rollback') return this.#rollBack(change)
        if (action.word === 'inverse') return this.#proposeInverse(change)
        return this.#noteEnds(cluster.harness.withdraw('alice', change.changeId))
      }
      case 'restriction': {
        const { name, to } = action
        const set = { [`/sys/readers/${name}`]: to && json({ ...to, groups: ['operators'] }) }
        const state = cluster.propose({ kind: 'policy', set })
        if (state !== 'ACTIVE') return state
        if (to === null) notes.restrictions.delete(name)
        else notes.restrictions.set(name, to)
        return state
      }
      case 'scope': {
        const state = cluster.propose({ set: serviceDocuments(action.service, action.to) })
        if (state === 'ACTIVE') notes.scopes.set(action.service, action.to)
        return state
      }
      case 'upgrade':
        return this.#upgrade()
      case 'last stage':
      case 'wait':
        // The first tick starts the time of a stage.
        for (const ms of [minute, 6 * minute, 1, 1]) this.#noteEnds(cluster.harness.tick(ms))
        for (const change of this.standing) change.isStaged = false
        return 'done'
      case 'crash':
        return 'done'
    }
  }

  async #write(write: Write, more: Pick<ProposeFields, 'rollback'> = {}): Promise<string> {
    const { cluster } = this
    const { kind, writes, isStaged, isDraft, lastsMs = 0 } = write
    const revised = isDraft ? this.#draft : undefined
    const changeId = revised?.changeId ?? cluster.harness.newChangeId()
    const ops = await cluster.opsOf(writes)
    const fields = {
      changeId,
      ops,
      ...(isStaged && { stages }),
      ...(lastsMs > 0 && { lasts: `${lastsMs / minute}m` }),
      ...(kind === 'choice' && { standing: cluster.allow(ops) }),
      ...(kind === 'emergency' && { kind, rationaleDigest: why.digest, detached: [why.bytes] }),
      ...more,
    }
    const shown = [...writes].flatMap(([at, value]) =>
      value?.includes('vault') ? [at, at.replace('~layout', 'vault/key')] : at,
    )
    this.proposals++
    return this.#note(
      { changeId, write, shown: shown.concat(revised?.shown ?? []) },
      cluster.propose(fields, isDraft),
    )
  }

  #rewrite(paths: readonly string[]): Promise<string> {
    const values = [...settingsAfter(this.standing)].filter(([at]) => paths.includes(at))
    // A layout loses the names that can have other readers.
    const writes = new Map(values.map(([at, value]) => [at, isLayout(at) ? firstName : value]))
    return this.#write({ word: 'write', kind: 'change', writes }, { rollback: { plan: 'none' } })
  }

  #note(proposal: Proposal, state: string): string {
    if (state === 'OPEN') this.#draft = proposal
    if (state === 'ACTIVE') this.notes.activate(proposal)
    return state
  }

  #noteEnds(applied: Applied): string {
    const ended = applied.events.flatMap((one) => (one.kind === 'ended' ? one.changeId : []))
    for (const one of this.standing)
      if (ended.includes(one.changeId)) this.notes.undo(one, [...one.writes.keys()], true)
    return outcome(applied)
  }

  #rollBack(change: Noted): string {
    const applied = this.cluster.harness.askRollback('bob', change.changeId)
    const written = applied.events.flatMap((one) => (one.kind === 'activated' ? one.written : []))
    const paths = written.map((entry) => entry.path)
    if (outcome(applied) === 'ROLLED_BACK') this.notes.undo(change, paths, false)
    return outcome(applied)
  }

  async #proposeInverse(change: Noted): Promise<string> {
    const { cluster } = this
    const paths = [...change.write.writes.keys()]
    const before = settingsAfter(this.standing.filter((one) => one !== change))
    const ops = await cluster.opsOf(new Map(paths.map((at) => [at, before.get(at) ?? null])))
    const { changeId, contentDigest } = cluster.harness.change(change.changeId)
    const state = cluster.propose({ kind: 'rollback', target: { changeId, contentDigest }, ops })
    if (state === 'ACTIVE') this.notes.undo(change, paths, false)
    return state
  }

  /** If anything is restricted, each value is then written again on its own. */
  async #upgrade(): Promise<string> {
    const state = this.cluster.propose({ set: { '/sys/cluster/featureLevel': this.#featureLevel } })
    if (state === 'ACTIVE') this.awaitsUpgrade = false
    if (this.notes.restrictions.size === 0) return state
    for (const path of settingsAfter(this.standing).keys()) await this.#rewrite([path])
    return state
  }
}
