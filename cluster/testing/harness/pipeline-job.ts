/** A CI job: a process whose log is read while it runs. */
import { spawn, type ChildProcess } from 'node:child_process'
import { programPath } from './program.js'

export interface JobOptions {
  readonly cwd: string
  /** The job's whole environment. Nothing is inherited, so that a real CI system's variables cannot reach the job. */
  readonly environment?: Readonly<Record<string, string | undefined>>
  /** Called with each line of the log. */
  readonly line?: (text: string) => void
}

export class PipelineJob {
  /** Resolves to the exit code, or to null if a signal ended the job. */
  readonly ended: Promise<number | null>
  readonly #child: ChildProcess
  #log = ''
  #isOver = false
  readonly #readers = new Set<() => void>()

  static countersign(words: readonly string[], options: JobOptions): PipelineJob {
    return new PipelineJob(process.execPath, [programPath, ...words], options)
  }

  constructor(program: string, words: readonly string[], options: JobOptions) {
    const { cwd, environment = {}, line = () => undefined } = options
    const child = spawn(program, words, {
      cwd,
      env: environment,
      stdio: ['ignore', 'pipe', 'pipe'],
    })
    this.#child = child
    for (const stream of [child.stdout, child.stderr]) {
      let begun = ''
      stream.setEncoding('utf8').on('data', (text: string) => {
        const lines = `${begun}${text}`.split('\n')
        begun = lines.pop() ?? ''
        for (const each of lines) {
          this.#log += `${each}\n`
          line(each)
        }
        for (const read of this.#readers) read()
      })
    }
    this.ended = new Promise((resolve, reject) => {
      child.once('error', reject)
      child.once('close', (code) => {
        this.#isOver = true
        for (const read of this.#readers) read()
        resolve(code)
      })
    })
  }

  /** Standard output and standard error together, as a CI system shows them. */
  get log(): string {
    return this.#log
  }

  get isRunning(): boolean {
    return !this.#isOver
  }

  /** Waits until the log matches, and returns the first group or else the match. Rejects if the job ends first. */
  says(pattern: RegExp): Promise<string> {
    return new Promise((resolve, reject) => {
      const read = (): void => {
        const found = pattern.exec(this.#log)
        if (found === null && !this.#isOver) return
        this.#readers.delete(read)
        if (found !== null) resolve(found[1] ?? found[0])
        else reject(new Error(`The job ended without ${String(pattern)}:\n${this.#log}`))
      }
      this.#readers.add(read)
      read()
    })
  }

  /** Sends SIGTERM, as a CI system does to cancel a job. */
  cancel(): Promise<number | null> {
    this.#child.kill('SIGTERM')
    return this.ended
  }
}
