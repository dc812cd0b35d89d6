/** Says what a run with proposed values means, beside the runs with the active ones. It does no I/O. */
import path from 'node:path'
import type { CheckOutcome } from '../../core/approval/index.js'
import type { ReportedFinding } from '../../domain/checks/index.js'
import type { Json } from '../../core/signing/index.js'
import { withheldText } from '../file-marks.js'
import { cleanLines, shortened } from '../output-text.js'
import { locate } from './locate.js'
import { explainingLines, isWarning, newLines, withoutPreamble } from './messages.js'
import {
  failedStep,
  type TrialFailure,
  type Observation,
  type ObservedStep,
} from './observation.js'
import type { TrialRun } from './observe.js'
import type { Rendering, TriedProgram } from './program.js'
import { compareReplies, type ReplyDifference } from './replies.js'
import { mentionsStandIn } from './stand-ins/index.js'

export interface TrialVerdict {
  readonly outcome: CheckOutcome
  /** It quotes nothing that the program has written. */
  readonly sentence: string
  readonly findings: readonly ReportedFinding[]
}

export interface TrialComparison {
  readonly program: Pick<TriedProgram, 'service' | 'start' | 'validator'>
  /** Names the tried values: "this", or for example "its rollback plan". */
  readonly subject: string
  readonly rendering: Rendering
  /** The active and the proposed values. Plain secrets among them are masked. */
  readonly values: readonly ReadonlyMap<string, Json>[]
  readonly written: readonly string[]
  /** The secrets that the active values lack, so that nothing shows whether their stand-ins serve. */
  readonly newSecrets: readonly string[]
  readonly proposed: TrialRun
  /** Empty if the active values cannot be delivered, as before a service's first values. */
  readonly active: readonly Observation[]
}

const messageBytesMax = 500

