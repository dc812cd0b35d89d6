import { Option, type Command } from 'commander'
import { restoreId } from '../../core/approval/index.js'
import { CountersignError } from '../../base/errors.js'
import { shortId } from '../../base/short-id.js'
import { adoptionIfKnown } from '../../client/changes/adoption-if-known.js'
import type { CountersignClient } from '../../client/api/index.js'
import { revealingJson, stageNumberText } from '../../domain/wording/index.js'
import type { Adoption } from '../../domain/rollouts/index.js'
import type { EntryView } from '../../domain/queries/index.js'
import { adoptionLine } from '../present/adoption.js'
import { valueLines } from '../../domain/differences/index.js'
import { canonicalText } from '../../core/signing/index.js'
import { badInput, usage, withAdvice } from '../../base/failures.js'
import { settingsFormats, type SettingsFormat } from '../../domain/formats/settings/formats.js'
import { contentLine, contentLines, writerText } from '../present/content.js'
import type { OpenSession } from '../command-module.js'
import { plainJson } from '../present/plain-json.js'
import { pendingRolloutText } from '../present/rollout.js'
import { addReaderOptions, gather, readerOf, provenOption } from '../shared-options.js'
import { shellWord } from '../terminal-text.js'
import type { FileOptions } from './get-as-file.js'

interface Options extends FileOptions {
  readonly raw?: true
  readonly format?: SettingsFormat | 'paths'
}

export function define(command: Command, open: OpenSession): void {
  addReaderOptions(command)
    .argument('<path>', 'e.g. /prod/payments/timeout_ms; with --format also a prefix')
    .option('--local', 'read from any node, without the leader; may be out of date')
    .option('--raw', 'print a string without quotes; one without any line break gets one')
    .addOption(
      new Option(
        '--format <format>',
        'print as a file; text is one value, byte for byte; docker-env is for docker --env-file; paths is JSON that holds any values',
      )
        .choices([...settingsFormats, 'paths'])
        .conflicts('raw'),
    )
    .option(
      '--identity <file>',
      'with --format: open sealed values with this identity file; repeatable',
      gather,
    )
    .option('--name <name>', 'with --format configmap: its name (default: from the path)')
    .addOption(provenOption())
    .action(async (path: string, options: Options) => {
      const session = open()
      const { output, client, environment } = session
      if (!path.startsWith('/'))
        throw badInput(`"${path}" is not a path.`, `Did you mean /${path}?`)
      refuseIdleOptions(options)
      if (options.format !== undefined) {
        // The writers load parsers, which would slow down every other read.
        const { printAsFile } = await import('./get-as-file.js')
        await printAsFile(session, path, options.format, options)
        return
      }
      const reading = await client({ proven: options.proven === true })
      // Reports cannot be verified against genesis.json, so --proven leaves them out.
      const askAdoption = async (): Promise<Adoption | undefined> =>
        options.proven === true
          ? undefined
          : adoptionIfKnown(reading, path, { local: options.local === true })
      // Without a known leader, two calls at once would each look for it.
      const isEarly = reading.leader !== undefined && options.raw !== true
      const early = isEarly ? askAdoption() : undefined
      const { value: entry, revision } = await reading
        .get(path, { local: options.local === true, ...readerOf(options) })
        .catch((thrown: unknown) => throwWithNextStep(thrown, reading, path, options))
      const { content } = entry
      const raw =
        content.kind === 'value' || content.kind === 'detached' ? content.value : undefined
      if (options.raw === true && !output.json && typeof raw === 'string') {
        environment.stdout.write(raw.includes('\n') ? raw : `${raw}\n`)
        return
      }
      const adoption = await adoptionOf(entry, () => early ?? askAdoption())
      output.result({ entry: plainJson(entry), ...(adoption && { adoption }), revision }, () => {
        if (raw === undefined || environment.stdout.isTerminal) {
          return options.raw === true ? [contentLine(content)] : contentLines(content)
        }
        // Piped output is read by a program, so it must stay valid JSON.
        return options.raw === true
          ? [revealingJson(canonicalText(raw))]
          : valueLines(raw, revealingJson)
      })
      if (environment.stdout.isTerminal) {
        const proven = options.proven === true ? ', verified' : ''
        output.note(
          output.remarkStyle.dim(`index ${entry.modRevision}, from ${writerText(entry)}${proven}`),
        )
      }
      if (entry.rollout !== undefined) {
        output.note(output.remarkStyle.yellow(pendingRolloutText(entry.rollout, entry.modRevision)))
      }
      if (adoption !== undefined) {
        const how = { style: output.remarkStyle, nowMs: environment.wallMs() }
        output.note(`change ${shortId(adoption.changeId)}: ${adoptionLine(adoption, how)}`)
      }
    })
}

function refuseIdleOptions({ format, identity, name }: Options): void {
  if (identity !== undefined && format === undefined) {
    throw usage('--identity needs --format.', 'For one secret, add --format text.')
  }
  if (name !== undefined && format !== 'configmap') throw usage('--name needs --format configmap.')
}

/** Returns who runs the latest write of the path, or undefined if no replica reports. */
async function adoptionOf(
  entry: EntryView,
  ask: () => Promise<Adoption | undefined>,
): Promise<Adoption | undefined> {
  const { changeId } = entry.rollout ?? entry
  if (changeId === '' || changeId === restoreId) return undefined
  const adoption = await ask()
  return adoption?.units === 0 ? undefined : adoption
}

/**
 * Rethrows. For a prefix it names the commands that take one. For an unknown path it names the rollout that is bringing
 * its first value. Otherwise it suggests to list the parent, which shows whether the path is a typo or a folder.
 */
async function throwWithNextStep(
  thrown: unknown,
  client: CountersignClient,
  path: string,
  { local, proven }: Options,
): Promise<never> {
  const error = CountersignError.from(thrown)
  if (path.endsWith('/') && ['INPUT_INVALID', 'UNKNOWN_PATH'].includes(error.code)) {
    const prefix = shellWord(path)
    const next = `For the values under it, run \`countersign list ${prefix}\`, or add --format yaml. To export all of them, add --format paths.`
    throw withAdvice(error, next)
  }
  if (error.code !== 'UNKNOWN_PATH') throw error
  const parent = path.slice(0, path.lastIndexOf('/')) || '/'
  const latest =
    proven === true
      ? undefined
      : await client.get(path, { local: local === true, reader: 'tree' }).catch(() => undefined)
  const rollout = latest?.value.rollout
  const next =
    rollout === undefined
      ? `See what is there: countersign list ${shellWord(parent)}`
      : `Its first value is being rolled out (${stageNumberText(rollout)}): countersign show ${shortId(rollout.changeId)}`
  throw withAdvice(error, next)
}
