/** Finds the place in a change's difference that a program's message is about. */
import path from 'node:path'
import { isLayoutPath } from '../../approval/index.js'
import type { FindingPlace } from '../../client/review/index.js'
import type { TriedFile } from './program.js'

/** `written` are the paths of the change that the program reads. */
export function locate(
  message: string,
  files: readonly TriedFile[],
  written: readonly string[],
): FindingPlace | undefined {
  return atLine(message, files) ?? atName(message, written)
}

/** Understands `nginx.conf:12` and `line 12`. */
function atLine(message: string, files: readonly TriedFile[]): FindingPlace | undefined {
  const named = files.filter((file) => message.includes(path.basename(file.path)))
  for (const file of named) {
    const rests = message.split(`${path.basename(file.path)}:`).slice(1)
    const line = rests.map((rest) => /^\d+/.exec(rest)?.[0]).find((one) => one !== undefined)
    if (line !== undefined) return file.places()[Number(line) - 1]
  }
  const line = /\bline:? (\d+)/i.exec(message)?.[1]
  const namesOtherFile = /\/\w[\w-]*\.[a-z]{2,}\b/.test(message)
  const [file, ...others] = named.length > 0 || namesOtherFile ? named : files
  return line === undefined || others.length > 0 ? undefined : file?.places()[Number(line) - 1]
}

function atName(message: string, written: readonly string[]): FindingPlace | undefined {
  const words = new Set(message.toLowerCase().split(/[^\w-]+/))
  const settings = written.filter((at) => !isLayoutPath(at))
  const named = settings.filter((at) => words.has(path.posix.basename(at).toLowerCase()))
  const [found, ...others] = named.length > 0 ? named : settings
  return found === undefined || others.length > 0 ? undefined : { path: found }
}
