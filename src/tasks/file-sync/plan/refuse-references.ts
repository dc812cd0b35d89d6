/** No reader expands a value, so a program would get the reference of a `.env` file where its author means a value. */
import { badInput } from '../../../base/failures.js'
import { namesOf } from '../../../client/changes/path-names.js'
import { isRawMap, spellingOf } from '../../../domain/formats/index.js'
import type { DiffView } from '../../../domain/queries/index.js'
import type { Setting } from '../read/setting.js'

/** Only edits count, so a line that was imported earlier holds up no other. The error quotes no value, which may be secret. */
export function refuseReferences(edits: readonly DiffView[], settings: readonly Setting[]): void {
  const edited = new Set(edits.map(({ path }) => path))
  const paths = settings.flatMap((one) =>
    edited.has(one.path) && hasReference(one) ? one.path : [],
  )
  if (paths.length === 0) return
  throw badInput(
    `A shell would expand a variable, a command or ~ in these values, and Countersign does not: ${namesOf(paths)}.`,
    "Write the value that you mean. To store the text as it is, put it in '...'.",
  )
}

/** With `--levels 0`, the whole file is one setting. No variable starts with a digit, so `$5` is a text. */
function hasReference({ spellings, written }: Setting): boolean {
  const inner = isRawMap(written)
    ? [...written.keys()].map((name) => spellingOf(written, name))
    : []
  return [spellings.at(-1), ...inner].some((one) => one?.expands?.some((it) => !/^\$\d/.test(it)))
}
