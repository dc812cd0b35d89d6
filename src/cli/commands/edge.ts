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
    .option('--data <dir>', 'data folder, created if missing (default: edge in the cluster folder)')
    .option(
      '--join <addresses>',
      'upstreams: client addresses of nodes or other edges, separated by commas',
    )
    .option('--genesis <file>', 'genesis.json of the cluster; the edge verifies changes against it')
    .option('--ca <file>', 'CA certificate of the upstreams (PEM)')
    .option(
      '--policy <file>',
      'trust policy to use instead of the nodes in genesis (tlog-policy format)',
    )
    .option('--witnessed', 'accept only changes that witnesses have cosigned; needs --policy')
    .option('--http <host:port>', 'address to serve HTTP on', '127.0.0.1:7500')
    .option('--open', 'let other machines read over HTTP')
    .option('--grpc <host:port>', 'address to serve clients and other edges on (default: no gRPC)')
    .option('--certificate <file>', 'certificate of the gRPC port (PEM)')
    .option('--certificate-key <file>', 'private key of that certificate (PEM)')
    .option('--plaintext', 'gRPC without TLS, to upstreams and clients; loopback only')
    .addHelpText('after', remarks)
    .action(async (options: Options) => {
      await runEdge(open(), options)
    })
}

const remarks = `
The defaults of --join, --genesis and --ca come from the cluster folder (--dir).
The edge keeps serving when no upstream answers. SIGTERM or SIGINT stops it.
To read a value: curl http://127.0.0.1:7500/config/prod/payments/timeout_ms
More: docs/reading-configuration.md#edge-replicas`

async function runEdge(session: Session, options: Options): Promise<void> {
  const { output, environment } = session
  environment.outliveOutput()
  const stop = new AbortController()
  const done = environment.onInterrupt(() => {
    stop.abort()
  })
  // Loaded only now, because the server code is large.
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
      ready ? `  ${heldText({ revision, paths })}` : '  waiting for the full configuration',
    ])
    if (edge.readersMax !== null) {
      const readers = `${String(edge.readersMax)} readers`
      output.warn(`The open file limit allows only ${readers}. Raise it (\`ulimit -Hn\`).`)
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
  return `serving ${String(paths)} paths at revision ${String(revision)}`
}

async function placesOf(
  session: Session,
  options: Options,
): Promise<Omit<EdgeOptions, 'wallMs' | 'completed' | 'alarmed' | 'failed' | 'pace'>> {
  const { data, join, plaintext = false } = options
  const file = (name: string): Promise<Uint8Array> => readJsonBytes(session.resolve(name))
  const directory = data === undefined ? ownFolder(session) : session.resolve(data)
  if (options.witnessed === true && options.policy === undefined) {
    throw usage('--witnessed needs --policy, because genesis names no witnesses.')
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
        'Create them with `countersign edge certificate`.',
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
            `new certificate refused, still using the old one: ${escapeLine(why)}`,
          ])
        },
      },
    })
    followed.start()
    return followed
  }
}

/** `a:1, b:1`. An invalid address would never answer, and the user would not learn why. */
function addressesIn(text: string): readonly string[] {
  const addresses = listIn(text)
  const next = 'Write --join 10.0.0.1:7200,10.0.0.2:7200: the client addresses of nodes or edges.'
  if (addresses.length === 0) throw usage('--join needs at least one address.', next)
  const wrong = addresses.find((address) => (parseAddress(address)?.port ?? 0) === 0)
  if (wrong !== undefined) throw usage(`--join: "${wrong}" is not host:port.`, next)
  return addresses
}

/** In the folder of the cluster; without one there is no place that is surely its own. */
function ownFolder(session: Session): string {
  if (!existsSync(path.join(session.directory, 'cluster.json'))) {
    throw usage('The edge needs a data folder.', 'Add `--data <dir>`.')
  }
  const folder = path.join(session.directory, 'edge')
  session.output.note(`Data folder: ${escapeLine(folder)}`)
  return folder
}

function sayAlarm({ output }: Session, alarm: Alarm): void {
  output.result({ event: 'alarm', ...alarm }, () => [
    `REFUSED ${alarm.kind} from ${escapeLine(alarm.address)}: ${escapeLine(alarm.found)}`,
  ])
}
