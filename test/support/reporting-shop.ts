/** `exec`, the file agent and the library as three replicas of one service, each of which says what it runs. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { writeFile } from 'node:fs/promises'
import path from 'node:path'
import type { Test } from 'tap'
import type { ProcessCluster } from '../../cluster/testing/harness/process-cluster.js'
import { programPath, withoutOwnClusters } from '../../cluster/testing/harness/program.js'
import { openConfig } from '../../src/client/library/index.js'
import { deploymentPath } from '../../src/domain/deployments/index.js'
import { sha256OfText, type Json } from '../../src/core/signing/index.js'

export const prefix = '/prod/shop/'

export const pinned = (name: string): string =>
  `registry.example/${name}@sha256:${sha256OfText(name)}`

/** Returns the write that approves the image for the target. */
export function approval(name: string, target: string): Readonly<Record<string, Json>> {
  const [artifact = '', digest = ''] = pinned(name).split('@')
  return { [deploymentPath({ target, digest })]: { artifact, digest, target } }
}

export class ReportingShop {
  readonly #t: Test
  readonly #directory: string

  constructor(t: Test, { directory }: Pick<ProcessCluster, 'directory'>) {
    this.#t = t
    this.#directory = directory
  }

  /** Each of these returns a function that stops the replica. */
  exec(replica: string, variable: string, ...options: readonly string[]): () => Promise<void> {
    const words = ['exec', prefix, '--service=shop', ...options]
    return this.#start(replica, variable, words, ['--', 'sh', '-c', 'read line'])
  }

  async agent(
    replica: string,
    variable: string,
    ...options: readonly string[]
  ): Promise<() => Promise<void>> {
    const plan = { service: 'shop', files: [{ from: prefix, to: `${replica}.env` }] }
    await writeFile(path.join(this.#directory, `${replica}.json`), JSON.stringify(plan))
    return this.#start(replica, variable, ['agent', `${replica}.json`, ...options])
  }

  async library(unit: string, artifact?: string): Promise<() => Promise<void>> {
    const config = await openConfig({
      cluster: this.#directory,
      prefix,
      service: 'shop',
      reader: { unit },
      artifact,
      report: { keyFile: path.join(this.#directory, 'people', 'alice.key.pem') },
      startWithinMs: 90_000,
    })
    this.#t.teardown(() => config.close())
    return () => config.close()
  }

  #start(
    replica: string,
    variable: string,
    words: readonly string[],
    program: readonly string[] = [],
  ): () => Promise<void> {
    const shared = ['--as=alice', '--timeout=2m', `--replica=${replica}`]
    const own = { COUNTERSIGN_DIR: this.#directory, COUNTERSIGN_ARTIFACT: variable }
    const child = spawn(process.execPath, [programPath, ...words, ...shared, ...program], {
      cwd: this.#directory,
      env: { ...process.env, ...withoutOwnClusters, ...own },
      stdio: ['pipe', 'ignore', 'ignore'],
    })
    const ended = once(child, 'close')
    const stop = async (): Promise<void> => {
      child.kill('SIGTERM')
      await ended
    }
    this.#t.teardown(stop)
    return stop
  }
}
