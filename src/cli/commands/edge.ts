import { once } from 'node:events'
import { existsSync } from 'node:fs'
import path from 'node:path'
import type { Command } from 'commander'
import { parseAddress } from '../../base/address.js'
import { FollowedIdentity } from '../../base/certificates.js'
import { currentCa } from '../../client/index.js'
import type { Alarm, EdgeOptions, EdgeStatus } from '../../edge/index.js'
import { CountersignError } from '../../base/errors.js'
import { listIn } from '../../base/text.js'
import type { OpenSession } from '../command-module.js'
import { escapeLine } from '../terminal-text.js'
import { usage } from '../failures.js'
import { readJsonBytes, readTextFile } from '../documents/read-text.js'
import type { Session } from '../session.js'

interface Options {
  readonly data?: string
  readonly join?: string
  readonly genesis?: string
  readonly ca?: string
  readonly policy?: string
  readonly witnessed?: true
  readonly http: string
  readonly open?: true
  readonly grpc?: string
  readonly certificate?: string
  readonly certificateKey?: string
  readonly plaintext?: true
}

export function define(command: Command, open: OpenSession): void {
  command
    // Not a required option of commander: that would be asked of the commands below too.
    .option('--data <dir>', 'where the edge keeps its copy; made if it is missing; else <dir>/edge')
    .option('--join <addresses>', 'client addresses of nodes or other edges, with commas between')
    .option('--genesis <file>', 'founding document of the cluster: whom the edge believes')
    .option('--ca <file>', 'PEM of the CA of their certificates')
    .option('--policy <file>', 'trust policy in the place of the nodes of genesis (tlog-policy)')
    .option('--witnessed', 'take only what external witnesses have cosigned too; with --policy')
    .option('--http <host:port>', 'where it serves over HTTP', '127.0.0.1:7500')
    .option('--open', 'over HTTP to everybody who reaches the port, not to this machine alone')
    .option('--grpc <host:port>', 'where it serves clients and other edges; left out: nowhere')
    .option('--certificate <file>', 'PEM certificate of the gRPC port')
    .option('--certificate-key <file>', 'PEM key of that certificate')
    .option('--plaintext', 'gRPC without TLS, below and above; on loopback only')
    .addHelpText('after', remarks)
    .action(async (options: Options) => {
      await runEdge(open(), options)
    })
}

const remarks = `
What is left out of --join, --genesis and --ca comes from the cluster material (--dir).
It goes on serving when nobody above it answers, and stops on SIGTERM or SIGINT. Read it with
\`curl http://127.0.0.1:7500/config/prod/payments/timeout_ms\`, or see docs/reading-configuration.md#edge-replicas.`

async function runEdge(session: Session, options: Options): Promise<void> {
  const { output, environment } = session
  environment.outliveOutput()
  const stop = new AbortController()
  const done = environment.onInterrupt(() => {
    stop.abort()
  })
  // Loaded only now: a server is no small part of the process.
  const { startEdge } = await import('../../edge/index.js')
  let isStarted = false
  const edge = await startEdge({
    ...(await session.readAs()),
    ...(session.options.audience !== undefined && { audience: session.options.audience }),
    ...(await placesOf(session, options)),
    wallMs: () => environment.wallMs(),
    completed: () => {
      // Before that, the first lines will say it.
      if (isStarted) sayReady(session, edge.status())
    },
    alarmed: (alarm) => {
      sayAlarm(session, alarm)
    },
    failed: (error) => {
      stop.abort(error)
    },
  })
  try {
    const { ready, revision, paths } = edge.status()
    const facts = { url: edge.url, grpc: edge.grpcAddress, ready, revision, paths }
    output.result({ event: 'started', ...facts }, () => [
      `edge at ${edge.url}/config/${edge.grpcAddress === null ? '' : `, gRPC at ${edge.grpcAddress}`}`,
      ready ? `  ${heldText({ revision, paths })}` : '  holds no whole configuration yet',
    ])
    if (edge.readersMax !== null) {
      const readers = `${String(edge.readersMax)} readers`
      output.warn(`few files may be open, so ${readers} fit: raise the limit (\`ulimit -Hn\`)`)
    }
    isStarted = true
    if (!stop.signal.aborted) await once(stop.signal, 'abort')
  } finally {
    done()
    await edge.stop()
  }
  if (stop.signal.reason instanceof CountersignError) throw stop.signal.reason
  output.result({ event: 'stopped' }, () => ['stopped'])
}

