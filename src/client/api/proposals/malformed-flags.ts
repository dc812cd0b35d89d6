/** Refuses a malformed flag on the author's machine, before anybody signs it. */
import { badInput } from '../../../base/failures.js'
import { groupedBy } from '../../../base/grouped-by.js'
import { mapInGroups } from '../../../base/map-in-groups.js'
import {
  findMalformed,
  flagsFolderOf,
  foldersAround,
  isUnderFlags,
  readRuled,
} from '../../../domain/flags/index.js'
import { malformedFlagText, refusalOfRules } from '../../../domain/flags/words/index.js'
import { valueIn } from '../../../domain/differences/index.js'
import type { Json } from '../../../core/signing/index.js'
import type { FolderSource } from './skipped-stages.js'
import { readFolder } from './stored-flag.js'

/** A put without a value is a sealed one. */
interface Write {
  readonly action: 'put' | 'delete'
  readonly path: string
  readonly value?: Json | undefined
}

/** With more folders of one `flags/`, a list of all its flags is cheaper. */
const singleListsMax = 8

/**
 * Throws INPUT_INVALID. Only a flag that gets a plain value is checked, so a malformed one can always be deleted.
 * `copied` are paths whose values come from another change.
 */
export async function refuseMalformedFlags(
  source: FolderSource,
  writes: readonly Write[],
  copied: readonly string[] = [],
): Promise<void> {
  const old = new Set(copied)
  const entered = writes.flatMap(({ path, value }) =>
    value !== undefined && isUnderFlags(path) && !old.has(path) ? path : [],
  )
  if (entered.length === 0) return
  const written = new Set(entered)
  for (const { path, value } of writes) {
    const ruled = written.has(path) ? readRuled(path, value) : undefined
    if (ruled === undefined || refusalOfRules(ruled) === undefined) continue
    const beside = await readFolder(source, path.slice(0, path.lastIndexOf('/')))
    const before = valueIn(beside?.find((one) => one.path === path)?.content)
    const refusal = refusalOfRules(ruled, readRuled(path, before))
    if (refusal !== undefined) throw badInput(`${path}: ${refusal.why}`, refusal.next)
  }
  const folders = [...groupedBy(foldersAround(entered), flagsFolderOf)].flatMap(
    ([flags = '', its]) => (its.length > singleListsMax ? [flags.slice(0, -1)] : its),
  )
  const lists = await mapInGroups(folders, (folder) => readFolder(source, folder))
  const unread = folders.filter((_, at) => lists[at] === undefined)
  const after = new Map(
    lists.flatMap((entries = []) => entries).map(({ path, content }) => [path, valueIn(content)]),
  )
  for (const { action, path, value } of writes) {
    if (action === 'delete') after.delete(path)
    else after.set(path, value)
  }
  const found = findMalformed(entered, after).find(
    ({ path }) => written.has(path) || !unread.some((one) => `${path}/`.startsWith(`${one}/`)),
  )
  if (found === undefined) return
  throw badInput(
    malformedFlagText(found),
    'Correct the flag, because programs would get only their own default. If it is no flag, store it outside flags/.',
  )
}
