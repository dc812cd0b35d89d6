// @integration
/** Runs the commands of the tutorial and of the README on one state machine, and finds each line that they show. */
import path from 'node:path'
import t, { type Test } from 'tap'
import { patternOf, stepsOf, wordsOf } from '../support/console-steps.js'
import { readRepositoryFile } from '../support/repository.js'
import { loneMachine, tick } from './lone-machine.js'
import { run } from './terminal.js'

async function follow(t: Test, page: string, files: Record<string, string>): Promise<void> {
  const workingDirectory = t.testdir(files)
  await run(['init', '--example'], { workingDirectory })
  const directory = path.join(workingDirectory, '.countersign')
  const client = await loneMachine(directory)
  /** The id of each change in this run, by its id on the page. */
  const ids = new Map<string, string>()
  const withOwnIds = (text: string): string =>
    text.replace(/\b[0-9a-f]{4,32}\b/g, (id) => {
      const own = [...ids].find(([shown]) => shown.startsWith(id))?.[1]
      return own?.slice(0, Math.max(id.length, 8)) ?? id
    })
  for (const { command, shown } of stepsOf(page)) {
    await tick(client, directory)
    const [program, ...argv] = wordsOf(withOwnIds(command))
    t.equal(program, 'countersign')
    const { exit, stdout, stderr } = await run(argv, { workingDirectory, client })
    const isRefused = shown.some((line) => line.startsWith('error '))
    t.equal(exit !== 0, isRefused, `${command}\n${stderr}`)
    const [onPage, own] = [shown.join('\n'), stdout].map((text) => /^change (\w+)/m.exec(text)?.[1])
    if (argv[0] === 'propose' && onPage !== undefined && own !== undefined) ids.set(onPage, own)
    for (const line of shown) t.match(`${stdout}\n${stderr}`, patternOf(withOwnIds(line)), line)
  }
}

await t.test('the tutorial works as it is written', async (t) => {
  const page = readRepositoryFile('docs/guides/tutorial.md')
  const [, name = '', policy = ''] = /Save this as `(.+)`:\n\n```yaml\n([^]*?)```/.exec(page) ?? []
  t.ok(stepsOf(page).length > 20)
  await follow(t, page, { [name]: policy })
})

await t.test('the first change of the README works as it is written', async (t) => {
  // The trial needs real processes: test/system/process/example-service.test.ts types its commands.
  const [page = ''] = readRepositoryFile('README.md').split('[tries each change]')
  t.ok(stepsOf(page).length > 3)
  await follow(t, page, {})
})
