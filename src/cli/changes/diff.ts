import type { Command } from 'commander'
import { isOpen } from '../../approval/index.js'
import type { OpenSession } from '../command-module.js'
import { readChange } from '../../client/changes/index.js'
import { usage } from '../../base/failures.js'
import { diffEnvironments } from './diff-environments.js'
import { countOption } from '../shared-options.js'
import { movedText } from '../present/change-sheet.js'
import { changeLines } from '../present/diff.js'
import { plainJson } from '../present/plain-json.js'
import { shortCode } from '../../signing/index.js'

export function define(command: Command, open: OpenSession): void {
  command
    .argument(
      '<change>',
      'change id or a prefix of it; or the prefix of an environment, such as /prod/',
    )
    .argument(
      '[prefix]',
      'the environment to compare with (default: the one that the rules promote from)',
    )
    .option('--revision <number>', 'an earlier revision of the change', countOption)
    .addHelpText(
      'after',
      '\nAn open change is compared with the values that it was proposed on. For a\nclosed change, it shows what the change wrote or would have written. For a\ndocument under /sys/, it shows the JSON as well as the sentences.',
    )
    .action(
      async (text: string, other: string | undefined, options: { readonly revision?: number }) => {
        const session = open()
        const { output } = session
        if (text.startsWith('/') || other !== undefined) {
          if (options.revision !== undefined)
            throw usage('--revision is for a change, not for a prefix.')
          await diffEnvironments(session, text, other)
          return
        }
        const found = await readChange(session, await session.client(), text, options)
        const { reviewed, change, moved, revision } = found
        const isStillOpen = isOpen(change)
        // An earlier revision was never written, whatever the final state of the change.
        const isPassed = !isStillOpen && reviewed.body.revision < change.revision
        output.result(
          {
            changeId: change.changeId,
            changeRevision: reviewed.body.revision,
            state: change.state,
            contentDigest: reviewed.contentDigest,
            shortCode: shortCode(reviewed.contentDigest),
            diff: plainJson(reviewed.diff),
            moved,
            revision,
          },
          () => [
            ...changeLines(
              reviewed.diff,
              output.style,
              isPassed ? 'SUPERSEDED' : change.state,
              reviewed.body.kind,
              { defaults: reviewed.defaults, pastDiff: reviewed.pastDiff },
            ),
            output.style.dim(`short code ${shortCode(reviewed.contentDigest)}`),
          ],
        )
        if (moved.length > 0) output.warn(movedText(moved))
      },
    )
}
