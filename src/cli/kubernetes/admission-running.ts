/** `admission check --running`: fetches the approvals, reads the cluster's objects, and words the report. */
import { createReadStream } from 'node:fs'
import { access, mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { lengthInWords } from '../../core/approval/index.js'
import { badInput, readFailure, usage } from '../../base/failures.js'
import {
  admissionLimits,
  checkRunning,
  listedObjects,
  readOnce,
  type AdmissionState,
  type RunningFinding,
  type RunningReport,
} from '../../daemons/kubernetes/admission/index.js'
import { table } from '../columns.js'
import type { Session } from '../session.js'
import { escapeLine } from '../terminal-text.js'
import { copyOptionsOf } from '../daemons/copy-options.js'

type ReadPolicy = Extract<AdmissionState['state'], { readonly kind: 'active' }>

/** Without a draft, it uses the cluster's policy at `policyPath`. */
export async function surveyRunning(
  session: Session,
  file: string,
  policyPath: string,
  draft: ReadPolicy | null,
): Promise<ReadPolicy & { readonly running: RunningReport; readonly warnings: readonly string[] }> {
  const chunks = await inputOf(session, file)
  const copy = await fetchCopy(session, policyPath)
  const read = draft ?? activePolicy(copy)
  const objects = listedObjects(chunks, file === '-' ? 'stdin' : file)
  const running = await checkRunning(objects, read.policy, copy)
  const warnings = read.faults.map((fault) => `Ignored: ${fault}.`)
  if (copy.ageMs > read.policy.staleAfterMs) {
    warnings.push(`The approvals are ${lengthInWords(copy.ageMs)} old. Check the nodes.`)
  }
  return { ...read, running, warnings }
}

async function inputOf(session: Session, file: string): Promise<AsyncIterable<Uint8Array>> {
  const { environment } = session
  if (file === '-') {
    if (!environment.stdinIsTerminal) return environment.stdin
    throw usage(
      '`--running -` reads from a pipe.',
      'Put `kubectl get pods -A -o json |` before it.',
    )
  }
  // A wrong name should not show only after the approvals are fetched.
  await access(session.resolve(file)).catch((error: unknown) => {
    throw readFailure(file, error)
  })
  return chunksOf(session.resolve(file))
}

async function* chunksOf(file: string): AsyncGenerator<Uint8Array> {
  try {
    yield* createReadStream(file) as AsyncIterable<Uint8Array>
  } catch (error) {
    throw readFailure(file, error)
  }
}

async function fetchCopy(session: Session, policyPath: string): Promise<AdmissionState> {
  const { output, options } = session
  const data = await mkdtemp(path.join(tmpdir(), 'countersign-admission-'))
  const { stop, done } = session.abortOnInterrupt()
  try {
    const join = options.address && { join: options.address.join(',') }
    const copyOptions = await copyOptionsOf(session, { data, ...join }, 'admission')
    output.progress('Fetching and verifying the approvals')
    // A daemon prints these as events. Here the copy completes or the command fails.
    const quiet = () => undefined
    return await readOnce({
      ...copyOptions,
      stuck: quiet,
      switched: quiet,
      alarmed: quiet,
      policyPath,
      patienceMs: session.timeoutMs(),
      signal: stop.signal,
    })
  } finally {
    done()
    await rm(data, { recursive: true, force: true })
  }
}

function activePolicy({ state, policyPath }: AdmissionState): ReadPolicy {
  if (state.kind === 'active') return state
  if (state.kind === 'restricted') {
    throw badInput(`You may not read ${policyPath}.`, 'Add --as, with a reader of that path.')
  }
  const what = state.kind === 'invalid' ? `is not valid: ${state.faults.join('; ')}` : 'is missing'
  throw badInput(
    `The admission policy ${policyPath} ${what}.`,
    'Give a draft as the file to check, or name another policy with --active.',
  )
}

export function runningLines(report: RunningReport): readonly string[] {
  const { checked, idle, unknownKinds, denied, tolerated } = report
  const unknown = Object.entries(unknownKinds).map(([kind, count]) => `${count} ${kind}`)
  const reasons = new Set(denied.map(({ reason }) => reason))
  return [
    '',
    `objects checked: ${checked}, finished or without pods: ${idle}`,
    ...(unknown.length > 0 ? [`not checked: ${escapeLine(unknown.join(', '))}`] : []),
    ...(denied.length === 0 ? ['Nothing would be denied.'] : section('Would be denied:', denied)),
    ...section('Admitted only by an exception or as a replacement:', tolerated),
    ...(denied.length > 0 ? [''] : []),
    ...[...reasons].flatMap((reason) => remedies[reason] ?? []),
  ]
}

const remedies: Partial<Record<RunningFinding['reason'], string>> = {
  'not-approved': 'not-approved: run `countersign gate IMAGE --for TARGET`.',
  revoked: 'revoked: deploy another version.',
  tag: 'tag: have its digest approved, and deploy it as IMAGE@DIGEST.',
  'no-target': 'no-target: add the namespace to `namespaces`, or add an exception.',
  restricted: 'restricted: add --as, with the reader that the webhook has.',
}

const head = ['NAMESPACE', 'TARGET', 'REASON', 'PODS', 'WORKLOADS', 'IMAGE OR MESSAGE']
const workloadsShownMax = 2

function section(title: string, findings: readonly RunningFinding[]): readonly string[] {
  if (findings.length === 0) return []
  const { findingsShownMax } = admissionLimits
  const more = findings.length - findingsShownMax
  return [
    '',
    title,
    ...table(head, findings.slice(0, findingsShownMax).map(rowOf)),
    ...(more > 0 ? [`And ${more} more. --json has all.`] : []),
  ]
}

function rowOf(finding: RunningFinding): readonly string[] {
  const { namespace, target, reason, until, pods, workloads, image, digests, message } = finding
  const more = workloads.length - workloadsShownMax
  return [
    namespace,
    target ?? '-',
    until === null ? reason : `${reason} until ${until}`,
    String(pods),
    `${workloads.slice(0, workloadsShownMax).join(', ')}${more > 0 ? `, ${more} more` : ''}`,
    `${image ?? message}${digests.length > 0 ? ` (runs ${digests.join(', ')})` : ''}`,
  ].map((cell) => escapeLine(cell))
}
