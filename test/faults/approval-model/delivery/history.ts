/** A delivery history is plain data too. Approvers sign whatever is proposed, so a step is a whole change. */
import type { Reader } from '../model/deliverable.js'
import type { Restriction, Writes } from '../model/delivery.js'

export type Step =
  /** With the number of an open change, this revises it. */
  | {
      readonly word: 'write'
      readonly change: number
      readonly set: Writes
      readonly staysOpen?: true
      readonly isStaged?: true
      readonly lasts?: string
      /** A standing approval of these values comes first, and then one person sets them. */
      readonly isChosen?: true
    }
  /** Writes the values that these paths have. */
  | { readonly word: 'write again'; readonly change: number; readonly paths: readonly string[] }
  | {
      readonly word: 'approve' | 'roll back' | 'propose the inverse' | 'end early'
      readonly change: number
    }
  | { readonly word: 'restrict'; readonly name: string; readonly to: Restriction | null }
  | { readonly word: 'scope'; readonly service: string; readonly to: readonly string[] }
  /** Raises the feature level. If anything is restricted, each value is then written again on its own. */
  | { readonly word: 'upgrade' }
  | { readonly word: 'finish the stages' }
  /** Lets the shorter temporary changes end. */
  | { readonly word: 'wait' }
  /** A replica of each reader starts with the cache that it has left the last time. */
  | { readonly word: 'restart' }

export interface Founding {
  readonly firstLevel: number
  /** Readers are checked once the cluster has this level. */
  readonly level: number
  readonly readers: readonly Reader[]
  /** It has choices and temporary changes, in place of stages. */
  readonly isRoutine?: boolean
}

export interface History {
  readonly founding: Founding
  readonly steps: readonly Step[]
}
