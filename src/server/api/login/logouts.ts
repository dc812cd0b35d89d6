/**
 * Ends a session on every node. A login has no key and writes no log entry, so the nodes tell each other: each stores
 * all logouts, and repeats them until every peer has answered with its own.
 */
import type { Clock, PeerLogouts, ToldLogouts } from '../../node/ports/index.js'
import { EndedSessions, logoutOf, type Logout } from './ended-sessions.js'
import { logoutsToldMax, sessionLifeMs } from './limits.js'
import type { SessionBody } from './session-token.js'

export interface LogoutsOptions {
  readonly nodeId: string
  readonly peers: PeerLogouts
  readonly voters: () => readonly string[]
  readonly clock: Pick<Clock, 'wallMs' | 'after'>
  /** From before this node's restart. */
  readonly saved: readonly Logout[]
  /** Must not reject. */
  readonly save: (logouts: readonly Logout[]) => Promise<void>
}

type Session = Pick<SessionBody, 'email' | 'account' | 'notAfter' | 'node'>

const repeatMs = 250
/** A peer that is connected and silent must not keep somebody logged in. */
const answerWaitMs = 2000

export class Logouts {
  readonly #options: LogoutsOptions
  readonly #ended = new EndedSessions()
  readonly #startedMs: number
  /** The latest round that each peer has answered. */
  readonly #answered = new Map<string, number>()
  readonly #onAnswer = new Set<() => void>()
  #round = 1
  #told: readonly Logout[] = []
  #saving: Promise<void> = Promise.resolve()
  #hasCaughtUp = false
  #cancelRepeat: () => void = () => undefined

  constructor(options: LogoutsOptions) {
    this.#options = options
    this.#startedMs = options.clock.wallMs()
    this.#ended.add(options.saved, this.#startedMs)
    this.#told = this.#ended.list(this.#startedMs).slice(0, logoutsToldMax)
    options.peers.listen((from, told) => void this.#received(from, told))
    this.#repeat()
  }

  /** A node that was down may have missed a logout. Until a majority has answered, it knows only its own new sessions. */
  allows(session: Session): boolean {
    const { nodeId, peers, voters } = this.#options
    if (this.#ended.has(logoutOf(session))) return false
    if (!this.#hasCaughtUp) {
      const all = voters()
      const heard = all.filter(
        (id) => id === nodeId || this.#answered.has(id) || peers.keepsNone(id),
      )
      this.#hasCaughtUp = 2 * heard.length > all.length
    }
    const isOwn = session.node === nodeId && session.notAfter - sessionLifeMs >= this.#startedMs
    return this.#hasCaughtUp || isOwn
  }

  /** Resolves once this node, and every peer that it reaches, has stored the logout. */
  async end(session: Session): Promise<void> {
    if (!this.#learn([logoutOf(session)])) return
    await Promise.all([this.#answersOf(this.#ask(), this.#round), this.#saving])
  }

  async stop(): Promise<void> {
    this.#cancelRepeat()
    this.#options.peers.listen(() => undefined)
    await this.#saving
  }

  #repeat(): void {
    this.#ask()
    this.#cancelRepeat = this.#options.clock.after(repeatMs, () => this.#repeat())
  }

  /** Returns the peers that were asked. */
  #ask(): readonly string[] {
    const { peers } = this.#options
    const told = { logouts: this.#told, round: this.#round, answers: false }
    return peers.ids().filter((id) => this.#answered.get(id) !== told.round && peers.send(id, told))
  }

  #answersOf(asked: readonly string[], round: number): Promise<void> {
    return new Promise((resolve) => {
      const finish = (): void => {
        cancel()
        this.#onAnswer.delete(look)
        resolve()
      }
      const look = (): void => {
        if (asked.every((id) => (this.#answered.get(id) ?? 0) >= round)) finish()
      }
      const cancel = this.#options.clock.after(answerWaitMs, finish)
      this.#onAnswer.add(look)
      look()
    })
  }

  async #received(from: string, { logouts, round, answers }: ToldLogouts): Promise<void> {
    // A dishonest peer must not fill this node's memory with readers whom it has made up.
    if (this.#ended.isFull) this.#ended.list(this.#options.clock.wallMs())
    if (!this.#ended.isFull) this.#learn(logouts.slice(0, logoutsToldMax))
    if (answers) {
      this.#answered.set(from, round)
      for (const look of this.#onAnswer) look()
    } else {
      await this.#saving
      this.#options.peers.send(from, { logouts: this.#told, round, answers: true })
    }
  }

  #learn(logouts: readonly Logout[]): boolean {
    const { clock, save } = this.#options
    if (!this.#ended.add(logouts, clock.wallMs())) return false
    const all = this.#ended.list(clock.wallMs())
    this.#round += 1
    this.#told = all.slice(0, logoutsToldMax)
    this.#saving = this.#saving.then(() => save(all))
    return true
  }
}
