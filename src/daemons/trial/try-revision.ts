/** Tries all values that a revision can bring into effect: its own, also after pending ends, its rollback plan's, or its choices. */
import { isAtOrBelow, type Op } from '../../approval/index.js'
import { counted } from '../../base/wording.js'
import type { OpenedRevision } from '../../client/index.js'
import { choiceName, choicesToTry, triedChoicesMax, type TriedChoices } from '../../risk/index.js'
import {
  findLaterFault,
  lastingAmong,
  laterAdvice,
  written,
  writtenBy,
  type LaterValues,
} from '../file-agent/index.js'
import { Trial, type TrialOptions, type TrialResult, type Values } from './trial.js'
import { cannotTell } from './verdict.js'

export async function tryRevision(
  options: TrialOptions,
  revision: OpenedRevision,
  { active, later }: { readonly active: Values; readonly later: readonly LaterValues[] },
  /** The open changes that it depends on, in the order in which they would take effect. */
  earlier: readonly OpenedRevision[] = [],
): Promise<TrialResult> {
  const { ops, rollback } = revision.body
  const before = writtenBy(earlier, active)
  // The values before it are not approved yet, so they cannot serve as the comparison.
  const trial = new Trial(options, active)
  async function tryWrites(
    subject: string,
    own: readonly Op[],
    ends: readonly LaterValues[],
  ): Promise<TrialResult> {
    const write = (values: Values): Values => written(values, revision, own)
    const now = await trial.with(subject, write(before))
    if (now.outcome !== 'pass') return now
    const fault = await findLaterFault({ before, later: ends }, write, (when, values) =>
      trial.with(`${subject} ${when}`, values),
    )
    if (fault === undefined) return now
    const { result, isBlamed } = fault
    if (isBlamed) return { ...withoutPlaces(result), remarks: [laterAdvice, ...result.remarks] }
    return { ...now, findings: [{ level: 'warning', message: result.sentence }, ...now.findings] }
  }
  const choices = choicesToTry(ops)
  if (choices !== undefined) {
    return tryChoices(options, choices, (choice) =>
      tryWrites(choiceName(choice), choice, lastingAmong(later)),
    )
  }
  const own = await tryWrites(
    earlier.length === 0 ? 'this' : 'this and what it depends on',
    ops,
    later,
  )
  if (own.outcome !== 'pass' || rollback?.ops === undefined) return own
  const after = written(before, revision, ops)
  const back = await trial.with('its rollback plan', written(after, revision, rollback.ops))
  if (back.outcome !== 'pass') return withoutPlaces(back)
  return { ...own, remarks: [...own.remarks, back.sentence] }
}

async function tryChoices(
  { program }: TrialOptions,
  { tried, untried }: TriedChoices,
  tryOne: (choice: TriedChoices['tried'][number]) => Promise<TrialResult>,
): Promise<TrialResult> {
  const isRead = (at: string): boolean =>
    program.reading.reads.some((from) => isAtOrBelow(at, from))
  if (untried.some(isRead)) {
    const why = `its choices have more than ${triedChoicesMax} combinations. Split it into several standing approvals`
    return { ...cannotTell(why), remarks: [] }
  }
  const read = tried.filter((choice) => choice.some(({ path }) => isRead(path)))
  const results: TrialResult[] = []
  for (const choice of read) {
    const result = await tryOne(choice)
    if (result.outcome !== 'pass') return withoutPlaces(result)
    results.push(withoutPlaces(result, `With ${choiceName(choice)}: `))
  }
  return {
    outcome: 'pass',
    sentence: `${program.service} passes with ${counted(read.length, 'choice')}.`,
    findings: results.flatMap(({ findings }) => findings),
    remarks: results.find(({ remarks }) => remarks.length > 0)?.remarks ?? [],
  }
}

/** Findings about other values than the difference shows get no place in it. */
function withoutPlaces(result: TrialResult, lead = ''): TrialResult {
  const findings = result.findings.map(({ level, message }) => ({ level, message: lead + message }))
  return { ...result, findings }
}
