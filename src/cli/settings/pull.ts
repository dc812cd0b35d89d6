import { readFile, stat } from 'node:fs/promises'
import path from 'node:path'
import type { Command } from 'commander'
import { badInput, failure, ignoring, outputFailure, usage } from '../../base/failures.js'
import { groupedBy } from '../../base/grouped-by.js'
import {
  compareFiles,
  findNotPulled,
  refuseUnreadable,
  layOutPull,
  planPull,
  saveComparison,
  sourceOf,
  type PulledTrees,
  type PullPlan,
  type Setting,
  temporaryLines,
  wholeSecretsText,
} from '../../tasks/file-sync/index.js'
import { placeFile } from '../../daemons/file-agent/index.js'
import { editSettings, readValues, type RawValue } from '../../domain/formats/index.js'
import type { OpenSession } from '../command-module.js'
import { namesOf } from '../present/diff.js'
import type { Session } from '../session.js'
import { escapeLine, flatLines } from '../terminal-text.js'
import { addSideOptions, choosingOf, writerLines, type SideOptions } from './choose-side.js'
import { addPlacingOptions, placingOf, readPlace, type PlacingOptions } from './placing-options.js'
import { warnOfStoredSecrets } from './stored-secrets.js'
import { openCopy } from './working-copy.js'

interface Options extends PlacingOptions, SideOptions {}

export function define(command: Command, open: OpenSession): void {
  addSideOptions(addPlacingOptions(command, 'a file, or a folder of files'))
    .addHelpText('after', remarks)
    .action((place: string, options: Options) => pull(open(), place, options))
}

const remarks = `
Comments and your own edits stay. If a setting was changed on both sides, you are asked.
You are also asked before a setting is added or removed, unless it is known that a colleague did so to this file,
and before a value is written that the file's program may read in two ways.
Secrets are written into the files only with --identity. To see the differences first, run drift.`

async function pull(session: Session, place: string, options: Options): Promise<void> {
  if (place === '-')
    throw usage(
      'pull needs a file to write to.',
      'To print the values, use `countersign get --format`.',
    )
  const placing = placingOf(options)
  const { below } = placing
  const { settings: read, leftOut } = await readPlace(session, place, placing)
  const resolved = session.resolve(place)
  const writable = read.filter(({ conversion }) => conversion === undefined)
  if (writable.length < read.length)
    session.output.note('pull does not write to a file of Unleash or flagd.')
  const files = await openFiles(resolved, writable)
  const client = await session.client()
  const copy = await openCopy(session, place, options)
  const comparison = await compareFiles(client, copy, read)
  await refuseUnreadable(client, comparison)
  await warnOfStoredSecrets(session, comparison.entries, { copy })
  const { settings, entries, base } = comparison
  const choosing = choosingOf(session, below, options)
  const { keepOrder } = options
  const plan = await planPull(
    client,
    { copy, choosing, leftOut, keepOrder, placing, resolved, source: sourceOf(place, resolved) },
    comparison,
  )
  const sideOfAll = choosing.sidesAmong({ settings, entries })(below)
  if (sideOfAll === 'cluster') base.settleForm(settings)
  const trees = await layOutPull(client, below, comparison, plan.pulled, keepOrder)
  const written = await writeFiles(files, settings, trees)
  await saveComparison(copy, comparison)

  // The base follows what the files have now. They may have no setting left.
  const again = await readPlace(session, place, placing, { note: () => undefined }).catch(
    ignoring('INPUT_INVALID'),
  )
  const after = await compareFiles(client, copy, again?.settings ?? [])
  if (!trees.hasOwnLayout) after.base.settleForm(after.settings)
  await saveComparison(copy, after)

  const { edited, closed, unplaced } = plan
  const pulled = plan.pulled.map(({ item }) => item.path)
  const notPulled = findNotPulled(plan, after)
  const result = { below, files: written, pulled, edited, notCompared: closed, notPulled, unplaced }
  const differing = comparison.divergences.map(({ item }) => item.path)
  session.output.note(
    temporaryLines(comparison, differing, (paths, change) =>
      escapeLine(`not pulled from ${change}: ${paths}`),
    ),
  )
  if (after.otherSecrets.length > 0)
    session.output.note(`sealed and in no file: ${namesOf(after.otherSecrets)}`)
  if (closed.length === 0) {
    session.output.result(result, () => resultLines(plan, written, notPulled))
    return
  }
  session.output.note(resultLines(plan, written, notPulled))
  const whole = wholeSecretsText(comparison, closed)
  const withIdentity = "run this with --identity where the service's identity file is."
  throw failure(
    'SECRET_NOT_COMPARED',
    `The files may have other secrets than the cluster at ${namesOf(closed)}. These settings are left as they are.${whole}`,
    notPulled.length > 0 || whole !== ''
      ? `To pull the rest, ${withIdentity}`
      : `If the files do not need these secrets, there is nothing to do. To pull them too, ${withIdentity}`,
    result,
  )
}

