/** A process under a supervisor that acts like systemd with `Restart=always`. It needs Linux. */
import { spawn, type ChildProcess } from 'node:child_process'
import { closeSync, openSync, readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { withoutOwnClusters } from '../../harness/program.js'

const restartAfterMs = 1000

/** Debian puts nginx and haproxy where only root looks by default. */
export const environment = {
  ...process.env,
  ...withoutOwnClusters,
  PATH: `${process.env['PATH'] ?? ''}:/usr/sbin`,
  PYTHONDONTWRITEBYTECODE: '1',
}

const running = new Set<Supervised>()
process.once('exit', () => {
  for (const one of running) one.stop()
})

export class Supervised {
  readonly #command: readonly string[]
  readonly #folder: string
  #child: ChildProcess | undefined
  #restart: NodeJS.Timeout | undefined
  /** How often it has ended with an error. */
  crashes = 0

  /** Its output goes to the file `log` in the folder. */
  constructor(command: readonly string[], folder: string) {
    this.#command = command
    this.#folder = folder
    running.add(this)
    this.#start()
  }

  /** Signals the process and all that it has started, also in other process groups. */
  signal(signal: NodeJS.Signals): void {
    if (this.#child?.pid === undefined) return
    for (const pid of familyOf(this.#child.pid)) {
      try {
        process.kill(pid, signal)
      } catch {
        // It has ended meanwhile.
      }
    }
  }

  stop(): void {
    running.delete(this)
    clearTimeout(this.#restart)
    // A suspended process cannot start another one that would be missed.
    this.signal('SIGSTOP')
    this.signal('SIGKILL')
  }

  #start(): void {
    const [program = '', ...words] = this.#command
    const log = openSync(path.join(this.#folder, 'log'), 'a')
    this.#child = spawn(program, words, {
      cwd: this.#folder,
      env: environment,
      detached: true,
      stdio: ['ignore', log, log],
    })
    closeSync(log)
    this.#child.once('exit', (code) => {
      this.#child = undefined
      if (!running.has(this)) return
      if (code !== 0) this.crashes += 1
      this.#restart = setTimeout(() => {
        this.#start()
      }, restartAfterMs)
    })
  }
}

function familyOf(first: number): readonly number[] {
  const all = readdirSync('/proc')
    .map(Number)
    .filter(Number.isInteger)
    .map((pid) => ({ pid, parent: parentOf(pid) }))
  const from = (pid: number): number[] => [
    pid,
    ...all.filter(({ parent }) => parent === pid).flatMap((child) => from(child.pid)),
  ]
  return from(first)
}

function parentOf(pid: number): number | undefined {
  try {
    return Number(/^PPid:\s*(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1])
  } catch {
    return undefined
  }
}
