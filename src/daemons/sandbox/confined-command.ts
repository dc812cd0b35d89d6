/** Runs a check's command under bubblewrap, and tells the failures of bubblewrap from those of the command. */
import { constants } from 'node:os'
import { checkProfile, optionsOf } from './profiles.js'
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

/** The command may write to the `overlaid` folders, and those writes are thrown away. That needs bubblewrap 0.11. */
export async function runConfined(
  { hidden }: Confinement,
  command: CheckCommand,
  place: CommandPlace,
  overlaid: readonly string[] = [],
): Promise<CommandRun> {
  const profile = checkProfile({ ...place, hidden, overlaid })
  const parameters = [...optionsOf(profile), '--', command.program, ...command.parameters]
  const run = await runCommand({ ...command, program: 'bwrap', parameters }, place)
  if (run.code === 1 && run.output.startsWith('bwrap: ')) {
    const cause = /^bwrap: execvp .*No such file/.test(run.output) ? ': ENOENT' : ''
    return { ...run, ending: 'trouble', how: `could not be started${cause}` }
  }
  // bubblewrap reports a signal as a shell does.
  const killer = Object.entries(constants.signals).find(([, number]) => run.code === 128 + number)
  return killer === undefined ? run : { ...run, ...endingOf(null, killer[0]) }
}
