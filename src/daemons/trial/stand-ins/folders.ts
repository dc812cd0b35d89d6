/** Chooses the empty folders in which a trial writes its logs, sockets and data. */
import path from 'node:path'
import { isWithin, namesIn, presenceOf, type HostFiles } from './host-files.js'
import type { FoundPath, HostSurvey } from './survey.js'
import { isMistyped } from './typos.js'

export interface FolderStandIns {
  readonly scratch: readonly string[]
  readonly assumed: readonly string[]
}

export async function folderStandIns(
  tried: HostSurvey,
  active: HostSurvey,
  host: HostFiles,
): Promise<FolderStandIns> {
  const approved = new Set(active.paths.flatMap(folderOf))
  const scratch: string[] = []
  const assumed: string[] = []
  // A machine that only tries lacks the service's volumes, and cannot tell what is in them.
  const lacking: string[] = []
  for (const folder of new Set([...approved, ...tried.paths.flatMap(folderOf)])) {
    if (folder === '/' || /[$%]/.test(folder) || (await host.isGiven(folder))) continue
    const isApproved = approved.has(folder)
    const found = await (isApproved ? presenceOf(folder) : host.publicPresenceOf(folder))
    if (isApproved && found === 'missing') lacking.push(folder)
    const presence = lacking.some((one) => isWithin(folder, one)) ? 'unknown' : found
    if (presence === 'file') continue
    // Some programs make their folder, but not the one above it.
    const above = path.dirname(folder)
    if (presence === 'missing' && above !== '/' && !(await host.isVisible(above))) {
      if ((await host.publicPresenceOf(above)) === 'folder') scratch.push(above)
    }
    if (!isApproved && (presence === 'missing' || (await isMistyped(folder, approved)))) continue
    if (!isApproved && presence === 'unknown') assumed.push(folder)
    scratch.push(folder)
  }
  return { scratch, assumed }
}

function folderOf({ role, path: file }: FoundPath): string[] {
  if (role === 'folder') return [file]
  const isWritten =
    role === 'log' || role === 'written' || (role === 'input' && /^\/(var|run)\//.test(file))
  return isWritten ? [path.dirname(file)] : []
}

const stateFolders = ['/var/log', '/var/lib', '/var/cache', '/var/spool', '/var/tmp', '/run']

/**
 * Returns the folders that may be compiled into a program, such as /var/lib/nginx. They are named after the program or
 * its configuration. `names` must be approved, because the result shows what this machine has.
 */
export async function defaultFolders(
  programs: readonly string[],
  names: readonly string[],
): Promise<string[]> {
  // Five letters find /run/postgresql for `postgres`, and /var/lib/redis for `redis-server`.
  const stems = new Set(
    [...programs, ...names].flatMap((name) => name.split(/[/._-]/).map((part) => part.slice(0, 5))),
  )
  // A service manager creates this folder at the start, so a machine that only tries does not have it.
  const folders = programs
    .map((program) => path.join('/run', path.basename(program)))
    .filter((folder) => /^\/run\/[\w-]+$/.test(folder))
  for (const parent of stateFolders) {
    for (const name of await namesIn(parent)) {
      const folder = path.join(parent, name)
      if (stems.has(name.slice(0, 5)) && (await presenceOf(folder)) === 'folder')
        folders.push(folder)
    }
  }
  return folders
}
