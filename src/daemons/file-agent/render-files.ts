/** Renders the files of a plan. The agent and its check share this, so that a check refuses what the agent would. */
import { isAtOrBelow } from '../../approval/index.js'
import type { CountersignError } from '../../base/errors.js'
import { badInput } from '../../base/failures.js'
import type { Plan, PlannedFile } from './read-plan.js'
import type { Values } from './template-scope.js'

export interface RenderedFile extends PlannedFile {
  readonly text: string
  /** True if the file reads a value that was opened. */
  readonly hasSecret: boolean
}

export interface OpenedValues {
  readonly values: Values
  /** The paths whose values were sealed. */
  readonly opened?: readonly string[]
}

export function renderFiles(
  { files }: Pick<Plan, 'files'>,
  { values, opened = [] }: OpenedValues,
  warn?: (text: string) => void,
): readonly RenderedFile[] {
  return files.map((file) => ({
    ...file,
    text: file.template.render(values, warn),
    hasSecret: opened.some((path) => file.template.reads.some((from) => isAtOrBelow(path, from))),
  }))
}

/** Many services accept an empty file, and lose their configuration. */
export function isEmptyByMistake({ text, allowEmpty }: RenderedFile): boolean {
  return allowEmpty !== true && text.trim() === ''
}

export function emptyRefusal(name: string): CountersignError {
  return badInput(
    `${name} would become empty. If that is intended, add allowEmpty: true to its entry in the plan.`,
    'Otherwise check the paths that it reads. The files stay as they are.',
  )
}
