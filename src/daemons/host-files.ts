/** Reads the host's files, which may vanish or be closed to us at any time. */
import {
  closeSync,
  constants,
  fstatSync,
  lstatSync,
  openSync,
  readdirSync,
  readFileSync,
  readSync,
  realpathSync,
  type Dirent,
  type Stats,
} from 'node:fs'
import path from 'node:path'

export function attempt<T>(work: () => T): T | undefined {
  try {
    return work()
  } catch {
    return undefined
  }
}

export const statsOf = (file: string): Stats | undefined =>
  attempt(() => lstatSync(file, { throwIfNoEntry: false }))

export const readText = (file: string): string => attempt(() => readFileSync(file, 'utf8')) ?? ''

export const listFolder = (folder: string): Dirent[] =>
  attempt(() => readdirSync(folder, { withFileTypes: true })) ?? []

export const isWithin = (file: string, folder: string): boolean =>
  file === folder || file.startsWith(folder === '/' ? folder : `${folder}/`)

/** Resolves links as far as the path exists. */
export function realPathOf(file: string): string {
  const whole = path.resolve(file)
  return (
    attempt(() => realpathSync.native(whole)) ??
    path.join(realPathOf(path.dirname(whole)), path.basename(whole))
  )
}

/** Reads the beginning of a file. It follows no link, and never waits for a FIFO. */
export function readStart(file: string, bytesMax: number): string | undefined {
  return attempt(() => {
    const descriptor = openSync(
      file,
      constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK,
    )
    try {
      const bytes = Buffer.allocUnsafe(Math.min(bytesMax, fstatSync(descriptor).size))
      return bytes.toString('latin1', 0, readSync(descriptor, bytes))
    } finally {
      closeSync(descriptor)
    }
  })
}

/** The number after `name` in a table of the kernel, such as /proc/meminfo. It is 0 if the row is missing. */
export const numberAt = (table: string, name: string): number =>
  Number(new RegExp(`(?:^|\\n)${name}:?\\s+(\\d+)`).exec(table)?.[1] ?? 0)
