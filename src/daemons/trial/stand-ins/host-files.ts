/** All that stand-ins learn from this machine's files. Content and listings are read only where the trial sees them too. */
import { lstat, opendir, readFile, realpath, stat } from 'node:fs/promises'
import path from 'node:path'
import { systemCodeOf } from '../../../base/errors.js'

export type HostPresence = 'file' | 'folder' | 'missing' | 'unknown'

const fileBytesMax = 1024 * 1024
const entriesMax = 1000

export class HostFiles {
  /** True once it is known that the live service has this machine's files, so that it would miss what is missing here. */
  isComplete = false
  readonly #isVisible: (file: string) => Promise<boolean>
  readonly #given: readonly string[]
  readonly #visible = new Map<string, Promise<boolean>>()
  readonly #names = new Map<string, Promise<string[]>>()

  constructor(isVisible: (file: string) => Promise<boolean>, given: readonly string[]) {
    this.#isVisible = isVisible
    this.#given = given
  }

  isVisible(file: string): Promise<boolean> {
    const answer = this.#visible.get(file) ?? this.#isVisible(file)
    this.#visible.set(file, answer)
    return answer
  }

  /** True if the trial brings this file itself, or the file that it links to. */
  async isGiven(file: string): Promise<boolean> {
    const isListed = await this.isVisible(path.dirname(file))
    const real = isListed ? await realpath(file).catch(() => file) : file
    return this.#given.some((given) => isWithin(file, given) || isWithin(real, given))
  }

  holdsGiven(folder: string): boolean {
    return this.#given.some((given) => isWithin(given, folder))
  }

  /** Answers only from listings that the trial or every user may read, so a proposal may choose the path. */
  async publicPresenceOf(file: string): Promise<HostPresence> {
    if (await this.isVisible(file)) return presenceOf(file)
    const folder = path.dirname(file)
    const isListed =
      folder === '/' ||
      (await this.isVisible(folder)) ||
      (this.isComplete && (await isListable(folder)))
    if (isListed) return presenceOf(file, lstat)
    return (await this.publicPresenceOf(folder)) === 'missing' ? 'missing' : 'unknown'
  }

  async list(folder: string): Promise<string[]> {
    if (!(await this.isVisible(folder))) return []
    const names = this.#names.get(folder) ?? namesIn(folder)
    this.#names.set(folder, names)
    return (await names).map((name) => path.join(folder, name))
  }

  async read(file: string): Promise<string> {
    if (!(await this.isVisible(file))) return ''
    const found = await stat(file).catch(() => undefined)
    if (found?.isFile() !== true || found.size > fileBytesMax) return ''
    return readFile(file, 'utf8').catch(() => '')
  }
}

/** Reports whether every user may list the folder and all above it. What /proc lists depends on who asks. */
async function isListable(folder: string): Promise<boolean> {
  if (folder === '/') return true
  if (folder === '/proc' || !(await isListable(path.dirname(folder)))) return false
  const found = await lstat(folder === '/var/run' ? '/run' : folder).catch(() => undefined)
  return found?.isDirectory() === true && (found.mode & 0o005) === 0o005
}

export const isWithin = (file: string, folder: string): boolean =>
  file === folder || file.startsWith(`${folder}/`)

/** Looks anywhere, so the path must not be a proposer's free choice. */
export async function presenceOf(file: string, look: typeof stat = stat): Promise<HostPresence> {
  try {
    const found = await look(file)
    return found.isDirectory() ? 'folder' : found.isFile() ? 'file' : 'unknown'
  } catch (thrown) {
    return ['ENOENT', 'ENOTDIR'].includes(systemCodeOf(thrown) ?? '') ? 'missing' : 'unknown'
  }
}

export async function namesIn(folder: string): Promise<string[]> {
  const names: string[] = []
  for await (const { name } of await opendir(folder).catch(() => []))
    if (names.push(name) === entriesMax) break
  return names.sort()
}
