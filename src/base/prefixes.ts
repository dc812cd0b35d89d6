/** A read is what a watch names: a prefix that ends with a slash, or one path. */

export const covers = (read: string, path: string): boolean =>
  read.endsWith('/') ? path.startsWith(read) : path === read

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
