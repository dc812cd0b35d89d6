/**
 * The leader checks a command against its applied state, and every node checks it again at its index in the log. An
 * entry in between can make a valid command fail authentication. This file detects when that is possible.
 *
 * Ticks and checkpoints depend on the voters and on the cluster's settings. A message depends only on its key: keys and
 * people are never deleted, and a higher feature level reads every message that a lower one reads.
 */
import { kindOfPath, kindWritten } from '../approval/documents/registry.js'
import type { AdmittedMessage } from './admit.js'
import type { Command } from './commands.js'
import type { State } from './state/state.js'

/** Reports whether activating an open change could alter what this command is checked against. */
export function isBasisOpen(
  { changeIndex, changes, governance }: State,
  command: Command,
): boolean {
  if (command.kind === 'submit') {
    // Only passkeys and security keys have settings that a signature check depends on.
    const { keyId } = command.envelope
    if (governance.key(keyId)?.authenticator === undefined) return false
    return changeIndex.openOn([`/sys/keys/${keyId}`]).size > 0
  }
  return [...changeIndex.open].some((changeId) => {
    const change = changes.get(changeId)
    return change !== undefined && kindWritten(change) === 'node'
  })
}

/** Reports whether this message can change the nodes or the cluster's settings while no such change is open. */
export function mayChangeNodes(message: AdmittedMessage): boolean {
  if (message.word !== 'propose') return message.word === 'detect' || message.word === 'rollback'
  return message.body.ops.some(({ path }) => kindOfPath(path) === 'node')
}
