/** Decides which test files run, which of them share a process, and what each process costs. */
import { readFileSync } from 'node:fs'
import path from 'node:path'

const root = path.resolve(import.meta.dirname, '../..')

/** These folders need more than Node. They run only if a word names the folder in full. */
const needTools = [
  'web',
  'system/install',
  'system/python',
  'system/go',
  'system/kubernetes',
  'system/chart',
  'system/gitea',
  'system/compatibility',
]

/** `npm run check` runs this folder. */
const checkFolder = 'repo'

const textOf = (file) => readFileSync(path.join(root, file), 'utf8')

const isIn = (folder, file) => file.startsWith(`test/${folder}/`)

/** The first line of a file can take it out of the quick set (docs/internals/testing.md#what-runs-when). */
const setOf = (file) =>
  /^\/\/ @(integration|slow)\n/.exec(textOf(file))?.[1] ??
  (isIn('web', file) ? 'integration' : 'quick')

/** Such a file runs only a sample of its cases in its own set, and all of them in the slow one. */
const takesSample = (file) => /\/thorough\.js'|\bcasesOf\b.*property-seed/.test(textOf(file))

/** Returns the files of a set that have one of the words in their path. Words without a set select from all sets. */
export function selectFiles(files, { words, set = words.length > 0 ? 'all' : 'quick' }) {
  const runnable = files.filter((file) =>
    needTools.every(
      (folder) => !isIn(folder, file) || words.some((word) => word.startsWith(`test/${folder}`)),
    ),
  )
  const isNamed = (file) =>
    words.length > 0 ? words.some((word) => file.includes(word)) : !isIn(checkFolder, file)
  const isInSet = (file) =>
    set === 'all' || set === setOf(file) || (set === 'slow' && takesSample(file))
  return runnable.filter(isNamed).filter(isInSet)
}

/** These tests use virtual time or none, so they may run at a low priority. */
const computing = { cores: 1, isBackground: true }

const clientFolders = [
  'client',
  'tasks',
  'daemons',
  'domain/changes',
  'domain/differences',
  'domain/logins',
  'domain/review',
  'domain/wording',
  'domain/deployments',
  'domain/formats',
]

/**
 * Loading tap and the product costs more than most files do, so many files share a process. A row's files are dealt out
 * to `parts` processes. Each keeps `cores` busy: less than one if its tests wait for timers and for other processes.
 * `fileSeconds` is the processor time of a usual file, if that is far from the default.
 */
const rows = [
  { folders: ['cli'], parts: 2, cores: 0.7 },
  { folders: ['server/node'], parts: 2, cores: 0.5 },
  { folders: ['system/process'], parts: 6, cores: 0.6, fileSeconds: 14 },
  { folders: clientFolders, cores: 0.5 },
  { folders: ['server/api', 'server/start', 'wire', 'base'], cores: 0.6 },
  { folders: ['server/storage'], cores: 0.6 },
  { folders: ['system/cluster'], cores: 0.6 },
  { folders: ['faults/formal'], cores: 1 },
  { folders: ['system/install'], parts: Infinity, cores: 1 },
  { folders: ['web'], parts: 4, cores: 0.5, fileSeconds: 6 },
  {
    folders: ['faults/simulation', 'faults/scenarios', 'faults/approval-model'],
    ...computing,
    fileSeconds: 10,
  },
  { folders: ['core/state-machine', 'domain/queries'], ...computing },
  { folders: ['core/audit', 'core/signing', 'faults/fuzz', 'system/clients'], ...computing },
  {
    folders: [
      'core/raft',
      'core/approval',
      'domain/governance',
      'domain/layouts',
      'domain/rollouts',
      'domain/incidents',
      'domain/risk',
      'bench',
      'faults/mutants',
    ],
    ...computing,
  },
]

/** These files change the time zone, which the browser tests must share with their browser. */
const ownProcess = ['test/web/parse-search.test.ts', 'test/web/sentences.test.ts']

/** Every path under test/ that this file names. A test checks that they exist. */
export const namedPaths = [
  ...[...needTools, checkFolder, ...rows.flatMap(({ folders }) => folders)].map(
    (folder) => `test/${folder}/`,
  ),
  ...ownProcess,
]

function toGroup(name, files, { cores = 0.6, isBackground = false, fileSeconds } = {}) {
  const seconds = files.reduce(
    (sum, file) => sum + (fileSeconds ?? (setOf(file) === 'slow' ? 5 : 0.5)),
    0,
  )
  return { name, files, cores, isBackground, seconds }
}

const folderOf = (file) => /^test\/([^/]+(?:\/[^/]+(?=\/))?)/.exec(file)[1]

const isInRow = ({ folders }, file) => folders.some((folder) => isIn(folder, file))

function dealOut(files, row) {
  const { folders, parts = 1 } = row
  const own = files.filter((file) => isInRow(row, file) && !ownProcess.includes(file))
  const count = Math.min(parts, own.length)
  return Array.from({ length: count }, (_, part) => {
    const share = own.filter((_, at) => at % count === part)
    return toGroup(`${folders[0]}-${part + 1}`, share, row)
  })
}

/** Returns the processes to start, as jobs of scheduler.js. A folder that no row names gets a process of its own. */
export function groupFiles(files) {
  const unnamed = files.filter((file) => !rows.some((row) => isInRow(row, file)))
  const others = [...new Set(unnamed.map(folderOf))].map((folder) => ({ folders: [folder] }))
  return [
    ...[...rows, ...others].flatMap((row) => dealOut(files, row)),
    ...files.filter((file) => ownProcess.includes(file)).map((file) => toGroup(file, [file])),
  ]
}
