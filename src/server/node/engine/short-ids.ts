/**
 * Keeps a new change out of the log if another has its short id, by which people name changes. No approval depends on
 * this, so the leader checks it and not `apply`.
 */
import type { Hex16 } from '../../../core/approval/index.js'
import { CountersignError, refusal } from '../../../base/errors.js'
import { shortId } from '../../../base/short-id.js'
import type { Machine } from '../../../domain/queries/index.js'
import type { Command, CommandResult } from '../../../core/state-machine/index.js'

type Append = (command: Command) => Promise<CommandResult>

export class ShortIds {
  readonly #machine: Machine
  /** The proposals that are appended and not yet applied, by short id. Several may have the same whole id. */
  readonly #pending = new Map<string, { readonly changeId: Hex16; count: number }>()

  constructor(machine: Machine) {
    this.#machine = machine
  }

  /** Call it once the entries of earlier leaders are applied. */
  async appendUnlessTaken(command: Command, append: Append): Promise<CommandResult> {
    const changeId = this.#machine.idOpenedBy(command)
    if (changeId === undefined) return append(command)
    const short = shortId(changeId)
    if (this.#machine.reads.isShortIdTaken(changeId)) return taken(short)
    const pending = this.#pending.get(short) ?? { changeId, count: 0 }
    if (pending.changeId !== changeId) {
      const message = `Another proposal whose id begins with ${short} is being committed. Retry in a moment.`
      throw new CountersignError('BUSY', message)
    }
    pending.count += 1
    this.#pending.set(short, pending)
    try {
      return await append(command)
    } finally {
      pending.count -= 1
      if (pending.count === 0) this.#pending.delete(short)
    }
  }
}

/** A whole id that is in use has the same code, so gates of every version go on to their next id. */
function taken(short: string): CommandResult {
  const why = refusal('WRONG_REVISION', `The id of another change begins with ${short} too.`, {
    isShortIdTaken: true,
    next: 'Nothing was proposed. Propose it again, so that it gets a new id.',
  })
  return { kind: 'refused', refusal: why, index: 0, repeated: false }
}
