/** Takes each step in both twins and the control, and compares all that callers without the right get. */
import type { CommandResult } from '../../../../src/core/state-machine/index.js'
import { genesisFor, insideOf } from '../driver/cluster.js'
import { idOf, tickCommand } from '../driver/commands.js'
import { answersOn, routeNames, signedBy, type RouteName } from '../driver/routes.js'
import type { Founding, Message } from '../history.js'
import { isSystem, ms } from '../model/terms.js'
import { scopedService } from '../world.js'
import { findLeaks, type Three } from './compare.js'
import { guessers, hasSecret, stems, type Step } from './history.js'
import { Twin } from './twin.js'

const callers = [null, 'mallory', scopedService]

/** Each guess is previewed before it is sent. Notices are the same for all callers, and are compared at the end. */
const routes = routeNames.filter((name) => name !== 'preview' && name !== 'notices')

const outcomeOf = (result: CommandResult | null): string =>
  result?.kind === 'refused' ? result.refusal.code : 'accepted'

export class Run {
  readonly founding: Founding
  readonly steps: Step[] = []
  /** What each step came to in the first twin. */
  readonly outcomes: string[] = []
  /** The first example of each kind. */
  readonly faults = new Map<string, string>()
  answersCompared = 0
  readonly #twins: Three<Twin>
  readonly #paths = new Set<string>()
  readonly #changes = new Set<number>()
  readonly #restricted = new Set<number>()
  /** Once a message has passed in only one twin, everything differs. */
  #haveParted = false

  constructor(founding: Founding) {
    const genesis = genesisFor(founding)
    if (genesis === null) throw new Error('The rules of the twins cannot found a cluster.')
    this.founding = founding
    this.#twins = [
      new Twin(genesis, stems.first, 'same'),
      new Twin(genesis, stems.second, 'same'),
      new Twin(genesis, stems.first, 'other'),
    ]
  }

  get now(): number {
    return this.#twins[0].cluster.machine.logTime
  }

  stateOf(change: number): string | undefined {
    return insideOf(this.#twins[0].cluster).state.changes.get(idOf(change))?.state
  }

  /** Returns `accepted`, or the code of the refusal. */
  async take(step: Step): Promise<string> {
    this.steps.push(step)
    const results = await this.#send(step)
    const outcome = outcomeOf(results[0])
    this.outcomes.push(outcome)
    const traces = await this.#inEach(({ cluster }, at) =>
      [cluster.index, results[at]?.kind].join(),
    )
    this.#compare('the log', traces)
    this.#haveParted ||= new Set(traces).size > 1
    this.#compare('records and leaves', await this.#inEach((twin) => twin.takeNewHashes()))
    // Callers and routes take turns, because all of them together cost as much as the rest of a history.
    const turn = this.steps.length
    const caller = callers[turn % callers.length] ?? null
    await this.#ask(
      caller,
      routes.filter((_, at) => at % 10 === turn % 10),
    )
    if (turn % 4 === 0) await this.#fetchReceipts(caller, [...this.#changes].slice(0, 1))
    return outcome
  }

  async finish(): Promise<void> {
    await this.#ask(null, ['notices'])
    for (const caller of callers) await this.#ask(caller, routes)
    const caller = callers[this.#changes.size % callers.length] ?? null
    await this.#fetchReceipts(caller, this.#changes)
  }

  async #send(step: Step): Promise<Three<CommandResult | null>> {
    if (step.word === 'stamp') {
      const to = this.#twins[0].cluster.machine.logTime + ms(step.after)
      return this.#inEach((twin) => twin.submit(tickCommand(twin.cluster, to)))
    }
    if (step.word === 'propose') {
      this.#changes.add(step.change)
      for (const path of Object.keys(step.set)) if (!isSystem(path)) this.#paths.add(path)
      if (
        hasSecret(step) ||
        (!guessers.includes(step.by) && this.#restricted.has(step.target ?? 0))
      )
        this.#restricted.add(step.change)
    }
    if (guessers.includes(step.by)) return this.#guess(step)
    return this.#inEach((twin) =>
      twin.submit(twin.commandOf(step, this.#restricted.has(step.change))),
    )
  }

  /** All get the same bytes. So a digest in them is a guess too, which is right in the first twin. */
  async #guess(message: Message): Promise<Three<CommandResult | null>> {
    const command = signedBy(message.by, this.#twins[0].commandOf(message, false))
    const name = message.word === 'propose' ? `a proposed ${message.kind}` : message.word
    this.#compare(
      `the preview of ${name}`,
      await this.#inEach((twin) => twin.preview(message.by, command)),
    )
    const forged = this.#twins[0].commandOf({ ...message, by: 'alice' }, false)
    this.#compare(
      `the unsigned preview of ${name}`,
      await this.#inEach((twin) => twin.preview(null, forged)),
    )
    const results = await this.#inEach((twin) => twin.submit(command))
    this.#compare(`the answer to ${name}`, results)
    return results
  }

  async #ask(caller: string | null, names: readonly RouteName[]): Promise<void> {
    if (this.#restricted.size === 0) return
    const guesses = {
      paths: [...this.#paths],
      changes: [...this.#changes],
      words: ['qx', stems.first, stems.first.toLowerCase()],
    }
    for (const route of names)
      this.#compare(
        route,
        await this.#inEach(({ cluster }) => answersOn(cluster, caller, route, guesses)),
      )
  }

  async #fetchReceipts(caller: string | null, changes: Iterable<number>): Promise<void> {
    if (this.#restricted.size === 0) return
    for (const change of changes) {
      for (const level of ['promised', 'certified'] as const)
        this.#compare(
          `a ${level} receipt`,
          await this.#inEach((twin) => twin.receipt(caller, change, level)),
        )
    }
  }

  async #inEach<T>(act: (twin: Twin, at: number) => T | Promise<T>): Promise<Three<T>> {
    const [first, second, control] = this.#twins
    return [await act(first, 0), await act(second, 1), await act(control, 2)]
  }

  #compare(route: string, answers: Three<unknown>): void {
    if (this.#haveParted) return
    this.answersCompared++
    for (const { what, why } of findLeaks(answers, this.#twins[0].isSalt)) {
      const kind = `${what} in ${/^\.((?:record|leaf) \w+)/.exec(why)?.[1] ?? route}`
      if (!this.faults.has(kind)) this.faults.set(kind, why)
    }
  }
}
