/**
 * Plays one random history. It knows no attack. People mostly act on recent changes and sign until they take effect,
 * and mallory, the pipeline and the services send whatever their keys can sign.
 */
import type { Run } from '../driver/run.js'
import type { Message } from '../history.js'
import { standingIn } from '../model/choices.js'
import { isRollingOut, isUnratified, type Change, type Ledger } from '../model/ledger.js'
import {
  isSetting,
  isSystem,
  matches,
  ms,
  type Proposal,
  type Stages,
  type Statement,
} from '../model/terms.js'
import { detectors, humans, scopedService, shopPaths, tracker, valueFromAbroad } from '../world.js'
import {
  identityEdit,
  invitationEdit,
  newKeyEdit,
  readersEdit,
  recipientEdit,
  removalEdit,
  scopeEdit,
} from './access.js'
import { randomLasts } from './choices.js'
import {
  autopilotEdit,
  edit,
  federationEdit,
  freezeEdit,
  lookAlikes,
  policyEdit,
  randomContents,
  serviceEdit,
} from './contents.js'
import type { Dice, Feature } from './dice.js'
import type { Actions, Draft, Move } from './moves.js'
import { ReaderMoves } from './readers.js'
import { randomStages } from './rules.js'
import { StandingMoves } from './standing.js'
import { TrialMoves } from './trials.js'

type Fields = Partial<Extract<Message, Statement>>

const words: readonly Statement['word'][] = [
  'approve',
  'reject',
  'revoke',
  'ratify',
  'withdraw',
  'activate',
  'rollback',
  'comment',
  'stage',
  'risk',
  'check',
  'detect',
  'tally',
]

export class Player {
  readonly #dice: Dice
  readonly #run: Run
  readonly #ledger: Ledger
  readonly #standing: StandingMoves
  readonly #trials: TrialMoves
  readonly #readers: ReaderMoves
  #changes = 0

  constructor(dice: Dice, run: Run) {
    this.#dice = dice
    this.#run = run
    this.#ledger = run.model.ledger
    const actions: Actions = {
      propose: (draft) => this.#propose(draft),
      chorus: (word, senders, change) => this.#chorus(word, senders, change),
      take: (step) => run.take(step),
      anybody: () => this.#anybody(),
    }
    this.#standing = new StandingMoves(dice, this.#ledger, actions)
    this.#trials = new TrialMoves(dice, run, actions)
    this.#readers = new ReaderMoves(dice, this.#ledger, actions)
  }

