/** Puts what a watch delivers into the values of a service. */
import type { CountersignError } from '../base/errors.js'
import type { SettledEvent } from '../client/follow/index.js'
import { howSigned, noteSigned } from '../client/held-sealed.js'
import type { CountersignClient } from '../client/index.js'
import type { Uptake, Values } from '../unit/index.js'

interface ReceiverOptions {
  readonly client: Pick<CountersignClient, 'get'>
  /** The newest values of the cluster. The service may run with older ones. */
  readonly values: Values
  readonly uptake: Pick<Uptake, 'receive' | 'take'>
  readonly unproven: (error: CountersignError) => void
  readonly signal: AbortSignal
}

export class Receiver {
  /** The revision of the latest rollback. */
  rolledBackAt = 0
  /** The revision of the latest rollback that was not the end of a temporary change. An end is in no hurry. */
  urgentAt = 0
  readonly #options: ReceiverOptions
  #held: Parameters<Uptake['receive']>[] | undefined

  constructor(options: ReceiverOptions) {
    this.#options = options
  }

  /**
   * Call this after a listing. The watch goes on from its newest value, and so brings values again that were deleted
   * later. A start that does not wait for the end of that must not get them.
   */
  holdUntilSettled(): void {
    this.#held = []
  }

  async take(event: SettledEvent): Promise<void> {
    const { values, uptake, unproven } = this.#options
    switch (event.kind) {
      case 'started':
        await this.#askHowSigned()
        return
      case 'resuming':
        if (event.error.code === 'UNPROVEN') unproven(event.error)
        return
      case 'batch': {
        const { written, rolledBack } = event
        if (rolledBack.size > 0) this.rolledBackAt = event.revision
        if (
          rolledBack.size > 0 &&
          event.activations.some(({ isRollback, isEnd }) => isRollback && !isEnd)
        )
          this.urgentAt = event.revision
        const { revision } = values.take(event.revision, written)
        this.#pass(revision, values.editsOf(written.map(({ path }) => path)), { rolledBack })
        break
      }
      case 'snapshot': {
        const { revision, paths } = values.replace(event)
        this.#pass(revision, values.editsOf(paths), { isListed: true })
        break
      }
      case 'progress':
        break
    }
    if (!event.isSettled) return
    for (const news of this.#held ?? []) uptake.receive(...news)
    this.#held = undefined
    await uptake.take()
  }

  #pass(...news: Parameters<Uptake['receive']>): void {
    if (this.#held === undefined) this.#options.uptake.receive(...news)
    else this.#held.push(news)
  }

  /** A watch does not send cached values again. One that cannot be read now is asked for with the next watch. */
  async #askHowSigned(): Promise<void> {
    const { client, values, signal } = this.#options
    for (const [path, { value, revision }] of values) {
      if (howSigned(value) !== 'assumed') continue
      const entry = (await client.get(path, { signal }).catch(() => undefined))?.value
      if (entry?.modRevision !== revision) continue
      noteSigned(value, entry.content.kind === 'sealed' ? 'sealed' : 'plain')
    }
  }
}
