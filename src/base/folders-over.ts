/** Returns the path itself, and then each folder above it without a final "/". The root comes last, as "". */
export function foldersOver(path: string): readonly string[] {
  const folders = [path]
  for (let end = path.length; end > 0;) {
    end = Math.max(0, path.lastIndexOf('/', end - 1))
    folders.push(path.slice(0, end))
  }
  return folders
}

/** Lists each path under itself and under every folder above it. */
export function byFolders(paths: Iterable<string>): ReadonlyMap<string, readonly string[]> {
  const below = new Map<string, string[]>()
  for (const path of paths) {
    for (const folder of foldersOver(path)) {
      const its = below.get(folder)
      if (its === undefined) below.set(folder, [path])
      else its.push(path)
    }
  }
  return below
}
