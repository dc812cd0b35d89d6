/**
 * Which test files share a process, and in which order the processes begin. To load tap and the program, and to have
 * it optimised, costs more than most files do: so the processes are few. The longest begin first, so that no core is
 * idle at the end.
 */

/** Their tests wait much, for timers and for other processes. Of `parts` processes, each takes every nth file. */
const waiting = [
  { folders: ['cli'], parts: 2 },
  { folders: ['node'], parts: 2 },
  { folders: ['process'], parts: 6 },
  { folders: ['client', 'formats', 'provisioning', 'daemons'] },
  { folders: ['server', 'wire', 'base'] },
  { folders: ['storage'] },
  { folders: ['cluster'] },
  { folders: ['formal'] },
  { folders: ['install'], parts: Infinity },
  // Its files share a browser, which the first of them would close.
  { folders: ['web'], parts: Infinity },
]

/** Their tests run in virtual time, or in none: it does not matter to them how slowly. */
const computing = [
  { folders: ['simulation', 'scenarios'] },
  { folders: ['state-machine'] },
  { folders: ['audit', 'signing', 'fuzz', 'clients'] },
  { folders: ['raft', 'approval', 'incidents', 'risk', 'bench'] },
]

const folderOf = (file) => file.replace(/^(system|faults)\//, '').split('/', 1)[0]

function groupsOf(files, { folders, parts = 1 }) {
  const its = files.filter((file) => folders.includes(folderOf(file)))
  const count = Math.min(parts, its.length)
  return Array.from({ length: count }, (_, part) => {
    const share = its.filter((_, at) => at % count === part)
    const name = [...new Set(share.map(folderOf))].join(', ')
    if (share.length === 1) return { name: share[0], files: share }
    return { name: count === 1 ? name : `${name} ${part + 1}/${count}`, files: share }
  })
}

/** `files`: paths below test/, sorted. A folder that is not named above has a process of its own. */
export function planOf(files) {
  const named = new Set([...waiting, ...computing].flatMap(({ folders }) => folders))
  const others = [...new Set(files.map(folderOf))]
    .filter((folder) => !named.has(folder))
    .map((folder) => ({ folders: [folder] }))
  return {
    waiting: [...waiting, ...others].flatMap((row) => groupsOf(files, row)),
    computing: computing.flatMap((row) => groupsOf(files, row)),
  }
}
