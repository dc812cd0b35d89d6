// @slow
/** Runs what the README shows programmers, operators and chaos testers. Only the ports differ. */
import { execFile } from 'node:child_process'
import { symlink, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { promisify } from 'node:util'
import t from 'tap'
import { reservePort } from '../../../cluster/testing/harness/ports.js'
import { distPath, runProgram } from '../../../cluster/testing/harness/program.js'
import { patternOf, stepsOf, wordsOf } from '../../support/console-steps.js'
import { readRepositoryFile, repositoryRoot } from '../../support/repository.js'
import { startProgram } from '../../support/started-program.js'

t.setTimeout(600_000)

// With these two, `countersign/client` is found as it is in a clone.
const cwd = t.testdir({ 'package.json': readRepositoryFile('package.json') })
await symlink(distPath, path.join(cwd, 'dist'))

// The ports from 251 on are those of the example's services.
const basePort = await reservePort([1, 2, 3, 101, 102, 103, 201, 202, 203, 251, 252, 253, 254, 255])

const sectionOf = (page: string, heading: string): string =>
  readRepositoryFile(page)
    .replaceAll(':7301/', `:${basePort + 201}/`)
    .split(/^#+ /m)
    .find((section) => section.startsWith(`${heading}\n`)) ?? ''

const codeIn = (page: string): string =>
  [...page.matchAll(/```(?:sh|js)\n([^]*?)```/g)].map(([, code = '']) => code).join('')

async function shell(lines: string, folder = cwd): Promise<string> {
  return (await promisify(execFile)('sh', ['-ec', lines], { cwd: folder })).stdout
}

await runProgram(['init', '--example', '--dir=.countersign', `--base-port=${basePort}`], { cwd })
const started = startProgram(t, [], { cwd, program: path.join(distPath, 'cluster', 'start.js') })
await started.printed('The example is complete')

await t.test('a change that fails requests is undone', async (t) => {
  const steps = stepsOf(sectionOf('README.md', 'Break a service'))
  t.equal(steps.length, 4)
  const withoutIds = (text: string): string => text.replace(/\b[0-9a-f]{8,32}\b/g, '...')
  let id = ''
  for (const { command, shown } of steps) {
    const words = wordsOf(command.replace('7e01', id)).slice(1)
    const { stdout, stderr } = await runProgram([...words, '--dir=.countersign'], { cwd })
    id ||= /^change (\w+)/m.exec(stdout)?.[1] ?? ''
    for (const line of shown) t.match(stdout + stderr, patternOf(withoutIds(line)), line)
  }
  const answer = async (offset: number) => fetch(`http://127.0.0.1:${basePort + offset}/metrics`)
  for (const offset of [251, 255]) {
    let counts = ''
    // The replica that had the change counts from 0 again after its restart.
    while (!counts.includes('status="504"} 0\n')) {
      await delay(200)
      counts = await answer(offset).then(
        (one) => one.text(),
        () => '',
      )
    }
  }
})

await t.test('the status names a killed node, and a program still makes a change', async (t) => {
  const program = sectionOf('README.md', 'Propose and approve from a program')
  await writeFile(path.join(cwd, 'change.mjs'), codeIn(program))
  const steps = stepsOf(program + sectionOf('README.md', 'Kill a node'))
  t.equal(steps.length, 4)
  for (const { command, shown } of steps) {
    // A node takes a moment to notice that another has come or gone.
    const giveUpAtMs = performance.now() + 90_000
    let printed = await shell(command)
    for (const line of shown) {
      while (
        command.startsWith('curl') &&
        !patternOf(line).test(printed) &&
        performance.now() < giveUpAtMs
      ) {
        await delay(200)
        printed = await shell(command)
      }
      t.match(printed, patternOf(line))
    }
  }
  await started.printed('countersign node --config .countersign/nodes/node-3/node.json')

  await writeFile(
    path.join(cwd, 'change.mjs'),
    codeIn(readRepositoryFile('docs/reference/client.md')),
  )
  t.match(await shell('node change.mjs'), 'The value is 5.', "the manual's program")
  started.child.kill('SIGINT')
  t.equal(await started.ended, 0)
})

await t.test('the chaos run passes', async (t) => {
  const steps = stepsOf(sectionOf('README.md', 'Run a chaos test'))
  t.same(stepsOf(sectionOf('docs/internals/fault-testing.md', 'Chaos')), steps)
  t.equal(steps.length, 1)
  for (const { command, shown } of steps) {
    const printed = await shell(command, repositoryRoot)
    for (const line of shown) t.match(printed, patternOf(line))
  }
})
