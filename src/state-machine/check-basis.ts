/**
 * The leader checks a command against what it has applied, and every node checks it again at its place in the log.
 * An entry in between can turn an honest command into noise. This file says when that is possible.
 *
 * Ticks and checkpoints depend on the voters and on the cluster's settings. A message depends only on its key: keys and
 * people are never deleted, and a higher feature level reads every message that a lower one reads.
 */
import { kindOfPath, kindWritten } from '../approval/index.js'
import type { Message } from './admit.js'
import type { Command } from './commands.js'
import type { State } from './state/state.js'

/** Whether an open change, once active, could alter what this command is checked against. */
export function isBasisOpen(
  { changeIndex, changes, governance }: State,
  command: Command,
): boolean {
  if (command.kind === 'submit') {
    // Only the terms of an authenticator decide about a signature and can be edited.
    const { keyId } = command.envelope
    if (governance.key(keyId)?.authenticator === undefined) return false
    return changeIndex.openOn([`/sys/keys/${keyId}`]).size > 0
  }
  return [...changeIndex.open].some((changeId) => {
    const change = changes.get(changeId)
    return change !== undefined && kindWritten(change) === 'node'
  })
}

/** Whether this message can lead to a change of the nodes or of the cluster's settings while none is open. */
export function mayChangeNodes(message: Message): boolean {
  if (message.word !== 'propose') return message.word === 'detect' || message.word === 'rollback'
  return message.body.ops.some(({ path }) => kindOfPath(path) === 'node')
}
