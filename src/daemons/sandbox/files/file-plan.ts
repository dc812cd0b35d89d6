/** Decides which files a sandbox has. */
import path from 'node:path'
import { setImmediate as nextIteration } from 'node:timers/promises'
import { badInput } from '../../../base/failures.js'
import { findForeignFiles, isMark } from '../../file-marks.js'
import { emptyFolder, SandboxFileTree, type TreeEntry, type TreeFolder } from './file-tree.js'
import { isWithin, listFolder, realPathOf, statsOf } from '../../host-files.js'
import { findInstallations, isShared, systemFolders } from './installations.js'
import { isRoot, nameFilesOf } from './names.js'
import { isInPackage, isPublic, isSuspect } from './private-files.js'
import { settingsFolders } from './settings.js'
import type { HostView, SandboxSpec } from '../types.js'

/** Programs have folders below these compiled in, such as /var/lib/nginx. The sandbox gets them empty. */
const stateFolders = ['/run', '/var/lib', '/var/log', '/var/cache', '/var/spool']

/** Copying takes time, so a tree is copied from its top only up to these numbers of entries. */
const copiedPerTreeMax = 1500
const copiedPerPartMax = 250
/** A larger part is split, so that storage/logs is writable beside storage/uploads. Each piece may cost a mount. */
const splitPartsMax = 8
const splitEntriesMax = 12
const namedCopiesMax = 50_000
const searchedMax = 500_000
/** This reaches /usr/share/nginx/html. */
const systemDepthMax = 2

interface Shown {
  readonly tree: SandboxFileTree
  /** The folders that may hold private files. */
  readonly searched: readonly string[]
}

const shownByView = new WeakMap<HostView, Shown>()

/** Whether the host's content of a path is readable inside. */
export async function isVisible(view: HostView, file: string): Promise<boolean> {
  await nextIteration()
  let shown = shownByView.get(view)
  if (shown === undefined) {
    shown = showHost(view, process.env['PATH'])
    addCopies(shown.tree, view)
    shownByView.set(view, shown)
  }
  const entry = shown.tree.find(file)
  return entry !== undefined && 'from' in entry
}

/** Plans just enough files to start the driver. */
export function planBareFiles(): SandboxFileTree {
  const nothing = { service: '', folders: [], programs: [], hidden: [], copies: [] }
  return showHost({ ...nothing, settings: ['/etc/ld.so.cache'] }, undefined).tree
}

export async function planFiles(
  spec: SandboxSpec,
  searchPath: string | undefined,
): Promise<SandboxFileTree> {
  const { tree, searched } = showHost(spec, searchPath)
  const ownFolders = spec.folders.map(realPathOf).filter((folder) => !isShared(folder))
  for (const folder of new Set([...ownFolders, ...settingsFolders]))
    ownFromTop(tree, tree.find(folder))
  await leaveOutPrivate(tree, searched, spec.signal)
  const foreign = findForeignFiles(spec.service, systemFolders, systemDepthMax)
  for (const hidden of [...tree.hidden, ...foreign]) ownFolderAround(tree, hidden)

  for (const folder of stateFolders) {
    tree.makeFolder(folder)
    for (const one of listFolder(folder))
      if (one.isDirectory()) tree.makeFolder(path.join(folder, one.name))
  }
  addCopies(tree, spec)
  for (const { path: file, content, mode = 0o644 } of [...nameFilesOf(spec.hosts), ...spec.files]) {
    if (!tree.put(file, { kind: 'given', content, mode }))
      throw badInput(
        `A trial cannot have a file at ${JSON.stringify(file.slice(0, 200))}. Choose another path.`,
      )
  }
  // If a folder cannot exist, the program says so in its own words.
  for (const folder of spec.scratch) tree.makeFolder(folder)
  return tree
}

function showHost(view: HostView, searchPath: string | undefined): Shown {
  const tree = new SandboxFileTree(view)
  for (const folder of ['/tmp', '/var/tmp', '/dev/shm', '/run/lock']) tree.makeFolder(folder)
  for (const link of ['/var/run', '/var/lock']) tree.repeatLinks(link)
  const { executables, parts, runtimes } = findInstallations(
    [process.execPath, ...view.programs],
    view.folders,
    searchPath,
  )
  // A link in /etc does not make the place that it leads to visible.
  const settings = view.settings.filter((file) =>
    settingsFolders.some((folder) => isWithin(realPathOf(file), realPathOf(folder))),
  )
  const searched = [...settings, ...parts, ...view.folders]
  for (const file of [...systemFolders, ...runtimes, ...searched]) show(tree, path.resolve(file))
  for (const file of view.settings) tree.repeatLinks(file)
  // The names in these folders are no secret, so a path that is missing there counts as a mistake.
  for (const from of settingsFolders) {
    const folder = tree.makeFolder(from)
    if (folder !== undefined) folder.from = from
  }
  for (const folder of view.folders.map(realPathOf))
    if (statsOf(folder)?.isFile() !== true) tree.makeFolder(folder)
  for (const file of executables) {
    show(tree, file)
    const named = tree.find(file) === undefined ? tree.admit(realPathOf(file), true) : undefined
    if (named !== undefined) tree.put(file, named)
  }
  return { tree, searched: searched.map(realPathOf).filter((folder) => !isShared(folder)) }
}

