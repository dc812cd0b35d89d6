/** Turns a planned tree into mounts, and into files in the sandbox's memory. */
import {
  chmodSync,
  closeSync,
  constants,
  copyFileSync,
  fstatSync,
  lchownSync,
  mkdirSync,
  openSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs'
import { setImmediate as nextIteration } from 'node:timers/promises'
import { badInput } from '../../../base/failures.js'
import type { TreeEntry, SandboxFileTree, TreeFolder, HostFile } from './file-tree.js'
import { statsOf } from '../../host-files.js'
import { isRoot, unusedId } from './names.js'

/** The smallest files are copied up to this total, and the others are mounted read-only. */
const copiedBytesMax = 32 * 2 ** 20
/** bubblewrap takes 9,000 arguments, and a mount needs six. */
const mountsMax = 1400

export interface Mount {
  readonly at: string
  /** The host's path. Without one, the sandbox's own folder is laid over a folder of the host. */
  readonly from?: string
}

export interface SandboxLayout {
  /** Both lists have each folder before its content. */
  readonly mounts: readonly Mount[]
  readonly written: readonly { readonly at: string; readonly entry: TreeEntry }[]
}

export function layoutOf(tree: SandboxFileTree, diskBytes: number): SandboxLayout {
  const mounts: Mount[] = []
  const written: SandboxLayout['written'][number][] = []
  const optional: { at: string; entry: HostFile }[] = []
  const visit = (folder: TreeFolder, prefix: string): void => {
    for (const [name, entry] of folder.children) {
      const at = `${prefix}/${name}`
      if (entry.kind === 'folder') {
        written.push({ at, entry })
        if (entry.isMounted !== folder.isMounted)
          mounts.push(
            entry.isMounted && entry.from !== undefined ? { at, from: entry.from } : { at },
          )
        visit(entry, at)
      } else if (folder.isMounted) continue
      else if (entry.kind === 'file' && !entry.mustCopy) optional.push({ at, entry })
      else written.push({ at, entry })
    }
  }
  visit(tree.root, '')

  let room = Math.min(copiedBytesMax, diskBytes / 4)
  for (const file of optional.sort((a, b) => a.entry.stats.size - b.entry.stats.size)) {
    room -= file.entry.stats.size
    if (room >= 0) written.push(file)
    else mounts.push({ at: file.at, from: file.entry.from })
  }
  if (mounts.length > mountsMax)
    throw badInput("The trial's files lie among too many others. Give them a folder of their own.")
  return { mounts, written }
}

/** Fills the empty folder `root` before anything runs in it. Every parent is a folder made here, so no link is followed. */
export async function writeLayout(
  { written }: SandboxLayout,
  root: string,
  signal: AbortSignal,
): Promise<void> {
  if (isRoot()) lchownSync(root, unusedId, unusedId)
  for (const [count, { at, entry }] of written.entries()) {
    try {
      write(root + at, entry)
      if (isRoot()) lchownSync(root + at, unusedId, unusedId)
    } catch (thrown) {
      // The live service may have removed a file since it was listed.
      if (entry.kind === 'file' && statsOf(entry.from) === undefined) continue
      const { code } = thrown as NodeJS.ErrnoException
      const advice =
        code === 'ENOSPC'
          ? 'Give the trial more "memory", or copy less.'
          : 'Check that this user can read it.'
      throw badInput(`${at} could not be put into the trial (${String(code)}). ${advice}`)
    }
    if (count % 200 === 199) await nextIteration(undefined, { signal })
  }
}

function write(file: string, entry: TreeEntry): void {
  switch (entry.kind) {
    case 'folder':
      mkdirSync(file, ((entry.mode ?? 0o755) & 0o777) | 0o700)
      return
    case 'link':
      return symlinkSync(entry.target, file)
    case 'given':
      writeFileSync(file, entry.content, { flag: 'wx' })
      return chmodSync(file, entry.mode & 0o777)
    case 'file':
      return copy(entry, file)
  }
}

function copy({ from, stats, mustCopy }: HostFile, to: string): void {
  const source = openSync(from, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK)
  try {
    // The file may have been replaced since it was checked.
    const { mode, uid } = fstatSync(source)
    if (mode !== stats.mode || uid !== stats.uid) return writeFileSync(to, '', { flag: 'wx' })
    copyFileSync(`/proc/self/fd/${source}`, to, constants.COPYFILE_EXCL)
  } finally {
    closeSync(source)
  }
  if (mustCopy) chmodSync(to, (stats.mode & 0o777) | 0o600)
  // Caches of compiled code are valid only for a source with the same time.
  utimesSync(to, stats.atime, stats.mtime)
}
