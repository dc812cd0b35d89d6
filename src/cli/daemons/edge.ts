import { once } from 'node:events'
import type { Command } from 'commander'
import type { EdgeOptions, EdgeStatus } from '../../daemons/edge/index.js'
import { CountersignError } from '../../base/errors.js'
import type { OpenSession } from '../command-module.js'
import { addCopyOptions, copyOptionsOf, followCertificate, type CopyFlags } from './copy-options.js'
import { usage } from '../../base/failures.js'
import type { Session } from '../session.js'
import { gather } from '../shared-options.js'
import { escapeLine } from '../terminal-text.js'

interface Options extends CopyFlags {
  readonly http: string
  readonly open?: true
  readonly flags?: string
  readonly origin?: readonly string[]
  readonly grpc?: string
  readonly certificate?: string
  readonly certificateKey?: string
}

export function define(command: Command, open: OpenSession): void {
  addCopyOptions(command, 'edge')
    .option('--http <host:port>', 'address to serve HTTP on', '127.0.0.1:7500')
    .option('--open', 'let other machines read over HTTP')
    .option('--flags <host:port>', 'address to serve browsers and phones the public flags on')
    .option('--origin <url>', 'a site whose pages may ask for them, or *; repeatable', gather)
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
With --as, it reports which index its replicas have applied.
To read a value: curl http://127.0.0.1:7500/config/prod/payments/timeout_ms
More: docs/operating/edge.md`

async function runEdge(session: Session, options: Options): Promise<void> {
  const { output, environment } = session
  const flags = flagsOf(options)
  environment.runAs('daemon')
  const { stop, done } = session.abortOnInterrupt()
  // Imported lazily, because the server code is large.
  const { startEdge } = await import('../../daemons/edge/index.js')
  let isStarted = false
  const edge = await startEdge({
    ...(await copyOptionsOf(session, options, 'edge')),
    ...(session.options.audience !== undefined && { audience: session.options.audience }),
    http: { listen: options.http, callers: options.open === true ? 'open' : 'loopback' },
    flags,
    grpc:
      options.grpc === undefined
        ? null
        : { listen: options.grpc, tls: await tlsOf(session, options) },
    completed: () => {
      // During startup, the `started` event reports readiness instead.
      if (isStarted) printReady(session, edge.status())
    },
    reportsRefused: ({ code, message }) => {
      output.result({ event: 'cannot report', code, message }, () => [
        `cannot report, so rollouts do not see the replicas of this edge: ${escapeLine(message)}`,
      ])
    },
    failed: (error) => {
      stop.abort(error)
    },
  })
  try {
    const { ready, revision, paths, reports } = edge.status()
    const facts = {
      url: edge.url,
      grpc: edge.grpcAddress,
      ...(edge.flagsUrl !== null && { flags: edge.flagsUrl }),
      ready,
      revision,
      paths,
      reportsAs: reports.as,
    }
    output.result({ event: 'started', ...facts }, () => [
      `edge at ${edge.url}/config/${edge.grpcAddress === null ? '' : `, gRPC at ${edge.grpcAddress}`}`,
      ...(edge.flagsUrl === null ? [] : [`  public flags at ${edge.flagsUrl}/PREFIX`]),
      ready ? `  ${servingText({ revision, paths })}` : '  waiting for the full configuration',
      `  ${reportingText(reports.as)}`,
    ])
    if (edge.readersMax !== null) {
      const readers = `${edge.readersMax} readers`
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

function flagsOf({ flags: listen, origin = [] }: Options): EdgeOptions['flags'] {
  if (listen !== undefined) return { listen, origins: origin.map(parseOrigin) }
  if (origin.length > 0) throw usage('--origin needs --flags.', 'Add --flags 0.0.0.0:7501.')
  return undefined
}

/** Returns it as browsers send it. An app in a web view has a scheme of its own, such as capacitor://localhost. */
function parseOrigin(text: string): string {
  const url = URL.canParse(text) ? new URL(text) : undefined
  if (url !== undefined && /^[^*@?#]+:\/\/[^*@?#/]+\/?$/.test(text))
    return `${url.protocol}//${url.host}`
  if (text === '*') return text
  throw usage(
    `"${text}" is not an origin.`,
    'Give the scheme and the whole host, without a path: --origin https://shop.example.com',
  )
}

function printReady({ output }: Session, { revision, paths }: ServedState): void {
  output.result({ event: 'ready', revision, paths }, () => [
    `ready: ${servingText({ revision, paths })}`,
  ])
}

type ServedState = Pick<EdgeStatus, 'revision' | 'paths'>

function servingText({ revision, paths }: ServedState): string {
  return `serving ${paths} paths at index ${revision}`
}

function reportingText(person: string | null): string {
  if (person !== null) return `reporting for its replicas as ${person}`
  return 'no key (--as): of the reports of replicas, it passes on only signed ones'
}

async function tlsOf(
  session: Session,
  { plaintext, certificate, certificateKey }: Options,
): Promise<NonNullable<EdgeOptions['grpc']>['tls']> {
  if (plaintext === true) return 'plaintext'
  if (certificate === undefined || certificateKey === undefined) {
    throw usage(
      '--grpc needs --certificate and --certificate-key.',
      'Create them with `countersign edge certificate`.',
    )
  }
  return followCertificate(session, certificate, certificateKey)
}
