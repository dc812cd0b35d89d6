/** Tries all values that a revision can bring into effect: its own, its rollback plan's, or a standing approval's choices. */
import { isAtOrBelow } from '../../approval/index.js'
import { counted } from '../../base/wording.js'
import type { OpenedRevision } from '../../client/index.js'
import { choiceName, choicesToTry, triedChoicesMax, type TriedChoices } from '../../risk/index.js'
import { written } from '../file-agent/index.js'
import { Trial, type TrialOptions, type TrialResult, type Values } from './trial.js'
import { cannotTell } from './verdict.js'

export async function tryRevision(
  options: TrialOptions,
  revision: OpenedRevision,
  active: Values,
  /** The open changes that it depends on, in the order in which they would take effect. */
  earlier: readonly OpenedRevision[] = [],
): Promise<TrialResult> {
  const { ops, rollback } = revision.body
  const before = earlier.reduce((values, each) => written(values, each, each.body.ops), active)
  // The values before it are not approved yet, so they cannot serve as the comparison.
  const trial = new Trial(options, active)
  const choices = choicesToTry(ops)
  if (choices !== undefined) {
    return tryChoices(options, choices, (choice) =>
      trial.with(choiceName(choice), written(before, revision, choice)),
    )
  }
  const after = written(before, revision, ops)
  const own = await trial.with(earlier.length === 0 ? 'this' : 'this and what it depends on', after)
  if (own.outcome !== 'pass' || rollback?.ops === undefined) return own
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
