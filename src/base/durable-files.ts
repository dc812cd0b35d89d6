/** Writes files and folders so that a crash leaves them complete or absent: write beside the target, sync, rename. */
import { access, chmod, mkdir, mkdtemp, open, readdir, rename, rm, stat } from 'node:fs/promises'
import path from 'node:path'
import { CountersignError } from './errors.js'

export interface Draft {
  readonly at: string
  readonly target: string
}

export async function refuseExisting(targets: readonly string[]): Promise<void> {
  for (const target of targets) {
    const names = await readdir(target).catch((error: unknown) => {
      const { code } = error as NodeJS.ErrnoException
      if (code === 'ENOENT') return undefined
      if (code === 'ENOTDIR') return ['a file']
      throw error
    })
    // An empty directory is fine: the rename replaces it.
    if (names === undefined || names.length === 0) continue
    const next = names.includes('cluster.json')
      ? 'It holds a cluster: see `countersign status`. To create another one, use another --dir.'
      : undefined
    throw new CountersignError('ALREADY_INITIALISED', `${target} already exists.`, {
      details: { directory: target, ...(next !== undefined && { next }) },
    })
  }
}

export async function draftBeside(target: string): Promise<Draft> {
  const parent = path.dirname(target)
  await mkdir(parent, { recursive: true })
  const prefix = prefixOf(target)
  await sweepDrafts(parent, prefix)
  const at = await mkdtemp(path.join(parent, prefix))
  await chmod(at, 0o755)
  return { at, target }
}

/** Lets `fill` write into a draft, and renames the draft to `target`. If either fails, the draft is removed. */
export async function createFolder(
  target: string,
  fill: (draft: string) => Promise<void>,
): Promise<void> {
  const { at } = await draftBeside(target)
  try {
    await fill(at)
    await syncFolder(at)
    await rename(at, target)
    await syncFolder(path.dirname(target))
  } catch (thrown) {
    await rm(at, { recursive: true, force: true })
    throw thrown
  }
}

/** Returns true if a process was killed before it could rename its draft to `target`. */
export async function hasDraft(target: string): Promise<boolean> {
  const names = await readdir(path.dirname(target)).catch(() => [])
  return names.some((name) => name.startsWith(prefixOf(target)))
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
