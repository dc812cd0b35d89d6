/** Counts the results of a run, and words its plan and its end. */

const failureLinesMax = 200

/** Returns 'passed', 'failed', 'timed out', 'interrupted' or 'not exercised'. */
export function outcomeName({ job, code, isTimedOut, isInterrupted }) {
  if (isInterrupted) return 'interrupted'
  if (isTimedOut) return 'timed out'
  if (code === 0) return 'passed'
  return code === job.notExercisedCode ? 'not exercised' : 'failed'
}

const hasFailed = (result) => !['passed', 'not exercised'].includes(outcomeName(result))

/**
 * Counts a step's tests by tap's last summary. A step without one counts as one test. A failed installation does not
 * count, because what needs it fails or says that it skips.
 */
export function countTests(results) {
  const total = { passed: 0, failed: 0 }
  for (const result of results) {
    if (result.job.isInstallation || outcomeName(result) === 'not exercised') continue
    const summary = result.output.match(/^# \{ total: .*/gm)?.at(-1)
    const count = (name) => Number(new RegExp(` ${name}: (\\d+)`).exec(summary ?? '')?.[1] ?? 0)
    const isFailure = hasFailed(result)
    total.passed += summary === undefined && !isFailure ? 1 : count('pass')
    total.failed += Math.max(count('fail'), isFailure ? 1 : 0)
  }
  return total
}

const column = (seconds) => `${seconds.toFixed(0)} s`.padStart(10)
/** Quotes the words that a shell would change, so that the line can be pasted. */
const commandLine = (words) =>
  words.map((word) => (/["{]/.test(word) ? `'${word}'` : word)).join(' ')
const sum = (numbers) => numbers.reduce((a, b) => a + b, 0)

export function planText({ chosen }) {
  const minutes = (sum(chosen.map((step) => step.seconds)) / 60).toFixed(0)
  return [
    `\n== ${chosen.length} steps, with about ${minutes} minutes of processor time`,
    ...chosen.map(
      ({ name, seconds, why, npm }) =>
        `${column(seconds)}  ${name} (${why}): npm ${commandLine(npm.split(' '))}`,
    ),
  ].join('\n')
}

export function leftOutText({ leftOut, coreFile }) {
  const reasons = [...new Set(leftOut.map((step) => step.why))]
  const namesWith = (why) => leftOut.filter((step) => step.why === why).map((step) => step.name)
  const lines = ['\n== left out', ...reasons.map((why) => `${why}: ${namesWith(why).join('; ')}`)]
  if (coreFile !== undefined) {
    lines.push(`\n\`.ci/run --all\` is due: ${coreFile} belongs to the core or the node.`)
  } else if (leftOut.some((step) => step.isDue)) {
    lines.push('\n`.ci/run --all` is due: the change touches more than this run has time for.')
  }
  return lines.join('\n')
}

export function timesText(results, wallSeconds) {
  const processor = sum(results.map((result) => result.processor))
  const rows = results
    .toSorted((a, b) => b.processor - a.processor)
    .map((result) => {
      const times = [result.wall, result.processor, result.job.seconds].map(column).join('')
      return `${times}  ${result.job.name}: ${outcomeName(result)}`
    })
  return [
    `\n== ${wallSeconds.toFixed(0)} s in all, with ${processor.toFixed(0)} s of processor time`,
    ['wall', 'processor', 'expected'].map((word) => word.padStart(10)).join(''),
    ...rows,
  ].join('\n')
}

/** Repeats each failure from its first failed assertion on, or else its end. */
export function failuresText(results) {
  return results
    .filter((result) => hasFailed(result) && !result.isInterrupted)
    .map((result) => {
      const { job, code, output } = result
      const lines = output.trimEnd().split('\n')
      const first = lines.findIndex((line) => /^ *not ok/.test(line))
      const shown = lines.slice(first === -1 ? -failureLinesMax : first)
      // The last lines name all files or checks that failed.
      if (shown.length > failureLinesMax)
        shown.splice(failureLinesMax - 10, shown.length - failureLinesMax, '...')
      const head = `\n== ${job.name} ${outcomeName(result)} (exit code ${code}): ${commandLine(job.command)}`
      return [head, ...shown].join('\n')
    })
    .join('\n')
}
