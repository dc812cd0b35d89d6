/** The context of one command: its options, output, cluster folder, client and key. */
import { existsSync } from 'node:fs'
import path from 'node:path'
import type { Command } from 'commander'
import { invariant } from '../base/invariant.js'
import type { Upstreams } from '../client/api/follow/index.js'
import type {
  ClusterDirectory,
  ConnectOptions,
  CountersignClient,
  ReadAs,
} from '../client/api/index.js'
import type { AsyncSigner } from '../core/signing/index.js'
import { escapeLine, shellWord } from './terminal-text.js'
import { cancelled, usage } from '../base/failures.js'
import { DryRunEnd, takesDryRun, type DryRun } from './dry-run.js'
import { findCluster, type FolderUse, type FoundCluster } from './find-cluster.js'
import { knownClusters, optionForCluster } from './known-clusters.js'
import type { LearnTime, NodeNews } from './node-news.js'
import { createOutput, type Output } from './output.js'
import type { OwnKey } from './people/own-key.js'
import { CommandRoute } from './route.js'
import { lengthText, parseTime } from '../base/time-text.js'
import type { SharedOptions, TextOptions } from './shared-options.js'
import { withMembers, type CliEnvironment } from './environment.js'
import type { Author } from '../client/changes/index.js'

export interface Session {
  /** Its `connect` follows `route`. */
  readonly environment: CliEnvironment
  readonly route: CommandRoute
  readonly output: Output
  /** The cluster folder. It may not exist yet. */
  readonly directory: string
  /** How the folder was chosen. Like `directory`, this throws if a cluster was named that the user does not have. */
  readonly found: () => FoundCluster
  /** True if an option or a variable names the folder. */
  readonly isFolderNamed: boolean
  /** ` --dir <dir>` to append to suggested commands, if the user gave that. The output adds `--cluster` by itself. */
  readonly dirOption: string
  /** `ticket` is set only by the commands that propose, and `notSecret` by those that take a text. */
  readonly options: SharedOptions & Pick<TextOptions, 'ticket' | 'notSecret'>
  /** A command must then write no file, and send nothing but reads and previews. */
  readonly isDryRun: boolean
  /** Reads genesis, the cluster id and the addresses. The result is cached. */
  readonly cluster: () => Promise<ClusterDirectory>
  /** Like `cluster`, but resolves to undefined if there is no cluster folder. */
  readonly clusterIfThere: () => Promise<ClusterDirectory | undefined>
  /** The folder without the learned nodes, and where those are kept. */
  readonly clusterSource: () => Promise<NodeNews['source']>
  /** The nodes of a command that runs for long. The first call may name a file of its own to keep them in. */
  readonly upstreams: (file?: string) => Promise<Upstreams>
  readonly client: (how?: ClientNeeds) => Promise<CountersignClient>
  /** A client for each node alone, by its address. Empty if there is only one node. */
  readonly eachNode: () => Promise<ReadonlyMap<string, CountersignClient>>
  /** The acting person: `--as`, or else $COUNTERSIGN_AS. */
  readonly person: () => string | undefined
  /** Stands for `--as`. Call it before a key or a client is opened. */
  readonly actAs: (person: string) => void
  /** Like `actAs` with the owner of the only key, if nobody is named and some values are restricted. */
  readonly actAsKeyOwner: () => Promise<void>
  /** Opens the signer's key. Throws an error with advice if there is none. */
  readonly signer: () => Promise<{ readonly person: string; readonly signer: AsyncSigner }>
  /** The signer's identity, as every signed message states it. */
  readonly author: () => Promise<Author>
  /**
   * Read credentials for a program that must fail, not read anonymously, if its key is revoked. Empty if no person is
   * named or they have no key here.
   */
  readonly readAs: () => Promise<{ readonly readAs?: ReadAs<AsyncSigner> }>
  /** For a connection of its own, which opens the key only if a private cluster asks for it. */
  readonly readAsIfPrivate: () => Promise<ReadAs<AsyncSigner> | undefined>
  /** Like `readAs`, for a service of this folder that the session does not act as yet. */
  readonly readAsService: (id: string) => Promise<ReadAs<AsyncSigner> | undefined>
  /** Timeout per node when several are asked at once, so that a silent one does not delay the others' answers. */
  readonly eachNodeMs: number
  /** True if `--timeout` was given explicitly. */
  readonly isTimeoutGiven: boolean
  readonly timeoutMs: () => number
  /** Aborts `stop` when the user interrupts the command. `done` removes the signal listeners. */
  readonly abortOnInterrupt: () => { readonly stop: AbortController; readonly done: () => void }
  /**
   * Asks for confirmation at the terminal, unless `--yes` is given. Without a terminal, `--yes` is required.
   * A dry run ends here, with `shown` as its result.
   */
  readonly confirm: (question: string, shown?: () => DryRun) => Promise<void>
  readonly resolve: (file: string) => string
  /** Called after the command has succeeded or was refused. It notes changes of the nodes for the next command, and never fails. */
  readonly finish: () => Promise<void>
  readonly close: () => void
  /** Opens a session of the same command with other options, as for another cluster. The caller closes it. */
  readonly openOther: (environment: CliEnvironment, options: SharedOptions) => Session
  /** The words of the command line after `--`. */
  readonly afterDashes: readonly string[]
  /** The exit code if the command does not fail. `exec` sets that of its program. */
  exitCode: number
}

