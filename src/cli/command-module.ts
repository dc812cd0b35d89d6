import type { Command } from 'commander'
import type { Session } from './session.js'

/** Opens the session of a command. It reads the parsed options, so call it inside the action. */
export type OpenSession = () => Session

/** A command's file adds the arguments, options and action to its command. */
export interface CommandModule {
  define(command: Command, open: OpenSession): void
}

const definitions = new WeakMap<Command, () => Promise<void>>()

/** Defers a command's definition, so that its file is loaded only when needed. */
export function defineLater(command: Command, define: () => Promise<void>): void {
  definitions.set(command, define)
}

export async function defineCommand(command: Command): Promise<void> {
  const define = definitions.get(command)
  definitions.delete(command)
  await define?.()
}
