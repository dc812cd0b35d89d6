/** Starts the processes in which test files run, apart from the keys and clusters of the person who runs them. */
import { spawn } from 'node:child_process'
import os from 'node:os'
import path from 'node:path'
import { runFiles } from './run-files.js'
import { backgroundPriority } from './scheduler.js'

/** tap fails a test file that runs longer. At a low priority, a file on a busy machine mostly waits for a processor. */
const fileSecondsMax = (priority) => (priority >= backgroundPriority ? 1800 : 600)
/** tap cannot end a file that blocks the event loop, so its process is killed a little later. */
const killAfterMs = (priority) => (fileSecondsMax(priority) + 60) * 1000

/**
 * Most test code runs only a few times, yet V8 spends a third of the processor time on optimising it and on
 * collecting garbage in parallel. Node 22 does not know the second option.
 */
const nodeOptions = [
  '--single-threaded-gc',
  ...(process.versions.node.startsWith('20.') ? ['--interrupt-budget=600000'] : []),
  `--import=${new URL('no-domains.js', import.meta.url)}`,
  '--enable-source-maps',
]

const running = new Set()

for (const signal of ['SIGINT', 'SIGTERM']) {
  process.once(signal, () => {
    for (const child of running) child.kill(signal)
    process.exit(1)
  })
}

function start(name, files, priority, { root, variables, preload }) {
  const imports = preload === undefined ? [] : [`--import=${preload}`]
  const script = path.join(import.meta.dirname, 'test-group.js')
  const child = spawn(process.execPath, [...nodeOptions, ...imports, script, name], {
    cwd: root,
    env: {
      ...process.env,
      ...variables,
      // With this variable each of hundreds of processes reads all root certificates. Only npm needs it.
      ...(name.startsWith('system/install') ? {} : { NODE_EXTRA_CA_CERTS: undefined }),
      // No test may sign with the keys of the person who runs it.
      SSH_AUTH_SOCK: '',
      // Nor may it find or list that person's clusters: nothing can be written under a file. pip and Go need their settings.
      ...(/^system\/(python|go)/.test(name) ? {} : { XDG_CONFIG_HOME: import.meta.filename }),
      COUNTERSIGN_CLUSTER: undefined,
      COUNTERSIGN_CEILING: root,
      TAP_TIMEOUT: String(fileSecondsMax(priority)),
      TEST_FILES: JSON.stringify(files),
    },
    stdio: ['ignore', 'pipe', 'pipe'],
  })
  if (priority > os.getPriority()) os.setPriority(child.pid, priority)
  running.add(child)
  return child.on('close', () => running.delete(child))
}

/** Runs a group's files in the built checkout `how.root`. run-files.js describes `how.onFile`. */
export function runGroup({ name, files, isBackground }, how) {
  const priority = Math.max(os.getPriority(), isBackground ? backgroundPriority : -Infinity)
  return runFiles(files, {
    start: (left) => start(name, left, priority, how),
    limitMs: killAfterMs(priority),
    onFile: how.onFile,
  })
}
