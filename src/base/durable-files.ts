/** Writes files and folders so that a crash leaves them complete or absent: write a draft, sync, rename. */
import {
  access,
  chmod,
  mkdir,
  mkdtemp,
  open,
  readdir,
  readFile,
  rename,
  rm,
  stat,
} from 'node:fs/promises'
import path from 'node:path'
import { CountersignError, systemCodeOf } from './errors.js'
import { ignoreFile, keepOutOfGit } from './out-of-git.js'

export interface FileDraft {
  readonly at: string
  readonly target: string
}

/** Where `init --invite` keeps its progress inside a folder that is still to be filled. */
export const foundingFolder = '.founding'

/** An empty folder is fine. A new volume has `lost+found`, and counts as empty. */
export async function refuseExisting(targets: readonly string[]): Promise<void> {
  for (const target of targets) {
    const names = await readdir(target).catch((error: unknown): string[] => {
      const code = systemCodeOf(error)
      if (code === 'ENOENT') return []
      if (code === 'ENOTDIR') return ['a file']
      throw error
    })
    const isContent = (name: string): boolean =>
      name !== 'lost+found' && name !== foundingFolder && !name.startsWith(prefixOf(target))
    if (!names.some(isContent)) continue
    const next = names.includes('cluster.json')
      ? 'It holds a cluster: see `countersign status`. To create another one, use another --dir.'
      : undefined
    throw new CountersignError('ALREADY_INITIALISED', `${target} already exists.`, {
      details: { directory: target, ...(next !== undefined && { next }) },
    })
  }
}

/**
 * A target that exists may be a mounted volume, which cannot be replaced and whose parent may be read-only, so its
 * draft is inside it. Drafts are for private keys, so git is told to leave out all of it, or what `ignored` matches.
 */
export async function beginDraft(
  target: string,
  ignored: readonly string[] = ['*'],
): Promise<FileDraft> {
  const parent = (await exists(target)) ? target : path.dirname(target)
  await mkdir(parent, { recursive: true })
  const prefix = prefixOf(target)
  await sweepDrafts(parent, prefix)
  const at = await mkdtemp(path.join(parent, prefix))
  try {
    await chmod(at, 0o755)
    await writeFileSynced(path.join(at, ignoreFile), `${ignored.join('\n')}\n`)
  } catch (thrown) {
    await rm(at, { recursive: true, force: true })
    throw thrown
  }
  return { at, target }
}

/**
 * `last` is the file by which others tell that the folder is complete. Each path that this creates is added to
 * `placed`, so that the caller can remove them after a failure.
 */
export async function placeDraft(
  { at, target }: FileDraft,
  last: string,
  placed: string[],
): Promise<void> {
  if (path.dirname(at) === path.dirname(target)) {
    await rename(at, target)
    placed.push(target)
    await syncFolder(path.dirname(target))
    return
  }
  await refuseExisting([target])
  // Of two processes that fill one folder, only one can create this file.
  await writeFileSynced(path.join(target, ignoreFile), await readFile(path.join(at, ignoreFile)))
  placed.push(path.join(target, ignoreFile))
  // The root of a volume may belong to somebody else. Each key has its own mode anyway.
  if (((await stat(at)).mode & 0o077) === 0) await chmod(target, 0o700).catch(() => undefined)
  const others = (await readdir(at)).filter((name) => name !== ignoreFile && name !== last)
  for (const names of [others, [last]]) {
    for (const name of names) {
      await rename(path.join(at, name), path.join(target, name))
      placed.push(path.join(target, name))
    }
    await syncFolder(target)
  }
  await rm(at, { recursive: true })
}

/** Lets `fill` write into a draft, and moves that to `target`, with the file `last` at the end. A failure leaves nothing. */
export async function createFolder(
  target: string,
  last: string,
  fill: (draft: string) => Promise<void>,
): Promise<void> {
  const draft = await beginDraft(target)
  const placed: string[] = []
  try {
    await fill(draft.at)
    await syncFolder(draft.at)
    await placeDraft(draft, last, placed)
  } catch (thrown) {
    for (const made of [draft.at, ...placed]) await rm(made, { recursive: true, force: true })
    throw thrown
  }
}

/** Returns true if a process was killed before it could move its draft to `target`. */
export async function hasDraft(target: string): Promise<boolean> {
  const lists = await Promise.all(
    [path.dirname(target), target].map((folder) => readdir(folder).catch(() => [])),
  )
  return lists.flat().some((name) => name.startsWith(prefixOf(target)))
}

const prefixOf = (target: string): string => `.${path.basename(target).replace(/^\.+/, '')}-draft-`

/** Writing a draft takes seconds. An older one was left by a killed process and may contain private keys. */
const draftAgeMaxMs = 10 * 60_000

async function sweepDrafts(parent: string, prefix: string): Promise<void> {
  for (const name of await readdir(parent)) {
    if (!name.startsWith(prefix)) continue
    const draft = path.join(parent, name)
    const { mtimeMs } = await stat(draft)
    if (Date.now() - mtimeMs > draftAgeMaxMs) await rm(draft, { recursive: true, force: true })
  }
}

/** Writes a private key that is text already. Only its owner can read the file, and git leaves it out. */
export async function writePrivateFile(file: string, content: string | Uint8Array): Promise<void> {
  await keepOutOfGit(file)
  await writeFileSynced(file, content, 0o600)
}

export async function writeFileSynced(
  file: string,
  content: string | Uint8Array,
  mode = 0o644,
): Promise<void> {
  const handle = await open(file, 'wx', mode)
  try {
    await handle.writeFile(content)
    await handle.sync()
  } catch (thrown) {
    // The next attempt would refuse to overwrite what a full disk has left.
    await rm(file, { force: true })
    throw thrown
  } finally {
    await handle.close()
  }
}

export async function syncFolder(folder: string): Promise<void> {
  // Windows cannot open a directory; its renames are journalled.
  if (process.platform === 'win32') return
  const handle = await open(folder, 'r')
  try {
    await handle.sync()
  } finally {
    await handle.close()
  }
}

export async function exists(file: string): Promise<boolean> {
  return access(file).then(
    () => true,
    () => false,
  )
}
