/** `npm run test:released -- [WORD ...]`: runs the last release's tests against this build (docs/internals/testing.md#compatibility). */
import { distPath } from '../../../cluster/testing/harness/program.js'
import { differences } from './differences.js'
import { buildRelease, changesSinceRelease, lastRelease } from './last-release.js'
import { readBuild } from './modules.js'
import { releasedTests } from './released-tests.js'
import { runTests } from './run-tests.js'
import { compareRuns, nameOf, problemsOf, type Difference } from './verdict.js'

function show(title: string, lines: readonly string[]): void {
  if (lines.length > 0) console.log([`\n== ${title}: ${lines.length}`, ...lines].join('\n  '))
}

const testsOf = ({ file, tests }: Difference): string[] =>
  Object.keys(tests).map((test) => nameOf({ file, test }))

const sum = (numbers: readonly number[]): number => numbers.reduce((a, b) => a + b, 0)

const words = process.argv.slice(2)
const release = await readBuild(await buildRelease(lastRelease))
const { files, internal } = releasedTests(release, words)
console.log(`Running the tests of ${lastRelease} against this build.`)
const { results, findings } = await runTests(release, await readBuild(distPath), files)

const reworded = findings.filter(({ kind }) => kind === 'wording')
// Most other files start real nodes and poll them, so a second run is costly and differs by chance.
const compared = files.filter(
  (file) => file.startsWith('test/cli/') || reworded.some((one) => one.file === file),
)
console.log(
  `Running ${compared.length} of them against ${lastRelease}, to compare exit codes and fields.`,
)
const before = await runTests(release, release, compared)

const known = differences.filter(({ file }) => words.length === 0 || files.includes(file))
const problems = problemsOf(
  [...findings, ...compareRuns(findings, before.findings)],
  known,
  changesSinceRelease,
)
if (files.length === 0)
  problems.push('No test of commands or the library has one of these words in its path.')

show('Files that test only internals, and have not run', internal)
show(
  'Files with skipped tests',
  results.filter(({ counts }) => (counts.skip ?? 0) > 0).map(({ file }) => file),
)
show(
  'Other wording',
  reworded.map(
    ({ file, line, text }) => `${file}:${line} ${text.replace(/\s+/g, ' ').slice(0, 120)}`,
  ),
)
show('Corrected results', known.filter((one) => 'corrected' in one).flatMap(testsOf))
show(
  'Tests with assertions that cannot be compared',
  known.filter((one) => 'notComparable' in one).flatMap(testsOf),
)
show('Tests that were cut short', findings.filter(({ kind }) => kind === 'cut short').map(nameOf))
for (const problem of problems) console.log(`\nnot ok - ${problem}`)

const passed = sum(results.map(({ counts }) => counts.pass ?? 0))
const used = sum([...results, ...before.results].map(({ processor }) => processor))
// scripts/ci/report.js reads this line.
console.log(`\n# { total: ${passed + problems.length}, pass: ${passed}, fail: ${problems.length} }`)
console.log(
  `# ${files.length} files in ${process.uptime().toFixed(0)} s, with ${used.toFixed(0)} s of processor time`,
)
if (problems.length > 0) process.exitCode = 1
