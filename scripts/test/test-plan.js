/** Decides which test files run, which of them share a process, and what each process costs. */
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

const isSlow = (file) => readFileSync(path.join(root, file), 'utf8').startsWith(slowMarker)

const isIn = (folder, file) => file.startsWith(`test/${folder}/`)

/**
 * Returns the files to run. A word selects every file with that word in its path, slow files included. `onlySlow` leaves
 * out the quick set.
 */
export function selectFiles(files, { words, all, onlySlow = false }) {
  const runnable = files.filter((file) =>
    needTools.every(
      (folder) => !isIn(folder, file) || words.some((word) => word.startsWith(`test/${folder}`)),
    ),
  )
  const isNamed = (file) =>
    words.length > 0 ? words.some((word) => file.includes(word)) : !isIn(checkFolder, file)
  const named = runnable.filter(isNamed)
  if (onlySlow) return named.filter(isSlow)
  return all || words.length > 0 ? named : named.filter((file) => !isSlow(file))
}

/** These tests use virtual time or none, so they may run at a low priority. */
const computing = { cores: 1, isBackground: true }

/**
 * Loading tap and the product costs more than most files do, so many files share a process. A row's files are dealt out
 * to `parts` processes. Each keeps `cores` busy: less than one if its tests wait for timers and for other processes.
 * `fileSeconds` is the processor time of a usual file, if that is far from the default.
 */
const rows = [
  { folders: ['cli'], parts: 2, cores: 0.7 },
  { folders: ['node'], parts: 2, cores: 0.5 },
  { folders: ['system/process'], parts: 6, cores: 0.6, fileSeconds: 14 },
  { folders: ['client', 'daemons', 'provisioning', 'formats'], cores: 0.5 },
  { folders: ['server', 'wire', 'base'], cores: 0.6 },
  { folders: ['storage'], cores: 0.6 },
  { folders: ['system/cluster'], cores: 0.6 },
  { folders: ['faults/formal'], cores: 1 },
  { folders: ['system/install'], parts: Infinity, cores: 1 },
  { folders: ['web'], parts: 4, cores: 0.5, fileSeconds: 6 },
  {
    folders: ['faults/simulation', 'faults/scenarios', 'faults/approval-model'],
    ...computing,
    fileSeconds: 10,
  },
  { folders: ['state-machine', 'queries'], ...computing },
  { folders: ['audit', 'signing', 'faults/fuzz', 'system/clients'], ...computing },
  {
    folders: ['raft', 'approval', 'describe', 'incidents', 'risk', 'bench', 'faults/mutants'],
    ...computing,
  },
]

/** These files change the time zone, which the browser tests must share with their browser. */
const ownProcess = ['test/web/parse-search.test.ts', 'test/web/sentences.test.ts']

const folderOf = (file) => /^test\/((?:system\/|faults\/)?[^/]+)/.exec(file)[1]

function toGroup(name, files, { cores = 0.6, isBackground = false, fileSeconds } = {}) {
  const seconds = files.reduce((sum, file) => sum + (fileSeconds ?? (isSlow(file) ? 5 : 0.5)), 0)
  return { name, files, cores, isBackground, seconds }
}

function dealOut(files, row) {
  const { folders, parts = 1 } = row
  const own = files.filter((file) => folders.includes(folderOf(file)) && !ownProcess.includes(file))
  const count = Math.min(parts, own.length)
  return Array.from({ length: count }, (_, part) => {
    const share = own.filter((_, at) => at % count === part)
    return toGroup(`${folders[0]}-${part + 1}`, share, row)
  })
}

/** Returns the processes to start, as jobs of scheduler.js. A folder that no row names gets a process of its own. */
export function groupFiles(files) {
  const named = new Set(rows.flatMap(({ folders }) => folders))
  const others = [...new Set(files.map(folderOf))]
    .filter((folder) => !named.has(folder))
    .map((folder) => ({ folders: [folder] }))
  return [
    ...[...rows, ...others].flatMap((row) => dealOut(files, row)),
    ...files.filter((file) => ownProcess.includes(file)).map((file) => toGroup(file, [file])),
  ]
}
