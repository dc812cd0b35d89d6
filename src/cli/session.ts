/** What one command line has at hand: options, output, the cluster's material, a client, a key. */
import { existsSync } from 'node:fs'
import path from 'node:path'
import type { Command } from 'commander'
import type {
  ClusterDirectory,
  ConnectOptions,
  CountersignClient,
  ReadAs,
} from '../client/index.js'
import type { AsyncSigner } from '../signing/index.js'
import { escapeLine, shellWord } from './terminal-text.js'
import { cancelled, usage } from '../base/failures.js'
import { createOutput, type Output } from './output.js'
import type { OwnKey } from './people/own-key.js'
import { lengthText, parseTime } from '../base/time-text.js'
import type { SharedOptions } from './shared-options.js'
import type { CliEnvironment } from './environment.js'
import type { Author } from '../client/changes/index.js'

export interface Session {
  readonly environment: CliEnvironment
  readonly output: Output
  /** Where the cluster's material is, or is to be. */
  readonly directory: string
  /** ` --dir <dir>` as it was typed, for commands that are suggested; empty when they find the place themselves. */
  readonly dirAgain: string
  readonly options: SharedOptions
  /** Genesis, cluster id and addresses; read once. */
  readonly cluster: () => Promise<ClusterDirectory>
  /** The same; undefined where no cluster's material is. */
  readonly clusterIfThere: () => Promise<ClusterDirectory | undefined>
  readonly client: (how?: ClientNeeds) => Promise<CountersignClient>
  /** Who acts: `--as`, else $COUNTERSIGN_AS. Undefined when nobody is named. */
  readonly person: () => string | undefined
  /** The person and the key that sign; refuses readably when there is none. */
  readonly signer: () => Promise<{ readonly person: string; readonly signer: AsyncSigner }>
  /** The same person and key as every signed message names them. */
  readonly author: () => Promise<Author>
  /**
   * Proves who reads, for a program that must not run on less when its key is revoked. Nothing when nobody is
   * named, or has no key here.
   */
  readonly readAs: () => Promise<{ readonly readAs?: ReadAs<AsyncSigner> }>
  /** For one node of several that are asked at once: a silent one must not hold the others' answers up. */
  readonly eachNodeMs: number
  /** `--timeout` was typed. */
  readonly isTimeoutGiven: boolean
  /** Waits for a yes at the terminal; `--yes` is one. Without a terminal `--yes` is needed. */
  readonly confirm: (question: string) => Promise<void>
  /** A path as typed, relative to the working directory. */
  readonly resolve: (file: string) => string
  readonly close: () => void
}

/** Unless `--timeout` says how long. */
const silentNodeMs = 2_000

export interface ClientNeeds {
  /** It trusts no node, and returns only what it can verify against genesis.json. */
  readonly proven: boolean
  /** It accepts the local state of any node or edge. */
  readonly local?: boolean
  /** A revoked key is an error. Without this, the read goes on anonymously, with a warning. */
  readonly asItself?: boolean
  /** It reads what everybody may read, so no key is opened for it. */
  readonly asNobody?: boolean
}

