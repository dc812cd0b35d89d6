/**
 * A page of the configuration: a folder, or what a search finds. Both go by the index of paths, so a folder costs
 * the same however much lies under it, and a search lets the node do its other work between two portions.
 */
import { setImmediate as nextTurn } from 'node:timers/promises'
import { contentLine } from '../../client/review/index.js'
import type { ConfigReads } from '../../node/ports/index.js'
import { canonicalText } from '../../signing/index.js'
import type { HistoryView } from '../../state-machine/index.js'
import type { NodeReads } from '../access/index.js'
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

/** What fits on one page is shown whole: nobody should click through folders for a dozen values. */
export async function browse(node: NodeReads, page: Page): Promise<ValuesAnswer> {
  const { value, revision } = await node.read('local', (reads): Listing => {
    const whole = page.after === undefined ? walk(reads, page, (name) => name === '/sys/') : null
    const { folders, paths, next } = whole?.next === null ? whole : walk(reads, page, () => true)
    return { folders, values: paths.flatMap((path) => rowOf(reads, path) ?? []), next }
  })
  return { ...value, revision }
}

function walk(reads: ConfigReads, page: Page, isFolded: (folder: string) => boolean) {
  const { prefix, limit } = page
  const folders: FolderRow[] = []
  const paths: string[] = []
  let last = page.after
  for (;;) {
    const [path] = reads.paths(prefix, { limit: 1, ...behind(last) })
    if (path === undefined) return { folders, paths, next: null }
    if (folders.length + paths.length === limit) return { folders, paths, next: last ?? null }
    const folder = path.slice(0, path.indexOf('/', prefix.length) + 1)
    if (folder !== '' && isFolded(folder)) {
      const found = reads.paths(folder, { limit: folderCountMax + 1 }).length
      const count = Math.min(found, folderCountMax)
      folders.push({ prefix: folder, count, hasMore: found > count })
      last = folder
    } else {
      paths.push(path)
      last = path
    }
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

/** A portion takes a few milliseconds. */
const efforts = {
  paths: { portion: 1000, most: pathsSearchedMax },
  values: { portion: 25, most: valuesSearchedMax },
} as const
const portionBytes = 256 * 1024

export async function search(
  node: NodeReads,
  { prefix, after, limit, words, within }: Search,
  isAbandoned: () => boolean,
): Promise<ValuesAnswer> {
  const { portion, most } = efforts[within]
  const values: ValueRow[] = []
  const done = { last: after, paths: 0, bytes: 0 }

  /** Whether it has come to the end of the paths. */
  function searchPortion(reads: ConfigReads): boolean {
    const paths = reads.paths(prefix, { limit: portion, ...behind(done.last) })
    const untilBytes = done.bytes + portionBytes
    for (const path of paths) {
      if (values.length === limit || done.bytes > untilBytes) return false
      const name = path.toLowerCase()
      const missing = words.filter((word) => !name.includes(word))
      const text = missing.length > 0 && within === 'values' ? textAt(reads, path) : ''
      const row = missing.every((word) => text.includes(word)) && rowOf(reads, path, missing[0])
      if (row) values.push(row)
      done.last = path
      done.paths += 1
      done.bytes += text.length
    }
    return paths.length < portion
  }

  for (;;) {
    const { value: isAtEnd, revision } = await node.read('local', searchPortion)
    const isSpent = done.paths >= most || done.bytes >= valueBytesSearchedMax
    if (isAtEnd || isSpent || values.length === limit || isAbandoned()) {
      return { folders: [], values, next: isAtEnd ? null : (done.last ?? null), revision }
    }
    await nextTurn()
  }
}

/** Nothing of a sealed value is searched. */
function textAt(reads: ConfigReads, path: string): string {
  const content = reads.get(path, 'tree')?.content
  if (content === undefined || content.kind === 'sealed') return ''
  return canonicalText(content.value).toLowerCase()
}

const excerptLength = 160
/** Characters that an excerpt shows before the word that was found. */
const excerptLead = 24

function rowOf(reads: ConfigReads, path: string, word = ''): ValueRow | undefined {
  const [write] = reads.history(path, { limit: 1 })
  if (write === undefined) return undefined
  const { modRevision, at, changeId, author, rollout, content } = write
  const line = contentLine(content)
  const found = line.length > excerptLength ? line.toLowerCase().indexOf(word) : 0
  const from = Math.max(0, found - excerptLead)
  const to = from + excerptLength
  // A cut may go through a character of two code units.
  const part = line.slice(from, to).replace(/\p{Surrogate}/gu, '')
  return {
    ...{ path, modRevision, at, changeId, author, ...(rollout && { rollout }) },
    isSealed: content.kind === 'sealed',
    excerpt: `${from > 0 ? '…' : ''}${part}${to < line.length ? '…' : ''}`,
  }
}

/** About what it takes in an answer. */
export function bytesOf(content: HistoryView['content']): number {
  return content.kind === 'detached' ? content.size : JSON.stringify(content).length
}
