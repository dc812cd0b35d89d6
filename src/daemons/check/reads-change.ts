/**
 * Applies a rule of the manual: a command that mentions CHECK_CHANGE or CHECK_REVISION runs only for real changes, and is
 * not confined. No test run can stand in for this rule, because such a script may deploy to staging whenever it runs.
 */
import { readFile, stat } from 'node:fs/promises'
import path from 'node:path'
import type { PlannedCheck } from '../file-agent/index.js'

const variable = /CHECK_(?:CHANGE|REVISION)/
const scriptBytesMax = 1024 * 1024

/** A run without a change shows nothing about such a command. Only the owner's words and files are searched. */
export async function readsChange(
  { program, parameters, copies }: PlannedCheck,
  { PATH = '' }: Readonly<NodeJS.ProcessEnv>,
): Promise<boolean> {
  const scripts = [
    ...PATH.split(path.delimiter).map((folder) => path.resolve(folder, program)),
    ...parameters.filter((word) => path.isAbsolute(word)),
    ...copies,
  ]
  const texts = await Promise.all(
    [...new Set(scripts)].map((file) => readScript(file).catch(() => '')),
  )
  return [...parameters, ...texts].some((text) => variable.test(text))
}

async function readScript(file: string): Promise<string> {
  const found = await stat(file)
  return found.isFile() && found.size <= scriptBytesMax ? readFile(file, 'utf8') : ''
}
