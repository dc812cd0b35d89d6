/** Runs the plan's kubectl. Objects go in through stdin, so no part of a value becomes an argument. */
import { spawn } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { messageOf } from '../../../base/errors.js'
import { listOf, membersOf } from '../../../base/unknown-json.js'
import type { JsonObject } from '../../../core/signing/index.js'
import type { Reload } from '../../file-agent/index.js'
import { killGroup } from '../../sandbox/index.js'

/** Output of one run of kubectl. Exceeded: the run counts as failed. See docs/reference/limits.md#applying-releases. Unlisted. */
const kubectlOutputBytesMax = 128 * 1024 * 1024

export const fieldManager = 'countersign'

/** An object as the Kubernetes API has it. */
export type LiveObject = Readonly<Record<string, unknown>>

export interface KubectlOptions {
  readonly command: Reload
  readonly variables: Readonly<NodeJS.ProcessEnv>
  /** Aborting kills the command, and the call rejects. */
  readonly signal: AbortSignal
  /** Gets each warning of the API server, such as that of a webhook. */
  readonly warn: (text: string) => void
}

interface Answer {
  readonly stdout: string
  /** Null if the command succeeded. */
  readonly failure: string | null
}

const stderrLengthMax = 65_536

/** Each method gives null or the reason of its failure. kubectl goes on to the other objects after an error. */
export class Kubectl {
  readonly #options: KubectlOptions

  constructor(options: KubectlOptions) {
    this.#options = options
  }

  /** For an engine's own records, which need not lie in the namespace of the release. The last option wins. */
  inNamespace(namespace: string): Kubectl {
    const { command } = this.#options
    const parameters = [...command.parameters, `--namespace=${namespace}`]
    return new Kubectl({ ...this.#options, command: { ...command, parameters } })
  }

  /** For winding up work that was aborted, so its calls get little time. */
  withoutAbort(): Kubectl {
    const command = { ...this.#options.command, timeoutMs: 10_000 }
    return new Kubectl({ ...this.#options, command, signal: new AbortController().signal })
  }

  /** An approved field wins over one that somebody has set by hand. */
  async apply(objects: readonly JsonObject[]): Promise<string | null> {
    const flags = ['--server-side', '--force-conflicts', `--field-manager=${fieldManager}`]
    return (await this.#run('apply', flags, objects)).failure
  }

  /** Stdin names the object, so the patch goes through a file. */
  async patch(object: JsonObject, patch: LiveObject): Promise<string | null> {
    const file = path.join(tmpdir(), `countersign-patch-${randomUUID()}.json`)
    try {
      await writeFile(file, JSON.stringify(patch), { flag: 'wx', mode: 0o600 })
      return (await this.#run('patch', ['--type=merge', `--patch-file=${file}`], [object])).failure
    } catch (thrown) {
      this.#options.signal.throwIfAborted()
      return `${messageOf(thrown)}. Set TMPDIR to a folder that the agent can write`
    } finally {
      await rm(file).catch(() => undefined)
    }
  }

  async delete(objects: readonly JsonObject[]): Promise<string | null> {
    return (await this.#run('delete', ['--ignore-not-found', '--wait=false'], objects)).failure
  }

  /** Returns those that exist. After a failure, some may be missing. */
  async get(
    objects: readonly JsonObject[],
  ): Promise<{ readonly found: readonly LiveObject[]; readonly failure: string | null }> {
    const flags = ['--ignore-not-found', '--output=json', '--show-managed-fields']
    const { stdout, failure } = await this.#run('get', flags, objects)
    if (stdout.trim() === '') return { found: [], failure }
    try {
      const answer = membersOf(JSON.parse(stdout))
      const found = answer['kind'] === 'List' ? listOf(answer['items']).map(membersOf) : [answer]
      return { found, failure }
    } catch {
      return { found: [], failure: failure ?? 'kubectl get printed something other than JSON' }
    }
  }

  async #run(
    verb: string,
    flags: readonly string[],
    items: readonly JsonObject[],
  ): Promise<Answer> {
    const { signal, warn } = this.#options
    signal.throwIfAborted()
    if (items.length === 0) return { stdout: '', failure: null }
    const input = JSON.stringify({ apiVersion: 'v1', kind: 'List', items })
    const ended = await execute(this.#options, [verb, ...flags, '--filename=-'], input)
    signal.throwIfAborted()
    const lines = ended.stderr.split('\n').map((line) => line.trim())
    for (const line of lines.filter(isWarning)) warn(line.replace(/^Warning: /, ''))
    if (ended.how === null) return { stdout: ended.stdout, failure: null }
    // The lines of kubectl's own log, such as "E0102 ...", can hold requests and headers.
    const errors = lines.filter((line) => !isWarning(line) && !/^([IWEF]\d{4} |$)/.test(line))
    const said = errors.length === 0 ? '' : `: ${errors.join(' ')}`
    return { stdout: ended.stdout, failure: `kubectl ${verb} ${ended.how}${said}` }
  }
}

const isWarning = (line: string): boolean => line.startsWith('Warning: ')

/** `how` is null after exit code 0. */
function execute(
  { command, variables, signal }: KubectlOptions,
  words: readonly string[],
  input: string,
): Promise<{ readonly how: string | null; readonly stdout: string; readonly stderr: string }> {
  const { program, parameters, folder, timeoutMs } = command
  return new Promise((resolve) => {
    // In its own process group, a wrapper script can be killed together with the kubectl that it has started.
    const child = spawn(program, [...parameters, ...words], {
      cwd: folder,
      env: variables,
      detached: true,
    })
    const chunks: Buffer[] = []
    let bytes = 0
    let stderr = ''
    let ending: string | undefined
    const end = (how: string): void => {
      ending ??= how
      killGroup(child.pid)
      // A process that has left the group could hold the pipes for ever.
      child.stdout.destroy()
      child.stderr.destroy()
    }
    const stop = (): void => {
      end('was stopped')
    }
    const timer = setTimeout(end, timeoutMs, `timed out after ${timeoutMs / 1000} s`)
    signal.addEventListener('abort', stop)
    child.once('error', (error) => {
      end(`could not be started (${error.message})`)
    })
    child.once('close', (code, killer) => {
      clearTimeout(timer)
      signal.removeEventListener('abort', stop)
      const failed = code === 0 ? null : `failed with ${killer ?? `exit code ${String(code)}`}`
      resolve({ how: ending ?? failed, stdout: Buffer.concat(chunks).toString('utf8'), stderr })
    })
    child.stdout.on('data', (chunk: Buffer) => {
      bytes += chunk.length
      if (bytes > kubectlOutputBytesMax) end('printed too much')
      else chunks.push(chunk)
    })
    child.stderr.setEncoding('utf8').on('data', (text: string) => {
      stderr += text.slice(0, stderrLengthMax - stderr.length)
    })
    // A command that ends before it has read everything says why by its exit code.
    child.stdin.on('error', () => undefined).end(input)
  })
}
