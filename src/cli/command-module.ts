import type { Command } from 'commander'
import type { Session } from './session.js'

/** Opens what a command needs; its options are read at that moment, so call it in the action. */
export type OpenSession = () => Session

/** The export of a command's file. It adds arguments, options and the action to its command. */
export interface CommandModule {
  define(command: Command, open: OpenSession): void
}

const definitions = new WeakMap<Command, () => Promise<void>>()

/** A command has its arguments and options only once somebody needs them: then its file is loaded. */
export function defineLater(command: Command, define: () => Promise<void>): void {
  definitions.set(command, define)
}

export async function defineCommand(command: Command): Promise<void> {
  const define = definitions.get(command)
  definitions.delete(command)
  await define?.()
}
