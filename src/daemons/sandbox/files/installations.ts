/** Finds the files that a program needs in order to run. */
import path from 'node:path'
import { isWithin, readStart, readText, realPathOf, statsOf } from '../../host-files.js'

const codeFolders = ['bin', 'sbin', 'lib', 'lib32', 'lib64', 'libexec', 'share']
/** An installation's other folders, such as `var` and `data`, belong to the live service. */
const installedParts = [
  ...codeFolders,
  'libs',
  'etc',
  'conf',
  'config',
  'ssl',
  'modules',
  'plugins',
  'jre',
  'release',
  'pyvenv.cfg',
]
const interpretersMax = 4

/** These hold what package managers installed, and are too large to be searched for private files. */
export const systemFolders: readonly string[] = [
  ...['/usr', '/usr/local'].flatMap((prefix) => codeFolders.map((name) => `${prefix}/${name}`)),
  '/bin',
  '/sbin',
  '/lib',
  '/lib32',
  '/lib64',
  '/nix/store',
]

/** Whether a folder holds the files of many programs or of a person, and so is no service's own. */
export const isShared = (folder: string): boolean =>
  /^(\/usr\/local)?\/etc(\/(default|sysconfig|(conf|profile)\.d|opt|ssl|pki|systemd(\/system)?))?$/.test(
    folder,
  ) ||
  /^\/(root|(var\/)?home(\/[^/]+)?|tmp|run(\/user(\/\d+)?)?|opt|srv|mnt|media|dev(\/shm)?|usr(\/local)?|var(\/(lib|log|tmp|cache|spool))?)?$/.test(
    folder,
  )

export function findProgram(name: string, folders: readonly string[]): string | undefined {
  return folders
    .map((folder) => path.resolve(folder, name))
    .find((file) => {
      const stats = statsOf(realPathOf(file))
      return stats?.isFile() === true && (stats.mode & 0o111) !== 0
    })
}

export const searchFoldersOf = (searchPath = ''): string[] => [
  ...searchPath.split(':').filter((folder) => path.isAbsolute(folder)),
  '/usr/local/bin',
  '/usr/bin',
  '/bin',
  '/usr/sbin',
  '/sbin',
]

export interface Installations {
  readonly executables: Set<string>
  readonly parts: Set<string>
  /** The languages that a version manager has installed. They are treated like system folders. */
  readonly runtimes: Set<string>
}

export function findInstallations(
  programs: readonly string[],
  folders: readonly string[],
  searchPath: string | undefined,
): Installations {
  const found: Installations = { executables: new Set(), parts: new Set(), runtimes: new Set() }
  const add = (program: string, depth: number): void => {
    const file = findProgram(
      program,
      program.includes('/') ? [...folders, '/'] : searchFoldersOf(searchPath),
    )
    if (file === undefined || found.executables.has(file) || depth > interpretersMax) return
    found.executables.add(file)
    const real = realPathOf(file)
    for (const folder of [realPathOf(path.dirname(file)), path.dirname(real)])
      addSurroundings(found, folder)
    for (const interpreter of interpretersOf(file, real)) add(interpreter, depth + 1)
  }
  for (const program of programs) add(program, 0)
  return found
}

function interpretersOf(file: string, real: string): string[] {
  const [first, ...rest] = /^#!\s*(.*)/.exec(readStart(real, 256) ?? '')?.[1]?.split(/\s+/) ?? []
  const afterEnv =
    first?.endsWith('/env') === true ? rest.find((word) => !/^-|=/.test(word)) : undefined
  const pythonHome = /^home = (.+)/m.exec(readText(path.join(file, '../../pyvenv.cfg')))?.[1]
  return [first, afterEnv, pythonHome && `${pythonHome}/python3`].filter((one) => one !== undefined)
}

function addSurroundings({ parts, runtimes }: Installations, folder: string): void {
  if (systemFolders.some((system) => isWithin(folder, system))) return
  const prefix = path.dirname(folder)
  const name = path.basename(folder)
  const packages = /^.*?\/node_modules(?=\/)/.exec(folder)?.[0]
  if (packages !== undefined) parts.add(packages)
  else if (['bin', 'sbin', 'shims'].includes(name) && !isShared(prefix)) {
    // ~/.local/share holds a person's data.
    for (const part of [name, ...(prefix.endsWith('/.local') ? ['lib'] : installedParts)])
      parts.add(path.join(prefix, part))
    if (name === 'shims')
      for (const part of ['version', 'versions', 'installs', 'pyenv.d', 'rbenv.d'])
        runtimes.add(path.join(prefix, part))
  } else if (/^\/(opt|usr\/local)\/./.test(folder)) parts.add(folder)
}