const silentNodeMs = 2_000

export interface ClientNeeds {
  /** Trust no node: return only what can be verified against genesis.json. */
  readonly proven: boolean
  /** Accept the local state of any node or edge. */
  readonly local?: boolean
  /** A revoked key is an error. Without this, the read goes on anonymously, with a warning. */
  readonly requireIdentity?: boolean
  /** Open no key, unless the cluster is private. */
  readonly anonymous?: boolean
}

export function createSession(
  given: CliEnvironment,
  command: Command,
  {
    printsData = false,
    afterDashes = [],
    folder = 'search',
    learnsNodes = 'afterwards',
    options = command.optsWithGlobals<SharedOptions>(),
  }: {
    readonly printsData?: boolean
    readonly afterDashes?: readonly string[]
    readonly folder?: FolderUse
    readonly learnsNodes?: LearnTime
    readonly options?: SharedOptions
  } = {},
): Session {
  const route = new CommandRoute(given, options)
  const environment = following(route, given)
  const name = commandName(command)
  const output = createOutput(environment, {
    json: options.json === true,
    verbose: options.verbose === true,
    command: () => name,
    printsData,
    clusterOption,
  })
  const resolve = (file: string): string => path.resolve(environment.workingDirectory, file)
  const isDryRun = options.dryRun === true
  let found: FoundCluster | undefined
  const isTimeoutGiven = command.getOptionValueSourceWithGlobals('timeout') === 'cli'
  let cluster: Promise<ClusterDirectory> | undefined
  let client: Promise<CountersignClient> | undefined
  let eachNode: ReturnType<Session['eachNode']> | undefined
  /** How `client` reads. A second token could need a second touch of a hardware key. */
  let reader: Pick<ConnectOptions, 'readAs'> = {}
  let key: Promise<OwnKey> | undefined
  let news: NodeNews | undefined
  /** Stands for `cluster` while its nodes are learned, which may need the key and so a connection. */
  let unlearned: ClusterDirectory | undefined
  let actor = options.as
  let isWarned = false
  let isWarnedAhead = false
  let closed = false

  const session: Session = {
    environment,
    route,
    output,
    found: () => (found ??= findCluster(environment, options, folder)),
    get directory() {
      return session.found().directory
    },
    get isFolderNamed() {
      return /^[-$]/.test(session.found().by)
    },
    dirOption: options.dir === undefined ? '' : ` --dir ${shellWord(options.dir)}`,
    options,
    isDryRun,
    resolve,
    afterDashes,
    exitCode: 0,
    cluster: () => (cluster ??= readCluster()),
    clusterIfThere: async () =>
      existsSync(path.join(session.directory, 'cluster.json')) ? session.cluster() : undefined,
    clusterSource: async () => (await nodeNews()).source,
    upstreams: async (file) => (await nodeNews()).upstreams(file),
    client: (needs = { proven: false }) => (client ??= connect(needs)),
    eachNode: () => (eachNode ??= dialEach()),
    person: () => actor ?? nonEmpty(environment.variables['COUNTERSIGN_AS']),
    actAs(person) {
      actor = person
    },
    async actAsKeyOwner() {
      actor = session.person() ?? (await (await ownKey()).ownerIfNeeded())
    },
    async signer() {
      // Read the cluster folder first, so that its absence is reported before a missing key.
      const known = await session.cluster()
      const { person, signer } = await (await ownKey()).signatory()
      const { guardedSigner } = await import('./guarded-signer.js')
      const mayPropose = takesDryRun(command)
      return { person, signer: guardedSigner(known, signer, { isDryRun, mayPropose }) }
    },
    async author() {
      const { person, signer } = await session.signer()
      const { clusterId } = await session.cluster()
      return { clusterId, person, keyId: signer.keyId }
    },
    timeoutMs: () => parseTime(options.timeout ?? '10s'),
    abortOnInterrupt() {
      const stop = new AbortController()
      const done = environment.onInterrupt(() => {
        stop.abort()
      })
      return { stop, done }
    },
    isTimeoutGiven,
    eachNodeMs: isTimeoutGiven ? parseTime(options.timeout ?? '') : silentNodeMs,
    async readAs() {
      await actAsMember()
      if (session.person() === undefined) return {}
      return readAs((await session.cluster()).clusterId, { isRequired: true })
    },
    readAsIfPrivate,
    async readAsService(person) {
      const { OwnKey } = await import('./people/own-key.js')
      const { clusterId } = await session.cluster()
      const { audience } = options
      const own =
        session.person() === person
          ? await ownKey()
          : new OwnKey({ ...session, person: () => person }, dial)
      return own.readAs({ clusterId, person, ...(audience !== undefined && { audience }) })
    },
    async confirm(question, shown) {
      if (isDryRun) throw new DryRunEnd(shown?.())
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
    openOther: (other, itsOptions) => createSession(other, command, { options: itsOptions }),
    finish: async () => news?.finish(client),
    close() {
      if (closed) return
      closed = true
      news?.close()
      eachNode?.then(
        (all) => {
          for (const open of all.values()) open.close()
        },
        () => undefined,
      )
      client?.then(
        (open) => {
          open.close()
        },
        () => undefined,
      )
    },
  }
  return session

  /** A command that has not looked for its cluster, or creates one, prints nothing about the one that would be found. */
  function clusterOption(): string {
    if (found === undefined) return ''
    const { listed, directory } = found
    if (options.cluster !== undefined)
      return optionForCluster({ name: options.cluster, folder: directory })
    if (listed === undefined || folder === 'new') return ''
    return knownClusters(environment).length > 1 ? optionForCluster(listed) : ''
  }

  // Imported lazily, because help and completion need neither documents nor signatures.
  async function readCluster(): Promise<ClusterDirectory> {
    const { directory, problem } = session.found()
    if (problem !== undefined) throw problem
    const { readClusterFolder } = await import('./local-files.js')
    const { NodeNews } = await import('./node-news.js')
    const files = await readClusterFolder(directory)
    route.choose(files)
    news = new NodeNews(session, files, learnsNodes)
    unlearned = files
    return news.begin().finally(() => (unlearned = undefined))
  }

  async function nodeNews(): Promise<NodeNews> {
    await session.cluster()
    invariant(news !== undefined, 'The cluster was read without its learned nodes.')
    return news
  }

  async function readAs(
    clusterId: string,
    how: Pick<ReadAs, 'isRequired' | 'notCounted'>,
  ): Promise<{ readonly readAs?: ReadAs<AsyncSigner> }> {
    const person = session.person()
    if (person === undefined) return {}
    const { audience } = options
    const who = { clusterId, person, clockWrong, ...how }
    const readAs = await (
      await ownKey()
    ).readAs({ ...who, ...(audience !== undefined && { audience }) })
    return readAs === undefined ? {} : { readAs }
  }

  /** A program that runs for long must know from its start whether it needs the key that is there. */
  async function actAsMember(): Promise<void> {
    const known = session.person() === undefined && (await session.clusterIfThere())
    if (known) actor = await (await ownKey()).ownerIfPrivate(known.genesis)
  }

  /** Other commands open the key only when a private cluster asks for it, which costs an open cluster nothing. */
  async function readAsIfPrivate(): Promise<ReadAs<AsyncSigner> | undefined> {
    actor = session.person() ?? (await (await ownKey()).owner())
    const { clusterId } = unlearned ?? (await session.cluster())
    if (reader.readAs === undefined) reader = await readAs(clusterId, {})
    return reader.readAs
  }

  function ownKey(): Promise<OwnKey> {
    return (key ??= import('./people/own-key.js').then(({ OwnKey }) => new OwnKey(session, dial)))
  }

  function clockWrong(problem: string): void {
    output.warn(escapeLine(problem))
  }

  /** Warns only once, however many reads are affected. */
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
    const { proven, local = false, requireIdentity = false, anonymous = false } = needs
    const known = await session.cluster()
    if (learnsNodes === 'meanwhile' && !anonymous) await actAsMember()
    reader = anonymous
      ? {}
      : await readAs(known.clusterId, requireIdentity ? { isRequired: true } : { notCounted })
    const upstreams = learnsNodes === 'meanwhile' ? await session.upstreams() : undefined
    const trust = upstreams?.trust ?? { genesis: known.genesisBytes, restores: known.restores }
    const client = await dial({
      local,
      leader: news?.leader,
      readAsIfPrivate,
      ...upstreams?.place,
      ...reader,
      ...(proven && { trust }),
    })
    upstreams?.start({ client, trust, readAsIfPrivate })
    news?.ask(client)
    return client
  }

  async function dialEach(): ReturnType<Session['eachNode']> {
    const connectionsOf = await session.client()
    const { nodes } = await session.cluster()
    const addresses = new Set(options.address ?? nodes.map((node) => node.client))
    const all = new Map<string, CountersignClient>()
    for (const address of addresses.size > 1 ? addresses : [])
      all.set(
        address,
        await dial({ readAsIfPrivate, ...reader, connectionsOf, addresses: [address] }),
      )
    // An environment may answer for every address with one client, which is then the only node.
    return new Set(all.values()).size > 1 ? all : new Map()
  }

  async function dial(how: Partial<ConnectOptions>): Promise<CountersignClient> {
    const known = unlearned ?? (await session.cluster())
    return environment.connect({
      addresses: options.address ?? known.nodes.map((node) => node.client),
      ca: known.caNow,
      deadlineMs: session.timeoutMs(),
      clusterAhead: warnAhead,
      ...how,
    })
  }
}

export function following(route: CommandRoute, environment: CliEnvironment): CliEnvironment {
  return withMembers(environment, {
    connect: (how) => environment.connect({ via: route.via, ...how }),
  })
}

const withYes = 'Review the change with `preview` or `show`, then add `--yes`.'

function nonEmpty(text: string | undefined): string | undefined {
  return text === '' ? undefined : text
}

/** Returns true if somebody is at the terminal, and no option has turned the questions off. */
export function mayAsk({
  environment,
  options,
}: Pick<Session, 'environment' | 'options'>): boolean {
  return environment.stdinIsTerminal && options.json !== true && options.yes !== true
}

export function commandName(command: Command): string {
  const names: string[] = []
  for (let at = command; at.parent !== null; at = at.parent) names.unshift(at.name())
  return names.join(' ')
}
