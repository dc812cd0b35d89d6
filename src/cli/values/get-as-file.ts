/** `get --format`: prints a prefix or one value as a file. */
import { isLayoutPath, listOfPart } from '../../core/approval/index.js'
import { CountersignError } from '../../base/errors.js'
import { badInput, withAdvice } from '../../base/failures.js'
import { shortId } from '../../base/short-id.js'
import { valueOf, type CountersignClient } from '../../client/api/index.js'
import { SecretOpener } from '../../client/api/secrets/secret-opener.js'
import { stageNumberText } from '../../domain/wording/index.js'
import {
  layoutPathsOver,
  withoutFilledMappings,
  type SettingsFormat,
} from '../../domain/formats/index.js'
import { deliver, type FileReading } from '../../domain/formats/settings/deliver.js'
import type { EntryView } from '../../domain/queries/index.js'
import type { OpenSession } from '../command-module.js'
import { pendingRolloutText } from '../present/rollout.js'
import { readIdentities } from '../sealing/identities.js'
import { readerOf, type ReaderOptions } from '../shared-options.js'
import { escapeLine, shellWord } from '../terminal-text.js'
import { explain } from '../failure-text.js'
import { writePaths } from './get-all.js'
import { failIfUnreadable, findUnreadable } from './unreadable.js'
import { noteExport } from './note-export.js'

/** Reads of a prefix until two in a row are equal. Exceeded: `BUSY`. See docs/reference/limits.md#printing-a-file. Unlisted. */
const readsMax = 6

export interface FileOptions extends ReaderOptions {
  readonly local?: true
  readonly proven?: true
  readonly identity?: readonly string[]
  readonly name?: string
}

type Session = ReturnType<OpenSession>

export async function printAsFile(
  session: Session,
  path: string,
  format: SettingsFormat | 'paths',
  options: FileOptions,
): Promise<void> {
  const { output, environment } = session
  const client = await session.client({ proven: options.proven === true })
  // An export takes the latest writes. Otherwise it would miss a first value that is still in its stages.
  const reader = format === 'paths' ? 'tree' : undefined
  const { entries, revision } = await readAtOneRevision(client, path, options, reader)
  const isOneValue = withoutFilledMappings(
    entries.map(
      ({ path: at, content }) => [at, content.kind === 'sealed' ? null : content.value] as const,
    ),
  ).some(([at]) => at === path)
  const restricted =
    isOneValue && format !== 'paths'
      ? []
      : await findUnreadable(session, path, { local: options.local === true })
  if (entries.every((entry) => isLayoutPath(entry.path) && entry.path !== path)) {
    failIfUnreadable(restricted)
    throw new CountersignError(
      'UNKNOWN_PATH',
      `There are no values at ${path} that you may read.`,
      {
        details: { next: await nextWithoutValues(client, path, options) },
      },
    )
  }
  const identities = await readAllIdentities(session, entries, options)
  const text =
    format === 'paths'
      ? await writePaths(
          output,
          entries.filter((entry) => `${entry.path}/`.startsWith(folderAt(path))),
          identities,
        )
      : await writeFile(
          { from: isOneValue ? path : folderAt(path), as: format, name: options.name },
          entries,
          identities,
        ).catch((thrown: unknown) => {
          throw isOneValue ? thrown : withWayOut(thrown, path)
        })
  const result = { path, format, text, revision, restricted }
  if (output.json) {
    failIfUnreadable(restricted, result)
    output.result(result, () => [])
  } else if (environment.stdout.isTerminal && format !== 'paths') {
    environment.stdout.write(`${text.replace(/\n$/, '').split('\n').map(escapeLine).join('\n')}\n`)
  } else environment.stdout.write(text)
  failIfUnreadable(restricted)
  if (!isOneValue && format !== 'paths' && !environment.stdout.isTerminal)
    await noteExport(session, folderAt(path), format, { entries, revision }, identities)
  for (const { path: at, modRevision, rollout } of entries) {
    if (rollout === undefined) continue
    const coming = `${escapeLine(at)}: ${pendingRolloutText(rollout, modRevision)}`
    output.note(output.remarkStyle.yellow(coming))
  }
  const hasMore = (entry: EntryView): boolean =>
    entry.path.startsWith(`${path}/`) &&
    !isLayoutPath(entry.path) &&
    listOfPart(entry.path) !== path
  if (format !== 'paths' && isOneValue && entries.some(hasMore)) {
    output.warn(`${escapeLine(path)} is also a folder, whose values are left out. ${wayOut(path)}`)
  }
  if (format === 'paths' && path === '/') {
    output.note('People, keys and rules are not in it: countersign get /sys/ --format paths')
  }
}

