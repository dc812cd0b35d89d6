/** Replaces all files of a service together. If the service rejects them, the previous files are restored. */
import { mkdir, readFile, rm } from 'node:fs/promises'
import path from 'node:path'
import { CountersignError } from '../../base/errors.js'
import { readFailure } from '../../base/failures.js'
import { followLinks, removeDrafts } from '../../base/replace-file.js'
import type { CommandFailure } from '../run-command.js'
import { isExposed, modeAdvice, refuseExposure } from './exposure.js'
import type { FormerFile, AgentMemory } from './memory.js'
import { placeFile, statFile, writeFailure } from './place-file.js'
import type { AgentPlan, Reload } from './read-plan.js'
import {
  contentOf,
  emptyRefusal,
  isEmptyByMistake,
  renderFiles,
  type OpenedValues,
  type RenderedFile,
} from './render-files.js'

export interface InstallOptions {
  readonly plan: AgentPlan
  readonly memory: AgentMemory
  /** Runs the reload command. Returns null on success, and otherwise a description of the failure. */
  readonly run: (reload: Reload) => Promise<CommandFailure | null>
  /** Called before the first file is replaced. */
  readonly beforeWrite?: () => void
  /** Called before each reload, with whether that is to load the new values or the previous ones. */
  readonly beforeReload?: (isNew: boolean) => void
  /** Resolves to true only if a health check passes. */
  readonly isHealthy?: () => Promise<boolean>
  /** True in a retry with values that are installed. It leaves edits by hand, and only writes missing files. */
  readonly isInPlace?: boolean
  /** What this run has last installed. A file that would get the same again keeps an edit by hand. */
  readonly installed?: ReadonlyMap<string, Buffer> | undefined
  /** True if the service has rejected these values before. */
  readonly wasRejected?: boolean
  /** Set if the files in place were rolled back: what may be restored instead. */
  readonly fallback?: readonly RenderedFile[] | undefined
}

export interface Placement {
  /** The files that have changed. */
  readonly files: readonly string[]
  /** Set if the files stay although the reload has failed. The next call reloads again. */
  readonly unloaded?: Unloaded
}

export interface Unloaded {
  readonly error: CountersignError
  readonly isTimeout: boolean
}

type ChangedFile = RenderedFile & { readonly former: FormerFile }

/** Renders and installs the files. The caller must then call `memory.keep()`. */
export async function putInPlace(
  options: InstallOptions,
  values: OpenedValues,
  warn: (text: string) => void = () => undefined,
): Promise<Placement> {
  const { plan, memory, run, fallback, wasRejected = false } = options
  const { reload } = plan
  const rendered = renderFiles(plan, values, warn)
  // Restore first, or the leftovers of a failed attempt would count as the previous files.
  await putBack(memory)
  const isRollback = fallback && areSame(fallback, rendered)
  const changed = await findChanged(options, rendered, warn)
  const files = changed.map(({ to }) => to)
  if (files.length === 0 && (reload === undefined || !memory.isReloadDue)) return { files }

  const mayRestore = reload !== undefined && files.length > 0 && isRollback !== true
  const wasHealthy = mayRestore && (await options.isHealthy?.()) === true
  if (reload !== undefined && fallback !== undefined) memory.learnReloadDue(true)
  options.beforeWrite?.()
  await write(memory, changed)
  options.beforeReload?.(true)
  const failure = reload === undefined ? null : await run(reload)
  if (mayRestore && failure !== null) {
    await putBack(memory)
    options.beforeReload?.(false)
    const second = await run(reload)
    if (second === null) memory.learnReloadDue(false)
    const error = reloadFailed(plan, failure.how, restoredText(plan, second?.how ?? null))
    if (second === null || wasHealthy || wasRejected) throw new Rejected(error)
    if (failure.isTimeout === true) throw error
    // The service is down, maybe because of the previous files. It must find the new ones when it starts.
    await write(memory, changed)
  }
  memory.learnTaken(rendered)
  if (reload !== undefined) memory.learnReloadDue(failure !== null)
  if (failure === null) return { files }
  const why = isRollback === true ? 'were rolled back or have ended' : 'are no better'
  const now = `The new files stay, because the previous ones ${why}.`
  const next = `Start ${plan.service} if it is down. Otherwise read the output of the command above.`
  return {
    files,
    unloaded: {
      error: reloadFailed(plan, failure.how, now, next),
      isTimeout: failure.isTimeout === true,
    },
  }
}

async function findChanged(
  { plan, memory, fallback, installed, isInPlace = false }: InstallOptions,
  rendered: readonly RenderedFile[],
  warn: (text: string) => void,
): Promise<readonly ChangedFile[]> {
  const changed: ChangedFile[] = []
  for (const file of rendered) {
    const { to, hasSecret } = file
    const found = await readFormer(to)
    const content = contentOf(file)
    if (found?.bytes.equals(content) === true && isExposed(file, found.mode)) {
      warn(
        `${to} holds an opened secret, and every user can read it, so it gets no more changes. ${modeAdvice}`,
      )
    }
    const isInstalled = isInPlace || installed?.get(to)?.equals(content) === true
    if ((isInstalled && found !== null) || isUnchanged(found, content, file.mode)) continue
    if (found !== null && memory.mayBeBehind) {
      warn(`${to} stays as it is. It may be newer than ${plan.memory}, which cannot be written.`)
      continue
    }
    const former = found ?? {
      bytes: memory.taken(to),
      mode: newMode(file, memory.hasTakenSecret(to) ?? hasSecret),
    }
    if (isEmptyByMistake(file)) {
      if ((former.bytes?.toString() ?? '').trim() !== '') throw emptyRefusal(to)
      warn(`${to} is empty. If that is intended, add allowEmpty: true to its entry in the plan.`)
    }
    await refuseExposure(file)
    const mode = found === null ? newMode(file, hasSecret) : undefined
    const instead = fallback && (fallback.find((one) => one.to === to) ?? file)
    // A rollback can bring a secret back into a file that had none.
    const isNarrowed = instead?.hasSecret === true && ((former.mode ?? 0o644) & 0o004) !== 0
    changed.push({
      ...file,
      ...(mode !== undefined && { mode }),
      former: {
        to,
        bytes: instead ? contentOf(instead) : former.bytes,
        mode: isNarrowed ? newMode(file, true) : former.mode,
      },
    })
  }
  return changed
}

