/** Reads the flag that a word such as `50%` is applied to. */
import { CountersignError } from '../../../base/errors.js'
import { ignoring } from '../../../base/failures.js'
import { canonicalText, type Json } from '../../../core/signing/index.js'
import {
  flagInFolder,
  flagInValue,
  flagOfRulesPath,
  hasVariants,
  isUnderFlags,
  joinFolder,
  onlyVariantOf,
  readRuled,
  rulesPathOf,
  type StoredFlag,
} from '../../../domain/flags/index.js'
import type { EntryView, HistoryView } from '../../../domain/queries/index.js'
import { valueIn } from '../../../domain/differences/index.js'
import { entriesAt } from '../current-entries.js'
import type { CountersignClient } from '../types.js'
import type { FolderSource } from './skipped-stages.js'

export type FlagSource = Pick<CountersignClient, 'get' | 'history' | 'getChange'> & FolderSource

export interface CurrentFlag extends StoredFlag {
  /** The revision of `path` that was read. */
  readonly modRevision: number
}

/** Values of the flags that are stored as folders, read for one change. Exceeded: the rest is not checked. Unlisted. See docs/reference/limits.md#reviewing-a-change. */
export const flagValuesMax = 5000

/** A kill switch may be used many times in a row. Most searches end early, and each write has the whole flag. */
const writesRead = [8, 200]

/**
 * After a pre-approved kill switch, this is the flag as it was before. After one that approvers have signed by itself,
 * it is not: they have decided that the rules are gone.
 */
export async function readStoredFlag(
  source: FlagSource,
  path: string,
  { looksBack = true } = {},
): Promise<CurrentFlag | undefined> {
  const entry = (await entriesAt(source, [path])).get(path)
  if (entry === undefined) return isUnderFlags(path) ? readFolderFlag(source, path) : undefined
  const current = valueIn(entry.content)
  if (current === undefined) return undefined
  const isPlain = (value: Json): boolean => !hasVariants(value) || !('rules' in value)
  const earlier =
    looksBack && isPlain(current) ? await valueBeforeSwitches(source, path, isPlain) : undefined
  const flag = flagInValue(path, earlier) ?? flagInValue(path, current)
  return flag && { ...flag, modRevision: entry.modRevision }
}

/** Takes the path that a step writes. */
export const readFlagAt = (source: FlagSource, path: string): Promise<CurrentFlag | undefined> =>
  readStoredFlag(source, flagOfRulesPath(path) ?? path)

async function readFolderFlag(source: FlagSource, path: string): Promise<CurrentFlag | undefined> {
  const entries = await readFolder(source, path)
  if (entries === undefined || entries.some(({ content }) => content.kind === 'sealed'))
    return undefined
  const folder = joinFolder(path, new Map(entries.map((one) => [one.path, valueIn(one.content)])))
  if (!Object.hasOwn(folder, 'variants')) return undefined
  const rulesPath = rulesPathOf(path)
  const isSwitch = (value: Json): boolean => {
    const ruled = readRuled(rulesPath, value)
    return ruled !== undefined && onlyVariantOf(ruled) !== undefined
  }
  const { rules, ...rest } = folder
  const earlier =
    rules !== undefined && isSwitch(rules)
      ? await valueBeforeSwitches(source, rulesPath, isSwitch)
      : rules
  const before = earlier === undefined ? rest : { ...rest, rules: earlier }
  // The variants may have changed meanwhile, so that the earlier rules no longer fit them.
  const flag = flagInFolder(path, before) ?? flagInFolder(path, folder)
  const modRevision = entries.find((one) => one.path === rulesPath)?.modRevision ?? 0
  return flag && { ...flag, modRevision }
}

/** Returns undefined if the folder is too large, or closed to this reader. */
export async function readFolder(
  source: FolderSource,
  folder: string,
): Promise<readonly EntryView[] | undefined> {
  const prefix = `${folder}/`
  const limit = flagValuesMax + 1
  try {
    const entries = (await source.list?.(prefix, { reader: 'tree', limit }))?.value
    return entries?.length === limit ? undefined : entries
  } catch (thrown) {
    if (thrown instanceof CountersignError && thrown.code === 'NOT_A_READER') return undefined
    throw thrown
  }
}

/** Returns the newest value that is no pre-approved switch, or undefined if the path had none before those. */
async function valueBeforeSwitches(
  source: FlagSource,
  path: string,
  isSwitch: (value: Json) => boolean,
): Promise<Json | undefined> {
  let found: Search = { value: undefined, isSure: false }
  for (const limit of writesRead) {
    const { value: writes } = await source.history(path, { limit })
    found = await searchWrites(source, writes, { isSwitch, isWhole: writes.length < limit })
    if (found.isSure) break
  }
  return found.value
}

interface Search {
  readonly value: Json | undefined
  /** False if earlier writes could give another value. */
  readonly isSure: boolean
}

async function searchWrites(
  source: FlagSource,
  writes: readonly HistoryView[],
  { isSwitch, isWhole }: { readonly isSwitch: (value: Json) => boolean; readonly isWhole: boolean },
): Promise<Search> {
  const textOf = ({ content }: HistoryView): string => canonicalText([valueIn(content) ?? null])
  const [newest] = writes
  let restored: string | undefined
  let step: Json | undefined
  for (const write of writes) {
    // A rollback or an end has restored an earlier write. What it has undone must not count.
    if (restored !== undefined && textOf(write) !== restored) continue
    const value = valueIn(write.content)
    if (value === undefined) return { value: step, isSure: true }
    const isRestoring = write.author === '' || write.isEnd === true
    restored = isRestoring ? textOf(write) : undefined
    if (isRestoring || write.standing !== undefined) step ??= isSwitch(value) ? undefined : value
    else if (write !== newest && (await isUndone(source, write))) step = undefined
    else return { value: step ?? value, isSure: true }
  }
  // The current value is the safe answer if the search has not reached the first write.
  const isCut = restored !== undefined || !isWhole
  return { value: step ?? (isCut ? valueIn(newest?.content) : undefined), isSure: isWhole }
}

/** A rollback or an end writes nothing where a switch lies on top, so the history does not show it. */
async function isUndone(source: FlagSource, { changeId }: HistoryView): Promise<boolean> {
  const change = (await source.getChange(changeId).catch(ignoring('NOT_A_READER')))?.value
  return change?.state === 'ROLLED_BACK' || change?.end?.state === 'ended'
}
