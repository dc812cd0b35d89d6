/** Access lists (ACLs), security labels and other extended attributes. Node has no API for them, so coreutils do the work. */
import { spawn } from 'node:child_process'
import { open, type FileHandle } from 'node:fs/promises'

/**
 * Gives the draft the attributes of the file. Returns false if the draft might then let other people in than the file
 * does. `modes` are the file's mode now and afterwards.
 */
export async function copyAttributes(
  file: string,
  draft: FileHandle,
  modes: readonly number[],
): Promise<boolean> {
  if (process.platform !== 'linux') return false
  const source = await open(file, 'r')
  try {
    const mayGrant = modes.some(mayListGrantAccess)
    const copy = ['--attributes-only', '--preserve=mode,xattr']
    if ((await run('cp', copy, [source, draft])) === null) {
      // Without such a cp, as in Alpine, ordinary files must still be replaced atomically.
      return !mayGrant && (await run('cp', [...copy, '--version'], [])) === null
    }
    if (!mayGrant) return true
    // The draft has inherited the default list of its folder, and cp is not relied on to remove that.
    const lists = await haveAccessLists([source, draft])
    return lists.length === 2 && lists[0] === lists[1]
  } finally {
    await source.close()
  }
}

/** False if that cannot be found out. */
export async function hasAccessList(folder: string): Promise<boolean> {
  if (process.platform !== 'linux') return false
  const handle = await open(folder, 'r')
  return (await haveAccessLists([handle]).finally(() => handle.close())).includes(true)
}

/** The group's bits limit what a list can grant, so with 0600 or 0644 it gives nobody more than everybody has. */
const mayListGrantAccess = (mode: number): boolean => ((mode >> 3) & ~mode & 0o7) !== 0

async function haveAccessLists(files: readonly FileHandle[]): Promise<readonly boolean[]> {
  const lines = (await run('ls', ['-ndL'], files))?.trimEnd().split('\n') ?? []
  return lines.map((line) => line['-rw-r--r--'.length] === '+')
}

const toolMsMax = 10_000

/** Returns the output, or null for a failure. The tool gets open files, because a name could be swapped for a link meanwhile. */
function run(
  tool: string,
  options: readonly string[],
  files: readonly FileHandle[],
): Promise<string | null> {
  const folders = (process.env['PATH'] ?? '').split(':').filter((one) => one.startsWith('/'))
  return new Promise((resolve) => {
    const child = spawn(tool, [...options, ...files.map((_, at) => `/proc/self/fd/${3 + at}`)], {
      stdio: ['ignore', 'pipe', 'ignore', ...files.map(({ fd }) => fd)],
      env: { PATH: [...folders, '/usr/bin', '/bin'].join(':') },
      signal: AbortSignal.timeout(toolMsMax),
    })
    let output = ''
    child.stdout?.on('data', (chunk: Buffer) => (output += chunk.toString()))
    child.on('error', () => {
      resolve(null)
    })
    child.on('close', (code) => {
      resolve(code === 0 ? output : null)
    })
  })
}
