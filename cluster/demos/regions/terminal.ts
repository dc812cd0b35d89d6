/** Runs the commands of people who have several clusters, in one folder and with one list of clusters. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { setTimeout as delay } from 'node:timers/promises'
import { CountersignError } from '../../../src/base/errors.js'
import { programPath, withoutOwnClusters } from '../../testing/harness/program.js'

const preload = new URL('../../example/end-with-parent.js', import.meta.url).href

/** A generous limit, which only a broken run reaches even on a busy machine. */
const patienceMs = 180_000
const pollMs = 500
const shownWordMax = 60

export interface Running {
  readonly line: string
  /** All that it has printed so far. */
  output(): string
  /** Waits until it prints a match, and returns the first group. */
  printed(pattern: RegExp): Promise<string>
  /** Waits for its end, and returns its output. Throws if it has failed. */
  succeeded(): Promise<string>
  kill(signal: NodeJS.Signals): Promise<void>
}

export class Terminal {
  readonly folder: string
  readonly #typed: (line: string) => void
  /** The commands that have not ended. */
  readonly running = new Set<Running>()
  /** The number of commands so far. */
  count = 0

  constructor(folder: string, typed: (line: string) => void) {
    this.folder = folder
    this.#typed = typed
  }

  run(...words: readonly string[]): Promise<string> {
    return this.start(...words).succeeded()
  }

  start(...words: readonly string[]): Running {
    const line = `countersign ${words.map(shown).join(' ')}`
    this.count += 1
    this.#typed(line)
    // The user's own variables could name another person or identity.
    const variables = Object.entries(process.env).filter(
      ([name]) => !name.startsWith('COUNTERSIGN_'),
    )
    const own = { ...withoutOwnClusters, XDG_CONFIG_HOME: this.folder, NO_COLOR: '1' }
    const child = spawn(process.execPath, ['--import', preload, programPath, ...words], {
      cwd: this.folder,
      env: { ...Object.fromEntries(variables), ...own },
      stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
    })
    let output = ''
    for (const stream of [child.stdout, child.stderr])
      stream?.setEncoding('utf8').on('data', (text: string) => (output += text))
    const ended = once(child, 'close').then(() => this.running.delete(command))
    const failure = (): Error => new Error(`\`${line}\` has ended:\n${output}`)
    const command: Running = {
      line,
      output: () => output,
      printed: (pattern) =>
        waitFor(`\`${line}\` to print ${String(pattern)}`, () => {
          const found = pattern.exec(output)
          if (found === null && !this.running.has(command)) throw failure()
          return found?.[1]
        }),
      succeeded: async () => {
        await waitFor(
          `\`${line}\` to end`,
          () => !this.running.has(command),
          patienceMs,
          pollMs / 10,
        )
        if (child.exitCode !== 0) throw failure()
        return output
      },
      kill: async (signal) => {
        child.kill(signal)
        await ended
      },
    }
    this.running.add(command)
    return command
  }

  async close(): Promise<void> {
    await Promise.all([...this.running].map((command) => command.kill('SIGTERM')))
  }
}

/** An invitation would fill the screen. */
function shown(word: string): string {
  if (word.length > shownWordMax) return `...${word.slice(-12)}`
  return word.includes(' ') ? JSON.stringify(word) : word
}

/** Polls until there is an answer. Errors of a cluster, such as during an election, are retried. */
export async function waitFor<Answer>(
  what: string,
  ask: () => Promise<Answer | false | undefined> | Answer | false | undefined,
  withinMs = patienceMs,
  everyMs = pollMs,
): Promise<Answer> {
  let lastError = ''
  for (const deadline = performance.now() + withinMs; performance.now() < deadline;) {
    try {
      const answer = await ask()
      if (answer !== undefined && answer !== false) return answer
    } catch (thrown) {
      if (!(thrown instanceof CountersignError)) throw thrown
      lastError = ` The last error was: ${thrown.message}`
    }
    await delay(everyMs)
  }
  throw new Error(`Waited too long for ${what}.${lastError}`)
}
