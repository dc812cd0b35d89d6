import type { Command } from 'commander'
import type { OpenSession } from '../command-module.js'
import { cut, table } from '../columns.js'
import { escapeLine } from '../terminal-text.js'
import { contentLine } from '../present/content.js'
import { plainJson } from '../present/plain-json.js'
import { pendingRolloutText } from '../present/rollout.js'
import { addReaderOptions, readerOf, type ReaderOptions } from '../shared-options.js'
import { standingIfKnown } from '../../client/changes/index.js'
import { endAt } from '../present/standing-state.js'
import { shortId } from '../../base/short-id.js'
import type { EntryView, StandingList } from '../../domain/queries/index.js'
import { firstFew } from '../../base/wording.js'

interface Options extends ReaderOptions {
  readonly local?: true
  readonly sys?: true
}

export function define(command: Command, open: OpenSession): void {
  addReaderOptions(command)
    .argument('[prefix]', 'a path, or a prefix ending in "/"', '/')
    .option('--local', 'read from any node, without the leader; may be out of date')
    .option('--sys', 'with the prefix "/": also list the system documents under /sys/')
    .action(async (prefix: string, options: Options) => {
      const { output, client, environment } = open()
      const { value, revision } = await (
        await client()
      ).list(prefix, { local: options.local === true, ...readerOf(options) })
      const hideSystem = prefix === '/' && options.sys !== true && !output.json
      const entries = hideSystem ? value.filter((entry) => !entry.path.startsWith('/sys/')) : value
      output.result({ prefix, entries: plainJson(entries), revision }, () => {
        const width = Math.max(20, output.columns - 60)
        return table(
          ['PATH', 'INDEX', 'VALUE'],
          entries.map((entry) => [
            escapeLine(entry.path),
            String(entry.modRevision),
            environment.stdout.isTerminal
              ? cut(contentLine(entry.content), width)
              : contentLine(entry.content),
          ]),
        )
      })
      for (const { path, modRevision, rollout } of entries) {
        if (rollout === undefined) continue
        const coming = `${escapeLine(path)}: ${pendingRolloutText(rollout, modRevision)}`
        output.note(output.remarkStyle.yellow(coming))
      }
      if (!output.json && entries.length > 0) {
        const standing = await standingIfKnown(await client(), { local: options.local === true })
        output.note(temporaryNotes(entries, standing?.temporary ?? [], environment.wallMs()))
      }
      const hidden = value.length - entries.length
      if (entries.length === 0) {
        // Restricted paths are omitted silently, so an empty list does not prove that there are no values.
        output.note(`No values under ${escapeLine(prefix)} that you may read.`)
      }
      if (hidden > 0) output.note(`(${hidden} more under /sys/: add --sys to list them)`)
    })
}

function temporaryNotes(
  entries: readonly EntryView[],
  temporary: StandingList['temporary'],
  nowMs: number,
): string[] {
  const listed = new Set(entries.map(({ path }) => path))
  return temporary.flatMap(({ changeId, end, holds = [] }) => {
    const paths = holds.filter((path) => listed.has(path))
    if (end?.state !== 'running' || paths.length === 0) return []
    return `${firstFew(paths, 3, escapeLine)}: the temporary change ${shortId(changeId)} ${endAt(end, nowMs)}`
  })
}