/** The owner sees such a file on the machine, so the program's words alone would puzzle them. */
const missingFile =
  /ENOENT|no such file|: not found|cannot find module|no module named|unable to access|can(no|')t open/i
const missingFileNote = {
  level: 'note',
  message:
    'A trial lacks private files, data, the files of other services and most of /etc. If the program needs one, name it in "copy" or --trial-copy (docs/guides/trials.md).',
} as const

export function verdictOn(comparison: TrialComparison): TrialVerdict {
  const failed = failedStep(comparison.proposed)
  const verdict =
    failed === undefined ? verdictOnStart(comparison) : verdictOnFailure(comparison, failed)
  if (comparison.proposed.lacksForeignFiles !== true) return verdict
  return { ...verdict, findings: [...verdict.findings, { level: 'note', message: withheldText }] }
}

function verdictOnStart(comparison: TrialComparison): TrialVerdict {
  const { program, subject, proposed, active } = comparison
  const changed = compareReplies(
    proposed.replies,
    active.map(({ replies }) => replies),
    (text) => linesOf(comparison, text),
  )
  // A run that has failed never came to its usual warnings.
  const canCompare = active.length > 0 && active.every((run) => failedStep(run) === undefined)
  const warnings = (canCompare ? newOutput(comparison, proposed.steps) : [])
    .filter((line) => isWarning(line) && !isAboutStandIn(comparison, line))
    .map((line) => findingOf(comparison, 'warning', [line]))
  const findings = [...changed.map(({ level, message }) => ({ level, message })), ...warnings]
  const passed =
    program.start === undefined
      ? `The validator of ${program.service} accepts ${subject}`
      : `${program.service} starts with ${subject}`
  const broken = changed.filter(({ level }) => level === 'error')
  if (broken.length === 0) return { outcome: 'pass', sentence: `${passed}.`, findings }
  // A gateway's error means that the request now needs another server, which no trial has.
  const needsMore = ({ message, reply: { httpStatus } }: ReplyDifference): boolean =>
    httpStatus === 502 || httpStatus === 504 || isAboutStandIn(comparison, message)
  return broken.every(needsMore)
    ? cannotTell(`${passed}, but a request needs something that the trial lacks`, findings)
    : { outcome: 'fail', sentence: `${passed}, but a request fails.`, findings }
}

function verdictOnFailure(
  comparison: TrialComparison,
  step: ObservedStep & { failure: TrialFailure },
): TrialVerdict {
  const { program, subject, active } = comparison
  const { kind, clause } = step.failure
  const fresh = newOutput(comparison, [step])
  // A program that keeps running has not said why it fails, so its last lines explain nothing.
  const lines = explainingLines(kind === 'ended' ? fresh : fresh.filter(isWarning))
  const findings = lines.length === 0 ? [] : [findingOf(comparison, 'error', lines)]
  const happened = `with ${subject}, ${clause}`
  const advised = missingFile.test(lines.join(' ')) ? [...findings, missingFileNote] : findings
  const [usual] = active
  if (usual === undefined)
    return cannotTell(`${happened}, and there are no active values to compare`, advised)
  const usualFailure = failedStep(usual)
  if (usualFailure !== undefined && (usualFailure.name === 'validator' || step.name === 'start')) {
    const isSame = usualFailure.failure.clause === clause
    const why = `${program.service} fails the trial with the active values too (${usualFailure.failure.clause})`
    const { message } = findingOf(
      comparison,
      'note',
      explainingLines(linesOf(comparison, usualFailure.output)),
    )
    const notes =
      message === ''
        ? []
        : [{ level: 'note', message: `With the active values: ${message}` } as const]
    // eslint-disable-next-line local/no-sentence-matching -- The tried program wrote it.
    const lacksFile = missingFile.test(message) || comparison.proposed.standIns.unseen.length > 0
    const advice = lacksFile ? [missingFileNote] : []
    return cannotTell(isSame ? why : `${happened}, but ${why}`, [...findings, ...notes, ...advice])
  }
  if (kind === 'limited') return cannotTell(happened, findings)
  const usualMs = usual.steps.find(({ name }) => name === step.name)?.tookMs ?? 0
  if (kind === 'late' && usualMs > step.tookMs / 2)
    return cannotTell(`${happened}, and the active values need nearly as long`, findings)
  const mayBeStandIn =
    lines.length === 0
      ? comparison.newSecrets.length > 0
      : isAboutStandIn(comparison, lines.join(' '))
  if (mayBeStandIn)
    return cannotTell(`${happened}, perhaps only for lack of a real secret, host or file`, advised)
  const sentence =
    step.name === 'validator'
      ? `The validator of ${program.service} refuses ${subject}: ${clause}.`
      : `${program.service} does not start with ${subject}: ${clause}.`
  return { outcome: 'fail', sentence, findings }
}

export function cannotTell(why: string, findings: readonly ReportedFinding[] = []): TrialVerdict {
  return {
    outcome: 'inconclusive',
    sentence: `Cannot tell: ${why}.`,
    findings: findings.map((one) => (one.level === 'error' ? { ...one, level: 'warning' } : one)),
  }
}

function newOutput(comparison: TrialComparison, steps: readonly ObservedStep[]): readonly string[] {
  const said = (all: readonly ObservedStep[]): readonly string[] =>
    all.flatMap(({ output }) => linesOf(comparison, output))
  return newLines(said(steps), said(comparison.active.flatMap((run) => run.steps)))
}

function linesOf({ values }: TrialComparison, output: string): readonly string[] {
  return values.reduce<readonly string[]>(
    (lines, each) => cleanLines(lines.join('\n'), each),
    [output],
  )
}

function isAboutStandIn({ proposed, newSecrets }: TrialComparison, line: string): boolean {
  return mentionsStandIn(line, proposed.standIns, newSecrets)
}

function findingOf(
  { rendering: { files }, written, values }: TrialComparison,
  level: ReportedFinding['level'],
  lines: readonly string[],
): ReportedFinding {
  const said = lines.map(withoutPreamble).join(' | ')
  const text = files.reduce(
    (now, file) => now.replaceAll(file.path, path.basename(file.path)),
    said,
  )
  return {
    level,
    ...locate(text, files, written, values),
    message: shortened(text, messageBytesMax),
  }
}
