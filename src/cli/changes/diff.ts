import type { Command } from 'commander'
import { isOpen, isPath } from '../../core/approval/index.js'
import { badInput, usage } from '../../base/failures.js'
import {
  compareEnvironments,
  environmentsOf,
  readChange,
  readPolicies,
} from '../../client/changes/index.js'
import { maskSecrets } from '../../tasks/file-sync/index.js'
import type { OpenSession } from '../command-module.js'
import { changeLines, diffLines, namesOf } from '../present/diff.js'
import { plainJson } from '../present/plain-json.js'
import type { Session } from '../session.js'
import { escapeLine } from '../terminal-text.js'
import { countOption } from '../shared-options.js'
import { movedText } from '../present/change-sheet.js'
import { shortCode } from '../../core/signing/index.js'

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
            output.style.dim(`fingerprint ${shortCode(reviewed.contentDigest)}`),
          ],
        )
        if (moved.length > 0) output.warn(movedText(moved))
      },
    )
}

/** Nobody reads more, and searching 100,000 values for secrets takes many seconds. */
const shownMax = 1000

/** Shows how the values of two environments differ. Without `other`, the rules name the other side. */
async function diffEnvironments(session: Session, first: string, other?: string): Promise<void> {
  const { output } = session
  const one = prefixOf(first)
  const two = other === undefined ? undefined : prefixOf(other)
  const client = await session.client()
  const { from, to } =
    two === undefined ? environmentsOf(await readPolicies(client), one) : { to: one, from: two }
  output.progress('reading both sides ...')
  const { differences, same, sealed, revision } = await compareEnvironments(client, { from, to })
  const shown = maskSecrets(output.json ? differences : differences.slice(0, shownMax))
  const total = differences.length + same
  if (total + sealed.length === 0) output.warn('neither side has values that you may read')
  output.result({ to, from, revision, same, differences: plainJson(shown), sealed }, () => [
    output.style.dim(
      `"-" is the value under ${escapeLine(to)}, "+" the one under ${escapeLine(from)}`,
    ),
    diffLines(shown, output.style),
    sealed.length > 0 && `sealed, so not compared: ${namesOf(sealed)}`,
    `${differences.length} of ${total} paths differ`,
    shown.length < differences.length &&
      `Only the first ${shownMax} are shown. Name narrower prefixes, or add --json.`,
  ])
}

function prefixOf(text: string): string {
  const prefix = text.endsWith('/') ? text : `${text}/`
  if (isPath(prefix.slice(0, -1))) return prefix
  throw badInput(`"${text}" is not a prefix.`, 'A prefix looks like /prod/ or /staging/shop/.')
}
