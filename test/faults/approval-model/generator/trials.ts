/** Services try changes with two programs each, while people edit the rule, the scopes and the keys behind that. */
import { keyDocument } from '../driver/keys.js'
import type { Run } from '../driver/run.js'
import type { Ledger } from '../model/ledger.js'
import type { Statement } from '../model/terms.js'
import { reaches } from '../model/trials.js'
import { shopPaths, tryingServices } from '../world.js'
import { randomScope, removalEdit } from './access.js'
import { edit, type Edit } from './contents.js'
import type { Dice } from './dice.js'
import type { Actions, Move } from './moves.js'

const programs = ['proxy', 'web']

type Given = Pick<Statement, 'program' | 'outcome'>

export class TrialMoves {
  readonly #dice: Dice
  readonly #run: Run
  readonly #ledger: Ledger
  readonly #actions: Actions

  constructor(dice: Dice, run: Run, actions: Actions) {
    this.#dice = dice
    this.#run = run
    this.#ledger = run.model.ledger
    this.#actions = actions
  }

  async setUp(): Promise<void> {
    const documents = tryingServices.flatMap((id) => {
      const key = keyDocument(id)
      return [edit('identity', `keys/${key.keyId}`, key), this.#scopeEdit(id)]
    })
    const set = Object.fromEntries(documents.flatMap((one) => Object.entries(one.set)))
    await this.#actions.propose({ kind: 'identity', set })
    for (const by of tryingServices) await this.#actions.take({ word: 'ack', by, change: 0 })
    await this.#actions.propose(this.#ruleEdit())
  }

  list(): readonly Move[] {
    const dice = this.#dice
    const actions = this.#actions
    if (!dice.has('trials')) return []
    const open = [...this.#ledger.changes.keys()].filter((one) => this.#run.isOpen(one))
    const service = dice.pick(tryingServices)
    return [
      [open.length > 0 ? 14 : 0, () => this.answer(dice.recent(open) ?? 0)],
      [
        open.length > 0 ? 2 : 0,
        () => this.#sign(dice.pick([service, service, actions.anybody()]), dice.pick(open)),
      ],
      [open.length > 0 ? 5 : 0, () => this.#writeBetweenAnswers(dice.recent(open) ?? 0)],
      [2, () => actions.propose(this.#ruleEdit())],
      [2, () => actions.propose(this.#scopeEdit(service))],
      [1, () => actions.propose(removalEdit(dice, this.#ledger, service))],
    ]
  }

  /** Most of the services that the change reaches sign a result. */
  async answer(number: number, given: Given = {}): Promise<void> {
    const change = this.#ledger.changes.get(number)
    for (const by of this.#dice.shuffled(tryingServices)) {
      const isDue =
        change !== undefined &&
        this.#run.isOpen(number) &&
        reaches(this.#ledger.government, change, by)
      if (isDue && this.#dice.chance(0.85)) await this.#sign(by, number, given)
    }
  }

  async #writeBetweenAnswers(change: number): Promise<void> {
    const dice = this.#dice
    await this.answer(change, { program: 'web', outcome: 'inconclusive' })
    await this.answer(change, { program: 'proxy' })
    await this.#actions.propose({
      kind: 'config',
      set: { [dice.pick(shopPaths)]: { value: dice.newMark() } },
    })
    await this.answer(change, { program: 'web' })
  }

  async #sign(by: string, change: number, given: Given = {}): Promise<void> {
    const dice = this.#dice
    const { outcome = dice.chance(0.8) ? 'pass' : dice.pick(['fail', 'inconclusive']) } = given
    const { scope } = this.#ledger.government.one('people', by) ?? {}
    await this.#actions.take({
      word: 'check',
      by,
      change,
      name: dice.chance(0.97) ? 'trial' : 'lint',
      program: given.program ?? dice.pick(programs),
      outcome,
      ...(outcome === 'pass' && dice.chance(0.2) && { awaits: programs }),
      ...(scope && { reads: scope.map((glob) => glob.replace('/**', '')).sort() }),
    })
  }

  #scopeEdit(id: string): Edit {
    const scope = this.#dice.chance(0.3) ? ['/prod/**'] : randomScope(this.#dice)
    return edit('identity', `people/${id}`, {
      id,
      displayName: id,
      kind: 'service',
      status: 'active',
      scope,
    })
  }

  /** A later edit changes only the services, so that nothing else makes it a weakening. */
  #ruleEdit(): Edit {
    const dice = this.#dice
    const [rule, ...others] = this.#ledger.government.one('policies', 'trials')?.rules ?? [
      { id: 'trials', paths: dice.chance(0.7) ? ['/prod/**'] : dice.globs() },
      ...(dice.chance(0.5)
        ? [{ id: 'delay', paths: ['/sys/people/*', '/sys/policies/*'], weakeningDelay: '5m' }]
        : []),
    ]
    const checks = [{ name: 'trial', by: dice.some(tryingServices).sort() }]
    return edit('policy', 'policies/trials', { format: 1, rules: [{ ...rule, checks }, ...others] })
  }
}
