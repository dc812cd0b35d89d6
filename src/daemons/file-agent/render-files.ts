/** Renders the files of a plan. The agent and its check share this, so that a check refuses what the agent would. */
import { isAtOrBelow, readSealedFor } from '../../approval/index.js'
import type { CountersignError } from '../../base/errors.js'
import { badInput } from '../../base/failures.js'
import { sealedSetting } from '../../client/held-sealed.js'
import { openSealedJson, type SealedContent } from '../../client/index.js'
import { textsIn } from '../../client/unit/index.js'
import type { Configuration } from './memory.js'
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

/**
 * Decrypts the sealed values that the templates read and that are sealed for this service. The result is only for
 * rendering: the memory file keeps them sealed. Throws CANNOT_OPEN.
 */
export async function openValues(
  { identities, service, files }: Pick<Plan, 'identities' | 'service' | 'files'>,
  configuration: Configuration,
): Promise<Configuration & OpenedValues> {
  if (identities === undefined) return configuration
  const reads = files.flatMap(({ template }) => template.reads)
  const values = new Map(configuration.values)
  for (const [path, value] of configuration.values) {
    const isRead = reads.some((from) => isAtOrBelow(path, from))
    const sealed = isRead ? sealedSetting(path, value) : null
    if (sealed === null || !isFor(sealed, service)) continue
    values.set(path, await openSealedJson(path, sealed, identities))
  }
  const opened = [...values.keys()].filter((at) => values.get(at) !== configuration.values.get(at))
  return { ...configuration, values, opened }
}

function isFor({ keyReference }: SealedContent, name: string): boolean {
  return readSealedFor(keyReference)?.some(({ service }) => service === name) === true
}

export function renderFiles(
  { files }: Pick<Plan, 'files'>,
  { values, opened = [] }: OpenedValues,
  warn?: (text: string) => void,
): readonly RenderedFile[] {
  return files.map((file) => {
    const { render, reads, hasIni } = file.template
    const secrets = opened.filter((path) => reads.some((from) => isAtOrBelow(path, from)))
    const rendered = { ...file, text: render(values, warn), hasSecret: secrets.length > 0 }
    if (hasIni) for (const path of secrets) refuseHiddenLines(rendered, path, values)
    return rendered
  })
}

/** Only some readers take an indented line as part of a value. Others would get a setting that no approver has seen. */
function refuseHiddenLines({ to, text }: RenderedFile, path: string, values: Values): void {
  // MySQL takes a name alone as a switch. The end of base64 is no assignment.
  const setting = to.endsWith('.cnf') ? /./ : /^[[!]|^(?!(?:[A-Za-z\d+/=]{4})+$).*=|=[^=]/
  const lines = textsIn(values.get(path) ?? null).flatMap((one) => one.split('\n').slice(1))
  if (values.get(path) === text) return
  if (!lines.some((line) => setting.test(line) && text.includes(`\n    ${line}`))) return
  throw badInput(
    `The secret at ${path} has a further line that a reader of INI may take for a setting.`,
    'Seal it as one line, or write it to a file of its own.',
  )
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
