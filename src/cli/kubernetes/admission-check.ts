import type { Command } from 'commander'
import { isId, lengthInWords } from '../../core/approval/index.js'
import { failure, usage } from '../../base/failures.js'
import type { Policy } from '../../daemons/kubernetes/admission/index.js'
import type { OpenSession } from '../command-module.js'
import { readDocument } from '../../domain/formats/index.js'
import type { Session } from '../session.js'
import { escapeLine } from '../terminal-text.js'

interface Options {
  readonly running?: string
  readonly active?: string
}

const whenStale = {
  static: 'it keeps admitting what it knows as approved',
  closed: 'it denies every new image that has no exception',
  open: 'it admits every digest that it does not know as revoked',
}

const remarks = `
--running asks the nodes for the approvals, and never calls Kubernetes. It exits with 0 whatever it lists.
More: docs/operating/kubernetes-admission.md#adopt-it-in-a-full-cluster`

export function define(command: Command, open: OpenSession): void {
  command
    .argument(
      '[file]',
      'an admission policy in YAML or JSON (docs/operating/kubernetes-admission.md#the-policy)',
    )
    .option(
      '--running <file>',
      'list what would be denied in this output of `kubectl get -o json`; - for stdin',
    )
    .option(
      '--active <name>',
      'with --running and no file: use the policy at /admission/<name> (default: default)',
    )
    .addHelpText('after', remarks)
    .action(async (file: string | undefined, options: Options) => {
      await check(open(), file, options)
    })
}

async function check(session: Session, file: string | undefined, options: Options): Promise<void> {
  const { running, active = 'default' } = options
  if (options.active !== undefined && (file !== undefined || running === undefined)) {
    throw usage('--active needs --running, and takes the place of the policy file.')
  }
  if (!isId(active)) throw usage('--active takes lower-case letters, digits and "-".')
  if (running === undefined) {
    if (file === undefined) throw usage('Give a policy file, --running, or both.')
    await report(session, { file }, await readDraft(session, file))
    return
  }
  const policy = file === undefined ? null : await readDraft(session, file)
  const draft = policy && ({ kind: 'active', policy, faults: [] } as const)
  const { surveyRunning, runningLines } = await import('./admission-running.js')
  const path = `/admission/${active}`
  const found = await surveyRunning(session, running, path, draft)
  const result = { ...(file === undefined ? { path } : { file }), running: found.running }
  await report(session, result, found.policy, found.warnings, runningLines(found.running))
}

async function readDraft(session: Session, file: string): Promise<Policy> {
  const { readPolicy } = await import('../../daemons/kubernetes/admission/index.js')
  const { policy, faults } = readPolicy(await readDocument(session.resolve(file)))
  if (policy !== null && faults.length === 0) return policy
  throw failure(
    'SCHEMA_INVALID',
    `${file}: ${faults.join('; ')}.`,
    'Correct the file. docs/operating/kubernetes-admission.md#the-policy lists its fields.',
    { findings: faults },
  )
}

async function report(
  { output, environment }: Session,
  result: { readonly file: string } | { readonly path: string },
  policy: Policy,
  moreWarnings: readonly string[] = [],
  moreLines: readonly string[] = [],
): Promise<void> {
  const { targets, exceptions, kinds, staleAfterMs, fail } = policy
  const counts = { namespaces: targets.size, exceptions: exceptions.length, kinds: kinds.size }
  const warnings = [...(await warningsOn(policy, environment.wallMs())), ...moreWarnings]
  const title = 'file' in result ? `${escapeLine(result.file)}: valid` : `${result.path}: active`
  output.result({ ...result, ...counts, staleAfterMs, fail, warnings }, () => [
    `admission policy ${title}`,
    `  ${Object.entries(counts)
      .map(([what, count]) => `${what}: ${count}`)
      .join(', ')}`,
    `  when the webhook's copy is older than ${lengthInWords(staleAfterMs)}, ${whenStale[fail]}`,
    ...moreLines,
  ])
  for (const line of warnings) output.warn(escapeLine(line))
}

async function warningsOn(policy: Policy, nowMs: number): Promise<readonly string[]> {
  const { momentText } = await import('../../daemons/kubernetes/admission/index.js')
  const { exceptions, warnOnly, fail } = policy
  const warnings = exceptions.flatMap(({ untilMs, images }, at) => {
    if (untilMs <= nowMs) return [`exceptions[${at}] expired at ${momentText(untilMs)}.`]
    const isBoundless = untilMs === Infinity && images.includes('*')
    return isBoundless ? [`exceptions[${at}] admits every image, and has no \`until\`.`] : []
  })
  if (warnOnly.length > 0) {
    const where = warnOnly.includes('*') ? 'any namespace' : warnOnly.join(', ')
    warnings.push(`With \`warnOnly\`, nothing is denied in ${where}, not even a revoked image.`)
  }
  if (fail === 'open') {
    warnings.push('With `fail: open`, anybody who can cut the webhook off can deploy alone.')
  }
  return warnings
}
