/** Decides which steps a run has. */
import * as table from './steps.js'

/** A path is the beginning of a file's name, so it can name a folder, a file or a family of files. */
const findUnder = (paths, files) =>
  files.find((file) => paths.some((path) => file.startsWith(path)))

/**
 * `files` are the touched files, or null if they are unknown. Returns `{ chosen, leftOut, coreFile }`: the steps, each
 * with `why`, and a touched file that makes `--all` due, if there is one.
 */
export function chooseSteps({ all, files }, { steps, corePaths, budgetSeconds } = table) {
  const chosen = []
  const leftOut = []
  if (all) {
    for (const step of steps) {
      if (step.partOf === undefined) chosen.push({ ...step, why: '--all' })
      else leftOut.push({ ...step, why: `it is a part of "${step.partOf}"` })
    }
    return { chosen, leftOut, coreFile: undefined }
  }

  const touched = []
  for (const step of steps) {
    const file = findUnder(step.paths ?? [], files ?? [])
    if (step.always) chosen.push({ ...step, why: 'always' })
    else if (step.paths === undefined) leftOut.push({ ...step, why: 'only with --all' })
    else if (files === null) touched.push({ ...step, why: 'no history' })
    else if (file !== undefined) touched.push({ ...step, why: file })
    else leftOut.push({ ...step, why: 'none of its paths is touched' })
  }
  // The cheapest come first, so that a wide change is checked in as many ways as the time allows.
  let seconds = chosen.reduce((sum, step) => sum + step.seconds, 0)
  for (const step of touched.toSorted((a, b) => a.seconds - b.seconds)) {
    seconds += step.seconds
    if (seconds <= budgetSeconds) chosen.push(step)
    else leftOut.push({ ...step, why: `no time is left for it (${step.why})`, isDue: true })
  }
  return { chosen, leftOut, coreFile: findUnder(corePaths, files ?? []) }
}