function sayReady({ output }: Session, { revision, paths }: Held): void {
  output.result({ event: 'ready', revision, paths }, () => [
    `ready: ${heldText({ revision, paths })}`,
  ])
}

type Held = Pick<EdgeStatus, 'revision' | 'paths'>

function heldText({ revision, paths }: Held): string {
  return `holds ${String(paths)} paths, up to revision ${String(revision)}`
}

async function placesOf(
  session: Session,
  options: Options,
): Promise<Omit<EdgeOptions, 'wallMs' | 'completed' | 'alarmed' | 'failed' | 'pace'>> {
  const { data, join, plaintext = false } = options
  const file = (name: string): Promise<Uint8Array> => readJsonBytes(session.resolve(name))
  const directory = data === undefined ? ownFolder(session) : session.resolve(data)
  if (options.witnessed === true && options.policy === undefined) {
    throw usage('--witnessed needs --policy: genesis names no external witnesses.')
  }
  const caOf = async (name: string): Promise<() => string> => {
    const at = session.resolve(name)
    return currentCa(at, await readTextFile(at))
  }
  const ca = plaintext
    ? undefined
    : options.ca === undefined
      ? (await session.cluster()).caNow
      : await caOf(options.ca)
  return {
    join:
      (join === undefined ? undefined : addressesIn(join)) ??
      (await session.cluster()).nodes.map(({ client }) => client),
    ...(ca && { ca }),
    genesis: await (options.genesis === undefined
      ? session.cluster().then(({ genesisBytes }) => genesisBytes)
      : file(options.genesis)),
    ...(options.policy !== undefined && { policy: await file(options.policy) }),
    level: options.witnessed === true ? 'witnessed' : 'certified',
    directory,
    http: { listen: options.http, callers: options.open === true ? 'open' : 'loopback' },
    grpc: options.grpc === undefined ? null : { listen: options.grpc, tls: await tlsOf() },
  }

  async function tlsOf(): Promise<NonNullable<EdgeOptions['grpc']>['tls']> {
    if (plaintext) return 'plaintext'
    const { certificate, certificateKey } = options
    if (certificate === undefined || certificateKey === undefined) {
      throw usage(
        '--grpc needs --certificate and --certificate-key.',
        'Make them with `countersign edge certificate`.',
      )
    }
    const files = {
      certificate: session.resolve(certificate),
      key: session.resolve(certificateKey),
    }
    const [own, key] = await Promise.all([readTextFile(files.certificate), readTextFile(files.key)])
    const followed = new FollowedIdentity({
      ...{ files, first: { ca: '', certificate: own, key } },
      wallMs: () => session.environment.wallMs(),
      log: {
        info: () => {
          session.output.result({ event: 'certificate renewed' }, () => ['certificate renewed'])
        },
        warn: ({ problem }) => {
          const why = String(problem)
          session.output.result({ event: 'certificate refused', problem: why }, () => [
            `new certificate refused, the one before stays in use: ${escapeLine(why)}`,
          ])
        },
      },
    })
    followed.start()
    return followed
  }
}

/** `a:1, b:1`. One that is no address would never answer, and nobody would hear why. */
function addressesIn(text: string): readonly string[] {
  const addresses = listIn(text)
  const next = 'Write --join 10.0.0.1:7200,10.0.0.2:7200: the client addresses of nodes or edges.'
  if (addresses.length === 0) throw usage('--join names no address.', next)
  const wrong = addresses.find((address) => (parseAddress(address)?.port ?? 0) === 0)
  if (wrong !== undefined) throw usage(`--join: "${wrong}" is not host:port.`, next)
  return addresses
}

/** In the folder of the cluster; without one there is no place that is surely its own. */
function ownFolder(session: Session): string {
  if (!existsSync(path.join(session.directory, 'cluster.json'))) {
    throw usage('Say where the edge keeps its copy.', 'Add `--data <dir>`.')
  }
  const folder = path.join(session.directory, 'edge')
  session.output.note(`It keeps its copy in ${escapeLine(folder)}`)
  return folder
}

function sayAlarm({ output }: Session, alarm: Alarm): void {
  output.result({ event: 'alarm', ...alarm }, () => [
    `REFUSED ${alarm.kind} from ${escapeLine(alarm.address)}: ${escapeLine(alarm.found)}`,
  ])
}
