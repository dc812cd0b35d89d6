/** One history describes both twins. It has placeholders where their values differ. */
import type { Founding, Message } from '../history.js'

export type Step = Message | { readonly word: 'stamp'; readonly after: string }

export interface History {
  readonly founding: Founding
  readonly steps: readonly Step[]
}

/** They are the group `leads`, which every restriction names. */
export const readers = ['alice', 'bob', 'carol']

/** A human and an AI agent, who may propose everywhere and read nothing that is restricted. */
export const guessers = ['mallory', 'pipeline']

/** Stands for a restricted value, which is another in each twin. */
export const secret = (number: number): string => `(secret ${number})`

/** Turns each secret into a guess, which is right in the first twin and wrong in the second. */
export const guessed = <T>(data: T): T =>
  JSON.parse(JSON.stringify(data).replaceAll('(secret ', '(guess ')) as T

export const hasSecret = (data: object): boolean => JSON.stringify(data).includes('(secret ')

/** The values of the twins differ in length too. Both look like passwords. */
export const stems = { first: 'Xk7pQ2mZ', second: 'b9Rt4WvL8nHs3' } as const

export function withValues(message: Message, stem: string): Message {
  const text = JSON.stringify(message)
    .replace(/\(secret (\d+)\)/g, `${stem}$1`)
    .replace(/\(guess (\d+)\)/g, `${stems.first}$1`)
  return JSON.parse(text) as Message
}