async function nextWithoutValues(
  client: CountersignClient,
  path: string,
  { local }: FileOptions,
): Promise<string> {
  const latest = await client
    .list(path, { local: local === true, reader: 'tree' })
    .catch(() => undefined)
  const rollout = latest?.value.find((entry) => entry.rollout !== undefined)?.rollout
  return rollout === undefined
    ? `See what is there: countersign list ${shellWord(parentOf(path))}`
    : `Its first values are being rolled out (${stageNumberText(rollout)}): countersign show ${shortId(rollout.changeId)}`
}

async function writeFile(
  reading: FileReading,
  entries: readonly EntryView[],
  identity: string | undefined,
): Promise<string> {
  const next =
    'To print it with its secret, add --identity <file>. `countersign list` shows the values without secrets. To run a service on your own machine, see docs/guides/reading-configuration.md#run-it-on-your-own-machine.'
  const { values, secrets } = await new SecretOpener({
    identity,
    whyClosed: (path) =>
      identity === undefined ? badInput(`The value at ${path} is sealed.`, next) : null,
  }).open(entries.map(({ path, content }) => [path, valueOf(content) ?? null]))
  const content = deliver(reading, values, secrets)
  if (typeof content === 'string') return content
  throw badInput(
    `The secret at ${reading.from} is not UTF-8 text.`,
    'Let the file agent write it to a file, or encode it as base64 and seal it again.',
  )
}

/** A path without the "/" at its end also names a folder, as it does for `list`. */
const folderAt = (path: string): string => (path.endsWith('/') ? path : `${path}/`)

const wayOut = (path: string): string =>
  `To export every value: countersign get ${shellWord(path)} --format paths`

function withWayOut(thrown: unknown, path: string): CountersignError {
  const error = CountersignError.from(thrown)
  return withAdvice(error, `${explain(error).next} ${wayOut(path)}`)
}

/** $COUNTERSIGN_IDENTITY alone is not enough, because `get` must not print a secret unless it is asked to. */
async function readAllIdentities(
  session: Session,
  entries: readonly EntryView[],
  { identity }: FileOptions,
): Promise<string | undefined> {
  if (identity === undefined || entries.every(({ content }) => content.kind !== 'sealed'))
    return undefined
  return (await Promise.all(identity.map((file) => readIdentities(session, file)))).join('\n')
}

const parentOf = (path: string): string => path.replace(/[^/]+\/?$/, '')

/**
 * A change can become active between two pages of a list, and the file would then have half of it. Two equal reads in
 * a row show that none did.
 */
export async function readAtOneRevision(
  client: Pick<CountersignClient, 'list'>,
  path: string,
  options: FileOptions,
  reader?: 'tree',
): Promise<{ readonly entries: readonly EntryView[]; readonly revision: number }> {
  const how = { local: options.local === true, ...(reader && { reader }), ...readerOf(options) }
  let before: readonly EntryView[] | undefined
  for (let reads = 0; reads < readsMax; reads++) {
    const [{ value, revision }, ...layouts] = await Promise.all([
      client.list(path, how),
      ...layoutPathsOver(path)
        .slice(1)
        .map((layout) => client.list(layout, how)),
    ])
    const wanted = path === '/' ? value.filter((entry) => !entry.path.startsWith('/sys/')) : value
    const entries = [...wanted, ...layouts.flatMap((layout) => layout.value)]
    if (before !== undefined && areSame(before, entries)) return { entries, revision }
    before = entries
  }
  throw new CountersignError('BUSY', `${path} changed during each of ${readsMax} reads.`, {
    details: { next: 'Try again, or read a smaller prefix.' },
  })
}

const areSame = (before: readonly EntryView[], now: readonly EntryView[]): boolean =>
  before.length === now.length &&
  before.every(({ path, modRevision }, at) => {
    const entry = now[at]
    return entry?.path === path && entry.modRevision === modRevision
  })
