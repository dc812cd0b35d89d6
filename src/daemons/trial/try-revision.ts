/** Tries the variants of a revision, and words their results as one. */
import { counted } from '../../base/wording.js'
import { triedChoicesMax } from '../../domain/risk/index.js'
import { laterAdvice, tryVariants, type VariantSubject, type TriedWrites } from '../runner/index.js'
import { Trial, type TrialOptions, type TrialResult } from './trial.js'
import { cannotTell } from './verdict.js'

export async function tryRevision(
  options: TrialOptions,
  subject: VariantSubject,
): Promise<TrialResult> {
  const { service, reading } = options.program
  // The changes that it depends on are not approved yet, so they are no part of the comparison.
  const trial = new Trial(options, subject.active)
  const tried = await tryVariants(subject, reading, ({ name, when, values }) =>
    trial.with(when === undefined ? name : `${name} ${when}`, values),
  )
  if (tried.kind === 'too-many-choices') {
    const why = `its alternatives have more than ${triedChoicesMax} combinations. Split it into several standing approvals`
    return { ...cannotTell(why), remarks: [] }
  }
  if (tried.kind === 'writes') {
    const own = resultOf(tried.own)
    if (tried.rollback === undefined) return own
    if (tried.rollback.outcome !== 'pass') return withoutPlaces(tried.rollback)
    return { ...own, remarks: [...own.remarks, tried.rollback.sentence] }
  }
  // The steps of a flag that is not there yet have no values to try, but may have later.
  if (tried.choices.length === 0) {
    const sentence = `Nothing was run, because today no alternative changes a value that this program of ${service} reads.`
    return { outcome: 'pass', sentence, findings: [], remarks: [] }
  }
  const failed = tried.choices.map(resultOf).find(({ outcome }) => outcome !== 'pass')
  if (failed !== undefined) return withoutPlaces(failed)
  const results = tried.choices.map((one) => withoutPlaces(resultOf(one), `With ${one.name}: `))
  return {
    outcome: 'pass',
    sentence: `${service} passes with ${counted(results.length, 'alternative')}.`,
    findings: results.flatMap(({ findings }) => findings),
    remarks: results.find(({ remarks }) => remarks.length > 0)?.remarks ?? [],
  }
}

function resultOf({ now, fault }: TriedWrites<TrialResult>): TrialResult {
  if (fault === undefined) return now
  const { result, isBlamed } = fault
  if (isBlamed) return { ...withoutPlaces(result), remarks: [laterAdvice, ...result.remarks] }
  return { ...now, findings: [{ level: 'warning', message: result.sentence }, ...now.findings] }
}

/** Findings about other values than the difference shows get no place in it. */
function withoutPlaces(result: TrialResult, lead = ''): TrialResult {
  const findings = result.findings.map(({ level, message }) => ({ level, message: lead + message }))
  return { ...result, findings }
}
