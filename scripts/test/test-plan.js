/** Decides which test files run, which of them share a process, and in which order the processes start. */
import { readFileSync } from 'node:fs'
import path from 'node:path'

const root = path.resolve(import.meta.dirname, '../..')

/** These folders need more than Node. Each has its own npm script, which names the folder in full. */
const needTools = [
  'web',
  'system/install',
  'system/python',
  'system/go',
  'system/kubernetes',
  'system/gitea',
]

/** `npm run check` runs this folder. */
const checkFolder = 'repo'

/**
 * A file whose first line is this marker is left out of `npm test`. Most files above 2 s of processor time have it.
 * `npm run test:all -- --times` shows what each file costs.
 */
const slowMarker = '// @slow\n'

export const isSlow = (file) => readFileSync(path.join(root, file), 'utf8').startsWith(slowMarker)

const isIn = (folder, file) => file.startsWith(`test/${folder}/`)

/** Returns the files to run. A word selects every file with that word in its path, slow files included. */
export function selectFiles(files, { words, all }) {
  const runnable = files.filter((file) =>
    needTools.every(
      (folder) => !isIn(folder, file) || words.some((word) => word.startsWith(`test/${folder}`)),
    ),
  )
  if (words.length > 0) return runnable.filter((file) => words.some((word) => file.includes(word)))
  return runnable.filter((file) => !isIn(checkFolder, file) && (all || !isSlow(file)))
}

// Loading tap and the product costs more than most files do, so many files share a process. A row's files are
// dealt out to `parts` processes. The longest rows come first, so that no core is idle at the end.

/** These tests mostly wait for timers and for other processes. */
const waiting = [
  { folders: ['cli'], parts: 2 },
  { folders: ['node'], parts: 2 },
  { folders: ['system/process'], parts: 6 },
  { folders: ['client', 'daemons', 'provisioning', 'formats'] },
  { folders: ['server', 'wire', 'base'] },
  { folders: ['storage'] },
  { folders: ['system/cluster'] },
  { folders: ['faults/formal'] },
  { folders: ['system/install'], parts: Infinity },
  { folders: ['web'], parts: 4 },
]

/** These files change the time zone, which the browser tests must share with their browser. */
const ownProcess = ['test/web/parse-search.test.ts', 'test/web/sentences.test.ts']

/** These tests use virtual time or none, so they may run at a low priority. */
const computing = [
  { folders: ['faults/simulation', 'faults/scenarios'] },
  { folders: ['state-machine'] },
  { folders: ['audit', 'signing', 'faults/fuzz', 'system/clients'] },
  { folders: ['raft', 'approval', 'incidents', 'risk', 'bench', 'faults/mutants'] },
]

const folderOf = (file) => /^test\/((?:system\/|faults\/)?[^/]+)/.exec(file)[1]

function groupsOf(files, { folders, parts = 1 }) {
  const own = files.filter((file) => folders.includes(folderOf(file)) && !ownProcess.includes(file))
  const count = Math.min(parts, own.length)
  return Array.from({ length: count }, (_, part) => ({
    name: `${folders[0]}-${part + 1}`,
    files: own.filter((_, at) => at % count === part),
  }))
}

/** Returns the processes to start. A folder that no row names gets a process of its own. */
export function planOf(files) {
  const named = new Set([...waiting, ...computing].flatMap(({ folders }) => folders))
  const others = [...new Set(files.map(folderOf))]
    .filter((folder) => !named.has(folder))
    .map((folder) => ({ folders: [folder] }))
  return {
    waiting: [
      ...[...waiting, ...others].flatMap((row) => groupsOf(files, row)),
      ...files
        .filter((file) => ownProcess.includes(file))
        .map((file) => ({ name: file, files: [file] })),
    ],
    computing: computing.flatMap((row) => groupsOf(files, row)),
  }
}
