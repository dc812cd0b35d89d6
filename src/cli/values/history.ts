import type { Command } from 'commander'
import { beginningOf } from '../../approval/index.js'
import type { HistoryView } from '../../state-machine/index.js'
import { contentLine, writerText } from '../present/content.js'
import type { OpenSession } from '../command-module.js'
import { escapeLine } from '../terminal-text.js'
import { countOption } from '../shared-options.js'
import { plainJson } from '../present/plain-json.js'
import { pendingRolloutText } from '../present/rollout.js'
import { timeText } from '../../base/time-text.js'

export function define(command: Command, open: OpenSession): void {
  command
    .argument('<path>', 'e.g. /prod/payments/timeout_ms')
    .option('--limit <count>', 'show at most this many, newest first', countOption, 50)
    .option('--local', 'read from any node, without the leader; may be out of date')
    .action(async (path: string, options: { readonly limit: number; readonly local?: true }) => {
      const { output, client } = open()
      const { value, revision } = await (
        await client()
      ).history(path, { limit: options.limit, local: options.local === true })
      const { style } = output
      output.result({ path, writes: plainJson(value), revision }, () =>
        value.flatMap((write) => [
          `${style.bold(`revision ${write.modRevision}`)}  ${timeText(write.at)}  ${writerText(write)}  ${escapeLine(write.title)}`,
          `  ${contentLine(write.content)}`,
          ...(write.title === '' ? [] : [`  ${whoText(write)}`]),
          ...(write.rollout === undefined
            ? []
            : [`  ${style.yellow(pendingRolloutText(write.rollout, write.modRevision))}`]),
        ]),
      )
      if (value.length === 0) output.note(`${escapeLine(path)} was never written.`)
    })
}

function whoText({ author, approvers, modRevision }: HistoryView): string {
  const people = approvers.map(escapeLine).join(', ')
  if (author !== '') return `by ${escapeLine(author)}, approved by ${people}`
  if (modRevision === beginningOf(modRevision)) return 'rolled back by the restore of the cluster'
  // The rollback of an unratified emergency has no signer.
  return people === '' ? 'rolled back automatically: it was not ratified in time' : `by ${people}`
}
