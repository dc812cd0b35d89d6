/** `countersign services retire` (docs/guides/service-lifecycle.md). */
import type { Command } from 'commander'
import { retireService } from '../../tasks/service-lifecycle/index.js'
import { accessOf } from '../access.js'
import type { OpenSession } from '../command-module.js'
import type { Session } from '../session.js'
import { addTextOptions, type TextOptions } from '../shared-options.js'
import { escapeLine } from '../terminal-text.js'
import { lifecycleDialog, printContinued, printProposed } from './lifecycle-dialog.js'

export function define(command: Command, open: OpenSession): void {
  addTextOptions(command.argument('<service>', 'its name, or its prefix for one environment'))
    .addHelpText('after', remarks)
    .action((name: string, options: TextOptions) => retire(open(), name, options))
}

const remarks = `
Stop its replicas first. This removes the service, revokes its keys, deletes its
settings, and takes it out of rules, schemas and standing approvals. Its history
stays, and its name cannot be used again.`

async function retire(
  session: Session,
  name: string,
  { title, reason, ticket }: TextOptions,
): Promise<void> {
  const texts = { title, reason, ticket }
  const outcome = await retireService(accessOf(session), lifecycleDialog(session), name, texts)
  if (outcome.kind === 'continued') printContinued(session, name, outcome)
  else if (outcome.kind === 'proposed') printProposed(session, outcome.proposed, outcome.exposure)
  else {
    session.output.result({ changes: [], remarks: outcome.remarks, ...outcome.exposure }, () =>
      [`${name} is retired already.`, ...outcome.remarks].map(escapeLine),
    )
  }
}
