import { access, constants, stat, writeFile } from 'node:fs/promises'
import path from 'node:path'
import type { Command } from 'commander'
import type { ProvenLevel, Trust } from '../../core/audit/receipt/index.js'
import { withoutCredentials } from '../../base/address.js'
import type { CountersignError } from '../../base/errors.js'
import {
  deploymentValue,
  readDeploymentValue,
  readReference,
  releaseDigest,
  shortDigest,
  type Deployment,
} from '../../domain/deployments/index.js'
import { readTrustPolicy } from '../audit/trust.js'
import { trustInFolder } from '../../tasks/verify-log/index.js'
import {
  digestSubject,
  Gate,
  releaseSubject,
  type GateRequest,
  type Manifest,
  type GateSubject,
} from '../../tasks/pipeline-gate/index.js'
import { requestedByOption, requestersOf } from '../changes/requesters.js'
import type { OpenSession } from '../command-module.js'
import { asDryRunEnd } from '../dry-run.js'
import { explain } from '../failure-text.js'
import { approvalJson, approvalLines, policyOption, provenLevelOption } from './approval.js'
import {
  artifactArgument,
  readTarget,
  targetOption,
  usualReceiptFile,
  type Artifact,
} from './artifact.js'
import { ciRunOf, type CiRun } from './ci-run.js'
import { cloneOf } from './clone.js'
import { badInput, failure, outputFailure, usage } from '../../base/failures.js'
import { createLog, type Output } from '../output.js'
import type { Session } from '../session.js'
import { addTextOptions, notSecretOption, type TextOptions } from '../shared-options.js'
import { parseDurationText, parseTime } from '../../base/time-text.js'
import { shortId } from '../../base/short-id.js'
import { definedFields } from '../../base/defined-fields.js'
import { addManifestOptions, loadManifest, refuseWithoutManifest } from './manifest.js'
import { mistakeIn } from './mistaken-file.js'
import { escapeLine } from '../terminal-text.js'
import { DeploymentProgress } from './progress.js'
import { fallBack, proposeDeployment, type DeploymentRequest } from './propose-deployment.js'
import { planOption, readArtifactOrPlan } from './read-plan.js'
import {
  addSecondOptions,
  checkSecondOptions,
  loadSecondManifest,
  type SecondOptions,
} from './second-target.js'
import { withdrawOutdated } from './withdraw-outdated.js'

interface Options extends TextOptions, SecondOptions {
  readonly receipt: string
  readonly wait: string
  readonly open?: string
  readonly again?: string
  readonly maxAge?: string
  readonly out?: string
  readonly name?: string
  readonly repository?: string
  readonly commit?: string
  readonly page?: string
  readonly model?: string
  readonly requestedBy?: readonly string[]
  readonly trustOneNode?: true
  readonly policy?: string
  readonly level: ProvenLevel
}

export function define(command: Command, open: OpenSession): void {
  command
    .argument(...artifactArgument)
    .requiredOption(...targetOption)
    .option('--wait <time>', 'how long to wait for the approvals; 0 asks and does not wait', '1h')
    .option('--receipt <file>', 'write the receipt to this file', usualReceiptFile)
    .option('--max-age <time>', 'ask for a fresh approval if the last one is older, e.g. 24h')
  addManifestOptions(command).option(
    '--out <file>',
    'with --manifest: once approved, write what to apply to this file',
  )
  addTextOptions(addSecondOptions(command).addOption(planOption()), notSecretOption)
    .option('--open <time>', 'time to collect approvals, if shorter than in the policy')
    .option(
      '--again <change>',
      'ask again after this change was rejected, withdrawn or revoked, or go back behind it; several with commas',
    )
    .option(
      '--name <text>',
      'name of the artifact; a newer build with this name replaces one that waits (default: that of the image or file, but then a file replaces none)',
    )
    .option('--repository <url>', 'where its source is (default: from the CI system)')
    .option(
      '--commit <hash>',
      'what it was built from; without it, reviewers see no commits (default: from the CI system)',
    )
    .option('--page <url>', 'address of the web page, for the link (default: $COUNTERSIGN_PAGE)')
    .option('--model <name>', 'for an AI agent: the model that asks')
    .option(...requestedByOption)
    .option(
      '--trust-one-node',
      'do not ask a majority of the nodes whether the approval was revoked',
    )
    .option(...policyOption)
    .addOption(provenLevelOption())
    .addHelpText('after', remarks)
    .action(async (text: string, options: Options) => {
      const session = open()
      const { environment, output } = session
      environment.runAs('job')
      readTarget(options.for)
      refuseWithoutManifest(options)
      checkSecondOptions(text, options)
      const manifest = options.manifest && (await loadManifest(session, text, options))
      const subject = await subjectOf(session, manifest ?? text, options)
      const second = await secondOf(session, text, subject, options)
      const request = {
        ...(await requestOf(session, subject, options)),
        ...definedFields({ second }),
      }
      await refuseUnwritable(session, text, options)
      const log = createLog(session)
      const { approval, receipt } = await passGate(session, log, request).catch(throwUnapproved)
      if (session.isDryRun) {
        // A job must not go on with the receipt or the manifest of an earlier run.
        const message = `Change ${shortId(approval.changeId)} has approved this. A dry run writes no receipt.`
        throw failure('DEPLOYMENT_PENDING', message, withoutDryRun, { dryRun: true, changes: [] })
      }
      await write(session.resolve(options.receipt), 'receipt', receipt)
      if (manifest !== undefined) await handOver({ session, log }, manifest, options)
      const how = { style: output.style, nowMs: environment.wallMs() }
      output.result(approvalJson(approval, options.receipt), () =>
        approvalLines(approval, options.receipt, how),
      )
    })
}