async function write(memory: AgentMemory, changed: readonly ChangedFile[]): Promise<void> {
  await memory.keepFormer(changed.map(({ former }) => former))
  for (const file of changed) {
    try {
      await placeInFolder(file.to, contentOf(file), file.mode)
    } catch (thrown) {
      await putBack(memory)
      throw writeFailure(file.to, thrown)
    }
  }
}

/** The reload has failed because of the new files, and not because the service is down. */
export class Rejected extends CountersignError {
  constructor({ code, message, details }: CountersignError) {
    super(code, message, { details })
  }
}

const areSame = (a: readonly RenderedFile[], b: typeof a): boolean =>
  a.every((file, at) => b[at] !== undefined && contentOf(file).equals(contentOf(b[at])))

/** Writes the last accepted files where there are none, as under /run after a reboot. Returns false if it lacks one. */
export async function restoreMissing(memory: AgentMemory, { files }: AgentPlan): Promise<boolean> {
  const missing: FormerFile[] = []
  for (const file of files) {
    const { to } = file
    if ((await readFormer(to)) !== null) continue
    const bytes = memory.taken(to)
    if (bytes === null) return false
    missing.push({ to, bytes, mode: newMode(file, memory.hasTakenSecret(to) ?? true) })
  }
  await memory.keepFormer([...memory.former, ...missing])
  await putBack(memory)
  return true
}

/** The mode of a file that does not exist. Undefined is the default. */
function newMode({ mode }: Pick<RenderedFile, 'mode'>, hasSecret: boolean): number | undefined {
  return mode ?? (hasSecret ? 0o600 : undefined)
}

/** Creates the folder too, because a folder under /run is gone after each reboot. */
async function placeInFolder(file: string, content: Uint8Array, mode?: number): Promise<void> {
  await mkdir(path.dirname(await followLinks(file)), { recursive: true })
  await placeFile(file, content, mode)
}

interface FileOnDisk {
  readonly bytes: Buffer
  readonly mode: number
}

/** Compares content and mode. Windows has no such modes. */
function isUnchanged(found: FileOnDisk | null, bytes: Buffer, mode: number | undefined): boolean {
  if (found?.bytes.equals(bytes) !== true) return false
  return mode === undefined || mode === found.mode || process.platform === 'win32'
}

async function readFormer(file: string): Promise<FileOnDisk | null> {
  try {
    const found = await statFile(file)
    return found && { bytes: await readFile(file), mode: found.mode & 0o777 }
  } catch (thrown) {
    throw readFailure(file, thrown)
  }
}

/**
 * Restores the previous files. This also runs after a crash, when it is unknown whether the service accepted the new
 * ones. Files that cannot be restored are remembered for the next attempt.
 */
export async function putBack(memory: AgentMemory): Promise<void> {
  const { former } = memory
  if (former.length === 0) return
  const left: FormerFile[] = []
  let failure: CountersignError | undefined
  for (const file of former) {
    const { to, bytes, mode } = file
    try {
      const target = await followLinks(to)
      await removeDrafts(target)
      if (bytes === null) await rm(target, { force: true })
      else if (!isUnchanged(await readFormer(to), bytes, mode)) await placeInFolder(to, bytes, mode)
    } catch (thrown) {
      left.push(file)
      failure ??= writeFailure(to, thrown, 'cannot be restored')
    }
  }
  if (left.length < former.length) await memory.keepFormer(left)
  if (failure !== undefined) throw failure
}

/** Restores the files of an interrupted update. If that fails, it is retried before the next write. */
export async function recover(
  memory: AgentMemory,
  warn: (problem: string | CountersignError) => void,
): Promise<void> {
  if (memory.former.length === 0) return
  const why = 'The last run stopped in the middle of an update'
  try {
    await putBack(memory)
    warn(`${why}. Restored the previous files.`)
  } catch (thrown) {
    const { code, message, details } = CountersignError.from(thrown)
    warn(new CountersignError(code, `${why}. ${message}`, { details }))
  }
}

function restoredText({ service }: AgentPlan, second: string | null): string {
  return second === null
    ? `Restored the previous files and reloaded ${service}.`
    : `Restored the previous files, but the second reload also ${second}. Check ${service}.`
}

function reloadFailed(
  { reload }: AgentPlan,
  first: string,
  now: string,
  next?: string,
): CountersignError {
  const command = [reload?.program, ...(reload?.parameters ?? [])].join(' ')
  // A report has only `why`, because the command's arguments may be secret.
  const details = { why: `the reload command ${first}`, ...(next !== undefined && { next }) }
  return new CountersignError('RELOAD_FAILED', `\`${command}\` ${first}. ${now}`, { details })
}
