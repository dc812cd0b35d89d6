/** Runs test files of a release against a product, which is this build or the release itself. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { availableCores, load, runJobs, type FileResult } from '../../repo/runner-scripts.js'
import { repositoryRoot } from '../../support/repository.js'
import type { Build } from './modules.js'
import { redirect } from './redirect.js'
import { isFailure, type Finding } from './verdict.js'

const { runGroup } = (await load('test/run-group.js')) as {
  readonly runGroup: (
    group: { readonly name: string; readonly files: readonly string[] },
    how: {
      readonly root: string
      readonly variables: Readonly<Record<string, string>>
      readonly preload: string
      readonly onFile: (result: FileResult) => void
    },
  ) => Promise<void>
}

export interface Run {
  readonly results: readonly FileResult[]
  readonly findings: readonly Finding[]
}

/** Loading the product costs more than most files do. */
const filesPerProcess = 16

export async function runTests(
  release: Build,
  product: Build,
  files: readonly string[],
): Promise<Run> {
  if (files.length === 0) return { results: [], findings: [] }
  const root = mkdtempSync(path.join(repositoryRoot, '.builds/run-'))
  process.once('exit', () => {
    rmSync(root, { recursive: true, force: true })
  })
  redirect(release, product, root)
  const log = path.join(root, 'findings.jsonl')
  writeFileSync(log, '')

  const results: FileResult[] = []
  const onFile = (result: FileResult): void => {
    results.push(result)
    console.log(
      `${results.length}/${files.length} ${result.file}, ${result.processor.toFixed(0)} s`,
    )
  }
  const count = Math.ceil(files.length / filesPerProcess)
  const groups = Array.from({ length: count }, (_, part) => ({
    name: `released-${part + 1}`,
    files: files.filter((_, at) => at % count === part),
    cores: 0.6,
    seconds: 0,
  }))
  const preload = new URL('preload.js', import.meta.url).href
  await runJobs(groups, availableCores, (group) =>
    runGroup(group, { root, variables: { TEST_FINDINGS: log }, preload, onFile }),
  )

  const noted = readFileSync(log, 'utf8')
    .split('\n')
    .slice(0, -1)
    .map((line) => JSON.parse(line) as Finding)
  return { results, findings: [...noted, ...results.flatMap((result) => unnoted(result, noted))] }
}

/** A process that crashes or hangs cannot write that down. */
function unnoted({ file, failure }: FileResult, noted: readonly Finding[]): Finding[] {
  if (failure === undefined) return []
  const hasDied = failure.at(-1)?.startsWith('not ok - the process') === true
  if (!hasDied && noted.some((one) => one.file === file && isFailure(one))) return []
  return [{ kind: 'cut short', file, test: '', line: 0, text: failure.slice(-30).join('\n') }]
}