function show(tree: SandboxFileTree, file: string): void {
  const real = realPathOf(file)
  const stats = statsOf(real)
  tree.repeatLinks(file)
  if (stats === undefined || isShared(real)) return
  const entry = tree.admit(real, stats.isDirectory())
  const present = tree.find(real)
  if (entry === undefined || (present !== undefined && 'from' in present)) return
  if (entry.kind === 'folder') {
    if (present?.kind === 'folder') merge(tree, entry, present)
    if (!isPublic(stats)) tree.own(entry)
    if (real === process.env['HOME']) leaveOutDotFiles(tree, entry)
  }
  tree.put(real, entry)
}

/** Keeps what was already shown further down in a folder. */
function merge(tree: SandboxFileTree, folder: TreeFolder, earlier: TreeFolder): void {
  tree.own(folder)
  for (const [name, entry] of earlier.children) {
    const later = folder.children.get(name)
    if (entry.kind === 'folder' && entry.from === undefined && later?.kind === 'folder')
      merge(tree, later, entry)
    else folder.children.set(name, entry)
  }
}

function leaveOutDotFiles(tree: SandboxFileTree, home: TreeFolder): void {
  tree.own(home)
  for (const [name, entry] of home.children) {
    const holdsInstallation = entry.kind === 'folder' && !entry.isMounted
    if (name.startsWith('.') && !holdsInstallation) home.children.delete(name)
  }
}

/** Makes a tree writable, except for its packages and its largest parts. */
function ownFromTop(tree: SandboxFileTree, top: TreeEntry | undefined): void {
  let room = copiedPerTreeMax
  const ownWhole = (entry: TreeEntry): void => {
    if (entry.kind !== 'folder' || isInPackage(entry.from ?? '')) return
    tree.own(entry)
    for (const below of entry.children.values()) ownWhole(below)
  }
  const queue = top?.kind === 'folder' ? [top] : []
  for (const folder of queue) {
    tree.own(folder)
    const parts = [...folder.children.values()].flatMap((entry) =>
      entry.kind === 'folder' && entry.from !== undefined && !isInPackage(entry.from)
        ? { entry, from: entry.from, size: countEntries(entry.from, copiedPerPartMax) }
        : [],
    )
    for (const { entry, from, size } of parts.sort((a, b) => a.size - b.size)) {
      if (size <= Math.min(room, copiedPerPartMax)) {
        ownWhole(entry)
        room -= size
      } else if (queue.length < splitPartsMax && listFolder(from).length <= splitEntriesMax)
        queue.push(entry)
    }
  }
}

/** Stops counting above `enough`. */
function countEntries(folder: string, enough: number): number {
  const listed = listFolder(folder)
  let count = listed.length
  for (const one of listed) {
    const below = `${folder}/${one.name}`
    if (count <= enough && one.isDirectory() && !isInPackage(below))
      count += countEntries(below, enough - count)
  }
  return count
}

/** This also keeps out a file that the host creates only later. */
function ownFolderAround(tree: SandboxFileTree, file: string): void {
  if (file === '/') return
  const around = tree.find(path.dirname(file))
  if (around?.kind === 'folder') tree.own(around)
  else ownFolderAround(tree, path.dirname(file))
}

/** Searches the folders that stay mounted. A read-only mount would still let a program use a socket or a FIFO. */
async function leaveOutPrivate(
  tree: SandboxFileTree,
  tops: readonly string[],
  signal: AbortSignal,
): Promise<void> {
  // Under root a trial runs as another user, so the kernel checks the modes.
  const checksModes = !isRoot()
  const queue = new Set(tops.filter((top) => tree.find(top)?.kind === 'folder'))
  let entries = 0
  let folders = 0
  for (const folder of queue) {
    const listed = listFolder(folder)
    for (const one of listed) {
      if (one.isSymbolicLink()) continue
      const file = `${folder}/${one.name}`
      const isPlain =
        (one.isFile() || one.isDirectory()) &&
        !isSuspect(folder, one.name) &&
        !isMark(one.name) &&
        !tree.hidden.includes(file)
      const needsLook = !isPlain || (checksModes && !hasPublicMode(file))
      if (needsLook && tree.admit(file) === undefined) ownFolderAround(tree, file)
      else if (one.isDirectory()) queue.add(file)
    }
    entries += listed.length
    if (entries > searchedMax) {
      const top = tops.find((one) => isWithin(folder, one)) ?? folder
      throw badInput(
        `${top} holds too many files to search for keys. Run the service in a folder of its own.`,
      )
    }
    if (++folders % 200 === 0) await nextIteration(undefined, { signal })
  }
}

function hasPublicMode(file: string): boolean {
  const stats = statsOf(file)
  return stats !== undefined && isPublic(stats)
}

function addCopies(tree: SandboxFileTree, { copies }: HostView): void {
  let count = 0
  const copyOf = (from: string): TreeEntry | undefined => {
    if (++count > namedCopiesMax)
      throw badInput(`A trial can copy at most ${namedCopiesMax} files. Name fewer.`)
    const entry = tree.admit(from, true)
    if (entry?.kind !== 'folder') return entry
    const folder = { ...entry, ...emptyFolder() }
    for (const { name } of listFolder(from)) {
      const below = copyOf(path.join(from, name))
      if (below !== undefined) folder.children.set(name, below)
    }
    return folder
  }
  for (const { from, to } of copies) {
    if (statsOf(from) === undefined)
      throw badInput(`${from} was not found. Create it, or remove it from "copy" or --trial-copy.`)
    const entry = copyOf(realPathOf(from))
    if (entry !== undefined && !tree.put(to, entry))
      throw badInput(`A trial cannot have a copy at ${to}. Choose another path.`)
  }
}
