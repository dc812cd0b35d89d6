/** One build in the benchmark of commands: an example cluster that it has made and runs, and its command line. */
import { mkdir } from 'node:fs/promises'
import path from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { runProgram } from '../../../cluster/testing/harness/program.js'
import { launch, type RunningCluster } from '../../../src/tasks/provisioning/launcher/launch.js'
import { readKeyFile } from '../../../src/core/signing/key-file.js'
import { liftedLimits, loopbackNodes, type BenchPeople } from '../bench-cluster.js'
import { cpuSecondsOfChildren, exactCpuMs } from '../cost.js'
import { makeRoomForProxies, moveLeaderFromFirst, openSlowLinks } from './slow-links.js'

/** What one step took, in milliseconds. */
export interface Cost {
  readonly wallMs: number
  /** The processor time of the command or daemon. */
  readonly ownCpuMs: number
  /** The processor time of the three nodes, with the work that they do after answering. */
  readonly nodesCpuMs: number
}

/** The nodes count as quiet once they use less than `quietShare` of a core for `quietMs`. */
const quietMs = 60
const quietShare = 0.15
const quietWithinMs = 20_000

/** On a busy machine, a call about a large change can take longer than the usual limit. */
const patience = ['--timeout', '120s']

export interface Setup {
  readonly program: string
  readonly roundTripMs: number
  /** If set, every reader has a key, so that the two kinds of cluster can be compared. */
  readonly access?: 'private' | 'open'
}

export class Contender {
  readonly program: string
  readonly access: Setup['access']
  /** Holds the cluster, the settings files and what the commands remember. */
  readonly folder: string
  readonly running: RunningCluster
  #links: Awaited<ReturnType<typeof openSlowLinks>> | undefined

  private constructor({ program, access }: Setup, folder: string, running: RunningCluster) {
    this.program = program
    this.access = access
    this.folder = folder
    this.running = running
  }

  static async start(setup: Setup, folder: string): Promise<Contender> {
    const init = setup.access === 'private' ? ['--private'] : []
    const directory = await Contender.found(setup.program, folder, init)
    if (setup.roundTripMs > 0) await makeRoomForProxies(directory)
    return Contender.launch(setup, folder)
  }

  /** Creates an example cluster with these options of `init`, and returns its directory. */
  static async found(
    program: string,
    folder: string,
    options: readonly string[],
    environment: Readonly<Record<string, string>> = {},
  ): Promise<string> {
    await mkdir(folder, { recursive: true })
    const init = ['init', '--example', ...options, ...loopbackNodes(3)]
    await runOrThrow(program, folder, init, { ...environmentIn(folder), ...environment })
    return path.join(folder, 'cluster')
  }

  static async launch(setup: Setup, folder: string): Promise<Contender> {
    const { program, roundTripMs } = setup
    const directory = path.join(folder, 'cluster')
    const environment = { COUNTERSIGN_LOG_LEVEL: 'warn', ...liftedLimits }
    const running = await launch({ directory, program, environment, readyWithinMs: 120_000 })
    const contender = new Contender(setup, folder, running)
    if (roundTripMs === 0) return contender
    await moveLeaderFromFirst(running)
    contender.#links = await openSlowLinks(running, roundTripMs)
    return contender
  }

  async stop(): Promise<void> {
    for (const proxy of this.#links?.all ?? []) await proxy.close()
    await this.running.stop()
  }

  /** The address of the first node's web page, as a person reaches it. */
  get page(): string {
    return `http://${this.#links?.page.address ?? this.running.file.nodes[0]?.status ?? ''}/`
  }

  get environment(): Readonly<Record<string, string>> {
    return { ...environmentIn(this.folder), ...(this.access && { COUNTERSIGN_AS: 'alice' }) }
  }

  /** Nothing else may start a process meanwhile, because all children's processor time counts as the command's. */
  async measure([command = '', ...words]: readonly string[]): Promise<
    Cost & { readonly stdout: string }
  > {
    const nodesBefore = await this.nodesCpuMsWhenQuiet()
    const ownBefore = cpuSecondsOfChildren()
    const beganMs = performance.now()
    const stdout = await runOrThrow(
      this.program,
      this.folder,
      [command, ...patience, ...words],
      this.environment,
    )
    const wallMs = performance.now() - beganMs
    const ownCpuMs = (cpuSecondsOfChildren() - ownBefore) * 1000
    const nodesCpuMs = (await this.nodesCpuMsWhenQuiet()) - nodesBefore
    return { stdout, wallMs, ownCpuMs, nodesCpuMs }
  }

  /** Waits for the nodes' background work, which would otherwise slow down the next build's step. */
  async nodesCpuMsWhenQuiet(): Promise<number> {
    const used = (): number =>
      this.running.nodes.reduce((sum, { pid }) => sum + exactCpuMs(pid ?? 0), 0)
    const deadline = performance.now() + quietWithinMs
    for (let before = used(); ;) {
      await delay(quietMs)
      const now = used()
      if (now - before < quietMs * quietShare || performance.now() > deadline) return now
      before = now
    }
  }

  async people(): Promise<BenchPeople> {
    const { clusterId, directory } = this.running.file
    const key = (person: string) => readKeyFile(path.join(directory, 'people', `${person}.key.pem`))
    const signers = { alice: await key('alice'), bob: await key('bob'), carol: await key('carol') }
    return { clusterId, signers }
  }
}

function environmentIn(folder: string): Readonly<Record<string, string>> {
  return {
    COUNTERSIGN_DIR: path.join(folder, 'cluster'),
    HOME: folder,
    XDG_CACHE_HOME: path.join(folder, 'cache'),
    XDG_CONFIG_HOME: path.join(folder, 'config'),
    XDG_STATE_HOME: path.join(folder, 'state'),
    // Reading these certificates would add the same time to every build, and so hide a difference.
    NODE_EXTRA_CA_CERTS: '',
  }
}

async function runOrThrow(
  program: string,
  folder: string,
  words: string[],
  environment: Readonly<Record<string, string>>,
): Promise<string> {
  const { code, stdout, stderr } = await runProgram(words, { program, environment, cwd: folder })
  if (code === 0) return stdout
  throw new Error(
    `${program} ${words.slice(0, 6).join(' ')} failed:\n${stdout.slice(-2000)}${stderr}`,
  )
}
