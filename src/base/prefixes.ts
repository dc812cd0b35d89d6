/** A read is what a watch names: a prefix that ends with a slash, or one path. */

/** One read, or several. */
export type ReadPrefixes = string | readonly string[]

export function covers(reads: ReadPrefixes, path: string): boolean {
  if (typeof reads !== 'string') return reads.some((read) => covers(read, path))
  return reads.endsWith('/') ? path.startsWith(reads) : path === reads
}

/** Returns every read that covers this path or prefix, the narrowest first. */
export function readsCovering(path: string): readonly string[] {
  const reads = [path]
  for (let end = path.length - 1; end > 0;) {
    end = path.lastIndexOf('/', end - 1)
    reads.push(path.slice(0, end + 1))
  }
  return reads
}

/** Returns the narrowest read that covers all that the glob matches. */
export function readOfGlob(glob: string): string {
  const star = glob.indexOf('*')
  return star < 0 ? glob : glob.slice(0, glob.lastIndexOf('/', star) + 1)
}

export function withoutCovered(reads: readonly string[]): readonly string[] {
  const all = new Set(reads)
  return [...all].filter((read) => !readsCovering(read).some((one) => one !== read && all.has(one)))
}

/** Returns the narrowest folder that has all these paths and prefixes, or an empty text if there are none. */
export function commonFolderOf(reads: readonly string[]): string {
  let folder = reads[0]?.replace(/[^/]*$/, '') ?? ''
  for (const read of reads) {
    while (folder.length > 1 && !read.startsWith(folder)) folder = folder.replace(/[^/]*\/$/, '')
  }
  return folder
}

/** What one list or watch asks for. */
export interface PathRange {
  readonly prefix: string
  /** Narrows it to these prefixes under it. */
  readonly within?: readonly string[] | undefined
}

export function rangeOf(prefixes: readonly string[]): PathRange {
  const [prefix = '/', ...others] = prefixes
  return others.length === 0 ? { prefix } : { prefix: commonFolderOf(prefixes), within: prefixes }
}

export const prefixesIn = ({ prefix, within = [] }: PathRange): readonly string[] =>
  within.length > 0 ? within : [prefix]

export const isInRange = (range: PathRange, path: string): boolean =>
  covers(prefixesIn(range), path)

/** Keeps what a watch of the range delivers. A list of one path also has what is under it, which a watch would leave stale. */
export function watchedIn<Entry extends { readonly path: string }>(
  range: PathRange,
  entries: readonly Entry[],
): readonly Entry[] {
  return entries.filter(({ path }) => isInRange(range, path))
}
