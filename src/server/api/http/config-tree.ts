/** Answers `?tree`: the values under a prefix as one nested object, in the order of the imported file. */
import { CountersignError } from '../../../base/errors.js'
import { pushAll } from '../../../base/lists.js'
import type { Steps } from '../../../base/steps.js'
import { foldersOf, laidOut, layoutPathsOver } from '../../../domain/formats/settings/tree.js'
import type { EntryReads } from '../../node/ports/index.js'
import type { EntryView } from '../../../domain/queries/index.js'
import { entriesPage } from '../reading/index.js'
import { bodyOf, tagOf, type ConfigRequest } from './config-streams.js'
import { treeBytesMax, treeValuesMax } from './limits.js'

type Part = ReturnType<typeof laidOut>

/** Values are read and written in steps. Their folders are made in one, which the limits keep short. `json` is empty if the tag is known. */
export function* treeAnswer(
  now: () => EntryReads,
  { prefix, reader: viewer }: ConfigRequest,
  isKnown: (tag: string) => boolean,
): Steps<{ readonly tag: string; readonly json: string }> {
  const selection = { prefix, viewer, limit: treeValuesMax + 1, bytesMax: treeBytesMax }
  const { items, next } = yield* entriesPage(now, selection, (entry) => {
    const bytes = entry.path.length + Buffer.byteLength(JSON.stringify(bodyOf(entry).json))
    return { item: { entry, bytes }, bytes }
  })
  // A page always has its first item, whatever its size.
  if (next !== null || (items[0]?.bytes ?? 0) > treeBytesMax) throw tooLarge(prefix)
  const entries = items.map(({ entry }) => entry)
  pushAll(
    entries,
    layoutAbove(prefix, (path) => now().get(path, viewer)),
  )
  const tag = `W/"tree-${tagOf(entries)}"`
  if (isKnown(tag)) return { tag, json: '' }
  const values = entries.map((entry) => [entry.path, bodyOf(entry).json] as const)
  // Each value stands in the folders as its number in this list.
  const leaves: (() => Part)[] = []
  const folders = foldersOf(prefix, values, (value, place) =>
    String(leaves.push(() => laidOut(value, place)) - 1),
  )
  const texts: string[] = []
  for (const leaf of leaves) {
    texts.push(textOf(leaf(), JSON.stringify))
    // The bytes were counted when they were read.
    yield 0
  }
  return { tag, json: textOf(folders, (number) => texts[Number(number)] ?? '') }
}

/** A part of a file has its order in the layout of the whole file, if the reader may read that. */
function layoutAbove(
  prefix: string,
  get: (path: string) => EntryView | undefined,
): readonly EntryView[] {
  try {
    for (const [up, path] of layoutPathsOver(prefix).entries()) {
      const entry = get(path)
      if (entry !== undefined) return up === 0 ? [] : [entry]
    }
  } catch (thrown) {
    const code = thrown instanceof CountersignError ? thrown.code : undefined
    if (code !== 'NOT_A_READER' && code !== 'TOKEN_NEEDED') throw thrown
  }
  return []
}

/** An object would put names such as "10" first, so the text is written from the tree itself. */
function textOf(part: Part, ofString: (text: string) => string): string {
  if (typeof part === 'string') return ofString(part)
  if (typeof part !== 'object' || part === null) return JSON.stringify(part)
  if ('text' in part) return JSON.stringify(part.value)
  if ('length' in part) return `[${part.map((item) => textOf(item, ofString)).join(',')}]`
  const members = Array.from(
    part,
    ([name, item]) => `${JSON.stringify(name)}:${textOf(item, ofString)}`,
  )
  return `{${members.join(',')}}`
}

function tooLarge(prefix: string): CountersignError {
  const message = `A tree has at most ${treeValuesMax} values and ${treeBytesMax} bytes, and ${prefix} has more. Ask for a narrower prefix, or read the list in pages.`
  return new CountersignError('INPUT_INVALID', message, { details: { field: 'tree' } })
}
