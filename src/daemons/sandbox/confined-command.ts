/**
 * Runs a check's command under bubblewrap, with the machine read-only and the runner's keys hidden. Unlike a trial it
 * keeps the network and can read the machine's files, because linters and scripts for staging rely on both.
 */
import { readdir, realpath, stat } from 'node:fs/promises'
import { constants } from 'node:os'
import path from 'node:path'
import { findIsolation } from './index.js'
import { variablesFor } from './folder.js'
import {
  endingOf,
  runCommand,
  type CheckCommand,
  type CommandPlace,
  type CommandRun,
} from './run-command.js'

export interface Confinement {
  /** Files, folders and sockets that hold or unlock the runner's keys. They need not exist. */
  readonly hidden: readonly string[]
}

/** Validators open their pid and log files here. /run also has the sockets of Docker and systemd, which lead out. */
const emptiedFolders = ['/run', '/var/log']

/** Starts a harmless command, because a container or the kernel may forbid what bubblewrap does. */
export async function whyNotConfined(
  confinement: Confinement,
  own: Readonly<NodeJS.ProcessEnv>,
): Promise<string | undefined> {
  if (process.platform !== 'linux') return 'bubblewrap needs Linux.'
  const folder = path.dirname(process.execPath)
  const command = { program: process.execPath, parameters: ['--version'], timeoutMs: 60_000 }
  const place = {
    folder,
    variables: variablesFor(own, folder),
    signal: new AbortController().signal,
  }
  const { ending, how, output } = await runConfined(confinement, command, place)
  if (ending === 'passed') return undefined
  // A trial needs more than a check does, so its test serves only to explain the failure.
  const isolation = await findIsolation(own)
  return isolation.kind === 'missing' ? isolation.why : `bubblewrap ${how}: ${output.trim()}.`
}

/** The command may write to the `overlaid` folders, and those writes are thrown away. That needs bubblewrap 0.11. */
export async function runConfined(
  { hidden }: Confinement,
  command: CheckCommand,
  place: CommandPlace,
  overlaid: readonly string[] = [],
): Promise<CommandRun> {
  const resolver = await realpath('/etc/resolv.conf').catch(() => '/etc/resolv.conf')
  const parameters = [
    ['--die-with-parent', '--unshare-pid', '--unshare-ipc', '--cap-drop', 'ALL'],
    // `nginx -t` binds its ports.
    process.getuid?.() === 0 ? ['--cap-add', 'CAP_NET_BIND_SERVICE'] : [],
    ['--ro-bind', '/', '/'],
    // A proposal can choose these folders, so all that hides something is mounted after them.
    ...overlaid.map((folder) => ['--overlay-src', folder, '--tmp-overlay', folder]),
    ...(place.withheld ?? []).map((file) => ['--dev-bind', '/dev/null', file]),
    ['--dev', '/dev', '--proc', '/proc'],
    ...(await Promise.all(emptiedFolders.map(optionsToEmpty))),
    ['--ro-bind-try', resolver, resolver],
    ...(await Promise.all(hidden.map(optionsToHide))),
    ['--bind', place.folder, place.folder, '--chdir', place.folder],
    ['--', command.program, ...command.parameters],
  ].flat()
  const run = await runCommand({ ...command, program: 'bwrap', parameters }, place)
  if (run.code === 1 && run.output.startsWith('bwrap: ')) {
    const cause = /^bwrap: execvp .*No such file/.test(run.output) ? ': ENOENT' : ''
    return { ...run, ending: 'trouble', how: `could not be started${cause}` }
  }
  // bubblewrap reports a signal as a shell does.
  const killer = Object.entries(constants.signals).find(([, number]) => run.code === 128 + number)
  return killer === undefined ? run : { ...run, ...endingOf(null, killer[0]) }
}

/** Its subfolders remain, such as /var/log/nginx. */
async function optionsToEmpty(name: string): Promise<readonly string[]> {
  try {
    const folder = await realpath(name)
    const entries = await readdir(folder, { withFileTypes: true })
    const inner = entries.filter((entry) => entry.isDirectory())
    return [
      '--tmpfs',
      folder,
      ...inner.flatMap((entry) => ['--dir', path.join(folder, entry.name)]),
    ]
  } catch {
    return []
  }
}

async function optionsToHide(name: string): Promise<readonly string[]> {
  try {
    const real = await realpath(name)
    return (await stat(real)).isDirectory() ? ['--tmpfs', real] : ['--ro-bind', '/dev/null', real]
  } catch {
    return []
  }
}
