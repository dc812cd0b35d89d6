import type { Command } from 'commander'
import { limits } from '../../approval/index.js'
import type { ErrorCode } from '../../base/errors.js'
import { usage } from '../../base/failures.js'
import { explainUnsatisfiable, requestedByOption } from '../changes/requesters.js'
import { thenWait, waitOption } from '../changes/wait.js'
import type { OpenSession } from '../command-module.js'
import { explain } from '../failure-text.js'
import { countOption, gather } from '../shared-options.js'
import { escapeLine } from '../terminal-text.js'
import type { ImportProgress } from './import-report.js'
import { gatherRetries } from './import-retry.js'
import { readTask, type ImportOptions } from './import-task.js'
import { addPlacingOptions } from './placing-options.js'
import { awaitedOf, proposeImport } from './propose-import.js'

export function define(command: Command, open: OpenSession): void {
  addPlacingOptions(command)
    .option('--prune', 'also delete paths under the prefix that are in no file')
    .option(
      '--seal-secrets <service>',
      'seal the secrets in the files, so that only this service can read them; repeatable',
      gather,
    )
    .option(
      '--per-change <n>',
      'maximum number of paths in one change, up to 256',
      countOption,
      100,
    )
    .option('--title <text>', 'title of the changes (default: "Import <place>")')
    .option('--reason <text>', 'why the changes are needed; stored with each')
    .option(
      '--model <name>',
      'for agents outside a pipeline: what wrote the files, e.g. "terraform 1.9"',
    )
    .option(...requestedByOption)
    .option(
      '--retry <change>',
      'propose the values of this rolled-back change again; repeatable',
      gatherRetries,
    )
    .option('--dry-run', 'only show what would be proposed')
    .option(...waitOption('all reporting units run the values'))
    .addHelpText('after', remarks)
    .action(async (place: string, options: ImportOptions) => {
      const session = open()
      const { output } = session
      if (options.perChange > limits.opsMax) {
        throw usage(`--per-change is at most ${limits.opsMax}.`)
      }
      if (options.dryRun === true && options.wait !== undefined) {
        throw usage('--dry-run proposes nothing to wait for.', 'Leave out --wait or --dry-run.')
      }
      const task = await readTask(session, place, options)
      const client = await session.client()
      const done: ImportProgress = { changes: [], withdrawn: [] }
      await thenWait(session, options, async (signing) => {
        for (let round = 1; ; round += 1) {
          try {
            const plan = await proposeImport(signing, client, task, done)
            return options.wait === undefined ? [] : await awaitedOf(client, plan, done)
          } catch (thrown) {
            const error = explainUnsatisfiable(thrown, task.asked)
            if (!conflictCodes.has(error.code) || round === roundsMax) throw error
            const why = escapeLine(explain(error).message)
            output.note('', `Something changed in the meantime: ${why}`, 'Comparing again.', '')
          }
        }
      })
    })
}

const remarks = `
Only differences are proposed. Values that already wait for approval are skipped, so you can run an interrupted
import again.
If the files have changed since an earlier import, its outdated changes are withdrawn, unless they have approvals.
Sealed values are never changed, not even with --prune.`

/** Errors that mean a concurrent write, decision or proposal between the comparison and the signature. */
const conflictCodes: ReadonlySet<ErrorCode> = new Set([
  'STALE_BASE',
  'ASSERT_FAILED',
  'WRONG_REVISION',
  'CONTENT_MISMATCH',
  'NOT_OPEN',
])
const roundsMax = 5
