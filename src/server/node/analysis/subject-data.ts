/** Sends an analysis's input (a subject) to the worker thread, in portions that do not block the event loop. */
import { invariant } from '../../../base/invariant.js'
import {
  configurationOf,
  weightOf,
  weightOfEdit,
  type RiskEdit,
  type OpenRiskChange,
  type PastChange,
  type Subject,
} from '../../../domain/risk/index.js'
import type { Json } from '../../../core/signing/index.js'

/** The lists of a subject that can be long. */
interface Lists {
  readonly values: Json
  readonly history: PastChange
  readonly open: OpenRiskChange
  readonly edits: RiskEdit
  readonly planEdits: RiskEdit
}

export type Portion = {
  [List in keyof Lists]: { readonly list: List; readonly delta: Delta<Lists[List]> }
}[keyof Lists]

/** A subject with its long lists emptied. They are sent before it, as portions. */
export type SubjectHead = Omit<Subject, 'configuration'>

/** Limit on the weight (cost in characters) of the values that the thread caches, and separately of past changes. */
const keptWeightMax = 6_000_000

function weightOfChange({ edits }: Pick<OpenRiskChange, 'edits'>): number {
  return edits.reduce((sum, edit) => sum + weightOfEdit(edit), 0)
}

export function headOf({ configuration: _values, ...subject }: Subject): SubjectHead {
  const plan = subject.plan && { plan: { ...subject.plan, edits: [] } }
  return { ...subject, ...plan, edits: [], open: [], history: [] }
}

export class SubjectSender {
  readonly #values = new DeltaSender<Json>(weightOf, keptWeightMax)
  readonly #history = new DeltaSender<PastChange>(weightOfChange, keptWeightMax);

  *portionsOf({ configuration, history, open, edits, plan }: Subject): Generator<Portion> {
    const byId = <Change extends PastChange | OpenRiskChange>(
      all: readonly Change[],
    ): Named<Change> => all.map((change) => [change.changeId, change])
    const once = (all: readonly RiskEdit[]): Iterable<Delta<RiskEdit>> =>
      new DeltaSender(weightOfEdit, 0).send(all.map((edit) => [edit.path, edit]))
    for (const delta of this.#values.send(configuration.under('/'))) yield { list: 'values', delta }
    for (const delta of this.#history.send(byId(history))) yield { list: 'history', delta }
    for (const delta of new DeltaSender<OpenRiskChange>(weightOfChange, 0).send(byId(open))) {
      yield { list: 'open', delta }
    }
    for (const delta of once(edits)) yield { list: 'edits', delta }
    for (const delta of once(plan?.edits ?? [])) yield { list: 'planEdits', delta }
  }
}

export class SubjectReceiver {
  readonly #lists: { readonly [List in keyof Lists]: DeltaReceiver<Lists[List]> } = {
    values: new DeltaReceiver(),
    history: new DeltaReceiver(),
    open: new DeltaReceiver(),
    edits: new DeltaReceiver(),
    planEdits: new DeltaReceiver(),
  }

  receive<List extends keyof Lists>(portion: {
    readonly list: List
    readonly delta: Delta<Lists[List]>
  }): void {
    this.#lists[portion.list].receive(portion.delta)
  }

  /** Builds a subject from the portions received since the last call. */
  subjectOf(head: SubjectHead): Subject {
    const take = <List extends keyof Lists>(list: List): readonly Lists[List][] =>
      this.#lists[list].take().map(([, item]) => item)
    const planEdits = take('planEdits')
    return {
      ...head,
      ...(head.plan && { plan: { ...head.plan, edits: planEdits } }),
      edits: take('edits'),
      open: take('open'),
      history: take('history'),
      configuration: configurationOf(new Map(this.#lists.values.take())),
    }
  }
}

/** A list of items with unique names. */
export type Named<Item> = readonly (readonly [name: string, item: Item])[]

interface Delta<Item> {
  /** The numbers of the items in this portion, in order. */
  readonly numbers: Uint32Array
  /** The items that the receiver does not have yet. */
  readonly added: Named<Item>
  /** The number of the first added item. Zero tells the receiver to clear its cache. */
  readonly from: number
}

/** A portion ends with the item that exceeds this weight. Copying that much takes a few milliseconds. */
const portionWeightMax = 100_000

/**
 * Sends each item to the other thread only once, because consecutive subjects are mostly the same. The sender numbers
 * the items, and the receiver caches them by number.
 */
export class DeltaSender<Item> {
  readonly #weigh: (item: Item) => number
  readonly #weightMax: number
  readonly #known = new Map<string, { readonly item: Item; readonly number: number }>()
  #weight = 0
  #next = 0

  /** Both sides clear their cache once more than `weightMax` has been sent. */
  constructor(weigh: (item: Item) => number, weightMax: number) {
    this.#weigh = weigh
    this.#weightMax = weightMax
  }

  /** Items are compared by identity, so they must not be mutated. */
  *send(items: Iterable<Named<Item>[number]>): Generator<Delta<Item>> {
    if (this.#weight > this.#weightMax) {
      this.#known.clear()
      this.#weight = 0
      this.#next = 0
    }
    let numbers: number[] = []
    let added: Named<Item>[number][] = []
    let weightBefore = this.#weight
    const portion = (): Delta<Item> => {
      const delta = { numbers: Uint32Array.from(numbers), added, from: this.#next - added.length }
      numbers = []
      added = []
      weightBefore = this.#weight
      return delta
    }
    for (const [name, item] of items) {
      let known = this.#known.get(name)
      if (known?.item !== item) {
        known = { item, number: this.#next++ }
        this.#known.set(name, known)
        this.#weight += name.length + this.#weigh(item)
        added.push([name, item])
      }
      numbers.push(known.number)
      if (this.#weight - weightBefore > portionWeightMax) yield portion()
    }
    yield portion()
  }
}

export class DeltaReceiver<Item> {
  #items: Named<Item>[number][] = []
  #received: Named<Item>[number][] = []

  receive({ numbers, added, from }: Delta<Item>): void {
    if (from === 0) this.#items = []
    for (const named of added) this.#items.push(named)
    for (const number of numbers) {
      const named = this.#items[number]
      invariant(named !== undefined, 'a delta refers only to things that were sent before', {
        number,
      })
      this.#received.push(named)
    }
  }

  /** Returns the items received since the last call. An item that was sent before is the same object again. */
  take(): Named<Item> {
    return this.#received.splice(0)
  }
}
