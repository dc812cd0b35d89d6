/** The moves that create, use, misuse, renew and suspend standing approvals, and that stack, extend and end temporary changes. */
import { standingFolder } from '../model/choices.js'
import type { Approval, Change, Ledger } from '../model/ledger.js'
import { isNamed } from '../model/standing.js'
import { isSetting, ms, type Contents } from '../model/terms.js'
import { detectors, humans } from '../world.js'
import { removalEdit } from './access.js'
import { fittingValues, nearMiss, randomLasts, randomStanding, randomUntil } from './choices.js'
import { edit, randomContents } from './contents.js'
import type { Dice } from './dice.js'
import type { Actions, Draft, Move } from './moves.js'

const nameOf = ({ signed }: Approval): string =>
  Object.keys(signed.proposal.set).join().replace(standingFolder, '')

export class StandingMoves {
  readonly #dice: Dice
  readonly #ledger: Ledger
  readonly #actions: Actions

  constructor(dice: Dice, ledger: Ledger, actions: Actions) {
    this.#dice = dice
    this.#ledger = ledger
    this.#actions = actions
  }

  list(): readonly Move[] {
    const dice = this.#dice
    const ledger = this.#ledger
    const actions = this.#actions
    const changes = [...ledger.changes.values()].filter(({ activated }) => activated)
    const approvals = changes.flatMap(({ grants }) => grants ?? [])
    const running = changes.filter(
      ({ proposal, isOver, isUndone }) => proposal.lasts !== undefined && !(isOver ?? isUndone),
    )
    const uses = changes.filter((one) => one.uses && one.isUndone !== true)
    const on = <T>(
      among: readonly T[],
      weight: number,
      play: (one: T) => Promise<unknown>,
    ): Move => [among.length === 0 ? 0 : weight, () => play(dice.recent(among) ?? dice.pick(among))]
    const put = (name: string, terms: object | null): Promise<void> =>
      actions.propose(edit('policy', `standing/${name}`, terms))
    const renew = (one: Approval): Promise<void> =>
      put(nameOf(one), { ...one.terms, until: randomUntil(dice, ledger) })
    const creating = approvals.length === 0 && ledger.government.level >= 16 ? 40 : 2
    return [
      [
        dice.has('standing') ? creating : 0,
        () => put(dice.pick(['a', 'b']), randomStanding(dice, ledger)),
      ],
      on(approvals, 26, (one) => actions.propose(this.#use(one))),
      on(approvals, 10, (one) => actions.propose(this.#misuse(one))),
      on(approvals, approvals.at(-1)?.suspended ? 6 : 1, renew),
      on(approvals, 1, (one) => put(nameOf(one), null)),
      on(approvals, 1, ({ signed }) =>
        actions.chorus('reject', [actions.anybody()], signed.proposal.change),
      ),
      on(
        approvals.filter(({ suspended }) => suspended),
        8,
        (one) => this.#goBack(one),
      ),
      on(approvals, dice.has('people') ? 4 : 0, ({ signed }) =>
        actions.propose(removalEdit(dice, ledger, dice.pick(signed.signatures).by)),
      ),
      on(uses, dice.has('detectors') ? 4 : 0, ({ proposal }) =>
        actions.chorus('detect', detectors, proposal.change),
      ),
      // Before the first use, the change in trouble is likely to create its paths.
      on(approvals, uses.length === 0 ? 30 : 6, (one) => this.#switchInTrouble(one)),
      on(uses, 6, ({ proposal }) => actions.chorus('rollback', humans, proposal.change)),
      on(running, 5, (one) => this.#overwrite(one)),
      on(running, 4, (one) => this.#extend(one)),
      on(running, 4, ({ proposal: { by, change } }) =>
        actions.chorus('withdraw', dice.some([by, actions.anybody(), dice.pick(humans)]), change),
      ),
      on(running, 8, () => actions.take({ word: 'stamp', after: randomLasts(dice) })),
      on(uses, 1, () => actions.take({ word: 'stamp', after: '1d' })),
      on(ledger.ticks, dice.has('clockResets') ? 6 : 0, () =>
        actions.propose(edit('node', 'cluster/clock', dice.pick(ledger.ticks) - ms('1s'))),
      ),
    ]
  }

  #use(approval: Approval): Draft {
    const dice = this.#dice
    const { government } = this.#ledger
    const { terms } = approval
    const by = dice.pick([
      ...terms.people,
      ...humans.filter((id) => isNamed(government, terms, id)),
    ])
    const { sponsor } = government.one('people', by) ?? {}
    return {
      kind: 'config',
      standing: nameOf(approval),
      set: fittingValues(dice, this.#ledger, terms),
      by,
      ...(sponsor !== undefined && { sponsor }),
      ...(terms.lasts !== undefined &&
        dice.chance(0.9) && { lasts: dice.pick(['5m', terms.lasts]) }),
    }
  }

  #misuse(approval: Approval): Draft {
    const dice = this.#dice
    const ledger = this.#ledger
    const use = this.#use(approval)
    const flaw = dice.weighted<Partial<Draft>>([
      [10, { set: nearMiss(dice, ledger, use.set) }],
      [4, { by: this.#actions.anybody() }],
      [2, { plan: randomContents(dice, ledger, Object.keys(use.set)) }],
      [1, { lasts: '3h' }],
      [1, { kind: 'emergency' }],
      [1, { isDetached: true }],
      [1, { rollback: { plan: 'none' } }],
      [1, { schedule: { notBefore: ledger.now + ms('5m') } }],
      [1, { change: dice.pick([...ledger.changes.keys()]) }],
      [1, { replaces: dice.pick([...ledger.changes.keys()]) }],
      [1, { asserts: [dice.pick(dice.paths)] }],
    ])
    return { ...use, ...flaw }
  }

  /** A change of its paths goes wrong, somebody uses the approval, that change is rolled back, and the switch may end. */
  async #switchInTrouble(approval: Approval): Promise<void> {
    const dice = this.#dice
    const ledger = this.#ledger
    const actions = this.#actions
    if (approval.terms.choices === undefined) return
    const use = this.#use(approval)
    const paths = [...Object.keys(use.set), ...dice.some(dice.paths).slice(0, 1)]
    await actions.propose({
      kind: 'config',
      set: randomContents(dice, ledger, paths.filter(isSetting)),
    })
    const bad = [...ledger.changes.keys()].at(-1) ?? 0
    if (dice.has('detectors') && dice.chance(0.5)) await actions.chorus('detect', detectors, bad)
    await actions.propose({ ...(dice.chance(0.5) && { lasts: '5m' }), ...use })
    await actions.chorus('rollback', humans, bad)
    // The first tick starts the time of the switch.
    if (dice.chance(0.7))
      for (const after of ['1s', '15m']) await actions.take({ word: 'stamp', after })
  }

  #goBack(approval: Approval): Promise<void> {
    const use = this.#use(approval)
    const set: Contents = Object.fromEntries(
      Object.keys(use.set).map((path) => [
        path,
        this.#ledger.writes.get(path)?.previous?.content ?? null,
      ]),
    )
    return this.#actions.propose({ ...use, set })
  }

  async #overwrite({ writes }: Change): Promise<void> {
    const dice = this.#dice
    const paths = [...writes.keys()].filter(isSetting)
    if (paths.length === 0) return
    await this.#actions.propose({
      kind: dice.uses('emergencies', 0.3) ? 'emergency' : 'config',
      set: randomContents(dice, this.#ledger, dice.some(paths)),
    })
  }

  /** Without a time, the same values become permanent. */
  #extend({ proposal: { kind, set }, uses }: Change): Promise<void> {
    const dice = this.#dice
    return this.#actions.propose({
      kind: kind === 'emergency' && dice.chance(0.5) ? 'config' : kind,
      ...(uses && dice.chance(0.8) && this.#use(uses)),
      set,
      ...(dice.chance(0.7) && { lasts: randomLasts(dice) }),
    })
  }
}
