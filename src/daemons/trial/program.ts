/** The program that a trial runs, as `exec` or a plan describes it. */
import path from 'node:path'
import type { FindingPlace } from '../../domain/checks/index.js'
import type { OpenedValues } from '../../client/api/secrets/secret-opener.js'
import { sha256OfText } from '../../core/signing/index.js'
import type { LayoutsReading } from '../file-agent/index.js'
import type { HealthCheck } from '../health.js'
import type { TimedCommand } from '../run-command.js'
import type { HostView } from '../sandbox/index.js'
import type { TriedPort } from './tried-port.js'

/** Default time for a tried program to become healthy. Exceeded: the trial fails. See docs/reference/limits.md#trials. Unlisted. */
export const trialStartMs = 30_000
/** Default memory of all processes of a trial. Exceeded: the trial cannot tell. Unlisted. */
export const trialMemoryBytes = 2 * 1024 * 1024 * 1024

export interface TriedProgram {
  readonly service: string
  /** Tells the program from the others of its service. */
  readonly id: string
  readonly reading: LayoutsReading
  /** Throws a CountersignError if the live service would refuse these values. */
  readonly render: (values: OpenedValues) => Rendering
  readonly validator: TimedCommand | undefined
  /** Its time limit is the time to become healthy. */
  readonly start: TimedCommand | undefined
  /** Whether the service lives on when its first process ends. `exec` then ends all the others. */
  readonly mayDetach: boolean
  readonly health: HealthCheck | undefined
  readonly requests: readonly HealthCheck[]
  readonly view: Pick<HostView, 'folders' | 'hidden' | 'copies'>
  readonly memoryBytes: number
}

export interface Rendering {
  readonly files: readonly TriedFile[]
  readonly variables: Readonly<Record<string, string>>
  readonly port?: TriedPort | undefined
}

export interface TriedFile {
  readonly path: string
  readonly content: Buffer
  readonly mode: number
  /** What each of its lines shows, as far as that is known. */
  readonly places: () => readonly FindingPlace[]
}

/** The id leaves out folders, options and numbers, so that it is the same on all replicas and after a new release. */
export function programIdOf(
  kind: 'exec' | 'files',
  prefix: string,
  words: readonly string[],
): string {
  const names = words
    .filter((word) => !word.startsWith('-'))
    .slice(0, 2)
    .map((word) => path.basename(word).replace(/[\d.]/g, ''))
  return `${kind}-${sha256OfText([prefix, ...names].join(' ')).slice(0, 8)}`
}