interface OpenFile extends Pick<Setting, 'format'> {
  readonly name: string
  readonly at: string
  readonly bytes: Buffer
  readonly document: RawValue
}

async function openFiles(
  place: string,
  settings: readonly Setting[],
): Promise<readonly OpenFile[]> {
  const isFolder = (await stat(place)).isDirectory()
  const files: OpenFile[] = []
  for (const [name, format] of new Map(settings.map((one) => [one.file, one.format]))) {
    const at = isFolder ? path.join(place, name) : place
    const bytes = await readFile(at)
    const document = await readValues(at, format, { keepsEmptySections: true })
    files.push({ name, at, format, bytes, document })
  }
  return files
}

/** Writes none unless all can be edited. Returns the names of those that have changed. */
async function writeFiles(
  files: readonly OpenFile[],
  settings: readonly Setting[],
  { treeOf }: PulledTrees,
): Promise<readonly string[]> {
  const byFile = groupedBy(settings, ({ file }) => file)
  const edits = files.flatMap((file) => {
    const { name, format, bytes, document } = file
    const wanted = treeOf(byFile.get(name) ?? [], document)
    if (format === 'text' && wanted instanceof Map)
      throw badInput(
        `The cluster no longer has ${name} as a text.`,
        'Delete the file, or keep it with --use-file.',
      )
    const edited = wanted === document ? bytes : editSettings(bytes, format, wanted, name)
    return bytes.equals(edited) ? [] : { ...file, edited }
  })
  for (const { name, at, bytes } of edits) {
    if (!bytes.equals(await readFile(at)))
      throw badInput(`${name} was edited in the meantime, so nothing was written.`, 'Pull again.')
  }
  for (const { name, at, edited } of edits) {
    await placeFile(at, edited).catch((thrown: unknown) => {
      throw outputFailure(name, thrown)
    })
  }
  return edits.map(({ name }) => name)
}

function resultLines(
  { pulled, removed, edited, unplaced, closed }: PullPlan,
  written: readonly string[],
  notPulled: readonly string[],
): readonly string[] {
  const secrets = pulled.flatMap(({ item }) => (item.before?.kind === 'sealed' ? item.path : []))
  const doubted = pulled.flatMap(({ item, spellingDoubt }) => (spellingDoubt ? item.path : []))
  return flatLines([
    written.length + closed.length + notPulled.length === 0 && 'nothing to pull',
    written.flatMap((name) => {
      const own = pulled.filter(({ file }) => file === name)
      return [
        `updated ${escapeLine(name)}${own.length === 0 ? ', in its order or spelling' : ':'}`,
        ...writerLines(own),
      ]
    }),
    removed.length > 0 && `removed, because the cluster no longer has them: ${namesOf(removed)}`,
    secrets.length > 0 && `written in plain text, so do not commit them: ${namesOf(secrets)}`,
    doubted.length > 0 &&
      `check that these have the quotes that your program needs: ${namesOf(doubted)}`,
    notPulled.length > 0 &&
      `not pulled, and still different from the cluster: ${namesOf(notPulled)}. \`countersign drift\` shows how.`,
    edited.length > 0 && `your edits stay, and are not active: ${namesOf(edited)}`,
    unplaced.length > 0 &&
      `in the cluster, and part of none of these files: ${namesOf(unplaced)}. \`countersign get --format\` prints a new file.`,
  ])
}
