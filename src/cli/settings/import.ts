import type { Command } from 'commander'
import { limits } from '../../core/approval/index.js'
import { usage } from '../../base/failures.js'
import { retryingConflicts, type ImportProgress } from '../../tasks/file-sync/index.js'
import { requestedByOption } from '../changes/requesters.js'
import { thenWait, waitOption } from '../changes/wait.js'
import type { OpenSession } from '../command-module.js'
import { countOption, gather, notSecretOption, ticketOption } from '../shared-options.js'
import { importReporter } from './import-report.js'
import { readTask, type ImportOptions } from './import-task.js'
import { addPlacingOptions } from './placing-options.js'
import { awaitedOf, proposeImport } from './propose-import.js'
import { importPullRequest } from './pull-request.js'
import { addSideOptions } from './choose-side.js'

export function define(command: Command, open: OpenSession): void {
  addSideOptions(addPlacingOptions(command))
    .option('--prune', 'also delete paths under the prefix that are in no file')
    .option(
      '--seal-secrets <service>',
      'seal the secrets in the files for this service; repeatable (default: the service of the prefix)',
      gather,
    )
    .option('--secret <name>', 'seal this setting too; repeatable', gather)
    .option(...notSecretOption)
    .option(
      '--per-change <n>',
      `split the import into separate changes of at most this many paths (default: one change, up to ${limits.largeOpsMax} paths)`,
      countOption,
    )
    .option('--title <text>', 'title of the changes (default: "Import <place>")')
    .option('--reason <text>', 'why the changes are needed; stored with each')
    .option(...ticketOption)
    .option(
      '--model <name>',
      'for agents outside a pipeline: what wrote the files, e.g. "terraform 1.9"',
    )
    .option(...requestedByOption)
    .option(
      '--retry <change>',
      'propose the values of this rolled-back change again; repeatable',
      gather,
    )
    .option(
      '--pull-request',
      'in a pipeline: keep one change for the pull request, and activate it on the merge',
    )
    .option(...waitOption('all reporting replicas run the values'))
    .addHelpText('after', remarks)
    .action(async (place: string, given: ImportOptions) => {
      const session = open()
      const options = { ...given, retry: (given.retry ?? []).map(retriedId) }
      if ((options.perChange ?? 0) > limits.largeOpsMax) {
        throw usage(`--per-change is at most ${limits.largeOpsMax}.`)
      }
      if (options.pullRequest === true) {
        await importPullRequest(session, place, options)
        return
      }
      const task = await readTask(session, place, options)
      const client = await session.client()
      const done: ImportProgress = { changes: [], withdrawn: [] }
      await thenWait(session, options, (signing) =>
        retryingConflicts(
          importReporter(session),
          async () => {
            const plan = await proposeImport(signing, client, task, done)
            return options.wait === undefined || session.isDryRun
              ? []
              : awaitedOf(client, plan, done)
          },
          task.asked,
        ),
      )
    })
}

const remarks = `
Only your edits are proposed: what others have changed in the cluster stays. Where that cannot be told apart, as in a
pipeline, the lines that undo another change are marked.
Values that already wait for approval are skipped, so you can run an interrupted import again.
If the files have changed since an earlier import, its outdated changes are withdrawn, unless they have approvals.
--prune deletes no sealed setting. With --yes and no new edit, it proposes to undo what others have changed, or fails.
With --pull-request, the default ticket is the pull request, and --wait waits for the approvals:
see docs/guides/pull-requests.md.`

/** The option names a change, so that it cannot stay in a pipeline and excuse every later rollback. */
function retriedId(text: string): string {
  if (/^[0-9a-f]{8,32}$/i.test(text)) return text.toLowerCase()
  throw usage(`--retry needs the id of a change, or its first 8 digits, not "${text}".`)
}
