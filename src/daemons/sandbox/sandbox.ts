/** Opens a sandbox, and runs commands in it. */
import type { Duplex } from 'node:stream'
import { definedFields } from '../../base/defined-fields.js'
import { Bubblewrap } from './bubblewrap.js'
import { commandLineOf, type Tools } from './command-line.js'
import { boundedTextOf, DriverLink, type Result } from './driver-link.js'
import type { DriverOrder } from './driver.js'
import { planFiles } from './files/file-plan.js'
import type { SandboxFileTree } from './files/file-tree.js'
import { layoutOf, writeLayout } from './files/layout.js'
import { allowanceOf, type SandboxAllowance } from './limits/allowance.js'
import { listProcesses } from './limits/processes.js'
import { watch, type Watcher } from './limits/watcher.js'
import { relayConnections } from './relay.js'
import type {
  SandboxAnswer,
  SandboxCommand,
  SandboxEnding,
  Limit,
  ListenAddress,
  Running,
  Sandbox,
  SandboxSpec,
} from './types.js'

export interface ReadyIsolation {
  readonly kind: 'ready'
  readonly tools: Tools
  /** The PATH on which the service's programs are found. */
  readonly searchPath: string | undefined
}

const openTimeoutMs = 60_000
const readTimeoutMs = 5000
/** A call's time limit is extended by the time that the sandbox starved, up to this much. */
const extensionMsMax = 30_000

export async function openSandbox(isolation: ReadyIsolation, spec: SandboxSpec): Promise<Sandbox> {
  return openWithFiles(isolation.tools, await planFiles(spec, isolation.searchPath), spec)
}

export async function openWithFiles(
  tools: Tools,
  tree: SandboxFileTree,
  { addresses, memoryBytes, signal }: Pick<SandboxSpec, 'addresses' | 'memoryBytes' | 'signal'>,
): Promise<Sandbox> {
  signal.throwIfAborted()
  const allowance = allowanceOf(memoryBytes)
  const layout = layoutOf(tree, allowance.diskBytes)
  const box = new Bubblewrap(tools, commandLineOf(tools, layout.mounts, addresses, allowance))
  const sandbox = new OpenSandbox(box, signal)
  const timer = setTimeout(
    () => sandbox.end('the machine is too busy to start a sandbox'),
    openTimeoutMs,
  )
  try {
    await box.prepare()
    await writeLayout(layout, box.files, signal)
    await sandbox.begin(allowance)
    return sandbox
  } catch (thrown) {
    await sandbox.close()
    signal.throwIfAborted()
    throw thrown
  } finally {
    clearTimeout(timer)
  }
}

class OpenSandbox implements Sandbox {
  readonly #box: Bubblewrap
  readonly #link: DriverLink
  #watcher: Watcher | undefined
  #exceeded: Limit | undefined
  #hasEnded = false

  constructor(box: Bubblewrap, signal: AbortSignal) {
    this.#box = box
    this.#link = new DriverLink(box.stream(0), box.stream(1), () =>
      this.end('the sandbox gave an unreadable answer'),
    )
    const close = (): void => void this.close()
    signal.addEventListener('abort', close)
    void box.ended.then((complaint) => {
      signal.removeEventListener('abort', close)
      // The kernel may have ended the driver for lack of memory.
      if (!this.#hasEnded) this.#watcher?.check()
      this.end(complaint || 'the sandbox has ended')
    })
  }

  async begin(allowance: SandboxAllowance): Promise<void> {
    if (!this.#hasEnded) {
      this.#watcher = watch(this.#box, allowance, (limit) => {
        this.#exceeded = limit
        this.end(`the trial exceeded its limit of ${limit}`)
      })
      this.#box.startDriver()
    }
    const { error } = await this.#link.call({ kind: 'ping' }).result
    if (error !== undefined) throw new Error(boundedTextOf(error))
  }

  start(command: SandboxCommand): Running {
    const { id, result, texts } = this.#link.call({ kind: 'start', command })
    return {
      ended: result.then((ending) => {
        // A command may fail at a limit of the kernel before the watcher's next look.
        if (!this.#hasEnded) this.#watcher?.check()
        return endingOf(ending)
      }),
      output: () => texts.output,
      stdout: () => texts.stdout,
      kill: () => void this.#link.call({ kind: 'kill', started: id }),
    }
  }

  async request(url: URL, timeoutMs: number): Promise<SandboxAnswer> {
    const { status, body, location, contentType, error } = await this.#ask(
      { kind: 'request', url: url.href },
      timeoutMs,
    )
    if (typeof status !== 'number') return { error: boundedTextOf(error) }
    return {
      status,
      body: boundedTextOf(body),
      ...definedFields({
        location: optionalTextOf(location),
        contentType: optionalTextOf(contentType),
      }),
    }
  }

  async listen(address: ListenAddress, accept: (connection: Duplex) => void): Promise<void> {
    const { error } = await this.#link.call({ kind: 'listen', address }).result
    if (error !== undefined) throw new Error(boundedTextOf(error))
    void relayConnections(this.#link, accept)
  }

  async read(path: string): Promise<string | undefined> {
    return optionalTextOf((await this.#ask({ kind: 'read', path }, readTimeoutMs))['text'])
  }

  hasProcesses(): Promise<boolean> {
    const look = (): boolean => listProcesses(this.#box.proc).some(({ isCommand }) => isCommand)
    // One look can miss a daemon that forks and ends just then.
    return Promise.resolve(!this.#hasEnded && (look() || look()))
  }

  starvedMs(): number {
    return Math.round(this.#watcher?.starvedMs() ?? 0)
  }

  exceeded(): Limit | undefined {
    return this.#exceeded
  }

  async close(): Promise<void> {
    this.end('the sandbox was closed')
    await this.#box.ended
  }

  end(reason: string): void {
    this.#hasEnded = true
    this.#watcher?.stop()
    this.#link.end(reason)
    this.#box.end()
  }

  #ask(order: DriverOrder, timeoutMs: number): Promise<Result> {
    const { id, result } = this.#link.call(order)
    const deadline = performance.now() + timeoutMs
    const starvedBefore = this.starvedMs()
    return new Promise((resolve) => {
      const timer = setInterval(() => {
        if (
          performance.now() <
          deadline + Math.min(extensionMsMax, this.starvedMs() - starvedBefore)
        )
          return
        this.#link.call({ kind: 'kill', started: id })
        finish({ error: `timed out after ${timeoutMs / 1000} s` })
      }, 50)
      const finish = (answer: Result): void => {
        clearInterval(timer)
        resolve(answer)
      }
      void result.then(finish)
    })
  }
}

const optionalTextOf = (json: unknown): string | undefined =>
  typeof json === 'string' ? boundedTextOf(json) : undefined

function endingOf({ code, signal, error }: Result): SandboxEnding {
  if (typeof code === 'number') return { code }
  return typeof signal === 'string' && /^SIG\w{1,12}$/.test(signal)
    ? { signal }
    : { error: boundedTextOf(error) }
}
