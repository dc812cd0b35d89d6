/** `countersign services rename` (docs/guides/service-lifecycle.md). */
import type { Command } from 'commander'
import { exists } from '../../base/durable-files.js'
import {
  renameService,
  type RenameRequest,
  type ProposedRename,
} from '../../tasks/service-lifecycle/index.js'
import { accessOf } from '../access.js'
import type { OpenSession } from '../command-module.js'
import { readIdentities } from '../sealing/identities.js'
import type { Session } from '../session.js'
import { addTextOptions, gather, type TextOptions } from '../shared-options.js'
import { escapeLine, shortPath } from '../terminal-text.js'
import { lifecycleDialog, printContinued, printProposed } from './lifecycle-dialog.js'
import { readGivenSecrets } from './given-secrets.js'
import { findOrMakeKeyFolder, keyFolderOf } from './key-folder.js'

interface RenameOptions extends TextOptions {
  readonly seal?: readonly string[]
  readonly identity?: readonly string[]
}

export function define(command: Command, open: OpenSession): void {
  command
    .argument('<service>', 'its name, or its prefix for one environment')
    .argument('<new-name>', 'the name that it gets')
    .option('--seal <path[=file]>', 'give a secret again, by its old path; repeatable', gather)
    .option(
      '--identity <file>',
      "the service's identity file, to open the other secrets; repeat it for each environment",
      gather,
    )
  addTextOptions(command)
    .addHelpText('after', remarks)
    .action((name: string, to: string, options: RenameOptions) => rename(open(), name, to, options))
}

const remarks = `
First extends the rules, schemas and freezes that name the service. Run it again
once that is approved. It then copies the settings and secrets, and writes a key
folder NEW-NAME-keys here. Running replicas keep the old name until you replace them.`

async function rename(
  session: Session,
  name: string,
  to: string,
  { title, reason, ticket, identity = [], seal = [] }: RenameOptions,
): Promise<void> {
  const request: RenameRequest = {
    name,
    to,
    title,
    reason,
    ticket,
    keyStore: {
      has: (id) => exists(keyFolderOf(session, id)),
      findOrMake: (wanted) => findOrMakeKeyFolder(session, wanted),
    },
    readIdentities: () => Promise.all(identity.map((file) => readIdentities(session, file))),
    askForSecrets: (secrets) => readGivenSecrets(session, secrets, seal),
  }
  const outcome = await renameService(accessOf(session), lifecycleDialog(session), request)
  if (outcome.kind === 'continued') printContinued(session, name, outcome)
  else if (outcome.kind === 'proposed') printRename(session, name, outcome)
  else {
    printProposed(session, outcome.proposed, { isPreparation: true })
    session.output.note('Then run this command again.')
  }
}

function printRename(
  session: Session,
  name: string,
  { proposed, names, isPreparation, elsewhere, runningUnits }: ProposedRename,
): void {
  const { output, environment } = session
  const ids = [...names.ids.values()]
  const keyFolders = ids.map((id) => keyFolderOf(session, id))
  printProposed(session, proposed, { keyFolders, ...(isPreparation && { isPreparation }) })
  const again =
    'Keep the key folders here too, and run this command again. The new replicas must try its settings.'
  const last = [
    ...[...names.folders].map(
      ([from, to]) => `In plans, pipelines and code, write ${to} for ${from}.`,
    ),
    runningUnits > 0
      ? `Stop the old replicas, which work until then, and run: countersign services retire ${name}`
      : `To clear what is left of the old name, run: countersign services retire ${name}`,
  ]
  const steps = [
    ...[...names.ids]
      .filter(([id]) => elsewhere.includes(id))
      .map(
        ([old, id]) =>
          `On the service's machines, copy sealed/${old}.identity from the old key folder to sealed/${id}.identity in the new one.`,
      ),
    ...ids.map(
      (id) =>
        `Start ${id} with the key folder ${shortPath(environment, keyFolderOf(session, id))}. Keep that folder secret.`,
    ),
    ...(isPreparation ? [again] : last),
  ]
  output.note(
    'Once it is approved:',
    steps.map((step) => `  ${escapeLine(step)}`),
  )
}
