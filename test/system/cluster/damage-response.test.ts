// @integration
/** Which responses to a damaged file the nemesis `byte-flip` accepts, against scripted nodes. */
import t from 'tap'
import { startOnDamage } from '../../../cluster/testing/chaos/nemeses/damage-response.js'
import { errorTable } from '../../../src/base/error-table.js'

/** What a node does after one start. Without `exit`, it keeps running. */
interface Run {
  readonly logs: string
  readonly exit?: { readonly code: number | null; readonly signal: NodeJS.Signals | null }
}

const repairs: Run = { logs: 'rebuilding' }
const saysNothing: Run = { logs: '' }
const verifies: Run = { logs: '"msg":"state files verified"' }
const exits: Run = {
  logs: 'STORE_DAMAGED',
  exit: { code: errorTable.STORE_DAMAGED.exit, signal: null },
}
const blamesDisk: Run = {
  logs: 'STORE_FAILED',
  exit: { code: errorTable.STORE_FAILED.exit, signal: null },
}
const crashes: Run = { logs: '', exit: { code: null, signal: 'SIGABRT' } }

function responseOf(size: 'small' | 'large', runs: readonly Run[], { isFileThere = true } = {}) {
  let starts = 0
  const exit = () => runs[starts - 1]?.exit
  return startOnDamage({
    node: {
      id: 'node-1',
      get isRunning() {
        return exit() === undefined
      },
      log: () => runs.slice(0, starts).reduce((log, run) => `${log}${run.logs}\n`, ''),
      exited: () => Promise.resolve(exit()!),
      ready: () => (exit() ? Promise.reject(new Error('ended early')) : Promise.resolve()),
    },
    start: () => Promise.resolve(void (starts += 1)),
    damage: 'a bit',
    repairTexts: ['rebuilding'],
    isCheckedAtStart: size === 'small',
    isFileThere: () => Promise.resolve(isFileThere),
    withinMs: 0,
  })
}

await t.test('damage in a small file must be repaired by the first start', async (t) => {
  t.equal(await responseOf('small', [repairs]), 'repaired at the start')
  await t.rejects(responseOf('small', [exits, repairs]), /ended early/)
  await t.rejects(responseOf('small', [saysNothing]), /never logged rebuilding/)
})

await t.test('damage in a large file may cost one exit, which names it', async (t) => {
  t.equal(await responseOf('large', [repairs]), 'repaired at the start')
  t.equal(await responseOf('large', [exits, repairs]), 'repaired after an exit')
  await t.rejects(responseOf('large', [exits, exits, repairs]), /ended early/)
  await t.rejects(responseOf('large', [exits, saysNothing]), /never logged rebuilding/)
  await t.rejects(responseOf('large', [blamesDisk, repairs]), /ended with exit code/)
})

await t.test('the fourth start must end a series of crashes', async (t) => {
  const three = [crashes, crashes, crashes]
  t.equal(await responseOf('large', [...three, repairs]), 'repaired at the start')
  await t.rejects(responseOf('large', [...three, crashes, repairs]), /ended with SIGABRT/)
})

await t.test('the background check may pass only if the damaged file is gone', async (t) => {
  t.equal(await responseOf('large', [verifies], { isFileThere: false }), 'replaced unread')
  await t.rejects(responseOf('large', [verifies]), /verified its files despite/)
  await t.rejects(responseOf('large', [saysNothing]), /never checked its files/)
})
