/** Chooses what a trial sees of /etc: what all programs need, and what its own programs and approved values name. */
import path from 'node:path'
import { isForeign } from '../../file-marks.js'
import { isWithin, listFolder, readStart, realPathOf, statsOf } from '../../host-files.js'
import { findInstallations, findProgram, isShared, searchFoldersOf } from './installations.js'
import { isPrivate } from './private-files.js'
import type { HostView } from '../types.js'

export const settingsFolders: readonly string[] = ['/etc', '/usr/local/etc']

/** Libraries and languages read these, whichever program uses them. */
const systemSettings = [
  'ld.so.* ld-musl-* alternatives os-release lsb-release debian_version alpine-release redhat-release',
  'localtime timezone locale.alias locale.conf default/locale terminfo fonts mime.types magic',
  'hostname host.conf gai.conf services protocols networks netconfig machine-id mtab shells',
  'ssl/certs ssl/cert.pem ssl/ca-bundle.pem ssl/openssl.cnf ca-certificates crypto-policies gnutls',
  'pki/ca-trust pki/java pki/tls/certs pki/tls/cert.pem pki/tls/openssl.cnf pki/tls/openssl.d',
  'java java-*-openjdk python3 python3.* perl php php.ini php.d mono dotnet',
].flatMap((line) => line.split(' '))

/** Searching a larger program, such as Node.js, would slow every run down. */
const programBytesMax = 32 * 2 ** 20
const textBytesMax = 2 ** 20
const readFilesMax = 2000

/** `approved` are the commands and the active values. No proposal may take part, or it would choose what it sees. */
export function findSettings(
  { service, programs, folders }: Pick<HostView, 'service' | 'programs' | 'folders'>,
  approved: readonly string[],
  searchPath: string | undefined,
  roots = settingsFolders,
): string[] {
  const inRoots = (name: string): string[] => roots.flatMap((root) => expand(`${root}/${name}`))
  const foldersOf = (name: string): string[] =>
    /^\w[\w.-]*$/.test(name) ? [name, `opt/${name}`].flatMap(inRoots).filter(isFolder) : []
  const isOwnable = (place: string): boolean => !roots.includes(place) && !isShared(place)
  const pathsIn = (text: string): string[] =>
    namedPaths(text, roots).filter(
      (one) => !one.includes('*') || isOwnable(one.replace(/\/[^/]*\*.*/, '')),
    )

  const { executables } = findInstallations(programs, folders, searchPath)
  const found = new Set([
    ...foldersOf(service),
    ...approved.map(withoutComments).flatMap(pathsIn).flatMap(expand),
  ])
  const unread = new Set([...executables, ...folders, ...found])
  let count = 0
  for (const file of unread) {
    if (++count > readFilesMax) break
    const real = realPathOf(file)
    const isProgram = executables.has(file)
    if (!isProgram && (!isOpen(real, roots) || isForeign(real, service))) continue
    const isWhole = isProgram && (statsOf(real)?.size ?? 0) <= programBytesMax
    const content = readStart(real, isWhole ? programBytesMax : textBytesMax) ?? ''
    const isBinary = content.includes('\0')
    if (isBinary && !isProgram) continue
    const text = isBinary ? content : withoutComments(content)
    if (isProgram) for (const folder of foldersOf(path.basename(file))) found.add(folder)
    for (const named of pathsIn(text)) {
      // A program finds further files beside the one that is compiled into it.
      if (isBinary && !isFolder(named)) found.add(path.dirname(named))
      for (const match of expand(named)) {
        found.add(match)
        unread.add(match)
      }
    }
    for (const started of isShellScript(content) ? programsIn(text, searchPath) : []) {
      executables.add(started)
      unread.add(started)
    }
  }
  return [...new Set([...systemSettings.flatMap(inRoots), ...found])]
    .filter((place) => [place, realPathOf(place)].every(isOwnable))
    .filter((place) => isOpen(realPathOf(place), roots))
    .sort()
}

const isFolder = (file: string): boolean => statsOf(realPathOf(file))?.isDirectory() === true
const isShellScript = (content: string): boolean => /^#!.*\b(?:ba|da)?sh\b/.test(content)
const withoutComments = (text: string): string => text.replace(/(?<!\S)#.*/g, '')

/** A private folder in /etc protects the files below it, whatever their own modes are. */
function isOpen(file: string, roots: readonly string[]): boolean {
  const stats = statsOf(file)
  if (stats === undefined || !(stats.isFile() || stats.isDirectory())) return false
  const folder = path.dirname(file)
  return (
    !isPrivate(file, stats) &&
    (!roots.some((root) => isWithin(folder, root)) || isOpen(folder, roots))
  )
}

function namedPaths(text: string, roots: readonly string[]): string[] {
  const pattern = new RegExp(`(?<![\\w./])(?:${roots.join('|')})/[\\w./*@+~-]{1,255}`, 'g')
  return [...new Set(text.match(pattern))]
    .map((one) => path.resolve(one))
    .filter((one) => roots.some((root) => one.startsWith(`${root}/`)))
}

/** The programs that begin a command of a shell script. */
function programsIn(script: string, searchPath: string | undefined): string[] {
  const names = [...script.matchAll(/(?:^|[;&|(])[ \t]*(?:exec[ \t]+)?([\w./-]+)/gm)]
  return [...new Set(names.map(([, name = '']) => name))].flatMap(
    (name) => findProgram(name, searchFoldersOf(searchPath)) ?? [],
  )
}

/** Expands `*` as a shell does, once in each name. */
function expand(pattern: string): string[] {
  if (!pattern.includes('*')) return statsOf(pattern) === undefined ? [] : [pattern]
  const [start = '', ...rest] = path.basename(pattern).split('*')
  const end = rest.at(-1)
  const matches = (name: string): boolean =>
    end === undefined
      ? name === start
      : name.startsWith(start) && name.endsWith(end) && !name.startsWith('.')
  return expand(path.dirname(pattern)).flatMap((folder) =>
    listFolder(folder).flatMap(({ name }) => (matches(name) ? path.join(folder, name) : [])),
  )
}
