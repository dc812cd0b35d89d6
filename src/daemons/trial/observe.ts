/** Runs a program once, isolated, with one rendering of its values and the stand-ins that this needs. */
import { findNamedForeignFiles } from '../file-marks.js'
import { realPathOf } from '../host-files.js'
import type { HealthCheck } from '../health.js'
import type { Observation, StepName } from './observation.js'
import type { Rendering, TriedProgram } from './program.js'
import { findSettings, isVisible, openSandbox, type ReadyIsolation } from '../sandbox/index.js'
import { findStandIns, type StandIns } from './stand-ins/index.js'
import { TrialSteps } from './steps.js'
import { serveInside } from './tried-port.js'
import { hostViewOf } from './host-view.js'

export interface TrialRun extends Observation {
  readonly standIns: Pick<StandIns, 'unseen' | 'assumed' | 'counts'>
}

export interface RunRequest {
  readonly tried: Rendering
  readonly active: Rendering | undefined
  readonly last: StepName
  readonly signal: AbortSignal
  readonly waiting: (clause: string) => void
}

export type Observe = (request: RunRequest) => Promise<TrialRun>

export function observerOf(
  isolation: ReadyIsolation,
  program: TriedProgram,
  { isLive }: { readonly isLive: boolean },
): Observe {
  const { validator, start, health, requests, memoryBytes } = program
  const steps = [validator, start, health, ...requests].filter((step) => step !== undefined)
  const commands = steps.flatMap((step) => (step instanceof URL ? [] : [step]))
  const own = hostViewOf(program, commands)
  const folders = [...new Set([...commands.map(({ folder }) => folder), ...program.view.folders])]
  return async ({ tried, active, last, signal, waiting }) => {
    const texts = textsOf(tried, steps)
    const activeTexts = textsOf(active ?? { files: [], variables: {} }, steps)
    // The system's folders are searched only near their tops.
    const foreign = findNamedForeignFiles(own.service, texts).filter(
      (file) => !own.copies.some(({ from }) => realPathOf(from) === file),
    )
    const view = {
      ...own,
      settings: findSettings(own, activeTexts, isolation.searchPath),
      hidden: [...own.hidden, ...foreign],
    }
    const standIns = await findStandIns({
      texts,
      activeTexts,
      folders,
      isLive,
      programs: view.programs,
      given: [...tried.files.map(({ path }) => path), ...view.copies.map(({ to }) => to)],
      isVisible: (path) => isVisible(view, path),
    })
    const { scratch, hosts, addresses, logs } = standIns
    const files = [...standIns.files, ...tried.files]
    const spec = { ...view, files, scratch, hosts, addresses, memoryBytes, signal }
    const sandbox = await openSandbox(isolation, spec)
    let stopServing: (() => Promise<void>) | undefined
    try {
      stopServing = tried.port && (await serveInside(sandbox, tried.port))
      const variables = { ...tried.variables, HOME: '/tmp', TMPDIR: '/tmp' }
      const seen = await new TrialSteps(sandbox, { program, variables, logs, signal, waiting }).run(
        last,
      )
      signal.throwIfAborted()
      return { ...seen, standIns, lacksForeignFiles: foreign.length > 0 }
    } finally {
      await sandbox.close()
      await stopServing?.()
    }
  }
}

function textsOf(
  { files, variables }: Rendering,
  steps: readonly HealthCheck[],
): readonly string[] {
  return [
    ...files.map(({ content }) => content.toString()),
    ...Object.entries(variables).map(([name, value]) => `${name}=${value}`),
    ...steps.flatMap((step) => (step instanceof URL ? [step.href] : step.parameters)),
  ]
}
