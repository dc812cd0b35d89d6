/** The list is in order, and only a real finding counts. `npm run mutants:approval` hunts the mutants. */
import { readFileSync } from 'node:fs'
import t from 'tap'
import type { MutantSandbox } from '../hunt.js'
import { mutate } from '../mutant.js'
import { hunt } from './hunt.js'
import { approvalMutants } from './index.js'

await t.test(
  'each mutant has its own name, fits its source exactly once and changes it',
  async (t) => {
    t.equal(new Set(approvalMutants.map(({ name }) => name)).size, approvalMutants.length)
    for (const mutant of approvalMutants) {
      t.doesNotThrow(() => mutate(mutant, readFileSync(mutant.file, 'utf8')), mutant.name)
      t.not(mutant.find, mutant.replace, mutant.name)
    }
  },
)

const mutant = { name: 'x', breaks: '', source: '', file: 'a.ts', find: 'b', replace: 'c' }

/** A sandbox in which these seeds fail. */
function failing(
  withMutant: readonly number[],
  without: readonly number[] = [],
  exitCode = 0,
): MutantSandbox {
  let bad = without
  return {
    plant: () => void (bad = withMutant),
    restore: () => void (bad = without),
    run(_, args) {
      const seed = args.map(Number).find((one) => bad.includes(one))
      const stdout = seed === undefined ? '' : JSON.stringify({ seed, property: 'quorum' })
      return Promise.resolve({ stdout, stderr: '', exitCode, timedOut: false })
    },
  }
}

await t.test('a recorded seed saves the search, and an outdated one does no harm', async (t) => {
  t.strictSame(await hunt(failing([4, 9]), mutant, 9), { seed: 9, property: 'quorum' })
  t.strictSame(await hunt(failing([4, 9]), mutant, 7), { seed: 4, property: 'quorum' })
})

await t.test('a mutant is found only by a history that passes without it', async (t) => {
  await t.rejects(hunt(failing([]), mutant), /survives/)
  await t.rejects(hunt(failing([4], [4]), mutant), /history 4 fails without it too/)
  await t.rejects(hunt(failing([4], [], 1), mutant), /did not finish/)
})
