/** The moves of `--readers`: logins come, go, widen and narrow, and past changes are redacted. */
import type { Change, Ledger } from '../model/ledger.js'
import { isSystem, pathOfChange, type Login } from '../model/terms.js'
import { humans, loginGroups, providers } from '../world.js'
import { edit } from './contents.js'
import type { Dice } from './dice.js'
import type { Actions, Move } from './moves.js'

export class ReaderMoves {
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
    const redactions = dice.has('redactions') && this.#ledger.changes.size > 0
    return [
      [dice.has('logins') ? 40 : 0, () => this.#editLogin()],
      [redactions ? 30 : 0, () => this.#redact()],
      [redactions ? 15 : 0, () => this.#overwrite()],
    ]
  }

  /** Nothing but the login changes, so no other widening can bring the rules and the delay with it. */
  async #editLogin(): Promise<void> {
    const dice = this.#dice
    const name = dice.pick(['a', 'a', 'private'])
    const fresh =
      name === 'private'
        ? { paths: ['/**'], people: [], groups: [], members: true }
        : { paths: dice.globs(), people: [], groups: ['leads'] }
    const { login: old, ...rest } = {
      login: undefined,
      ...(this.#ledger.government.one('readers', name) ?? fresh),
    }
    const login = this.#loginAfter(old)
    await this.#actions.propose(
      edit('policy', `readers/${name}`, { ...rest, ...(login && { login }) }),
    )
    await this.#waitAndRegret()
  }

  #loginAfter(old: Login | undefined): Login | undefined {
    const dice = this.#dice
    const groups = dice.some(loginGroups).sort()
    if (old === undefined) return { ...providers[0], groups }
    if (dice.chance(0.12)) return undefined
    return dice.weighted([
      [4, { ...old, groups }],
      [3, { ...dice.pick(providers), groups: old.groups }],
    ])
  }

  /** An existing redaction gets other auditors, or is lifted. */
  async #redact(): Promise<void> {
    const dice = this.#dice
    const all = [...this.#ledger.changes.values()]
    const ofValues = all.filter(({ proposal }) => !Object.keys(proposal.set).some(isSystem))
    const target = dice.pick(ofValues.length > 0 && dice.chance(0.9) ? ofValues : all)
    const change = dice.chance(0.03) ? 999 : target.proposal.change
    const name = `redacted-${change}`
    const isLifted = this.#ledger.government.one('readers', name) !== undefined && dice.chance(0.3)
    const document = {
      paths: [pathOfChange(change)],
      people: dice.sample(humans, dice.int(0, 2)).sort(),
      groups: dice.chance(0.2) ? ['leads'] : [],
    }
    await this.#actions.propose(edit('policy', `readers/${name}`, isLifted ? null : document))
    await this.#waitAndRegret()
  }

  /** Only a change whose values are all replaced for good can be redacted. */
  async #overwrite(): Promise<void> {
    const dice = this.#dice
    const hasValues = ({ writes }: Change): boolean =>
      [...writes.keys()].some((path) => dice.paths.includes(path))
    const { set = {} } =
      dice.recent([...this.#ledger.changes.values()].filter(hasValues))?.proposal ?? {}
    const paths = dice.paths.filter((path) => path in set)
    await this.#actions.propose({
      kind: 'config',
      set: Object.fromEntries(
        (paths.length > 0 ? paths : dice.paths).map((path) => [path, { value: dice.newMark() }]),
      ),
      ...(dice.chance(0.6) && { rollback: { plan: 'none' } }),
    })
  }

  /** A delay may pass, and then one person may try to take the last change back. */
  async #waitAndRegret(): Promise<void> {
    const dice = this.#dice
    const change = Math.max(0, ...this.#ledger.changes.keys())
    if (this.#ledger.changes.get(change)?.activated === undefined && dice.chance(0.8))
      for (const after of ['1s', '6m']) await this.#actions.take({ word: 'stamp', after })
    if (dice.chance(0.3)) await this.#actions.chorus('rollback', dice.sample(humans, 1), change)
  }
}
