// @slow
/** The service that `npm start` runs, and the trial that the README shows with it. */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import t, { type Test } from 'tap'
import { loopbackHosts } from '../../../cluster/testing/harness/loopback.js'
import { distPath, runProgram } from '../../../cluster/testing/harness/program.js'
import { skipWithoutBubblewrap } from '../../support/bubblewrap.js'
import { patternOf, stepsOf, wordsOf } from '../../support/console-steps.js'
import { readRepositoryFile } from '../../support/repository.js'
import { startProgram } from '../../support/started-program.js'

t.setTimeout(600_000)

async function until(holds: () => boolean | Promise<boolean>): Promise<void> {
  while (!(await holds())) await delay(100)
}

function environmentOf(pid: string): string {
  try {
    return readFileSync(`/proc/${pid}/environ`, 'utf8')
  } catch {
    return ''
  }
}

async function example(t: Test) {
  const cwd = t.testdir()
  const [host = ''] = loopbackHosts(1)
  const countersign = async (...words: readonly string[]): Promise<string> => {
    const { stdout, stderr } = await runProgram([...words, '--dir', '.countersign'], { cwd })
    return stdout + stderr
  }
  await countersign('init', '--example', `--node=node-1=${host}`)
  const program = path.join(distPath, 'cluster', 'start.js')
  return {
    cwd,
    countersign,
    start: (shell = 'exec "$@"') =>
      startProgram(t, [], { cwd, program, shell, variables: { STARTED_IN: cwd } }),
    processes: () =>
      readdirSync('/proc').filter((pid) => environmentOf(pid).includes(`STARTED_IN=${cwd}\0`)),
    /** Returns the review once it has this text. */
    review: async (id: string, awaited: RegExp): Promise<string> => {
      let shown = ''
      await until(async () => awaited.test((shown = await countersign('show', id))))
      return shown
    },
    waiting: async () => /^(\w{8}) .*Retry a failed/m.exec(await countersign('changes'))?.[1] ?? '',
    answer: () =>
      fetch(`http://${host}:7350/`).then(
        (answer) => answer.text(),
        () => '',
      ),
  }
}

await t.test(
  'the service tries the changes of the README',
  { skip: skipWithoutBubblewrap },
  async (t) => {
    const { countersign, start, processes, review, waiting } = await example(t)
    const verdict = /checkout (starts|does not start) with this/
    const [, page = ''] = readRepositoryFile('README.md').split('[tries each change]')
    const steps = stepsOf(page.slice(0, page.indexOf('\n#')))
    t.equal(steps.length, 1)
    // The second start is tried too.
    for (const { command, shown } of [...steps, ...steps]) {
      const started = start()
      await started.printed('Starting the example service')
      t.match(await review(await waiting(), verdict), 'checkout starts with this')
      const printed = await countersign(...wordsOf(command).slice(1))
      // On a busy machine, `propose` may stop waiting before the result is there.
      const text = await review(/^change (\w+)/m.exec(printed)?.[1] ?? '', verdict)
      for (const line of shown) t.match(text, patternOf(line), line)
      started.child.kill('SIGINT')
      t.equal(await started.ended, 0)
      await until(() => processes().length === 0)
    }
  },
)

const onLinux = { skip: process.platform !== 'linux' && 'needs /proc' }

await t.test(
  'it runs without bubblewrap, outlives a bad value, and a killed start leaves no process',
  onLinux,
  async (t) => {
    const { cwd, countersign, start, processes, review, waiting, answer } = await example(t)
    const interrupted = start('PATH=/nowhere exec "$@"')
    await until(() => existsSync(path.join(cwd, '.countersign/checkout/cluster/people')))
    interrupted.child.kill('SIGKILL')
    await until(() => processes().length === 0)

    const started = start('PATH=/nowhere exec "$@"')
    await started.printed('example service checkout')
    if (!t.match(started.output(), 'Starting the example service')) return
    const id = await waiting()
    t.match(await review(id, /isolat|bubblewrap/), /not tried/i)
    for (const person of ['bob', 'carol']) await countersign('approve', id, '--as', person, '--yes')
    await until(async () => (await answer()).includes('retried 3 times'))

    const misspelt = ['--set=/prod/chekout/flags/gifts=false', '--title=Gifts', '--yes']
    t.match(
      await countersign('propose', '--as=alice', ...misspelt),
      /no service reads this[^]*Did you mean \/prod\/checkout\/\?/,
    )

    // No trial stops this value, and no rule stages it, so it ends both replicas.
    for (const currency of ['EURO', 'CHF']) {
      const set = `--set=/prod/checkout/currency=${currency}`
      const printed = await countersign('propose', '--as=alice', set, '--title=Charge', '--yes')
      const [, changeId = ''] = /^change (\w+)/m.exec(printed) ?? []
      for (const person of ['bob', 'carol'])
        await countersign('approve', changeId, '--as', person, '--yes')
      await started.printed('checkout-1 has ended, and is started again')
    }
    await until(async () => (await answer()).includes('Prices are in CHF'))
    t.not(processes().length, 0)
    started.child.kill('SIGKILL')
    await until(() => processes().length === 0)
  },
)
