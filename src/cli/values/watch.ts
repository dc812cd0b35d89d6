import type { Command } from 'commander'
import { definedFields } from '../../base/defined-fields.js'
import { shortId } from '../../base/short-id.js'
import type { WatchEvent } from '../../client/api/index.js'
import type { OpenSession } from '../command-module.js'
import { escapeLine } from '../terminal-text.js'
import { ignoreFailure, usage } from '../../base/failures.js'
import { failureJson } from '../output.js'
import { contentLine } from '../present/content.js'
import { plainJson } from '../present/plain-json.js'
import { timeText } from '../../base/time-text.js'
import { addReaderOptions, readerOf, provenOption, type ReaderOptions } from '../shared-options.js'

interface Options extends ReaderOptions {
  readonly after?: string
  readonly initial?: true
  readonly consumer?: string
  readonly proven?: true
  readonly local?: true
}

export function define(command: Command, open: OpenSession): void {
  addReaderOptions(command)
    .argument('[prefix]', 'a path, or a prefix ending in "/"', '/')
    .option('--after <index>', 'start after this log index instead of now')
    .option('--initial', 'print the current values first, then the changes')
    .option(
      '--consumer <name>',
      'name of the service that reads these values; used in risk reports',
    )
    .addOption(provenOption())
    .option('--local', 'start from any node or edge, without the leader; may be out of date')
    .addHelpText('after', jsonHelp)
    .action(async (prefix: string, options: Options) => {
      const session = open()
      const { output, client: connect } = session
      const isLocal = options.local === true
      const client = await connect({ proven: options.proven === true, local: isLocal })
      const { consumer } = options
      // Without --unit, the whole service counts as one rollout replica.
      const reader = readerOf({ ...(consumer !== undefined && { unit: consumer }), ...options })
      let isBroken = false
      session.environment.runAs('stream')
      const { stop, done } = session.abortOnInterrupt()
      try {
        let afterRevision = options.after === undefined ? undefined : parseRevision(options.after)
        if (!prefix.endsWith('/') && (await hasValuesUnder(`${prefix}/`))) {
          const path = escapeLine(prefix)
          output.warn(
            `This watches only the path ${path}. To watch the values under it, use ${path}/ instead.`,
          )
        }
        if (options.initial === true) {
          const { value, revision } = await client.list(prefix, reader)
          output.result({ event: 'initial', revision, entries: plainJson(value) }, () =>
            value.map((entry) => `${escapeLine(entry.path)} = ${contentLine(entry.content)}`),
          )
          afterRevision = revision
        }
        if (afterRevision !== undefined && options.initial !== true && !isLocal) {
          const { revision } = await client.listChanges({ limit: 1 })
          if (revision < afterRevision) {
            output.warn(
              `The cluster is only at index ${revision}. Changes up to index ${afterRevision} will not be shown.`,
            )
          }
        }
        const events = client.watch({
          prefix,
          signal: stop.signal,
          ...reader,
          ...definedFields({ afterRevision, consumer: options.consumer }),
        })
        for await (const event of events) show(event)
      } catch (thrown) {
        // Ctrl-C is the normal way to end a watch, not a failure.
        if (!stop.signal.aborted) throw thrown
      } finally {
        done()
      }

      /** Used only for a warning, so it needs no leader and ignores errors. */
      async function hasValuesUnder(folder: string): Promise<boolean> {
        const how = { ...reader, local: true, signal: stop.signal }
        const listed = await client.list(folder, how).catch(ignoreFailure)
        return listed !== undefined && listed.value.length > 0
      }

      function show(event: WatchEvent): void {
        const { style } = output
        switch (event.kind) {
          case 'started':
            isBroken = false
            output.note(
              output.remarkStyle.dim(
                `watching ${escapeLine(prefix)} at ${escapeLine(event.address)}, from index ${event.revision}`,
              ),
            )
            if (output.json) output.result({ event: 'started', revision: event.revision }, () => [])
            return
          case 'batch':
            output.result(
              {
                event: 'activation',
                revision: event.revision,
                at: event.at,
                changeId: event.changeId,
                more: event.more,
                written: plainJson(event.written),
              },
              () => [
                `${style.bold(String(event.revision))}  ${timeText(event.at)}  change ${shortId(event.changeId)}`,
                ...event.written.map((write) =>
                  write.content.kind === 'deleted'
                    ? `  ${style.red(escapeLine(write.path))} deleted`
                    : `  ${style.green(escapeLine(write.path))} = ${contentLine(write.content)}`,
                ),
              ],
            )
            return
          case 'progress':
            if (output.json)
              output.result({ event: 'progress', revision: event.revision }, () => [])
            return
          case 'resuming':
            if (event.error.code === 'UNPROVEN') {
              output.warn(`${escapeLine(event.error.message)} Trying another node. (UNPROVEN)`)
            } else if (!isBroken) {
              // Warn once per outage, not once per retry.
              output.warn(`No node serves the watch. Retrying. (${event.error.code})`)
              isBroken = true
            }
            if (output.json) {
              output.result({ event: 'resuming', error: failureJson(event.error) }, () => [])
            }
            return
          case 'snapshot':
            output.warn(
              'The missed changes are no longer in the log. These are the current values.',
            )
            output.result(
              { event: 'snapshot', revision: event.revision, entries: plainJson(event.entries) },
              () =>
                event.entries.map(
                  (entry) => `${escapeLine(entry.path)} = ${contentLine(entry.content)}`,
                ),
            )
            return
        }
      }
    })
}

const jsonHelp = `
With --json each event is one line; result.event is one of
  initial, started, activation, progress, resuming, snapshot.
To resume without a gap, give --after the last index ("revision" in JSON) whose activation had
"more": false.`

function parseRevision(text: string): number {
  if (!/^\d{1,15}$/.test(text)) throw usage(`"${text}" is not a log index.`)
  return Number(text)
}
