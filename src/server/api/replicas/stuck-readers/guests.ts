/**
 * Remembers the readers that a private cluster would not serve, so that the review of such a change can name them. Any
 * caller can add to this, so nothing is refused because of it.
 */
import {
  documentIn,
  isSystemPath,
  isWithin,
  serviceScopeOf,
} from '../../../../core/approval/index.js'
import type { ReaderFinding } from '../../../../domain/queries/index.js'
import type { PresentState } from '../../../node/ports/index.js'
import { guestMs, guestsMax } from '../limits.js'

type Caller = Omit<ReaderFinding, 'kind' | 'prefix'>

interface Visit {
  readonly finding: ReaderFinding
  open: number
  untilMs: number
}

export const isGuest = ({ kind, prefix }: ReaderFinding): boolean =>
  kind === 'guest' && prefix !== undefined

export class Guests {
  readonly #nowMs: () => number
  /** Anonymous callers have a room of their own, so that they cannot push out the others. */
  readonly #rooms = [new Map<string, Visit>(), new Map<string, Visit>()] as const

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs
  }

  /** Notes a read of these prefixes. Returns the function to call when the read is over. */
  reading(present: PresentState, caller: Caller, prefixes: readonly string[]): () => void {
    const { person } = caller
    const entry = person === undefined ? undefined : present.get(`/sys/people/${person}`, 'tree')
    const scope = person === undefined ? [] : serviceScopeOf(documentIn('person', entry))
    const prefix = scope && prefixes.find((one) => !isSystemPath(one) && !isWithin(scope, one))
    return prefix === undefined ? () => undefined : this.note({ ...caller, kind: 'guest', prefix })
  }

  /** Keeps the finding until the returned function is called, and for a while after that. */
  note(finding: ReaderFinding, forMs = guestMs): () => void {
    const { person, host, name, isEdge, through } = finding
    const room = this.#rooms[person === undefined ? 1 : 0]
    const key = [person ?? host, name, isEdge, through].join()
    const visit = room.get(key) ?? { finding, open: 0, untilMs: 0 }
    if (room.size < guestsMax) room.set(key, visit)
    visit.open += 1
    return () => {
      visit.open -= 1
      visit.untilMs = this.#nowMs() + forMs
    }
  }

  /** Forgets those that have not come back. */
  current(): readonly ReaderFinding[] {
    const nowMs = this.#nowMs()
    for (const room of this.#rooms)
      for (const [key, { open, untilMs }] of room)
        if (open === 0 && untilMs <= nowMs) room.delete(key)
    return this.#rooms.flatMap((room) => Array.from(room.values(), ({ finding }) => finding))
  }
}