const withoutDryRun = 'Run it again without --dry-run.'

/** Exit code 0 would let a job deploy. */
function throwUnapproved(thrown: unknown): never {
  const { changes } = asDryRunEnd(thrown)
  const message = 'This needs an approval. A dry run proposes nothing.'
  throw failure('DEPLOYMENT_PENDING', message, withoutDryRun, { dryRun: true, changes })
}

async function passGate(
  session: Session,
  log: Output,
  request: GateRequest & DeploymentRequest,
): ReturnType<Gate['pass']> {
  const { environment } = session
  const cluster = await session.cluster()
  const client = await session.client({ proven: false, requireIdentity: true })
  const timeoutMs = session.timeoutMs()
  const connection = { ca: cluster.caNow, deadlineMs: timeoutMs, ...(await session.readAs()) }
  const nowMs = (): number => environment.wallMs()
  const stop = new AbortController()
  const done = environment.onInterrupt(() => {
    stop.abort()
    client.close()
  })
  const gate = new Gate(
    {
      client,
      cluster,
      timeoutMs,
      nowMs,
      clusterId: cluster.clusterId,
      person: session.person(),
      signatory: async () => (await session.author()).person,
      signal: stop.signal,
      progress: new DeploymentProgress(log, nowMs),
      explain: (error) => explain(error).message,
      dial: (address, nodeCertified) =>
        environment.connect({ ...connection, addresses: [address], nodeCertified }),
      propose: (proposal) => proposeDeployment({ session, client, log }, request, proposal),
      fallBack: (change) => fallBack({ session, client, log }, change),
      withdraw: (change, comment) => withdrawOutdated(session, client, change, comment),
      clone: cloneOf(environment),
    },
    request,
  )
  return gate.pass().finally(done)
}

const remarks = `
Running it again is safe: it finds the same change. Exit codes:
    0  approved; the receipt is verified and written
    8  the cluster did not answer within --wait
   12  rejected or withdrawn
   13  expired
   14  stale: the path, the change or its rules were changed
   15  not decided within --wait; the change stays open. Also ends a dry run
   16  the approval was revoked
   19  a newer version waits or is approved, or the release was rolled back
  130  interrupted; the change stays open
For a hotfix, a person runs:
  countersign propose --like CHANGE --emergency --reason "..."

See docs/guides/deployments.md and docs/guides/releases.md.`

async function requestOf(
  session: Session,
  subject: GateSubject,
  options: Options,
): Promise<GateRequest & DeploymentRequest> {
  const { variables } = session.environment
  const { title, reason, ticket, open, model, level, wait, maxAge } = options
  const run = ciRunOf(variables)
  const page = options.page ?? variables['COUNTERSIGN_PAGE'] ?? ''
  return {
    subject,
    level,
    trust: await trustOf(session, options),
    waitMs: wait === '0' || session.isDryRun ? 0 : parseTime(wait),
    reasons: [reason, run.started].flatMap((line) => (line?.trim() ? line : [])),
    requesters: requestersOf(session, options.requestedBy),
    trustsOneNode: options.trustOneNode === true,
    again: againOf(options),
    ...(maxAge !== undefined && { maxAgeMs: parseTime(maxAge) }),
    ...definedFields({ title, ticket, model }),
    ...(open !== undefined && { open: parseDurationText(open) }),
    ...(page !== '' && { page: page.replace(/\/+$/, '') }),
  }
}

async function subjectOf(
  session: Session,
  given: Manifest | string,
  options: Options,
): Promise<GateSubject> {
  const run = ciRunOf(session.environment.variables)
  if (typeof given === 'string') {
    const artifact = await readArtifactOrPlan(session, given, options.plan)
    const warning = await mistakeIn(session.resolve(given), given)
    if (warning !== null) createLog(session).note(escapeLine(warning))
    const reference = readReference(given)
    const isNamed =
      options.name !== undefined || (reference.kind === 'digest' && reference.name !== null)
    return digestSubject(deploymentOf(artifact, options, run), isNamed)
  }
  if (options.name !== undefined)
    throw usage('A release has no name.', 'Use --title instead of --name.')
  const { release } = given
  const { source } = deploymentOf({ name: null, digest: releaseDigest(release) }, options, run)
  return releaseSubject({ ...release, ...definedFields({ source }) })
}

