/** Remembers which steps have passed for a commit, so that `.ci/run --all` can go on where it stopped. */
import { spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { countTests, outcomeName } from './report.js'

/** Returns undefined unless the files are exactly those of a commit. */
function findCommit(root) {
  if (!existsSync(path.join(root, '.git'))) return undefined
  const git = (...words) =>
    spawnSync('git', ['--no-optional-locks', ...words], { cwd: root, encoding: 'utf8' })
  const head = git('rev-parse', 'HEAD')
  const status = git('status', '--porcelain', '-unormal')
  const isClean = head.status === 0 && status.status === 0 && status.stdout === ''
  return isClean ? head.stdout.trim() : undefined
}

/** Returns undefined if no commit names what is tested. */
export function openProgress(root) {
  const commit = findCommit(root)
  if (commit === undefined) return undefined
  const folder = path.join(root, '.ci', 'passed', `${commit}-${process.version}`)
  const fileOf = (step) => path.join(folder, encodeURIComponent(step.name))
  let isEdited = false
  return {
    commit,
    hasPassed: (step) => existsSync(fileOf(step)),
    testsOf: (step) => Number(readFileSync(fileOf(step), 'utf8')),
    record(result) {
      // Other steps may have seen an edit that is undone later.
      isEdited ||= findCommit(root) !== commit
      if (isEdited || result.isInterrupted || result.job.isInstallation) return
      const file = fileOf(result.job)
      if (outcomeName(result) !== 'passed') return rmSync(file, { force: true })
      mkdirSync(folder, { recursive: true })
      writeFileSync(`${file}.next`, String(countTests([result]).passed))
      renameSync(`${file}.next`, file)
    },
  }
}
