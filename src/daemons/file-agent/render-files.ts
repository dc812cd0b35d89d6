/** Renders the files of a plan. The agent and its check share this, so that a check refuses what the agent would. */
import { isAtOrBelow, readSealedFor } from '../../core/approval/index.js'
import type { CountersignError } from '../../base/errors.js'
import { badInput } from '../../base/failures.js'
import type { SealedContent } from '../../client/api/index.js'
import { SecretOpener, type OpenedValues } from '../../client/api/secrets/secret-opener.js'
import type { InstalledConfiguration } from './memory.js'
import { templatesOf, type AgentPlan, type PlannedFile } from './read-plan.js'
import { blankStamp, stampOf } from './stamp.js'

export type { OpenedValues }

export interface RenderedFile extends PlannedFile {
  readonly text: string
  /** The content of a file that is one binary secret. Its `text` is empty. */
  readonly bytes?: Uint8Array
  /** True if the file reads a value that was opened. */
  readonly hasSecret: boolean
}

/**
 * Decrypts the sealed values that the templates read and that are sealed for this service. The result is only for
 * rendering: the memory file keeps them sealed.
 */
export function openValues(
  { identities, service, ...plan }: Pick<AgentPlan, 'identities' | 'service' | 'files' | 'serve'>,
  configuration: InstalledConfiguration,
): Promise<OpenedValues> {
  const reads = templatesOf(plan).flatMap((template) => template.reads)
  const whyClosed = (path: string, sealed: SealedContent): CountersignError | null =>
    identities !== undefined && isFor(sealed, service)
      ? null
      : badInput(
          `${path} is sealed (${sealed.keyReference}).`,
          'Add the identity file of the service to the plan: identity: <file>. The value must be sealed for that service. On your own machine, see docs/guides/reading-configuration.md#run-it-on-your-own-machine.',
        )
  return new SecretOpener({ identity: identities, service, whyClosed }).open(
    configuration.values,
    (path) => reads.some((from) => isAtOrBelow(path, from)),
  )
}

function isFor(sealed: SealedContent, name: string): boolean {
  return readSealedFor(sealed)?.some(({ service }) => service === name) === true
}

export function renderFiles(
  { files, stampKey }: Pick<AgentPlan, 'files' | 'stampKey'>,
  opened: OpenedValues,
  warn?: (text: string) => void,
): readonly RenderedFile[] {
  const blank = files.map((file) => renderFile(file, opened, blankStamp, warn))
  if (stampKey === undefined) return blank
  const stamp = stampOf(stampKey, blank.map(contentOf))
  return blank.map((file) =>
    file.template.hasStamp === true ? renderFile(file, opened, stamp) : file,
  )
}

function renderFile(
  file: PlannedFile,
  { values, secrets }: OpenedValues,
  stamp: string,
  warn?: (text: string) => void,
): RenderedFile {
  const { render, reads } = file.template
  const own = [...secrets].filter(([path]) => reads.some((from) => isAtOrBelow(path, from)))
  const hasSecret = own.some(([, { kind }]) => kind !== 'closed')
  const content = render(values, warn, new Map(own), stamp)
  return typeof content === 'string'
    ? { ...file, text: content, hasSecret }
    : { ...file, text: '', bytes: content, hasSecret }
}

export function contentOf({ text, bytes }: RenderedFile): Buffer {
  return Buffer.from(bytes ?? text)
}

/** Many services accept an empty file, and lose their configuration. */
export function isEmptyByMistake({ text, bytes, allowEmpty }: RenderedFile): boolean {
  return allowEmpty !== true && bytes === undefined && text.trim() === ''
}

export function emptyRefusal(name: string): CountersignError {
  return badInput(
    `${name} would become empty. If that is intended, add allowEmpty: true to its entry in the plan.`,
    'Otherwise check the paths that it reads. The files stay as they are.',
  )
}
