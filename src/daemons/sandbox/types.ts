/** What a trial asks of its sandbox. */
import type { Duplex } from 'node:stream'

export type ListenAddress =
  | { readonly host: string; readonly port: number }
  | { readonly path: string }

export type Variables = Readonly<Record<string, string | undefined>>

export interface SandboxFile {
  readonly path: string
  readonly content: Uint8Array
  readonly mode?: number
}

/** Which of the host's files a sandbox sees. All paths are absolute. */
export interface HostView {
  /** The files that an agent writes for any other service are not visible. */
  readonly service: string
  /** The files and folders of /etc that are visible. */
  readonly settings: readonly string[]
  /** The service's own folders and files. They are seen at the same path, without the private ones. Writes are thrown away. */
  readonly folders: readonly string[]
  /** The commands that will run, by name or path. Their installations become visible. */
  readonly programs: readonly string[]
  /** These are never visible, wherever they lie. */
  readonly hidden: readonly string[]
  /** The owner named these, so they are copied in even if they are private. `hidden` still holds. */
  readonly copies: readonly { readonly from: string; readonly to: string }[]
}

export interface SandboxSpec extends HostView {
  /** These are laid over everything else. Their paths may come from the proposal. */
  readonly files: readonly SandboxFile[]
  /** Folders that must exist and be writable. Their paths may come from the proposal. */
  readonly scratch: readonly string[]
  /** Names that resolve to the sandbox's loopback. */
  readonly hosts: readonly string[]
  /** IP addresses that a program must be able to bind. */
  readonly addresses: readonly string[]
  readonly memoryBytes: number
  /** Closes the sandbox. */
  readonly signal: AbortSignal
}

export interface SandboxCommand {
  readonly program: string
  readonly parameters: readonly string[]
  readonly folder: string
  /** Only the command gets these, because they may come from the proposal. */
  readonly variables: Variables
}

export type SandboxEnding =
  | { readonly code: number }
  | { readonly signal: string }
  | { readonly error: string }

export interface Running {
  readonly ended: Promise<SandboxEnding>
  /** Both streams so far. Long output loses its middle. */
  output(): string
  stdout(): string
  kill(): void
}

export type SandboxAnswer =
  | {
      readonly status: number
      readonly body: string
      readonly location?: string
      readonly contentType?: string
    }
  | { readonly error: string }

export type Limit = 'memory' | 'processes' | 'disk'

export interface Sandbox {
  start(command: SandboxCommand): Running
  /** Sends a GET from inside. It accepts any certificate, and cuts a long body. */
  request(url: URL, timeoutMs: number): Promise<SandboxAnswer>
  /** Listens inside, and hands each connection out. It may be called once. */
  listen(address: ListenAddress, accept: (connection: Duplex) => void): Promise<void>
  /** Reads a regular file inside. A long one loses its middle. */
  read(path: string): Promise<string | undefined>
  /** Whether any process that a command started still runs, such as a daemon. */
  hasProcesses(): Promise<boolean>
  /** About how long its processes were kept from running. */
  starvedMs(): number
  /** The limit at which it was ended. After that, every call resolves at once. */
  exceeded(): Limit | undefined
  close(): Promise<void>
}
