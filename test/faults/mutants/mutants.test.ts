/** The list of mutants is in order; `npm run mutants` hunts them. */
import { readFileSync } from 'node:fs'
import t from 'tap'
import { mutantsPage } from './report-page.js'
import {
  baseline,
  hunt,
  isCaught,
  notHunted,
  type MutantResult,
  type MutantSandbox,
} from './hunt.js'
import { allMutants } from './index.js'
import { mutate } from './mutant.js'
import { readOptions } from './options.js'
import { jsonOf, summaryOf, textOf } from './report.js'
import type { RunOutput } from './sandbox.js'

const mutant = { name: 'x', breaks: '', source: '', file: 'a.ts', find: 'b', replace: 'c' }
const held: MutantResult = {
  mutant,
  notHunted: null,
  scenarios: [3],
  scenarioSeconds: 1.5,
  sentence: '',
  seed: null,
  seedsRan: 20,
  seedSeconds: 4,
  cutShort: false,
}

await t.test('each mutant fits its source exactly once and changes it', (t) => {
  for (const mutant of allMutants) {
    const source = readFileSync(mutant.file, 'utf8')
    t.doesNotThrow(() => mutate(mutant, source), mutant.name)
    t.not(mutant.find, mutant.replace, mutant.name)
  }
  t.end()
})

await t.test('names are used once, and ten of them run with every merge', (t) => {
  t.equal(new Set(allMutants.map(({ name }) => name)).size, allMutants.length)
  t.equal(allMutants.filter(({ ten }) => ten === true).length, 10)
  t.end()
})

await t.test('a mutant that no longer fits is told', (t) => {
  t.equal(mutate(mutant, 'abc'), 'acc')
  t.throws(() => mutate(mutant, 'acc'), /no longer fits a\.ts: its text is there 0 times/)
  t.throws(() => mutate(mutant, 'bb'), /2 times/)
  t.end()
})

await t.test('the page says what was tried and how long it took, and what was cut short', (t) => {
  const rowOf = (change: Partial<MutantResult>): string | undefined =>
    mutantsPage([{ ...held, ...change }], { seeds: 20, commit: 'abc', date: 'today' })
      .split('\n')
      .find((line) => line.startsWith('| x '))
  t.equal(rowOf({}), '| x |  |  | 3 | 1.5 | none of 20 | 4.0 |')
  t.match(rowOf({ seed: 7, seedsRan: 7 }), /\| 7 \| 4\.0/)
  t.match(rowOf({ seedsRan: 2, cutShort: true }), /none of 2, cut short/)
  t.match(rowOf({ seedsRan: 0, cutShort: true }), /none of 0, cut short/)
  t.match(rowOf({ seedsRan: 0 }), /not tried/)
  t.match(rowOf({ mutant: { ...mutant, level: 'cluster' }, seed: 1 }), /\| 1 \(c\) \|/)
  t.match(rowOf(notHunted(mutant, 'no longer fits')), /\| not hunted: no longer fits \|/)
  t.end()
})

/** A sandbox whose programs end like this. */
function groundOf(ran: Partial<Record<'scenarios' | 'seeds', Partial<RunOutput>>>): MutantSandbox {
  const fine = { stdout: '', stderr: '', exitCode: 0, timedOut: false }
  return {
    plant: (mutant) => void mutate(mutant, 'abc'),
    restore: () => undefined,
    run: (program) =>
      Promise.resolve({ ...fine, ...ran[program.includes('scenarios') ? 'scenarios' : 'seeds'] }),
  }
}

await t.test('what cannot be hunted is recorded with why, and is not caught', async (t) => {
  const options = { seeds: 1, all: false }
  const whyNot = async (ground: MutantSandbox, changed = mutant): Promise<string | null> => {
    const hunted = await hunt(ground, changed, options)
    t.not(isCaught(hunted), hunted.notHunted !== null)
    return hunted.notHunted
  }
  const hangs = groundOf({ scenarios: { timedOut: true, exitCode: null } })
  const breaks = groundOf({ seeds: { exitCode: 1, stderr: 'TypeError: x is no function\n' } })
  const noticed = { stdout: '{"number":3,"failure":"no leader"}\n', exitCode: 1 }
  t.match(await whyNot(groundOf({}), { ...mutant, find: 'z' }), /no longer fits a\.ts/)
  t.equal(await whyNot(hangs), 'the scenarios do not end')
  t.equal(await whyNot(breaks), 'the simulator did not run: TypeError: x is no function')
  t.equal(await whyNot(groundOf({ scenarios: noticed })), null)
  t.equal(await baseline(hangs), 'the scenarios do not end')
  t.equal(await baseline(groundOf({})), null)
  t.end()
})

await t.test('the last line sums up, whatever became of a single one', (t) => {
  const survivor = { ...held, mutant: { ...mutant, name: 'y' }, scenarios: [] }
  const unfit = notHunted({ ...mutant, name: 'z' }, 'no longer fits')
  const all = [held, survivor, unfit]
  const line = '3 mutants, 1 survive; 1 NOT HUNTED; 0 fail a seed of the simulator as well'
  t.equal(summaryOf(all, { seeds: 20, json: false }), line)
  t.same(JSON.parse(summaryOf(all, { seeds: 20, json: true })), {
    summary: { mutants: 3, survivors: ['y'], notHunted: ['z'], cutShort: [] },
  })
  t.equal(textOf(held, 20), 'x: caught by scenario 3 in 1.5 s')
  t.equal(textOf(survivor, 20), 'y: SURVIVES')
  t.equal(textOf(unfit, 20), 'z: NOT HUNTED\n    no longer fits')
  t.match(JSON.parse(jsonOf(unfit)), { name: 'z', notHunted: 'no longer fits' })
  t.end()
})

await t.test('wrong options are told in one line', (t) => {
  const read = (...args: string[]) => readOptions(args, allMutants)
  t.match(read(), { seeds: 20, jobs: 2, all: false, json: false, report: undefined })
  t.equal(read().chosen.length, allMutants.length)
  t.equal(read('--ten').chosen.length, 10)
  t.same(
    read('--only', 'figure-8', '--seeds', '0').chosen.map(({ name }) => name),
    ['figure-8 commit'],
  )
  const wrong: readonly [string[], RegExp][] = [
    [['--only', 'nonsense'], /^--only: the name of no mutant contains "nonsense"$/],
    [['--ten', '--only', 'flapping'], /none of the ten/],
    [['--seeds', 'many'], /^--seeds takes a whole number from 0 on, not "many"$/],
    [['--seeds=-1'], /--seeds/],
    [['--jobs', '0'], /^--jobs takes a whole number from 1 on, not "0"$/],
    [['--onyl', 'x'], /--onyl/],
    [['--only'], /--only/],
    [['figure-8'], /figure-8/],
  ]
  for (const [args, sentence] of wrong) {
    t.throws(() => read(...args), { message: sentence }, args.join(' '))
    t.throws(() => read(...args), { message: /^[^\n]+$/ }, 'in one line')
  }
  t.end()
})
