/** The command line's access to its process, as an interface that tests can replace. */
import type { TextSink } from '../base/standard-streams.js'
import type { ConnectOptions, CountersignClient } from '../client/api/index.js'
import type { Screen, ScreenEvents } from './top/screen.js'

export type { TextSink }

/**
 * How a command differs from an ordinary one, which SIGHUP stops, and which runs to its end and then fails if it has
 * lost output (docs/reference/processes.md).
 *
 * - `stream` exists for its output, so it ends as soon as stdout takes no more.
 * - `job` waits unattended, so SIGHUP stops it only in a terminal.
 * - `daemon` is a job whose output is a log: losing lines is no failure.
 */
export type EnvironmentRole = 'stream' | 'job' | 'daemon'

export interface CliEnvironment {
  readonly variables: Readonly<Record<string, string | undefined>>
  readonly workingDirectory: string
  readonly stdout: TextSink
  readonly stderr: TextSink
  readonly stdinIsTerminal: boolean
  readonly stdin: AsyncIterable<Uint8Array>
  /** Prompts for one line, without echo if `hidden`. Resolves to null at the end of input. */
  ask(question: string, options?: { readonly hidden?: boolean }): Promise<string | null>
  /** Prompts without echo for a text that may be pasted and have several lines. Beyond `lengthMax`, it may be cut. */
  askSecret(question: string, lengthMax: number): Promise<string | null>
  /** Takes over the whole terminal until the screen is closed. Both stdin and stdout must be a terminal. */
  openScreen(events: ScreenEvents): Promise<Screen>
  wallMs(): number
  connect(options: ConnectOptions): Promise<CountersignClient>
  /** Calls back on a signal that asks the command to stop. Returns a function that removes the listeners. */
  onInterrupt(callback: () => void): () => void
  runAs(role: EnvironmentRole): void
}

/** The environment is not spread, because its getters must stay lazy. */
export function withMembers(
  environment: CliEnvironment,
  members: Partial<CliEnvironment>,
): CliEnvironment {
  const fields = [environment, members].map((one) => Object.getOwnPropertyDescriptors(one))
  return Object.defineProperties({}, { ...fields[0], ...fields[1] }) as CliEnvironment
}