export function createSession(
  environment: CliEnvironment,
  command: Command,
  { printsData = false } = {},
): Session {
  const options = command.optsWithGlobals<SharedOptions>()
  const name = commandName(command)
  const output = createOutput(environment, {
    json: options.json === true,
    command: () => name,
    printsData,
  })
  const resolve = (file: string): string => path.resolve(environment.workingDirectory, file)
  const directory = resolve(
    options.dir ?? environment.variables['COUNTERSIGN_DIR'] ?? '.countersign',
  )
  const isTimeoutGiven = command.getOptionValueSourceWithGlobals('timeout') === 'cli'
  let cluster: Promise<ClusterDirectory> | undefined
  let client: Promise<CountersignClient> | undefined
  let key: Promise<OwnKey> | undefined
  let isWarned = false
  let isWarnedAhead = false
  let closed = false

  const session: Session = {
    environment,
    output,
    directory,
    dirAgain: options.dir === undefined ? '' : ` --dir ${shellWord(options.dir)}`,
    options,
    resolve,
    cluster: () => (cluster ??= readCluster()),
    clusterIfThere: async () =>
      existsSync(path.join(directory, 'cluster.json')) ? session.cluster() : undefined,
    client: (needs = { proven: false }) => (client ??= connect(needs)),
    person: () => options.as ?? nonEmpty(environment.variables['COUNTERSIGN_AS']),
    async signer() {
      // Without a cluster there is nothing to sign for: say that first.
      const folder = await session.cluster()
      const { person, signer } = await (await ownKey()).signatory()
      const { signerFor } = await import('../client/changes/drill.js')
      return { person, signer: signerFor(folder, signer) }
    },
    async author() {
      const { person, signer } = await session.signer()
      const { clusterId } = await session.cluster()
      return { clusterId, person, keyId: signer.keyId }
    },
    isTimeoutGiven,
    eachNodeMs: isTimeoutGiven ? parseTime(options.timeout ?? '') : silentNodeMs,
    readAs: async () =>
      session.person() === undefined
        ? {}
        : readAs((await session.cluster()).clusterId, { isRequired: true }),
    async confirm(question) {
      if (options.yes === true) return
      if (!environment.stdinIsTerminal || output.json) {
        throw usage(
          'This command asks before it signs, and it cannot ask without a terminal or with --json.',
          withYes,
        )
      }
      const answer = await environment.ask(`${question} [y/N] `)
      if (answer === null || !/^y(es)?$/i.test(answer.trim()))
        throw cancelled('Cancelled. Nothing was sent.')
    },
    close() {
      if (closed) return
      closed = true
      client?.then(
        (open) => {
          open.close()
        },
        () => undefined,
      )
    },
  }
  return session

  // Documents and signatures are loaded here, not at the top: help and completion need neither.
  async function readCluster(): Promise<ClusterDirectory> {
    const { readMaterial } = await import('./read-material.js')
    return readMaterial(environment, directory)
  }

  async function readAs(
    clusterId: string,
    how: Pick<ReadAs, 'isRequired' | 'notCounted'>,
  ): Promise<{ readonly readAs?: ReadAs<AsyncSigner> }> {
    const person = session.person()
    if (person === undefined) return {}
    const { audience } = options
    const reader = { clusterId, person, clockWrong, ...how }
    const readAs = await (
      await ownKey()
    ).readAs({ ...reader, ...(audience !== undefined && { audience }) })
    return readAs === undefined ? {} : { readAs }
  }

  function ownKey(): Promise<OwnKey> {
    return (key ??= import('./people/own-key.js').then(({ OwnKey }) => new OwnKey(session, dial)))
  }

  function clockWrong(problem: string): void {
    output.warn(escapeLine(problem))
  }

  /** Said once, however many answers there are. */
  function notCounted(why: string): void {
    if (isWarned) return
    isWarned = true
    output.warn(`you see only what everybody may read. ${escapeLine(why)}`)
  }

  function warnAhead(aheadMs: number): void {
    if (isWarnedAhead) return
    isWarnedAhead = true
    output.warn(
      `the cluster's time is ${lengthText(Math.round(aheadMs / 1000))} ahead of this machine's clock. Compare \`date\` here and on the nodes. If all these clocks are right, correct the cluster's time with \`countersign clock set-back\`.`,
    )
  }

  async function connect(needs: ClientNeeds): Promise<CountersignClient> {
    const { proven, local = false, asItself = false, asNobody = false } = needs
    const known = await session.cluster()
    const reader = asNobody
      ? {}
      : await readAs(known.clusterId, asItself ? { isRequired: true } : { notCounted })
    const trust = { genesis: known.genesisBytes, restores: known.restores }
    return dial({ local, ...reader, ...(proven && { trust }) })
  }

  async function dial(how: Partial<ConnectOptions>): Promise<CountersignClient> {
    const known = await session.cluster()
    return environment.connect({
      addresses: options.address ?? known.nodes.map((node) => node.client),
      ca: known.caNow,
      deadlineMs: parseTime(options.timeout ?? '10s'),
      clusterAhead: warnAhead,
      ...how,
    })
  }
}

const withYes = 'Review the change with `preview` or `show`, then add `--yes`.'

function nonEmpty(text: string | undefined): string | undefined {
  return text === '' ? undefined : text
}

function commandName(command: Command): string {
  const names: string[] = []
  for (let at = command; at.parent !== null; at = at.parent) names.unshift(at.name())
  return names.join(' ')
}
