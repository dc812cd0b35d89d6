/** `get --format`: prints a prefix or one value as a file. */
import { isLayoutPath } from '../../approval/index.js'
import { CountersignError } from '../../base/errors.js'
import { badInput } from '../../base/failures.js'
import { openSealedJson, type CountersignClient } from '../../client/index.js'
import {
  configMapNameOf,
  layoutPathsOver,
  treeAt,
  treeOf,
  writeSettings,
  type SettingsFormat,
} from '../../formats/index.js'
import type { Json } from '../../signing/index.js'
import type { EntryView } from '../../queries/index.js'
import type { OpenSession } from '../command-module.js'
import { pendingRolloutText } from '../present/rollout.js'
import { readIdentities } from '../sealing/identities.js'
import { readerOf, type ReaderOptions } from '../shared-options.js'
import { escapeLine, shellWord } from '../terminal-text.js'

/** Reads of a prefix until two in a row are equal. Exceeded: `BUSY`. See docs/limits.md#printing-a-file. */
const readsMax = 6

export interface FileOptions extends ReaderOptions {
  readonly local?: true
  readonly proven?: true
  readonly identity?: string
  readonly name?: string
}

type Session = ReturnType<OpenSession>

export async function printAsFile(
  session: Session,
  path: string,
  format: SettingsFormat,
  options: FileOptions,
): Promise<void> {
  const { output, environment } = session
  const client = await session.client({ proven: options.proven === true })
  const { entries, revision } = await readAtOneRevision(client, path, options)
  if (entries.every((entry) => isLayoutPath(entry.path) && entry.path !== path)) {
    throw new CountersignError(
      'UNKNOWN_PATH',
      `There are no values at ${path} that you may read.`,
      {
        details: { next: `See what is there: countersign list ${shellWord(parentOf(path))}` },
      },
    )
  }
  const values = await openedValues(session, entries, options)
  // A path without the "/" at its end also names a folder, as it does for `list`.
  const tree = values.has(path)
    ? (treeAt(path, values) ?? null)
    : treeOf(path.endsWith('/') ? path : `${path}/`, values)
  const text = writeSettings(tree, format, { name: options.name ?? configMapNameOf(path) })
  if (output.json) output.result({ path, format, text, revision }, () => [])
  else if (environment.stdout.isTerminal) {
    environment.stdout.write(`${text.replace(/\n$/, '').split('\n').map(escapeLine).join('\n')}\n`)
  } else environment.stdout.write(text)
  for (const { path: at, modRevision, rollout } of entries) {
    if (rollout === undefined) continue
    const coming = `${escapeLine(at)}: ${pendingRolloutText(rollout, modRevision)}`
    output.note(output.remarkStyle.yellow(coming))
  }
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
): Promise<{ readonly entries: readonly EntryView[]; readonly revision: number }> {
  const how = { local: options.local === true, ...readerOf(options) }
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

async function openedValues(
  session: Session,
  entries: readonly EntryView[],
  { identity }: FileOptions,
): Promise<ReadonlyMap<string, Json>> {
  const values = new Map<string, Json>()
  let identities: string | undefined
  for (const { path, content } of entries) {
    if (content.kind !== 'sealed') values.set(path, content.value)
    else if (!isLayoutPath(path)) {
      // $COUNTERSIGN_IDENTITY alone is not enough, because `get` must not print a secret unless it is asked to.
      if (identity === undefined) {
        throw badInput(
          `The value at ${path} is sealed.`,
          'To print it with its secret, add --identity <file>. `countersign list` shows the values without secrets.',
        )
      }
      identities ??= await readIdentities(session, identity)
      values.set(path, await openSealedJson(path, content, identities))
    }
  }
  return values
}
