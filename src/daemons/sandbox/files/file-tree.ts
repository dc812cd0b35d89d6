/**
 * The sandbox's file system, planned in memory. Links are resolved in this tree, so no path can lead to the host.
 *
 * A folder is either the host's, mounted read-only, or the sandbox's own, filled with copies. To leave a file out, its
 * folder becomes the sandbox's own. A mount over the file would not do: it disappears when the host replaces the file.
 */
import { readlinkSync, type Stats } from 'node:fs'
import path from 'node:path'
import { isDraftFolder } from '../../../base/replace-file.js'
import { isForeign, isMark } from '../../file-marks.js'
import { attempt, isWithin, listFolder, realPathOf, statsOf } from '../../host-files.js'
import { isPrivate } from './private-files.js'
import type { HostView } from '../types.js'

export interface TreeFolder {
  readonly kind: 'folder'
  /** A mounted folder lists only the entries that have been looked up. */
  readonly children: Map<string, TreeEntry>
  isMounted: boolean
  /** The host's folder whose content it shows. */
  from?: string
  mode?: number
}

export interface HostFile {
  readonly kind: 'file'
  readonly from: string
  readonly stats: Stats
  readonly mustCopy: boolean
}

export type TreeEntry =
  | TreeFolder
  | HostFile
  | { readonly kind: 'link'; readonly target: string }
  | { readonly kind: 'given'; readonly content: Uint8Array; readonly mode: number }

interface Place {
  readonly parent: TreeFolder
  readonly name: string
  readonly entry: TreeEntry | undefined
}

/** These are the limits of Linux, less room for the prefix under which the tree is written. */
const linksMax = 40
const nameBytesMax = 255
const pathBytesMax = 3900

export const emptyFolder = (): TreeFolder => ({
  kind: 'folder',
  children: new Map(),
  isMounted: false,
})

const identityOf = ({ dev, ino }: Stats): string => `${dev}:${ino}`
const isOfKernel = (file: string): boolean =>
  /^\/(proc(\/|$)|sys(\/|$)|dev\/(?!shm(\/|$)))/.test(file)

export class SandboxFileTree {
  readonly root = emptyFolder()
  readonly hidden: readonly string[]
  /** A hard link or a bind mount gives a hidden file a second path. */
  readonly #hiddenIdentities: ReadonlySet<string>
  readonly #service: string
  readonly #copied: readonly string[]

  constructor({ service, hidden, copies }: HostView) {
    this.#service = service
    this.#copied = copies.map(({ from }) => realPathOf(from))
    this.hidden = hidden.map(realPathOf)
    this.#hiddenIdentities = new Set(
      this.hidden.flatMap((file) => statsOf(file) ?? []).map(identityOf),
    )
  }

  /** What the sandbox may see of a path of the host. What the owner has named may be private. */
  admit(from: string, isNamed = false): TreeEntry | undefined {
    const stats = statsOf(from)
    if (stats === undefined || isOfKernel(from) || this.#hiddenIdentities.has(identityOf(stats)))
      return undefined
    if (this.hidden.some((hidden) => isWithin(from, hidden))) return undefined
    // A draft has the next content of a hidden file, with its opened secrets.
    if (isDraftFolder(from)) return undefined
    // The owner can hand over another service's file by naming it. Naming its folder is not enough.
    if (isMark(from) || (isForeign(from, this.#service) && !this.#copied.includes(from)))
      return undefined
    if (stats.isSymbolicLink()) return attempt(() => ({ kind: 'link', target: readlinkSync(from) }))
    if (!stats.isFile() && !stats.isDirectory()) return undefined
    if (!isNamed && isPrivate(from, stats)) return undefined
    return stats.isFile()
      ? { kind: 'file', from, stats, mustCopy: isNamed }
      : { kind: 'folder', children: new Map(), isMounted: true, from, mode: stats.mode }
  }

  /** Makes a folder the sandbox's own, and so writable. Its subfolders stay mounted. */
  own(folder: TreeFolder): void {
    if (!folder.isMounted || folder.from === undefined) return
    for (const { name } of listFolder(folder.from)) this.#lookUp(folder, name)
    folder.isMounted = false
  }

  find(file: string): TreeEntry | undefined {
    return this.#walk(file, false)?.entry
  }

  /** Returns false if no file can be at this path. */
  put(file: string, entry: TreeEntry): boolean {
    const place = this.#walk(file, true)
    if (place === undefined || (place.entry?.kind === 'folder' && entry.kind !== 'folder'))
      return false
    this.#set(place, entry)
    return true
  }

  /** Returns the writable folder at this path, unless something else is in the way. */
  makeFolder(file: string): TreeFolder | undefined {
    if (file === '/') return this.root
    const place = this.#walk(file, true)
    const entry = place && (place.entry ?? this.#set(place, emptyFolder()))
    if (entry?.kind !== 'folder') return undefined
    this.own(entry)
    return entry
  }

  /** Repeats the host's links on the way to a file, so that its path leads to the same place inside. */
  repeatLinks(file: string, depth = 0): void {
    if (file === '/' || depth > linksMax) return
    this.repeatLinks(path.dirname(file), depth)
    if (statsOf(file)?.isSymbolicLink() !== true) return
    const folder = realPathOf(path.dirname(file))
    const name = path.basename(file)
    const link = this.admit(path.join(folder, name))
    if (link?.kind !== 'link' || statsOf(realPathOf(file))?.isSymbolicLink() === true) return
    const parent = this.find(folder)
    if (parent?.kind !== 'folder' || !parent.isMounted)
      this.makeFolder(folder)?.children.set(name, link)
    this.repeatLinks(path.resolve(folder, link.target), depth + 1)
  }

  #set({ parent, name }: Place, entry: TreeEntry): TreeEntry {
    this.own(parent)
    parent.children.set(name, entry)
    return entry
  }

  #lookUp(folder: TreeFolder, name: string): TreeEntry | undefined {
    if (!folder.children.has(name) && folder.isMounted && folder.from !== undefined) {
      const entry = this.admit(path.join(folder.from, name))
      if (entry !== undefined) folder.children.set(name, entry)
    }
    return folder.children.get(name)
  }

  #walk(file: string, makesFolders: boolean, links = 0): Place | undefined {
    // Broken surrogates would give two names here that are one name on disk.
    const whole = path.resolve('/', Buffer.from(file).toString())
    const names = whole.split('/').filter((name) => name !== '')
    if (
      links > linksMax ||
      isOfKernel(whole) ||
      whole.includes('\0') ||
      Buffer.byteLength(whole) > pathBytesMax
    )
      return undefined
    let parent = this.root
    for (const [at, name] of names.entries()) {
      if (Buffer.byteLength(name) > nameBytesMax) return undefined
      const place = { parent, name, entry: this.#lookUp(parent, name) }
      if (place.entry?.kind === 'link') {
        const target = path.resolve(
          '/',
          names.slice(0, at).join('/'),
          place.entry.target,
          names.slice(at + 1).join('/'),
        )
        return this.#walk(target, makesFolders, links + 1)
      }
      if (at === names.length - 1) return place
      const next = place.entry ?? (makesFolders ? this.#set(place, emptyFolder()) : undefined)
      if (next?.kind !== 'folder') return undefined
      parent = next
    }
    return undefined
  }
}