  /** Goes on for about this many entries after its set-up. A cluster below `level` proposes to raise it on the way. */
  async play(entries: number, level: number): Promise<void> {
    const raiseAt = this.#dice.int(entries / 8, entries / 2)
    await this.#setUp()
    const end = this.#run.steps.length + entries
    if (this.#dice.has('trials')) await this.#trials.setUp()
    // Most clusters begin with an import.
    if (
      this.#dice.has('narrowRights') ||
      this.#dice.chance(this.#dice.has('requiredStages') ? 0.2 : 0.6)
    )
      await this.#propose(this.#values('config', this.#dice.paths))
    while (this.#run.steps.length < end) {
      const isDue = this.#ledger.government.level < level && this.#run.steps.length >= raiseAt
      if (isDue) await this.#propose(edit('node', 'cluster/featureLevel', level))
      await this.#dice.weighted([
        ...this.#moves(),
        ...this.#standing.list(),
        ...this.#trials.list(),
        ...this.#readers.list(),
      ])()
    }
    const mayQueue = this.#dice.has('emergencies') || this.#dice.has('temporary')
    // Whatever still has a deadline meets it.
    for (const after of ['1s', '3h', ...(mayQueue ? ['1s', '1s', '1s'] : [])])
      await this.#run.take({ word: 'stamp', after })
  }

  #moves(): readonly Move[] {
    const dice = this.#dice
    const ledger = this.#ledger
    const changes = [...ledger.changes.values()]
    const open = changes.filter(({ proposal }) => this.#run.isOpen(proposal.change))
    const active = changes.filter(
      ({ activated, isUndone, proposal }) =>
        activated &&
        isUndone !== true &&
        (dice.has('policies') ||
          activated.rules.some(({ rollback }) => rollback) ||
          !Object.keys(proposal.set)[0]?.startsWith('/sys/')),
    )
    const granted = active.filter(
      ({ activated }) =>
        activated?.rules.some(({ rollback }) => rollback) === true || dice.chance(0.1),
    )
    const settings = active.filter(({ proposal }) => !Object.keys(proposal.set).some(isSystem))
    const weight = (feature: Feature, given: number): number => (dice.has(feature) ? given : 0)
    const on = (
      among: readonly Change[],
      given: number,
      play: (proposal: Proposal, change: Change) => Promise<unknown>,
    ): Move => [
      among.length === 0 ? 0 : given,
      async () => {
        const change = dice.recent(among)
        return change && play(change.proposal, change)
      },
    ]
    return [
      [8, () => this.#propose(this.#values('config'))],
      [weight('emergencies', 5), () => this.#propose(this.#values('emergency'))],
      [
        weight('layouts', 6) + weight('narrowRights', 12),
        () =>
          this.#propose(
            this.#values(dice.uses('narrowRights') ? 'emergency' : 'config', [
              dice.pick(dice.layouts),
            ]),
          ),
      ],
      [weight('freezes', 5), () => this.#propose(freezeEdit(dice, ledger))],
      [weight('policies', 3), () => this.#propose(policyEdit(dice, ledger))],
      [
        weight('readers', ledger.government.all('readers').length === 0 ? 8 : 1),
        () => this.#propose(readersEdit(dice, ledger)),
      ],
      [
        weight('people', 3) + weight('removals', 12),
        () => this.#propose(identityEdit(dice, ledger)),
      ],
      [weight('access', 14), () => this.#changeAccess()],
      [
        weight('sealed', 1) + weight('rotations', 3),
        () => this.#propose(recipientEdit(ledger, 'vault')),
      ],
      [
        weight('people', 1) + weight('newKeys', 1),
        () => this.#say('ack', 'mallory', 0, { key: 'spare' }),
      ],
      [weight('services', 2), () => this.#propose(serviceEdit(dice))],
      [
        weight('detectors', 1),
        () => this.#propose(edit('node', 'cluster/automation', dice.pick(['on', 'off']))),
      ],
      [weight('federation', 4), () => this.#bringFromAbroad()],
      [weight('autopilot', 16), () => this.#reportNodeHealth()],
      [
        weight('restores', ledger.wasRestored ? 0 : 2),
        () => this.#run.take({ word: 'recover', by: dice.some(humans) }),
      ],
      [
        6,
        () =>
          this.#run.take({
            word: 'stamp',
            after: dice.pick(['1s', '1s', '6m', '6m', '20m', '20m', '90m']),
          }),
      ],
      on(open, 4, (proposal) => this.#push(proposal)),
      on(open, weight('objections', 2), ({ change, by, kind }) =>
        this.#propose({ ...this.#values(kind), change, ...(dice.chance(0.7) && { by }) }),
      ),
      on(open, weight('objections', 10), ({ change, by }, { signatures }) =>
        this.#say(
          dice.pick(['reject', 'revoke', 'withdraw']),
          dice.pick([by, dice.pick(humans), ...signatures.map((one) => one.by)]),
          change,
        ),
      ),
      on(changes, 2, ({ change }) => this.#say(dice.pick(words), this.#anybody(), change)),
      on(changes, weight('pipeline', 2), ({ change }) =>
        this.#say('comment', this.#anybody(), change),
      ),
      on(granted, 7, ({ change }) =>
        this.#chorus('rollback', dice.sample(humans, dice.int(1, 2)), change),
      ),
      on(active, weight('rollbacks', 5), (_, change) => this.#propose(this.#inverseOf(change))),
      on(
        dice.level >= 16
          ? [...this.#ledger.changes.values()].filter(({ isUndone }) => isUndone)
          : [],
        weight('rollbacks', 3),
        ({ set }) => this.#propose({ kind: 'config', set, rollback: { plan: 'none' } }),
      ),
      on(settings, weight('dependencies', 10), (first) => this.#buildOn(first)),
      on(settings, weight('requiredStages', 3) + weight('promotion', 2), ({ set }) =>
        this.#propose({ kind: 'config', set, rollback: { plan: 'none' } }),
      ),
      on(settings, weight('reports', 25), ({ change }) => this.#reportFailure(change)),
      on(granted, weight('detectors', 5), ({ change }) =>
        this.#chorus('detect', dice.some(detectors), change),
      ),
      on(active.filter(isRollingOut), ledger.government.level >= 16 ? 6 : 0, ({ change, set }) =>
        this.#propose({ ...this.#values('config', Object.keys(set)), replaces: change }),
      ),
      on(active.filter(isRollingOut), weight('rollbacks', 4), (_, change) =>
        this.#propose({
          ...this.#inverseOf(change),
          schedule: { notBefore: ledger.now + ms('5m') },
        }),
      ),
      [weight('lateLayouts', 20), () => this.#rollBackUnderLayout()],
      on(active.filter(isUnratified), 2, ({ change }) =>
        this.#chorus('ratify', dice.some(humans), change),
      ),
      on(active.filter(isRollingOut), 2, ({ change }) =>
        this.#say('stage', dice.pick(humans), change),
      ),
      on(active.filter(isRollingOut), weight('detectors', 10), ({ change }) =>
        this.#chorus('tally', dice.some(detectors), change),
      ),
      on(active.filter(isRollingOut).filter(mayWaive), 20, async ({ change }, { stage }) => {
        // The first tick starts the time of the stage.
        for (const after of ['1s', dice.pick(['1s', '20m', '90m'])])
          await this.#run.take({ word: 'stamp', after })
        await this.#chorus('stage', dice.some(humans), change, {
          action: 'resume',
          withoutReports: dice.pick([stage, stage, stage, 0, 1]),
        })
      }),
    ]
  }

  /** These documents matter only if they are there early. */
  async #setUp(): Promise<void> {
    const dice = this.#dice
    const ledger = this.#ledger
    if (dice.has('access')) await this.#propose(readersEdit(dice, ledger))
    if (
      dice.has('reports') ||
      dice.has('requiredStages') ||
      dice.uses('stages') ||
      dice.uses('readers')
    )
      await this.#invite()
    if (dice.has('requiredStages')) await this.#giveFirstValues()
    if (dice.has('rotations')) await this.#propose(recipientEdit(ledger, 'vault'))
    if (dice.uses('oneWay', 0.7)) await this.#propose(serviceEdit(dice))
    if (!dice.has('newKeys')) return
    await this.#propose(newKeyEdit)
    if (dice.chance(0.8)) await this.#say('ack', 'mallory', 0, { key: 'spare' })
    if (dice.chance(0.8)) await this.#run.take({ word: 'stamp', after: '1s' })
  }

  async #invite(): Promise<void> {
    if (this.#ledger.government.level < 15) return
    await this.#propose(invitationEdit(this.#dice))
    await this.#say('ack', scopedService, 0)
  }

  /** Another service may be running nearby. */
  async #giveFirstValues(): Promise<void> {
    const dice = this.#dice
    const ledger = this.#ledger
    const { scope = [] } = ledger.government.one('people', scopedService) ?? {}
    const isOwn = (path: string): boolean => matches(scope, path)
    const nearby = dice.sample(
      shopPaths.filter((path) => !isOwn(path)),
      dice.pick([0, 1, 1]),
    )
    for (const paths of [nearby, dice.paths.filter(isOwn)])
      if (paths.length > 0)
        await this.#propose({ kind: 'config', set: randomContents(dice, ledger, paths) })
  }

  async #changeAccess(): Promise<void> {
    const dice = this.#dice
    const ledger = this.#ledger
    const isInvited = ledger.government.one('people', scopedService) !== undefined
    if (!isInvited && dice.chance(0.5)) return this.#invite()
    await this.#propose(
      dice.weighted([
        [1, readersEdit(dice, ledger)],
        [1, policyEdit(dice, ledger)],
        [2, identityEdit(dice, ledger)],
        [isInvited ? 2 : 0, scopeEdit(dice, ledger)],
        [isInvited ? 1 : 0, recipientEdit(ledger, scopedService)],
      ]),
    )
    if (this.#run.stateOf(this.#changes) === 'APPROVED')
      for (const after of ['1s', '6m']) await this.#run.take({ word: 'stamp', after })
    if (dice.chance(0.5)) await this.#chorus('rollback', dice.sample(humans, 1), this.#changes)
  }

  /** Proposes other paths on top of an active change, which somebody may then want to roll back. */
  async #buildOn({ change, set }: Proposal): Promise<void> {
    const dice = this.#dice
    const others = [...dice.paths, '/prod/shop/timeout'].filter((path) => !(path in set))
    if (others.length === 0) return
    await this.#propose({
      ...this.#values(dice.uses('emergencies', 0.2) ? 'emergency' : 'config', [dice.pick(others)]),
      ...(dice.chance(0.5) ? { dependsOn: change } : { asserts: [dice.pick(Object.keys(set))] }),
    })
    if (dice.uses('detectors', 0.3)) await this.#chorus('detect', detectors, change)
    else if (dice.chance(0.5)) await this.#chorus('rollback', dice.sample(humans, 2), change)
  }

  /** A value comes back under a layout that was approved without it. */
  async #rollBackUnderLayout(): Promise<void> {
    const dice = this.#dice
    const put = (paths: readonly string[], value: string): Promise<void> =>
      this.#propose({
        kind: 'config',
        set: Object.fromEntries(paths.map((path) => [path, { value }])),
      })
    await put(dice.paths, dice.pick(lookAlikes))
    await put([dice.pick(dice.paths)], dice.newMark())
    const change = this.#changes
    await this.#propose(this.#values('config', [dice.pick(dice.layouts)]))
    await this.#chorus('rollback', dice.sample(humans, 2), change)
  }

  async #reportFailure(change: number): Promise<void> {
    const by = this.#dice.chance(0.8) ? scopedService : 'reporter'
    const healthy = [scopedService, 'reporter'].filter(
      (one) => one !== by && this.#dice.chance(0.8),
    )
    await this.#run.take({ word: 'report', by, change, healthy })
  }

  #anybody(): string {
    if (this.#ledger.government.one('people', scopedService) && this.#dice.chance(0.3))
      return scopedService
    return this.#dice.pick(['mallory', this.#dice.pick(humans), ...this.#run.founding.machines])
  }

  #values(kind: string, given?: readonly string[]): Draft {
    const dice = this.#dice
    const ledger = this.#ledger
    const paths =
      given ??
      dice.sample(
        [...dice.paths, ...dice.layouts],
        dice.uses('reports') ? 4 : dice.pick([1, 1, 1, 2, 2, 4]),
      )
    const draft = {
      kind,
      set: randomContents(dice, ledger, paths),
      ...(dice.chance(0.08) && { isDetached: true }),
    }
    if (kind !== 'config') return draft
    const rollback = dice.pick([
      { plan: 'none' },
      {
        plan: 'inverse',
        until: dice.pick(dice.level >= 16 ? ['1s', '5m', '20d'] : ['5m', '20d']),
        triggers: ['errors'],
      },
    ])
    return {
      ...draft,
      ...(dice.uses('pipeline', 0.3) && {
        by: 'pipeline',
        sponsor: dice.chance(0.6)
          ? (ledger.government.one('people', 'pipeline')?.sponsor ?? '')
          : 'alice',
      }),
      ...((dice.uses('stages') || dice.uses('detectors', 0.4)) && {
        stages: randomStages(dice).slice(dice.pick([0, 0, 1])),
      }),
      ...(dice.uses('plans', 0.15)
        ? { rollback }
        : dice.uses('plans', 0.7) && { plan: randomContents(dice, ledger, dice.some(paths)) }),
      ...(dice.uses('holds', 0.2) && { schedule: { notBefore: ledger.now + ms('5m') } }),
      ...(dice.uses('holds', 0.2) && this.#changes > 0 && { dependsOn: this.#changes }),
      ...(dice.uses('paperwork') && { requestedBy: [`github:${dice.pick(humans)}`] }),
      ...(dice.uses('deadlines', 0.3) && {
        more: { open: '10m', use: '10m', deploy: { repository: 'shop', from: 'a', to: 'b' } },
      }),
    }
  }

  #inverseOf({ proposal, writes }: Change): Draft {
    const undone = this.#dice.chance(0.75) ? [...writes] : this.#dice.some([...writes])
    const set = Object.fromEntries(
      undone.map(([path, { previous }]) => [path, previous?.content ?? null]),
    )
    const isTrue = this.#dice.chance(0.95) || !Object.keys(set).every(isSetting)
    return {
      kind: 'rollback',
      target: proposal.change,
      set: isTrue ? set : randomContents(this.#dice, this.#ledger, Object.keys(set)),
    }
  }

  /** Like a client, the author follows the advice of a refusal. */
  async #propose(draft: Draft, mayRetry = true): Promise<void> {
    const dice = this.#dice
    const isRefusedIfTemporary =
      ['node', 'rollback'].includes(draft.kind) ||
      (draft.plan ?? standingIn(draft.set)) !== undefined
    const proposal = {
      word: 'propose' as const,
      by: dice.chance(0.5) ? 'mallory' : dice.pick(humans),
      change: draft.change ?? ++this.#changes,
      ...(dice.uses('holds') && { activate: dice.pick(['manual', 'manual', 'auto']) }),
      ...(dice.uses('paperwork', 0.8) && {
        ticket: dice.chance(0.8) ? `${tracker}1` : 'https://other.example/1',
      }),
      ...(dice.uses('temporary', isRefusedIfTemporary ? 0.03 : 0.5) && {
        lasts: randomLasts(dice),
      }),
      ...draft,
    }
    const refusal = await this.#run.take(proposal)
    if (refusal === null) {
      if (dice.chance(0.9)) await this.#push(proposal)
    } else if (mayRetry && refusal.code === 'STAGES_REQUIRED' && draft.kind === 'config') {
      await this.#propose({ ...proposal, stages: refusal.details?.['stages'] as Stages }, false)
    } else if (mayRetry && refusal.code === 'RECIPIENT_CHANGED') {
      await this.#propose(recipientEdit(this.#ledger, 'vault'), false)
      await this.#propose(proposal, false)
    } else if (mayRetry && refusal.code === 'NOT_PROMOTED') {
      const there = Object.entries(draft.set).map(
        ([path, content]) => [path.replace('/prod/', '/staging/'), content] as const,
      )
      await this.#propose(
        {
          kind: dice.uses('emergencies', 0.3) ? 'emergency' : 'config',
          set: Object.fromEntries(there),
        },
        false,
      )
      await this.#propose(proposal, false)
      if (dice.has('detectors') && this.#ledger.government.level >= 15) {
        for (const [path] of there) {
          const source = this.#ledger.writes.get(path)?.restsOn?.proposal.change
          const fields = { verdict: 'stood', outcome: dice.pick(['pass', 'pass', 'fail'] as const) }
          if (source !== undefined)
            await this.#chorus('tally', dice.some(detectors), source, fields)
        }
      }
    }
  }

  /** Collects what a change may need, and stops as soon as the product is content. */
  async #push({ change, by, kind, activate, set, standing }: Proposal): Promise<void> {
    const dice = this.#dice
    if (standing !== undefined && !this.#run.isOpen(change)) return
    const hasValues = kind === 'config' || standingIn(set) !== undefined
    if (dice.uses('risk', hasValues ? 0.8 : 0.3)) await this.#say('risk', 'analyser', change)
    if (hasValues && dice.uses('risk', 0.4)) await this.#say('risk', 'analyser-2', change)
    if (hasValues && dice.uses('checks', 0.7)) await this.#say('check', 'runner', change)
    if (dice.uses('trials')) await this.#trials.answer(change)
    const { signatures = [] } = this.#ledger.changes.get(change) ?? {}
    for (const person of dice.shuffled(humans)) {
      if (
        this.#run.stateOf(change) !== 'OPEN' ||
        dice.chance(dice.has('delays') || dice.has('objections') ? 0.25 : 0.02)
      )
        break
      const hasSigned =
        person === by ||
        signatures.some((one) => one.by === person && one.under === this.#ledger.government)
      if (!hasSigned || dice.chance(0.08)) await this.#say('approve', person, change)
      if (
        this.#run.isOpen(change) &&
        (dice.uses('secondThoughts', 0.4) || dice.uses('removals', 0.2))
      )
        await this.#interfere(change, person, kind)
    }
    if (dice.uses('trials')) await this.#trials.answer(change)
    if (activate === 'manual' && dice.chance(0.7))
      await this.#say('activate', this.#anybody(), change)
  }

  /** Something comes between two approvals. */
  async #interfere(change: number, approver: string, kind: string): Promise<void> {
    const dice = this.#dice
    await dice.weighted<() => Promise<void>>([
      [2, () => this.#say('reject', dice.pick(humans), change)],
      [1, () => this.#say('revoke', approver, change)],
      [kind === 'config' ? 2 : 0, () => this.#propose(removalEdit(dice, this.#ledger, approver))],
    ])()
  }

  async #bringFromAbroad(): Promise<void> {
    const dice = this.#dice
    if (!this.#ledger.writes.has('/sys/federation/eu')) await this.#propose(federationEdit)
    const set = { [dice.paths[0] ?? '']: { value: valueFromAbroad } }
    const origin = { from: 'eu', stood: dice.pick(['0s', '1h']), author: 'alice' }
    await this.#propose({
      kind: 'config',
      set,
      origin,
      by: dice.chance(0.7) ? 'courier' : this.#anybody(),
    })
  }

  async #reportNodeHealth(): Promise<void> {
    const change = this.#ledger.writes.get('/sys/cluster/autopilot')?.restsOn?.proposal.change
    if (change === undefined) return this.#propose(autopilotEdit)
    const action = this.#dice.pick([
      'isolate',
      'isolate',
      'replace',
      'replace',
      'release',
      'review',
    ])
    return this.#chorus('detect', detectors.slice(0, this.#dice.pick([1, 2, 2, 2])), change, {
      node: 'node-3',
      action,
    })
  }

  /** Several senders say the same, until the change has ended. */
  async #chorus(
    word: Statement['word'],
    senders: readonly string[],
    change: number,
    given: Fields = {},
  ): Promise<void> {
    const fields = { ...this.#fieldsOf(word), ...given }
    for (const by of senders)
      if (this.#run.stateOf(change) === 'ACTIVE') await this.#say(word, by, change, fields)
  }

  async #say(
    word: Statement['word'],
    by: string,
    change: number,
    fields: Fields = {},
  ): Promise<void> {
    await this.#run.take({
      word,
      by,
      change,
      ...(humans.includes(by) && this.#dice.uses('devices', 0.8) && { key: 'device' }),
      ...(by === 'mallory' &&
        (this.#dice.uses('people', 0.1) || this.#dice.uses('newKeys', 0.8)) && { key: 'spare' }),
      ...this.#fieldsOf(word),
      ...fields,
    })
  }

  #fieldsOf(word: Statement['word']): Fields {
    const dice = this.#dice
    if (word === 'stage') return { action: dice.pick(['pause', 'resume']) }
    if (word === 'risk') return { tier: dice.pick(['low', 'low', 'medium', 'high'] as const) }
    if (word === 'detect') return { action: dice.pick(['rollback', 'rollback', 'freeze']) }
    if (word === 'tally' && dice.level >= 16 && dice.chance(0.3))
      return { verdict: 'pass', cured: true }
    if (word === 'tally') return { verdict: dice.pick(['select', 'pass', 'pass']) }
    if (word !== 'check') return {}
    return {
      name: dice.chance(0.8) ? 'lint' : 'load',
      outcome: dice.chance(0.85) ? 'pass' : 'fail',
      ...(dice.chance(0.6) && {
        reads: [dice.pick(['/prod/shop', '/prod/shop/db', '/prod/shop/db/port'])],
      }),
    }
  }
}

function mayWaive({ activated }: Change): boolean {
  const { under, rules = [] } = activated ?? {}
  return (under?.level ?? 0) >= 15 && rules.some(({ bake }) => bake?.reports)
}
