import { commonStart } from '../../base/common-start.js'

export const foldersMax = 3

/**
 * Says where paths lie, such as `/prod/payments`. The environment is the first segment or the second, so paths that
 * differ there get a folder each. If that makes too many, only the first segment tells them apart.
 */
export function writtenFolders(paths: readonly string[]): readonly string[] {
  const folders = commonFolders(paths, 2)
  return folders.length <= foldersMax ? folders : commonFolders(paths, 1)
}

function commonFolders(paths: readonly string[], depth: number): readonly string[] {
  const byTop = new Map<string, string>()
  for (const path of paths) {
    const top = parentOf(path)
      .split('/', depth + 1)
      .join('/')
    byTop.set(top, commonStart([byTop.get(top) ?? path, path]))
  }
  const folders = [...byTop.values()].map(parentOf).sort()
  return folders.map((folder) => folder || '/')
}

const parentOf = (path: string): string => path.slice(0, path.lastIndexOf('/'))
