/** Composes the short words for flags, such as `50%` and `off`, from what the cluster holds. */
import { isPath, isSystemPath } from '../../core/approval/index.js'
import { badInput } from '../../base/failures.js'
import { mapInGroups } from '../../base/map-in-groups.js'
import { canonicalText, type Json } from '../../core/signing/index.js'
import {
  flagOfRulesPath,
  isUnderFlags,
  meaningOfWord,
  percentIn,
  wordFor,
  type StoredFlag,
} from '../../domain/flags/index.js'
import type { ProposedOp } from '../api/index.js'
import { readFlagAt, readStoredFlag, type FlagSource } from '../api/internal.js'
import type { ChangeRequest, FlagWord, TypedWord } from './change-request.js'

type Warn = (text: string) => void

/** Replaces the writes of words that are meant for a flag. `request` has each word as a write of its plain value. */
export async function withFlagWords(
  source: FlagSource,
  request: ChangeRequest,
  words: readonly TypedWord[],
  warn: Warn,
): Promise<ChangeRequest> {
  // An author who also writes under the path is changing how the flag is stored.
  const candidates = words.filter(
    (one) => mayBeWord(one) && !request.ops.some(({ path }) => path.startsWith(`${one.path}/`)),
  )
  const found = (await mapInGroups(candidates, (one) => resolve(source, one, warn))).flat()
  if (found.length === 0) return request
  const byPath = new Map(found.map((one) => [one.typed.path, one]))
  const ops = request.ops.map(
    (op) => ('value' in op ? putOf(byPath.get(op.path)) : undefined) ?? op,
  )
  return { ...request, ops, flagWords: found }
}

/** Applies the words again, to the flags as they are now. */
export async function withCurrentFlags(
  source: FlagSource,
  request: ChangeRequest,
): Promise<ChangeRequest> {
  const flagWords = await mapInGroups(request.flagWords ?? [], async ({ typed, path }) => {
    const [now] = await resolve(source, typed, () => undefined)
    if (now?.path === path) return now
    throw badInput(`The flag ${typed.path} was replaced meanwhile.`, 'Run the command again.')
  })
  const byPath = new Map(flagWords.map((one) => [one.path, one]))
  return { ...request, flagWords, ops: request.ops.map((op) => putOf(byPath.get(op.path)) ?? op) }
}

const putOf = (word: FlagWord | undefined): ProposedOp | undefined =>
  word && { action: 'put', path: word.path, value: word.value }

/** Spares other settings the reads. JSON in brackets or quotes always means itself. */
function mayBeWord({ path, word, plain }: TypedWord): boolean {
  if (!isPath(path) || isSystemPath(path) || /^\s*[[{"]/.test(word)) return false
  return isUnderFlags(path) || typeof plain === 'string'
}

async function resolve(source: FlagSource, typed: TypedWord, warn: Warn): Promise<FlagWord[]> {
  const stored = await readFlagFor(source, typed.path, [typed.word])
  if (stored === undefined) return []
  const meaning = meaningOfWord(stored, typed.word, typed.plain)
  if (meaning.kind === 'refused') throw badInput(`${typed.path}: ${meaning.why}`, meaning.next)
  if (meaning.kind === 'value')
    return [{ typed, path: stored.path, value: meaning.value, modRevision: stored.modRevision }]
  // Approvers may well decide to give a flag another type.
  warn(`${typed.path}: ${meaning.why} ${meaning.next}`)
  return []
}

/** Returns the flag that the words are meant for, if there is one. Throws INPUT_INVALID for a percentage that has none. */
export async function readFlagFor(
  source: FlagSource,
  path: string,
  words: readonly string[],
): ReturnType<typeof readStoredFlag> {
  const percent = words.find((word) => percentIn(word) !== undefined)
  // The usual kill switch need not wait for the history.
  const isPlain = words.every((word) => word === 'true' || word === 'false')
  const looksBack = percent !== undefined || (isUnderFlags(path) && !isPlain)
  const stored = await readStoredFlag(source, path, { looksBack })
  if (stored === undefined && percent !== undefined && isUnderFlags(path)) {
    throw badInput(
      `${path} holds no flag with variants and no boolean, so nothing can be set to ${percent}.`,
      `Check its spelling. For a new flag, set it to false first. For a text, write it in double quotes: '${path}="${percent}"'.`,
    )
  }
  return stored
}

/** Returns the value that a standing approval lists for a word. */
export function listedValueOf(stored: StoredFlag, { path, word, plain }: TypedWord): Json {
  const meaning = meaningOfWord(stored, word, plain)
  if (meaning.kind === 'value') return meaning.value
  throw badInput(`${path}: ${meaning.why}`, meaning.next)
}

/** Returns the path and word that would write exactly this value now. */
export async function findFlagWord(
  source: FlagSource,
  path: string,
  value: Json,
): Promise<Omit<TypedWord, 'plain'> | undefined> {
  const word = wordFor(path, value)
  // A variant with another name could be read as a number or as JSON.
  if (word === undefined || !/^(?:[\d.]+%|(?!true$|false$|null$)[a-z][\w-]*)$/i.test(word))
    return undefined
  const stored = await readFlagAt(source, path)
  const meaning = stored?.path === path ? meaningOfWord(stored, word, word) : undefined
  const isSame = meaning?.kind === 'value' && canonicalText(meaning.value) === canonicalText(value)
  return isSame ? { path: flagOfRulesPath(path) ?? path, word } : undefined
}
