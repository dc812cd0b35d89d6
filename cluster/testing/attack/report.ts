/** Reports the results of a run as text, as JSON and as an exit code. */
import { timeText } from './attack-record.js'
import type { AttackResult, Verdict } from './run.js'

export function jsonOf({ deeds, ...result }: AttackResult): string {
  return JSON.stringify({
    ...result,
    deeds: deeds.map(({ what, noticed, outcome }) => ({
      what,
      outcome,
      noticed: noticed.map(({ by, code, says, afterMs }) => ({ by, code, says, afterMs })),
    })),
  })
}

export function summaryOf(results: readonly AttackResult[], total: number): string {
  const namesOf = (verdict: Verdict) =>
    results.filter((result) => result.verdict === verdict).map(({ attack }) => attack)
  const failed = namesOf('failed')
  const missed = namesOf('not staged')
  const slowest = Math.max(
    0,
    ...results
      .flatMap(({ deeds }) =>
        deeds.map(({ noticed }) => Math.min(...noticed.map(({ afterMs }) => afterMs))),
      )
      .filter(Number.isFinite),
  )
  const limits = results.flatMap(({ deeds }) => deeds.filter(({ outcome }) => outcome === 'limit'))
  return [
    `attack: ${namesOf('noticed').length} of ${total} attacks were noticed`,
    `the slowest detection took ${timeText(slowest)}`,
    ...(limits.length === 0 ? [] : [`stated limits shown: ${limits.length}`]),
    failed.length === 0 ? 'none went unnoticed' : `FAILED: ${failed.join(', ')}`,
    ...(missed.length === 0 ? [] : [`not staged: ${missed.join(', ')}`]),
  ].join('; ')
}

/** 0: all attacks were detected. 1: one was not, or the run was interrupted. 2: some could not run. */
export function exitCodeOf(results: readonly AttackResult[], total: number): number {
  if (results.length < total || results.some(({ verdict }) => verdict === 'failed')) return 1
  return results.some(({ verdict }) => verdict === 'not staged') ? 2 : 0
}
