/** What a move of a history is, and what it can have people do. */
import type { Message, Step } from '../history.js'
import type { Proposal, Statement } from '../model/terms.js'
import type { Edit } from './contents.js'

export type Draft = Edit & Partial<Extract<Message, Proposal>>
export type Move = readonly [weight: number, play: () => Promise<unknown>]

export interface Actions {
  /** Also collects the approvals, most of the time. */
  propose(draft: Draft): Promise<void>
  chorus(word: Statement['word'], senders: readonly string[], change: number): Promise<void>
  take(step: Step): Promise<unknown>
  anybody(): string
}
