/** Finds what the agent may go back to: the values of the files in place, without those that were rolled back. */
import { isAtOrBelow } from '../../approval/index.js'
import { PastWrites, type Edits, type PastSource } from '../../unit/index.js'
import { canonicalText, type Json } from '../../signing/index.js'
import type { Configuration, Memory } from './memory.js'
import type { Plan } from './read-plan.js'
import { isEmptyByMistake, openValues, renderFiles, type RenderedFile } from './render-files.js'

type Values = Configuration['values']

/** The files wait for these look-ups. */
const searchMsMax = 10_000

function isSame(a: Json | undefined, b: Json | undefined): boolean {
  return a === b || (a !== undefined && b !== undefined && canonicalText(a) === canonicalText(b))
}

export class Fallback {
  readonly #plan: Plan
  readonly #memory: Memory

  constructor(plan: Plan, memory: Memory) {
    this.#plan = plan
    this.#memory = memory
  }

  /** The paths at which the files would get other values than those to go back to. */
  changedIn(values: Values): readonly string[] {
    const own = this.values()
    return [...new Set([...own.keys(), ...values.keys()])].filter(
      (path) => !isSame(own.get(path), values.get(path)) && this.#isRead(path),
    )
  }

  /** The paths to which a rollback has brought a value that was held back, and so is nothing to go back to. */
  heldBackAgain(): readonly string[] {
    return this.#memory.heldBackIn(this.values())
  }

  /** The rollback of a value that never reached the files changes nothing here. */
  noteRollback(paths: ReadonlySet<string>, before: Values, after: Values): void {
    if (paths.size === 0) return
    const own = this.values()
    const undone = [...paths].filter(
      (path) => this.#isRead(path) && isSame(own.get(path), before.get(path)),
    )
    this.#memory.learnUndone(undone.map((path) => [path, after.get(path)]))
  }

  /** A listing does not say what happened while the agent was away, so it asks for the history. */
  async findMissedRollbacks(listed: Values, source: PastSource): Promise<void> {
    const own = this.values()
    if (own.size === 0) return
    const past = new PastWrites({ ...source, signal: AbortSignal.timeout(searchMsMax) })
    const undone: [string, Json | undefined][] = []
    try {
      for (const path of this.changedIn(listed)) {
        const rollback = await past.rollbackOf(path, own.get(path))
        if (rollback !== undefined) undone.push([path, rollback.value?.value])
      }
    } catch {
      // No node answers, and the service needs its files all the same.
    }
    this.#memory.learnUndone(undone)
  }

  /** A unit that goes back by itself starts from its last accepted values, and some may have been rolled back since. */
  withoutRolledBack(values: Values, newest: Values, standIns: Edits): Values {
    if (this.#memory.undone.size === 0) return values
    const { placed } = this.#memory
    return this.#undo(values, (path) => {
      const value = values.get(path)
      // A rollback can bring back a value that is held back, and the one before that may be the one in the files.
      const due = standIns.has(path) ? standIns.get(path)?.value : newest.get(path)
      return isSame(value, placed.get(path)) && !isSame(value, due)
    })
  }

  /** The files to restore instead of those in place. Undefined if nothing was rolled back, and empty if nothing is left. */
  async files(): Promise<readonly RenderedFile[] | undefined> {
    if (this.#memory.undone.size === 0) return undefined
    if (this.heldBackAgain().length > 0) return []
    const files = await openValues(this.#plan, { revision: 0, values: this.values() })
      .then((opened) => renderFiles(this.#plan, opened))
      .catch(() => [])
    return files.some(isEmptyByMistake) ? [] : files
  }

  /** The values to go back to. */
  values(): Values {
    return this.#undo(this.#memory.placed, () => true)
  }

  #undo(values: Values, isWanted: (path: string) => boolean): Values {
    const result = new Map(values)
    for (const [path, value] of this.#memory.undone) {
      if (!isWanted(path)) continue
      if (value === undefined) result.delete(path)
      else result.set(path, value)
    }
    return result
  }

  #isRead(path: string): boolean {
    return this.#plan.files.some(({ template }) =>
      template.reads.some((from) => isAtOrBelow(path, from)),
    )
  }
}
