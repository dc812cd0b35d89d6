/** Finds what the commands of a trial need to see of this machine. Their words are the owner's, and never a proposal's. */
import { existsSync, statSync } from 'node:fs'
import path from 'node:path'
import type { TimedCommand } from '../run-command.js'
import type { TriedProgram } from './program.js'
import type { HostView } from '../sandbox/index.js'

const script = /\.(?:[cm]?[jt]s|py|rb|pl|php|sh|jar|dll)$/
const projectFiles = ['package.json', 'pyproject.toml', 'Gemfile', 'composer.json']

export function hostViewOf(
  { service, view }: TriedProgram,
  commands: readonly TimedCommand[],
): Omit<HostView, 'settings'> {
  const named = commands.flatMap((command) =>
    linesOf(command).flatMap((words) =>
      words
        .slice(1)
        .flatMap((word) => placeOf(path.resolve(command.folder, word.replace(/^-[\w.-]+=/, '')))),
    ),
  )
  const programs = commands.flatMap((command) =>
    linesOf(command).map(([name = '']) =>
      name.includes('/') ? path.resolve(command.folder, name) : name,
    ),
  )
  const isNew = (place: string): boolean =>
    !view.folders.includes(place) && !view.hidden.includes(place)
  return {
    ...view,
    service,
    programs: [...new Set(programs)],
    folders: [...view.folders, ...new Set(named.filter(isNew))],
  }
}

/** Returns the words of the command, and roughly those of each command in a line for a shell. */
function linesOf({ program, parameters }: TimedCommand): readonly (readonly string[])[] {
  const isShell = /^(?:ba|da)?sh$/.test(path.basename(program)) && parameters.includes('-c')
  if (!isShell) return [[program, ...parameters]]
  const line = parameters[parameters.indexOf('-c') + 1] ?? ''
  const inner = line
    .split(/[;&|()\n]/)
    .map((part) => part.replace(/^\s*(?:exec\s+|\w+=\S*\s+)*/, '').match(/[^\s"']+/g) ?? [])
  return [[program], ...inner.filter(({ length }) => length > 0)]
}

/** A script needs its project. A folder that an argument names stays out, because it most often has the live data. */
function placeOf(file: string): readonly string[] {
  if (!existsSync(file) || !statSync(file).isFile()) return []
  if (!script.test(file)) return [file]
  for (
    let folder = path.dirname(file);
    folder !== path.dirname(folder);
    folder = path.dirname(folder)
  ) {
    if (projectFiles.some((name) => existsSync(path.join(folder, name)))) return [file, folder]
  }
  return [file, path.dirname(file)]
}
