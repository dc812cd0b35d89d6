/**
 * Finds out who else has got a signal, which Node does not say. Two idle shells tell which signals they get. One is in our
 * process group, which a terminal signals. The other is outside it, where only a signal to the whole service arrives.
 */
import { spawn, type ChildProcessByStdio } from 'node:child_process'
import { existsSync } from 'node:fs'
import type { Readable, Writable } from 'node:stream'
import { setTimeout as delay } from 'node:timers/promises'
import { forwardedSignals } from '../../base/process-signals.js'
import { readStat } from './processes.js'

/** systemd signals the main process first, and then the others one by one. */
const spreadMs = 100
/** Somebody may have suspended a bystander. */
const answerMsMax = 2_000

// Both print each signal, answer each line with an empty one, and end with their input. They do not name this program,
// so that a `pkill -f` for it does not look like a signal to all.
const shellScript = [
  ...forwardedSignals.map((name) => `trap 'heard=1; echo ${name}' ${name.slice('SIG'.length)}`),
  'while :; do heard=; if read -r line; then echo; elif [ -z "$heard" ]; then exit; fi; done',
].join('; ')
const nodeScript = `for (const name of ${JSON.stringify(forwardedSignals)}) process.on(name, () => console.log(name))
process.stdin.on('data', (lines) => setImmediate(() => process.stdout.write(lines)))`

export class Bystanders {
  readonly #inGroup: Bystander | undefined
  readonly #outside: Bystander | undefined

  constructor() {
    if (existsSync('/bin/sh')) {
      this.#inGroup = new Bystander('/bin/sh', ['-c', shellScript], false)
      this.#outside = new Bystander('/bin/sh', ['-c', shellScript], true)
    } else if (mayHaveTerminal()) {
      // In a container without a shell, only a terminal is worth the memory of a second Node.
      this.#inGroup = new Bystander(process.execPath, ['-e', nodeScript], false)
    }
  }

  /** Resolves when they listen, and have told all signals that they have got. */
  async catchUp(): Promise<void> {
    await Promise.all([this.#inGroup?.catchUp(), this.#outside?.catchUp()])
  }

  /** Call this when a signal arrives. The result says whether the same signal has reached a process. */
  async reachOf(signal: NodeJS.Signals): Promise<(pid: number) => boolean> {
    const sinceMs = performance.now() - spreadMs
    await delay(spreadMs)
    await this.catchUp()
    const isToAll = this.#outside?.hasHeard(signal, sinceMs) === true
    const isToGroup = this.#inGroup?.hasHeard(signal, sinceMs) === true
    // Without /proc no group is known, and every process counts as one of ours.
    return (pid) => isToAll || (isToGroup && groupOf(String(pid)) === groupOf('self'))
  }

  async close(): Promise<void> {
    await Promise.all([this.#inGroup?.close(), this.#outside?.close()])
  }
}

const groupOf = (pid: string): string | undefined => readStat(pid)[2]
const mayHaveTerminal = (): boolean => readStat('self')[4] !== '0'

/** One that has ended hears nothing, so signals are then passed on rather than lost. */
class Bystander {
  readonly #child: ChildProcessByStdio<Writable, Readable, null>
  readonly #ended: Promise<unknown>
  readonly #heardAtMs = new Map<string, number>()
  readonly #waiting: (() => void)[] = []

  constructor(program: string, parameters: readonly string[], detached: boolean) {
    const child = spawn(program, parameters, {
      detached,
      env: {},
      stdio: ['pipe', 'pipe', 'ignore'],
    })
    this.#child = child
    this.#ended = new Promise((resolve) => child.on('exit', resolve).on('error', resolve))
    child.stdin.on('error', () => undefined)
    // Each line is one short write, so it arrives whole.
    child.stdout.setEncoding('utf8').on('data', (text: string) => {
      for (const line of text.split('\n').slice(0, -1)) {
        if (line === '') this.#waiting.shift()?.()
        else this.#heardAtMs.set(line, performance.now())
      }
    })
  }

  hasHeard(signal: NodeJS.Signals, sinceMs: number): boolean {
    return (this.#heardAtMs.get(signal) ?? -Infinity) >= sinceMs
  }

  async catchUp(): Promise<void> {
    if (!this.#child.stdin.writable) return
    const answered = new Promise<void>((resolve) => this.#waiting.push(resolve))
    this.#child.stdin.write('\n')
    await Promise.race([answered, this.#ended, delay(answerMsMax, undefined, { ref: false })])
  }

  async close(): Promise<void> {
    this.#child.kill('SIGKILL')
    await this.#ended
  }
}
