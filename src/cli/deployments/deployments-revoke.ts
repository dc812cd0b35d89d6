import type { Command } from 'commander'
import { findApproval, onlyAdded, titleFor } from '../../tasks/pipeline-gate/index.js'
import { decide } from '../changes/decide.js'
import { proposeOps } from '../changes/propose-change.js'
import type { OpenSession } from '../command-module.js'
import { addTextOptions, type TextOptions } from '../shared-options.js'
import { keepsRunningText } from '../../domain/deployments/words/index.js'
import { readArtifact, readTarget, targetOption } from './artifact.js'

export function define(command: Command, open: OpenSession): void {
  command
    .argument('<artifact>', 'the digest as `deployments` shows it, IMAGE@sha256:..., or a file')
    .requiredOption(...targetOption)
  addTextOptions(command)
    .addHelpText('after', remarks)
    .action(async (text: string, options: TextOptions & { readonly for: string }) => {
      const session = open()
      const { title, reason } = options
      const target = readTarget(options.for)
      const digest = /^sha256:[0-9a-f]{8,63}$/.test(text)
        ? text
        : (await readArtifact(session, text)).digest
      const author = await session.author()
      const client = await session.client()
      const { entry, deployment } = await findApproval(client, target, digest)
      const { value: change } = await client.getChange(entry.changeId)
      const { changeId, contentDigest, wayBack: rollback } = change
      const isUndoable = onlyAdded(change, entry)
      if (isUndoable && rollback?.state === 'open' && rollback.people.includes(author.person)) {
        await decide(session, 'rollback', [changeId], reason === undefined ? {} : { reason })
        return
      }
      // A rollback is not delayed by the bake time (observation after a change) or by a freeze of ordinary changes.
      const request = {
        ops: [{ action: 'delete', path: entry.path } as const],
        title: title ?? titleFor('Revoke', deployment),
        reason,
        ...(isUndoable && { target: { changeId, contentDigest } }),
        // Allow no rollback of the revocation: that would let a few people approve the digest again.
        rollback: { plan: 'none' } as const,
      }
      await proposeOps(session, request)
      session.output.note(keepsRunningText([entry.path]) ?? '')
    })
}

const remarks = `
While you may roll back the change that approved it, this does so at once.
Otherwise it proposes a change, and the approval holds until that one is approved.
Revoking stops new deployments. It does not stop what is running.`
