/** Lists a page of a folder or a search, in steps. The index of paths keeps the cost independent of folder size. */
import { pushAll } from '../../../../base/lists.js'
import type { Steps } from '../../../../base/steps.js'
import { truncate } from '../../../../base/wording.js'
import { flagSummary } from '../../../../domain/flags/words/index.js'
import { contentLine, valueIn } from '../../../../domain/differences/index.js'
import { escapeJson } from '../../../../domain/wording/index.js'
import type { ConfigReads } from '../../../node/ports/index.js'
import { canonicalText, type Json } from '../../../../core/signing/index.js'
import type { EntryView, HistoryView } from '../../../../domain/queries/index.js'
import { rowsOf } from '../../reading/index.js'
import {
  folderCountMax,
  pathsSearchedMax,
  valueBytesSearchedMax,
  valuesSearchedMax,
} from '../limits.js'

export interface ValueRow extends Pick<
  HistoryView,
  'path' | 'modRevision' | 'at' | 'changeId' | 'author' | 'rollout'
> {
  readonly isSealed: boolean
  /** One line of the value, escaped for display. For a sealed value, the line says who can open it. */
  readonly excerpt: string
  /** Who gets what, if the value is a flag with rules and no word is searched in it. Escaped for display. */
  readonly flag?: string
}

export interface FolderRow {
  /** Ends in "/". */
  readonly prefix: string
  /** The number of values in the folder that the reader may see. */
  readonly count: number
  /** True if counting stopped at the limit. */
  readonly hasMore: boolean
}

export interface ValuesAnswer {
  readonly folders: readonly FolderRow[]
  readonly values: readonly ValueRow[]
  /** Pass as `after` to get the next page. Null on the last page. A search may stop before its page is full. */
  readonly next: string | null
  readonly revision: number
}

interface Page {
  /** Ends in "/". */
  readonly prefix: string
  /** A path, or a folder. In the latter case the whole folder is skipped. */
  readonly after?: string
  readonly limit: number
}

type Listing = Omit<ValuesAnswer, 'revision'>

type Now = () => ConfigReads

/** Lists a folder. If everything under it fits on one page, subfolders are expanded, except `/sys/`. */
export function* browse(now: Now, page: Page): Steps<Listing> {
  const whole = page.after === undefined ? yield* walk(now, page, (name) => name === '/sys/') : null
  const { folders, paths, next } = whole?.next === null ? whole : yield* walk(now, page, () => true)
  return {
    folders,
    values: yield* rowsOf(now, paths, (path) => rowOf(latestAt(now(), path))),
    next,
  }
}

function* walk(
  now: Now,
  page: Page,
  isFolded: (folder: string) => boolean,
): Steps<Pick<Listing, 'folders' | 'next'> & { readonly paths: readonly string[] }> {
  const { prefix, limit } = page
  const folders: FolderRow[] = []
  const paths: string[] = []
  let last = page.after
  for (;;) {
    const [path] = yield* pathsUnder(now, prefix, last, 1)
    if (path === undefined) return { folders, paths, next: null }
    if (folders.length + paths.length === limit) return { folders, paths, next: last ?? null }
    const folder = path.slice(0, path.indexOf('/', prefix.length) + 1)
    if (folder !== '' && isFolded(folder)) {
      const found = (yield* pathsUnder(now, folder, undefined, folderCountMax + 1)).length
      const count = Math.min(found, folderCountMax)
      folders.push({ prefix: folder, count, hasMore: found > count })
      last = folder
    } else {
      paths.push(path)
      last = path
    }
  }
}

/** The batch size after a first batch that contained restricted paths. */
export const pathsInStep = 256

/** Returns the next `limit` paths that the reader may see, or fewer at the end. */
export function* pathsUnder(
  now: Now,
  prefix: string,
  after: string | undefined,
  limit: number,
): Steps<readonly string[]> {
  const found: string[] = []
  for (let page = { limit, ...startAfter(after) }; ;) {
    const { paths, next } = now().paths(prefix, page, 'tree')
    pushAll(found, paths)
    yield 0
    if (next === null || found.length >= limit) return found.slice(0, limit)
    page = { limit: pathsInStep, after: next }
  }
}

