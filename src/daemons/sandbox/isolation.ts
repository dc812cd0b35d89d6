/** Finds out whether this machine can isolate a trial or a check, by starting a sandbox with that profile. */
import path from 'node:path'
import { messageOf } from '../../base/errors.js'
import { ownFolders, toolPath } from '../own-tools.js'
import { planBareFiles } from './files/file-plan.js'
import { isWithin, readText, realPathOf } from '../host-files.js'
import { findProgram, searchFoldersOf, systemFolders } from './files/installations.js'
import { openWithFiles, type ReadyIsolation } from './sandbox.js'
import type { Variables } from './types.js'
import { runConfined, type Confinement } from './confined-command.js'
import { variablesFor } from './folder.js'

export type Isolation = ReadyIsolation | { readonly kind: 'missing'; readonly why: string }

const helpers = ['mount', 'prlimit', 'setpriv', 'taskset', 'ionice', 'chrt', 'nice', 'mkfifo']
const probeBytes = 128 * 2 ** 20

const missing = (why: string): Isolation => ({
  kind: 'missing',
  why: `${why} See docs/reference/trials.md#isolation.`,
})

export async function findIsolation(variables: Variables): Promise<Isolation> {
  if (process.platform !== 'linux' || !['x64', 'arm64'].includes(process.arch))
    return missing('Trials need Linux on x64 or arm64.')
  const searchPath = variables['PATH']
  const folders = searchFoldersOf(ownFolders?.tools)
  const found = findProgram(
    toolPath('bwrap'),
    searchPath?.split(':').filter((folder) => path.isAbsolute(folder)) ?? folders,
  )
  if (found === undefined)
    return missing(
      'bubblewrap (bwrap) is not on the PATH. Install it, such as with `apt-get install bubblewrap`.',
    )
  const lacking = helpers.filter((name) => findProgram(name, folders) === undefined)
  if (lacking.length > 0)
    return missing(`Trials need ${lacking.join(', ')}. Install util-linux and coreutils.`)

  const bwrap = realPathOf(found)
  const installed = (
    ownFolders ? [ownFolders.tools, ownFolders.libraries] : [bwrap, path.join(bwrap, '../../lib')]
  ).filter((file) => !systemFolders.some((system) => isWithin(file, system)))
  const tools = { bwrap, folders, installed }
  try {
    const sandbox = await openWithFiles(tools, planBareFiles(), {
      addresses: [],
      memoryBytes: probeBytes,
      signal: new AbortController().signal,
    })
    await sandbox.close()
    return { kind: 'ready', tools, searchPath }
  } catch (thrown) {
    const complaint = messageOf(thrown).replace(/\s+/g, ' ').replace(/\.$/, '')
    return missing(`bubblewrap cannot isolate here: ${complaint}.${adviceOn(complaint)}`)
  }
}

/** Returns undefined if a harmless command works with the profile of checks. */
export async function whyNotConfined(
  confinement: Confinement,
  own: Variables,
): Promise<string | undefined> {
  if (process.platform !== 'linux') return 'bubblewrap needs Linux.'
  const folder = path.dirname(process.execPath)
  const { ending, how, output } = await runConfined(
    confinement,
    { program: process.execPath, parameters: ['--version'], timeoutMs: 60_000 },
    { folder, variables: variablesFor(own, folder), signal: new AbortController().signal },
  )
  if (ending === 'passed') return undefined
  // A trial needs more than a check does, so its test serves only to explain the failure.
  const isolation = await findIsolation(own)
  return isolation.kind === 'missing' ? isolation.why : `bubblewrap ${how}: ${output.trim()}.`
}

function adviceOn(complaint: string): string {
  if (!/namespace|permi|read-only/i.test(complaint)) return ''
  return readText('/proc/sys/kernel/apparmor_restrict_unprivileged_userns').trim() === '1'
    ? ' Allow bwrap to use user namespaces in AppArmor.'
    : ' Allow user namespaces for this systemd unit, or run trials in a separate pod.'
}
