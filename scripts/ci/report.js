/** Counts the results of a run, and words its plan and its end. */

const failureLinesMax = 200

/** Returns 'passed', 'failed', 'timed out' or 'interrupted'. */
export function outcomeName({ code, isTimedOut, isInterrupted }) {
  if (isInterrupted) return 'interrupted'
  if (isTimedOut) return 'timed out'
  return code === 0 ? 'passed' : 'failed'
}

const hasFailed = (result) => outcomeName(result) !== 'passed'

/**
 * Counts a step's tests by tap's last summary. A step without one counts as one test. A failed installation does not
 * count, because the steps that need it do.
 */
export function countTests(results) {
  const total = { passed: 0, failed: 0 }
  for (const result of results) {
    if (result.job.isInstallation) continue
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

export function passText(name, steps, done) {
  const rows = steps.map((step) => {
    const state = done.includes(step) ? ' (passed earlier)' : ''
    return `  ${step.name}${state}: ${commandLine((step.command ?? `npm ${step.npm}`).split(' '))}`
  })
  return [`== pass ${name}`, ...rows].join('\n')
}

export function timesText(results, wallSeconds) {
  const processor = sum(results.map((result) => result.processor))
  const rows = results
    .toSorted((a, b) => b.processor - a.processor)
    .map((result) => {
      const times = [result.wall, result.processor].map(column).join('')
      return `${times}  ${result.job.name}: ${outcomeName(result)}`
    })
  return [
    `\n== ${wallSeconds.toFixed(0)} s in all, with ${processor.toFixed(0)} s of processor time`,
    ['wall', 'processor'].map((word) => word.padStart(10)).join(''),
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
