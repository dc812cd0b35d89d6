/**
 * Finds the settings files in a folder, and lists the files that are skipped. Symbolic links are followed, because
 * Kubernetes mounts a ConfigMap as links into a folder named `..data`.
 */
import type { Stats } from 'node:fs'
import { lstat, readdir, realpath, stat } from 'node:fs/promises'
import path from 'node:path'
import { pathOfName } from '../../../core/approval/index.js'
import { systemCodeOf } from '../../../base/errors.js'
import { badInput, readFailure } from '../../../base/failures.js'
import { groupedBy } from '../../../base/grouped-by.js'
import { firstFew } from '../../../base/wording.js'
import { compareCodeUnits } from '../../../core/signing/index.js'
import { escapeLine } from '../../../domain/wording/index.js'

interface SettingsFile {
  readonly file: string
  /** The file's path relative to the folder. */
  readonly shown: string
  /** The prefix for the file's settings. It ends in "/". */
  readonly below: string
  /** See {@link LeftOutFile.holds}. Used if the file turns out to be empty. */
  readonly holds: readonly string[]
}

export interface LeftOutFile {
  readonly file: string
  readonly why: string
  /**
   * The paths that the file might set. An entry that ends in "/" means its direct children. Any other entry means that
   * path and everything under it.
   */
  readonly holds: readonly string[]
}

/** Links to folders can multiply the number of files, so the walk needs a limit. */
const filesMax = 10_000

/**
 * `stemOf` returns the part of a file name that goes into the path, or undefined for an unsupported extension.
 */
export async function filesInFolder(
  root: string,
  below: string,
  stemOf: (name: string) => string | undefined,
): Promise<{ readonly files: readonly SettingsFile[]; readonly leftOut: readonly LeftOutFile[] }> {
  const files: SettingsFile[] = []
  const leftOut: LeftOutFile[] = []
  await walk('', below, [await realpath(root)])
  return { files, leftOut }

  async function walk(folder: string, prefix: string, above: readonly string[]): Promise<void> {
    const place = path.join(root, folder)
    const names = await readdir(place).catch((error: unknown) => {
      throw readFailure(place, error)
    })
    // In a mounted ConfigMap, skip the `..` folders: links with the real names point into them.
    const isMounted = names.includes('..data')
    for (const name of names.sort(compareCodeUnits)) {
      if (isMounted && name.startsWith('..')) continue
      const shown = path.join(folder, name)
      const file = path.join(root, shown)
      const holds = coveredBy(name, prefix)
      const leave = (why: string): void => {
        leftOut.push({ file: shown, why, holds })
      }
      if (files.length + leftOut.length >= filesMax) {
        throw badInput(
          `${root} has more than ${filesMax} files.`,
          'Import the folders in it one by one.',
        )
      }
      const found = await statOf(file)
      const stem = stemOf(name)
      if (found === null) leave('a broken link')
      else if (found.isDirectory()) {
        const real = await realpath(file)
        if (name.startsWith('.')) leave('a hidden folder')
        else if (above.some((each) => isWithin(each, real))) leave('a link to a parent folder')
        else await walk(shown, `${pathOfName(prefix, name)}/`, [...above, real])
      } else if (!found.isFile()) leave('neither a file nor a folder')
      else if (name.startsWith('.') && stem !== '') {
        leave('a hidden file; import it on its own')
      } else if (stem === undefined) {
        const ending = path.extname(name) === '' ? 'without an extension' : 'with this extension'
        leave(`files ${ending} are not read`)
      } else
        files.push({
          file,
          shown,
          below: stem === '' ? prefix : `${pathOfName(prefix, stem)}/`,
          holds,
        })
    }
  }
}

/** Returns null for a broken link. */
async function statOf(file: string): Promise<Stats | null> {
  try {
    return await stat(file)
  } catch (error) {
    const link = await lstat(file).catch(() => null)
    const code = systemCodeOf(error) ?? ''
    if (link?.isSymbolicLink() === true && ['ENOENT', 'ENOTDIR', 'ELOOP'].includes(code)) {
      return null
    }
    throw readFailure(file, error)
  }
}

function isWithin(inner: string, outer: string): boolean {
  const way = path.relative(outer, inner)
  return way !== '..' && !way.startsWith(`..${path.sep}`) && !path.isAbsolute(way)
}

/** Notes, examples and editor backups. These files never hold active settings. */
const isNoSetting = /(~|\.(md|bak|orig|old|swp|example|sample|template|dist))$/i

/**
 * Guesses which configuration paths a skipped file would set: `.env.production` may set those of `.env`, and
 * `pay.v2.yaml.gpg` those of `pay.v2.yaml` or `pay`.
 */
function coveredBy(name: string, prefix: string): readonly string[] {
  if (isNoSetting.test(name)) return [pathOfName(prefix, name)]
  if (name.startsWith('.env')) return [prefix]
  const parts = name.split('.')
  return parts
    .map((_, index) => parts.slice(0, index + 1).join('.'))
    .filter((stem) => stem !== '')
    .map((stem) => pathOfName(prefix, stem))
}

export function mayHold({ holds }: LeftOutFile, at: string): boolean {
  return holds.some((covered) => {
    if (!covered.endsWith('/')) return at === covered || at.startsWith(`${covered}/`)
    return at.startsWith(covered) && !at.slice(covered.length).includes('/')
  })
}

/** Returns one line per reason, however many files were skipped. */
export function leftOutLines(leftOut: readonly LeftOutFile[]): readonly string[] {
  return [...groupedBy(leftOut, ({ why }) => why)].map(
    ([why, files]) =>
      `left out: ${firstFew(files, shownMax, ({ file }) => escapeLine(file))} (${why})`,
  )
}

const shownMax = 10
