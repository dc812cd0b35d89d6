import { once } from 'node:events'
import type { Command } from 'commander'
import type { AdmissionEvent } from '../../daemons/kubernetes/admission/index.js'
import { isId } from '../../core/approval/index.js'
import { certificatesIn, identityProblem } from '../../base/certificates.js'
import { CountersignError } from '../../base/errors.js'
import type { OpenSession } from '../command-module.js'
import {
  addCopyOptions,
  copyOptionsOf,
  followCertificate,
  type CopyFlags,
} from '../daemons/copy-options.js'
import { readTextFile } from '../../domain/formats/index.js'
import { badInput, usage } from '../../base/failures.js'
import type { Session } from '../session.js'
import { addReaderOptions, readerOf, type ReaderOptions } from '../shared-options.js'
import { escapeLine } from '../terminal-text.js'

interface Options extends CopyFlags, ReaderOptions {
  readonly name: string
  readonly listen: string
  readonly http: string
  readonly certificate?: string
  readonly certificateKey?: string
  readonly clientCa?: string
}

export function define(command: Command, open: OpenSession): void {
  command
    .option('--name <name>', 'use the admission policy at /admission/<name>', 'default')
    .option('--listen <host:port>', 'address to serve the webhook on, with TLS', '127.0.0.1:8443')
    .option('--certificate <file>', 'certificate of the webhook (PEM); reloaded when it changes')
    .option('--certificate-key <file>', 'private key of that certificate (PEM)')
    .option('--client-ca <file>', 'answer only callers with a certificate of this CA (PEM)')
    .option('--http <host:port>', 'address to serve probes and metrics on', '127.0.0.1:7501')
  addCopyOptions(addReaderOptions(command), 'admission')
    .addHelpText('after', remarks)
    .action(async (options: Options) => {
      await serve(open(), options)
    })
}

const remarks = `
The defaults of --join, --genesis and --ca come from the cluster folder (--dir).
The webhook answers from its own verified copy, also while the cluster is down. SIGTERM or SIGINT stops it.
Give it the --replica and --label of the file agent that applies releases to its Kubernetes cluster.
More: docs/operating/kubernetes-admission.md`

const makeCertificate = 'Create them with `countersign edge certificate NAME`, or use your own CA.'

async function serve(session: Session, options: Options): Promise<void> {
  const { output, environment } = session
  const { name, listen, http, certificate, certificateKey, clientCa } = options
  if (!isId(name)) throw usage('--name takes lower-case letters, digits and "-".')
  if (certificate === undefined || certificateKey === undefined) {
    throw usage('The webhook needs --certificate and --certificate-key.', makeCertificate)
  }
  const { reader: unit } = readerOf(options)
  environment.runAs('daemon')
  const { stop, done } = session.abortOnInterrupt()
  const tls = await followCertificate(session, certificate, certificateKey)
  try {
    // Validity dates are not checked, because an expired certificate can be renewed while the webhook runs.
    const problem = identityProblem(tls, { nowMs: null, anyIssuer: true })
    if (problem !== null) throw badInput(`${certificate}: ${problem}.`, makeCertificate)
    // Imported lazily, because the server code is large.
    const { startAdmission, admissionLimits } =
      await import('../../daemons/kubernetes/admission/index.js')
    const admission = await startAdmission({
      ...(await copyOptionsOf(session, options, 'admission')),
      name,
      unit,
      listen,
      http,
      tls,
      ...(clientCa !== undefined && { clientCa: await readCa(session, clientCa) }),
      elapsedMs: () => performance.now(),
      log(event) {
        if ((environment.stdout.waitingBytes ?? 0) > admissionLimits.logWaitingBytesMax)
          return false
        output.result(event, () => linesOf(event).map(escapeLine))
        return true
      },
      failed: (error) => {
        stop.abort(error)
      },
    })
    if (!stop.signal.aborted) await once(stop.signal, 'abort')
    await admission.stop()
  } finally {
    done()
    tls.stop()
  }
  if (stop.signal.reason instanceof CountersignError) throw stop.signal.reason
  output.result({ event: 'stopped' }, () => ['stopped'])
}

/** Reads the client CA and refuses an empty one, with which Node would trust all public CAs. */
async function readCa(session: Session, file: string): Promise<string> {
  const pem = await readTextFile(session.resolve(file))
  try {
    if (certificatesIn(pem).length > 0) return pem
  } catch {
    // An unparsable file gets the same error as an empty one.
  }
  throw badInput(
    `${file} has no valid certificate.`,
    "Give --client-ca the CA of the API server's client certificate, as PEM.",
  )
}

const policyStates = {
  active: 'active',
  starting: 'waiting for the full configuration',
  missing: 'missing, so all new images are denied',
  invalid: 'not valid, so all new images are denied',
  restricted: 'not readable, so all new images are denied; start the webhook with --as',
}

function linesOf(event: AdmissionEvent): readonly string[] {
  switch (event.event) {
    case 'started':
      return [`webhook at ${event.url}, status at ${event.statusUrl}/status`]
    case 'policy':
      return [
        `policy ${event.path}: ${policyStates[event.state]}`,
        ...event.faults.map((fault) => `  ${event.state === 'active' ? 'ignored: ' : ''}${fault}`),
      ]
    case 'decision': {
      const { time, allowed, reason, operation, kind, namespace, name, user, images } = event
      const object = [namespace, name, event.subResource].filter((part) => part !== '').join('/')
      const why = event.wouldDeny === undefined ? reason : `${reason}: ${event.wouldDeny}`
      const words = [
        time,
        allowed ? 'admitted' : 'DENIED',
        `(${why})`,
        operation,
        kind,
        object,
        `by ${user}`,
        ...(event.dryRun ? ['(dry run)'] : []),
        ...new Set(images.flatMap(({ image }) => image ?? [])),
      ]
      return [words.join(' ')]
    }
    case 'bad request':
      return [`a request was not a valid review: HTTP ${event.status}`]
    case 'error':
      return [`error: ${event.message}`]
  }
}
