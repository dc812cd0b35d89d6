/** The modules of scripts/test/ and scripts/ci/, with types. They are plain JavaScript, and the build leaves them out. */
import path from 'node:path'
import { pathToFileURL } from 'node:url'
import { repositoryRoot } from '../support/repository.js'

const load = (file: string): Promise<unknown> =>
  import(pathToFileURL(path.join(repositoryRoot, 'scripts', file)).href)

export const { selectFiles, groupFiles } = (await load('test/test-plan.js')) as {
  readonly selectFiles: (
    files: readonly string[],
    wanted: {
      readonly words: readonly string[]
      readonly all: boolean
      readonly onlySlow?: boolean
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

export const { runJobs } = (await load('test/scheduler.js')) as {
  readonly runJobs: (
    jobs: readonly Job[],
    cores: number,
    run: (job: Job) => Promise<void>,
  ) => Promise<void>
}

export interface Step extends Job {
  readonly npm: string
  readonly tools?: readonly string[]
  readonly always?: boolean
  readonly paths?: readonly string[]
  readonly partOf?: string
}

export interface Table {
  readonly steps: readonly Step[]
  readonly corePaths: readonly string[]
  readonly budgetSeconds: number
}

export const table = (await load('ci/steps.js')) as Table

export const { tools } = (await load('ci/tools.js')) as { readonly tools: object }

export const { chooseSteps } = (await load('ci/choose.js')) as {
  readonly chooseSteps: (
    wanted: { readonly all: boolean; readonly files: readonly string[] | null },
    table?: Table,
  ) => {
    readonly chosen: readonly Step[]
    readonly leftOut: readonly (Step & { readonly why: string })[]
    readonly coreFile: string | undefined
  }
}

export const { findTouched } = (await load('ci/touched.js')) as {
  readonly findTouched: (
    root: string,
    since?: string,
  ) => { readonly files: readonly string[] } | null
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
