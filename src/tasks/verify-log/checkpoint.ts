import {
  displayName,
  checkCheckpoint,
  parseCheckpoint,
  type CheckpointReport,
  type ProofFinding,
  type SeenCosignature,
  type TrustPolicy,
  type ProofVerdict,
} from '../../core/audit/index.js'
import { CountersignError } from '../../base/errors.js'
import { parseNote } from '../../core/signing/index.js'
import type { MirroredCheckpoint } from '../../server/storage/index.js'
import { escapeLine, plainReason } from '../../domain/wording/index.js'
import { timeText } from '../../base/time-text.js'

/** `place` names the file or URL in error messages. Throws CHECKPOINT_MALFORMED. */
export function checkpointIn(bytes: Uint8Array, place: string): MirroredCheckpoint {
  const note = parseNote(bytes)
  if (note.kind === 'refused') throw malformedAt(place, note.why)
  const checkpoint = parseCheckpoint(note.value.text)
  if (checkpoint.kind === 'refused') throw malformedAt(place, checkpoint.why)
  return { note: note.value, checkpoint: checkpoint.value }
}

/** Throws CHECKPOINT_INVALID or CHECKPOINT_UNDECIDED, with all findings, unless the policy accepts it. */
export function accepted(
  signed: MirroredCheckpoint,
  policy: TrustPolicy,
  place: string,
): CheckpointReport {
  const report = checkCheckpoint(signed, policy)
  const { verdict, findings } = report
  if (verdict === 'valid') return report
  const code = verdict === 'invalid' ? 'CHECKPOINT_INVALID' : 'CHECKPOINT_UNDECIDED'
  throw new CountersignError(code, `${place}: ${reasonOf(verdict, findings)}.`, {
    details: { verdict, findings },
  })
}

function malformedAt(place: string, why: string): CountersignError {
  return new CountersignError('CHECKPOINT_MALFORMED', `${place}: ${plainReason(why)}.`)
}

const words: Readonly<Record<ProofVerdict, string>> = {
  valid: 'good',
  invalid: 'WRONG',
  undecided: 'cannot tell',
}

export function findingLine({ step, verdict, found }: ProofFinding<string>): string {
  const name = step === 'way-back' ? 'rollback' : step
  // A valid finding may quote a title, which is shown as it was signed.
  const text = verdict === 'valid' ? found : plainReason(found)
  return `  ${name.padEnd(12)}  ${words[verdict].padEnd(11)}  ${escapeLine(text)}`
}

export function cosignatureLine({ witness, seconds }: SeenCosignature): string {
  return `  ${escapeLine(displayName(witness))} cosigned at ${timeText(Number(seconds) * 1000)}`
}

export function cosignatureJson({ witness, seconds }: SeenCosignature) {
  return { witness: displayName(witness), timeMs: Number(seconds) * 1000 }
}

/** Returns the first finding that led to the verdict, worded as part of a sentence. */
export function reasonOf(verdict: ProofVerdict, findings: readonly ProofFinding<string>[]): string {
  return plainReason(findings.find((each) => each.verdict === verdict)?.found ?? '')
}