async function secondOf(
  session: Session,
  file: string,
  first: GateSubject,
  options: Options,
): Promise<GateSubject | undefined> {
  const { then: target } = options
  if (target === undefined) return undefined
  if (options.manifest)
    return subjectOf(session, await loadSecondManifest(session, file, options), options)
  const [deployment] = first.images
  return deployment && digestSubject({ ...deployment, target }, first.isNamed)
}

function deploymentOf(
  artifact: Artifact & Pick<Deployment, 'plan'>,
  { for: target, name, repository, commit }: Options,
  run: CiRun,
): Deployment {
  const read = readDeploymentValue(
    deploymentValue({
      target,
      digest: artifact.digest,
      ...definedFields({ plan: artifact.plan }),
      artifact: name ?? artifact.name ?? shortDigest(artifact.digest),
      source: {
        ...run.source,
        ...(repository !== undefined && { repository: withoutCredentials(repository) }),
        ...(commit !== undefined && { commit }),
      },
    }),
  )
  if (read.kind === 'ok') return read.deployment
  throw badInput(
    `The deployment is not valid: ${read.why}.`,
    'Set it with --name, --repository or --commit.',
  )
}

async function trustOf(session: Session, { policy, level }: Options): Promise<Trust> {
  if (policy !== undefined) {
    return { kind: 'policy', policy: await readTrustPolicy(session.resolve(policy)) }
  }
  if (level === 'witnessed') {
    throw usage(
      '--level witnessed needs a trust policy, because genesis.json lists no witnesses.',
      'Add --policy <file>. `countersign audit policy` prints one.',
    )
  }
  return trustInFolder(await session.cluster())
}

/** Treats an empty --again as absent, so that a job can pass on an optional parameter. */
function againOf({ again = '', reason = '' }: Options): readonly string[] {
  if (again === '') return []
  const ids = again.toLowerCase().split(',')
  if (!ids.every((id) => /^[0-9a-f]{8,32}$/.test(id))) {
    throw usage(
      `--again ${again}: this is not a change id.`,
      'Give the first 8 digits or more. The gate prints them when it refuses.',
    )
  }
  if (reason.trim() === '') {
    throw usage('--again needs a reason.', 'Add --reason "...": say what is different now.')
  }
  return ids
}

/** Writes what to apply, or says that the file which the job has is not that. */
async function handOver(
  { session, log }: { readonly session: Session; readonly log: Output },
  { objects }: Manifest,
  { out, pin, namespace }: Options,
): Promise<void> {
  if (out !== undefined) {
    // JSON means the same to every reader.
    const list = JSON.stringify({ apiVersion: 'v1', kind: 'List', items: objects }, null, 2)
    await write(session.resolve(out), 'out', `${list}\n`)
  } else if (pin !== undefined || namespace !== undefined) {
    const lacks = pin === undefined ? 'namespace' : 'digests'
    log.note(
      `The release has the ${lacks} that your manifest may lack. If no file agent applies it, add --out FILE and apply that file.`,
    )
  }
}

type FileOption = 'receipt' | 'out'

async function write(
  file: string,
  option: FileOption,
  content: Uint8Array | string,
): Promise<void> {
  // A manifest can have Secrets.
  await writeFile(file, content, option === 'out' ? { mode: 0o600 } : {}).catch(
    (thrown: unknown) => {
      throw unwritable(file, option, thrown)
    },
  )
}

/** Checks that the results can be written, so that the gate fails before the wait and not after it. */
async function refuseUnwritable(
  { resolve }: Session,
  artifact: string,
  options: Options,
): Promise<void> {
  const taken = new Map([[resolve(artifact), 'the artifact']])
  if (options.pin !== undefined) taken.set(resolve(options.pin), 'the file of --pin')
  for (const option of ['receipt', 'out'] as const) {
    const name = options[option]
    if (name === undefined) continue
    if (option === 'out' && name === '-')
      throw usage('--out needs a file.', 'Name one, and apply it once the gate has passed.')
    const file = resolve(name)
    const what = option === 'out' ? '--out' : 'The receipt'
    const other = taken.get(file)
    if (other !== undefined) throw usage(`${what} would overwrite ${other}.`)
    taken.set(file, 'the receipt')
    const found = await stat(file).catch(() => null)
    if (found?.isDirectory() === true) throw unwritable(file, option, 'it is a folder')
    await access(found === null ? path.dirname(file) : file, constants.W_OK).catch(
      (thrown: unknown) => {
        throw unwritable(file, option, thrown)
      },
    )
  }
}

function unwritable(file: string, option: FileOption, thrown: unknown): CountersignError {
  return outputFailure(file, thrown, `Name another file with --${option}.`)
}
