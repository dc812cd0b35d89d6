/**
 * V8's options for long-running programs. They are set at run time, to apply however those were started.
 * Only options that V8 rereads between collections belong here: `--no-flush-bytecode` must not change during a
 * collection, and the largest size of the young generation is fixed before any of our code runs.
 */
import { setFlagsFromString } from 'node:v8'

const ofNode = [
  // By default, on a machine with much memory, V8 lets the heap grow to four times what is in use.
  { ours: '--heap-growing-percent=50', usual: '--heap-growing-percent=0' },
  // Few objects survive a scavenge, so waking other threads costs more than copying them.
  { ours: '--no-parallel-scavenge', usual: '--parallel-scavenge' },
]

const ofServingReader = [
  ...ofNode,
  // Verifying many values would grow the young generation to 32 MiB, and an idle process keeps that.
  { ours: '--semi-space-growth-factor=1', usual: '--semi-space-growth-factor=2' },
]

const settings = {
  node: ofNode,
  'serving reader': ofServingReader,
  // The optimising compiler takes 5 to 10 MiB for good, and a start is over before it pays.
  reader: [...ofServingReader, { ours: '--no-turbofan', usual: '--turbofan' }],
  // V8 then begins the collections that shrink its heap within 8 seconds, which otherwise takes 100 or more.
  // The option also sets the size of the young generation for threads that start later.
  'at rest': [
    { ours: '--optimize-for-size', usual: '--no-optimize-for-size --max-semi-space-size=0' },
  ],
}

/** The V8 version of Node 26. Later versions keep their defaults, because V8 warns on stderr about unknown options. */
const newestV8 = 14

/**
 * Applies the options, except those given on the `node` command line, and returns a function that restores the
 * defaults. V8 reads and writes its code cache only under matching options, so they are set after startup and restored
 * before exit.
 */
export function applyV8Settings(program: keyof typeof settings): () => void {
  const given = new Set(process.execArgv.map(nameOf))
  const isKnown = Number.parseInt(process.versions.v8) <= newestV8
  const applied = settings[program].filter(({ ours }) => isKnown && !given.has(nameOf(ours)))
  for (const { ours } of applied) setFlagsFromString(ours)
  return () => {
    for (const { usual } of applied) setFlagsFromString(usual)
  }
}

function nameOf(option: string): string {
  return option.replaceAll('_', '-').replace(/^--(no-)?|=.*/g, '')
}
