/** Reads the commands and paths of a plan. */
import { homedir } from 'node:os'
import path from 'node:path'
import { badInput } from '../../base/failures.js'
import type { DocumentFields } from '../../domain/formats/index.js'

export function wordsOf(fields: DocumentFields, name: string): readonly string[] {
  return typeof fields.any(name) === 'string' ? [] : fields.texts(name).map(fromHome)
}

export function notAList(fields: DocumentFields, name: string, example: string): Error {
  const message = `${fields.place(name)} must be a list, because it does not run in a shell.`
  return badInput(message, `Write ${name}: ${example}.`)
}

/** The command runs among files with proposed content, so a relative path must not be looked up there. */
export function programIn(folder: string, program: string): string {
  return path.basename(program) === program ? program : path.resolve(folder, program)
}

/**
 * Resolves a path in the plan. No shell expands it, so `~user` and variables are refused instead of taken literally.
 */
export function resolvePath(folder: string, field: string, text: string): string {
  const given = fromHome(text)
  const [first = ''] = given.split(/[\\/]/, 1)
  if (/^~|^\$\w|^\$\{|^%\w+%$/.test(first)) {
    throw badInput(
      `${field}: ${first} is not expanded here.`,
      `Write the full path, or ~/ for the home folder. If the file really has this name, write ./${text}`,
    )
  }
  return path.resolve(folder, given)
}

function fromHome(text: string): string {
  return text === '~' || text.startsWith('~/') ? path.join(homeFolder(), text.slice(1)) : text
}

/** With an empty HOME, `~/etc` would become `/etc`. */
function homeFolder(): string {
  let home = ''
  try {
    home = homedir()
  } catch {
    // HOME is not set, and the system does not know this user, as in some containers.
  }
  if (path.isAbsolute(home)) return home
  throw badInput(
    'The plan uses ~, and this user has no home folder.',
    'Write the full path, or set HOME to an absolute path.',
  )
}
