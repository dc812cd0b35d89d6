/**
 * How V8 collects garbage in a node. Set while it runs, so that it holds however the node was started. Only options
 * belong here that V8 reads anew between collections: `--no-flush-bytecode` must not change during one, and the size
 * of the young generation is fixed before any of our code runs.
 */
import { setFlagsFromString } from 'node:v8'

const settings = [
  // On a machine with much memory V8 lets the heap grow to four times what is in use.
  { ours: '--heap-growing-percent=50', usual: '--heap-growing-percent=0' },
  // Little survives: waking other threads for it costs more than copying it.
  { ours: '--no-parallel-scavenge', usual: '--parallel-scavenge' },
]

/** That of Node 24. V8 complains on stderr of an option that it does not know, so a later one is left as it is. */
const newestV8 = 13

/**
 * Leaves alone what was given to `node` itself. Returns the way back. Compiled code is taken, and kept, only under
 * the options that it was made with: so they are set after the start, and taken back before the end.
 */
export function applyV8Settings(): () => void {
  const given = new Set(process.execArgv.map(nameOf))
  const isKnown = Number.parseInt(process.versions.v8) <= newestV8
  const applied = settings.filter(({ ours }) => isKnown && !given.has(nameOf(ours)))
  for (const { ours } of applied) setFlagsFromString(ours)
  return () => {
    for (const { usual } of applied) setFlagsFromString(usual)
  }
}

function nameOf(option: string): string {
  return option.replaceAll('_', '-').replace(/^--(no-)?|=.*/g, '')
}
