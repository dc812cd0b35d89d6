/** The modules of scripts/test/ and scripts/ci/, with types. They are plain JavaScript, and the build leaves them out. */
import type { ChildProcess } from 'node:child_process'
import path from 'node:path'
import { pathToFileURL } from 'node:url'
import { repositoryRoot } from '../support/repository.js'

export const load = (file: string): Promise<unknown> =>
  import(pathToFileURL(path.join(repositoryRoot, 'scripts', file)).href)

export const { wings, folders, pureFolders, explaining, presenting } = (await load(
  'test/wings.cjs',
)) as {
  readonly wings: Readonly<Record<string, readonly string[]>>
  readonly folders: readonly string[]
  readonly explaining: readonly string[]
  readonly presenting: readonly string[]
  readonly pureFolders: readonly string[]
}

export const { selectFiles, groupFiles, namedPaths } = (await load('test/test-plan.js')) as {
  readonly namedPaths: readonly string[]
  readonly selectFiles: (
    files: readonly string[],
    wanted: {
      readonly words: readonly string[]
      readonly set?: string | undefined
    },
  ) => readonly string[]
  readonly groupFiles: (
    files: readonly string[],
  ) => readonly { readonly files: readonly string[] }[]
}

export interface Job {
  readonly name: string
  readonly cores: number
  readonly seconds: number
  readonly isBackground?: boolean
  readonly after?: readonly string[]
}

export const { availableCores, runJobs } = (await load('test/scheduler.js')) as {
  readonly availableCores: number
  readonly runJobs: <J extends Job>(
    jobs: readonly J[],
    cores: number,
    run: (job: J) => Promise<void>,
  ) => Promise<void>
}

export interface Step extends Omit<Job, 'seconds'> {
  readonly npm?: string
  readonly command?: string
  readonly tools?: readonly string[]
}

export const { passes } = (await load('ci/passes.js')) as {
  readonly passes: Record<string, { readonly isLong?: true; readonly steps: readonly Step[] }>
}

export const { tools } = (await load('ci/tools.js')) as { readonly tools: object }

export interface FileResult {
  readonly file: string
  readonly processor: number
  readonly counts: { readonly pass?: number; readonly skip?: number }
  readonly failure?: readonly string[]
}

export const { runFiles } = (await load('test/run-files.js')) as {
  readonly runFiles: (
    files: readonly string[],
    how: {
      readonly start: (files: readonly string[]) => ChildProcess
      readonly limitMs: number
      readonly onFile: (result: FileResult) => void
    },
  ) => Promise<void>
}

export const { runInGroup } = (await load('ci/process-group.js')) as {
  readonly runInGroup: (
    command: readonly string[],
    how: {
      readonly cwd: string
      readonly log: string
      readonly priority: number
      readonly limitSeconds: number
      readonly signal: AbortSignal
    },
  ) => Promise<{ readonly code: number; readonly isTimedOut: boolean; readonly processor: number }>
}
