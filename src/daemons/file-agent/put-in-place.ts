/** Replaces all files of a service together. If the reload fails, the previous files are restored. */
import { mkdir, readFile, rm } from 'node:fs/promises'
import path from 'node:path'
import { CountersignError } from '../../base/errors.js'
import { readFailure } from '../../base/failures.js'
import { followLinks, removeDrafts } from '../../base/replace-file.js'
import { sha256Hex, sha256OfText } from '../../signing/index.js'
import type { FormerFile, Memory } from './memory.js'
import { placeFile, statFile, writeFailure } from './place-file.js'
import type { Plan, Reload } from './read-plan.js'
import {
  contentOf,
  emptyRefusal,
  isEmptyByMistake,
  renderFiles,
  type OpenedValues,
  type RenderedFile,
} from './render-files.js'

export interface InstallOptions {
  readonly plan: Plan
  readonly memory: Memory
  /** Runs the reload command. Returns null on success, and otherwise a description of the failure. */
  readonly run: (reload: Reload) => Promise<string | null>
  /** Called before the first file is replaced. */
  readonly beforeWrite?: () => void
}

/** Renders and installs the files, and returns those that changed. The caller must then call `memory.keep()`. */
export async function putInPlace(
  { plan, memory, run, beforeWrite }: InstallOptions,
  values: OpenedValues,
  warn: (text: string) => void = () => undefined,
): Promise<readonly string[]> {
  const rendered = renderFiles(plan, values, warn)
  // Restore first, or the leftovers of a failed attempt would count as the previous files.
  await putBack(memory)
  if (plan.reload === undefined && memory.refused !== undefined) await refuseAgain(memory, rendered)
  const changed: (RenderedFile & { readonly former: FormerFile })[] = []
  for (const file of rendered) {
    const { to, hasSecret } = file
    const found = await readFormer(to)
    if (found !== null && isExposed(file, found)) {
      warn(
        `${to} holds an opened secret, and every user can read it. Add mode: "0600" to its entry in the plan, or the mode that you want.`,
      )
    }
    if (isUnchanged(found, contentOf(file), file.mode)) continue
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
    const mode = found === null ? newMode(file, hasSecret) : undefined
    changed.push({ ...file, ...(mode !== undefined && { mode }), former: { to, ...former } })
  }
  if (changed.length === 0) return []

  await memory.keepFormer(changed.map(({ former }) => former))
  beforeWrite?.()
  for (const file of changed) {
    try {
      await placeInFolder(file.to, contentOf(file), file.mode)
    } catch (thrown) {
      await putBack(memory)
      throw writeFailure(file.to, thrown)
    }
  }
  const failure = plan.reload === undefined ? null : await run(plan.reload)
  if (plan.reload !== undefined && failure !== null) {
    await putBack(memory)
    const second = await run(plan.reload)
    if (second === null) memory.learnRefused(digestOf(rendered))
    throw reloadFailed(plan, failure, second)
  }
  memory.learnTaken(rendered)
  return changed.map(({ to }) => to)
}

/** The service has its last good files, so this failure must not keep it from starting. */
export class RefusedBefore extends CountersignError {}

const digestOf = (files: readonly RenderedFile[]): string =>
  sha256OfText(files.map((file) => `${file.to} ${sha256Hex(contentOf(file))}`).join('\n'))

/** Before the service starts, no reload can tell that it refuses these files. So it gets those that it last accepted. */
async function refuseAgain(memory: Memory, files: readonly RenderedFile[]): Promise<void> {
  if (memory.refused !== digestOf(files)) return
  const missing: FormerFile[] = []
  for (const file of files) {
    const { to, hasSecret } = file
    if ((await readFormer(to)) !== null) continue
    const bytes = memory.taken(to)
    if (bytes === null) return
    missing.push({ to, bytes, mode: newMode(file, memory.hasTakenSecret(to) ?? hasSecret) })
  }
  await memory.keepFormer(missing)
  await putBack(memory)
  const message = 'The last reload failed with these values, so the previous files stay.'
  const next = 'Correct the values. An agent that reloads the service tries them again.'
  throw new RefusedBefore('RELOAD_FAILED', message, { details: { next } })
}

/** The mode of a file that does not exist. Undefined is the default. */
function newMode({ mode }: RenderedFile, hasSecret: boolean): number | undefined {
  return mode ?? (hasSecret ? 0o600 : undefined)
}

/** A mode in the plan is a decision, and so is a group that may read. */
function isExposed({ hasSecret, mode }: RenderedFile, found: FileOnDisk): boolean {
  return (
    hasSecret && mode === undefined && (found.mode & 0o004) !== 0 && process.platform !== 'win32'
  )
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
export async function putBack(memory: Memory): Promise<void> {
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

function reloadFailed({ service, reload }: Plan, first: string, second: string | null): Error {
  const command = [reload?.program, ...(reload?.parameters ?? [])].join(' ')
  const now =
    second === null
      ? `Restored the previous files and reloaded ${service}.`
      : `Restored the previous files, but the second reload also ${second}. Check ${service}.`
  // A report has only `why`, because the command's arguments may be secret.
  const details = { why: `the reload command ${first}` }
  return new CountersignError('RELOAD_FAILED', `\`${command}\` ${first}. ${now}`, { details })
}
