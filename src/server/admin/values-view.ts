/**
 * A page of the configuration: a folder, or what a search finds. Both go by the index of paths, so a folder costs
 * the same however much lies under it, and the node does its other work between two steps.
 */
import type { Steps } from '../../base/steps.js'
import { contentLine, escapeJson } from '../../client/review/index.js'
import type { ConfigReads } from '../../node/ports/index.js'
import { canonicalText, type Json } from '../../signing/index.js'
import type { EntryView, HistoryView } from '../../state-machine/index.js'
import { rowsOf } from '../reading/index.js'
import {
  folderCountMax,
  pathsSearchedMax,
  valueBytesSearchedMax,
  valuesSearchedMax,
} from './limits.js'

export interface ValueRow extends Pick<
  HistoryView,
  'path' | 'modRevision' | 'at' | 'changeId' | 'author' | 'rollout'
> {
  readonly isSealed: boolean
  /** A part of the value in one line, safe to print; of a sealed one, who can open it. */
  readonly excerpt: string
}

export interface FolderRow {
  /** Ends in "/". */
  readonly prefix: string
  /** Values under it that the reader may see. */
  readonly count: number
  /** There are more than were counted. */
  readonly hasMore: boolean
}

export interface ValuesAnswer {
  readonly folders: readonly FolderRow[]
  readonly values: readonly ValueRow[]
  /** `after` of the next page; null: this is the last. A search may stop before its page is full. */
  readonly next: string | null
  readonly revision: number
}

interface Page {
  /** Ends in "/". */
  readonly prefix: string
  /** A path, or a folder with all that is under it. */
  readonly after?: string
  readonly limit: number
}

type Listing = Omit<ValuesAnswer, 'revision'>

type Now = () => ConfigReads

/** What fits on one page is shown whole: nobody should click through folders for a dozen values. */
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

/** The size of a step that follows one which has met closed paths. */
const pathsInStep = 256

/** So many that the reader may see, unless there are no more. */
function* pathsUnder(
  now: Now,
  prefix: string,
  after: string | undefined,
  limit: number,
): Steps<readonly string[]> {
  const found: string[] = []
  for (let page = { limit, ...behind(after) }; ;) {
    const { paths, next } = now().paths(prefix, page, 'tree')
    found.push(...paths)
    yield 0
    if (next === null || found.length >= limit) return found.slice(0, limit)
    page = { limit: pathsInStep, after: next }
  }
}

/** The character after the last one that a path may have. */
const aboveAll = '\x7f'

function behind(place: string | undefined): { readonly after?: string } {
  if (place === undefined) return {}
  return { after: place.endsWith('/') ? `${place}${aboveAll}` : place }
}

interface Search extends Page {
  /** In lower case. Each has to be in the path or, `within` values, in the value. */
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

/** Nothing of a sealed value is searched. */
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
/** Escaping is slow, so of a large value only so much on either side of the excerpt is looked at. */
const excerptMargin = 2048

function rowOf(write: HistoryView | undefined, word = ''): ValueRow | undefined {
  if (write === undefined) return undefined
  const { path, modRevision, at, changeId, author, rollout, content } = write
  const line = content.kind === 'detached' ? lineAround(content.value, word) : contentLine(content)
  const found = line.length > excerptLength ? line.toLowerCase().indexOf(word) : 0
  const from = Math.max(0, found - excerptLead)
  const to = from + excerptLength
  // A cut may go through a character of two code units.
  const part = line.slice(from, to).replace(/\p{Surrogate}/gu, '')
  return {
    path,
    modRevision,
    at,
    changeId,
    author,
    ...(rollout && { rollout }),
    isSealed: content.kind === 'sealed',
    excerpt: `${from > 0 ? '…' : ''}${part}${to < line.length ? '…' : ''}`,
  }
}

function lineAround(value: Json, word: string): string {
  const text = canonicalText(value)
  const at = word === '' ? 0 : Math.max(0, text.toLowerCase().indexOf(word))
  return escapeJson(text.slice(Math.max(0, at - excerptMargin), at + excerptMargin))
}

/** About what it takes in an answer. */
export function bytesOf(content: HistoryView['content']): number {
  return content.kind === 'detached' ? content.size : JSON.stringify(content).length
}