/** This character sorts after every character that a path may contain. */
const aboveAll = '\x7f'

function startAfter(cursor: string | undefined): { readonly after?: string } {
  if (cursor === undefined) return {}
  return { after: cursor.endsWith('/') ? `${cursor}${aboveAll}` : cursor }
}

interface Search extends Page {
  /** Lower-case words. Each must occur in the path or, if `within` is `values`, in the value. */
  readonly words: readonly string[]
  readonly within: 'paths' | 'values'
}

export function* search(now: Now, { prefix, after, limit, words, within }: Search): Steps<Listing> {
  const most = within === 'paths' ? pathsSearchedMax : valuesSearchedMax
  const values: ValueRow[] = []
  const done = { last: after, paths: 0, bytes: 0 }
  for (;;) {
    const paths = yield* pathsUnder(now, prefix, done.last, pathsInStep)
    for (const path of paths) {
      if (values.length === limit || done.paths >= most || done.bytes >= valueBytesSearchedMax) {
        return { folders: [], values, next: done.last ?? null }
      }
      done.last = path
      done.paths += 1
      const name = path.toLowerCase()
      const missing = words.filter((word) => !name.includes(word))
      if (missing.length > 0) {
        if (within === 'paths') continue
        const content = now().get(path, 'tree')?.content
        yield 0
        const text = textOf(content)
        done.bytes += text.length
        yield 0
        if (!missing.every((word) => text.includes(word))) continue
      }
      const write = latestAt(now(), path)
      yield 0
      const row = rowOf(write, missing[0])
      if (row !== undefined) values.push(row)
      yield 0
    }
    if (paths.length < pathsInStep) return { folders: [], values, next: null }
  }
}

/** Sealed values are not searched. */
function textOf(content: EntryView['content'] | undefined): string {
  if (content === undefined || content.kind === 'sealed') return ''
  return canonicalText(content.value).toLowerCase()
}

function latestAt(reads: ConfigReads, path: string): HistoryView | undefined {
  const [write] = reads.history(path, { limit: 1 })
  return write?.content.kind === 'deleted' ? undefined : write
}

const excerptLength = 160
/** Characters that an excerpt shows before the word that was found. */
const excerptLead = 24
/** Escaping is slow, so only this many characters on each side of the match are escaped. */
const excerptMargin = 2048

function rowOf(write: HistoryView | undefined, word = ''): ValueRow | undefined {
  if (write === undefined) return undefined
  const { path, modRevision, at, changeId, author, rollout, content } = write
  const line = content.kind === 'detached' ? lineAround(content.value, word) : contentLine(content)
  const found = line.length > excerptLength ? line.toLowerCase().indexOf(word) : 0
  const from = Math.max(0, found - excerptLead)
  const to = from + excerptLength
  // The cut may split a surrogate pair.
  const part = line.slice(from, to).replace(/\p{Surrogate}/gu, '')
  const flag = word === '' ? flagSummary(path, valueIn(content)) : undefined
  return {
    path,
    modRevision,
    at,
    changeId,
    author,
    ...(rollout && { rollout }),
    ...(flag !== undefined && { flag: truncate(flag, excerptLength) }),
    isSealed: content.kind === 'sealed',
    excerpt: `${from > 0 ? '…' : ''}${part}${to < line.length ? '…' : ''}`,
  }
}

function lineAround(value: Json, word: string): string {
  const text = canonicalText(value)
  const at = word === '' ? 0 : Math.max(0, text.toLowerCase().indexOf(word))
  return escapeJson(text.slice(Math.max(0, at - excerptMargin), at + excerptMargin))
}

/** Returns the approximate size of the content in a response. */
export function bytesOf(content: HistoryView['content']): number {
  return content.kind === 'detached' ? content.size : JSON.stringify(content).length
}
