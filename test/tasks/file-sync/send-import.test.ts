import t from 'tap'
import {
  prepareImport,
  retryingConflicts,
  sendImport,
  type ImportProgress,
} from '../../../src/tasks/file-sync/index.js'
import { openTeam } from '../team.js'
import { quietReporter, taskOf } from './import-task.js'

const { access, approve, put, valuesIn, openIds } = await openTeam(t)

/** Returns the step that follows the author's consent. */
async function prepare(below: string, text: string): Promise<() => Promise<ImportProgress>> {
  const task = await taskOf(access, t.testdirName, below, text)
  const ready = await prepareImport(access, quietReporter, task)
  return async () => {
    const done: ImportProgress = { changes: [], withdrawn: [] }
    await sendImport(access, quietReporter, task, ready, done)
    return done
  }
}

await t.test('only sending proposes, and an edited file replaces its earlier change', async (t) => {
  const send = await prepare('/prod/shop/', 'HOST=first\n')
  t.same(await openIds(), [])
  await send()
  const earlier = await openIds()
  t.equal(earlier.length, 1)
  const sendEdited = await prepare('/prod/shop/', 'HOST=second\n')
  const { changes, withdrawn } = await sendEdited()
  t.same(
    withdrawn.map(({ change }) => change.changeId),
    earlier,
  )
  await approve(changes)
  t.same(await valuesIn('/prod/shop/'), { HOST: 'second' })
})

await t.test(
  'a write after the comparison is reported, and the files are compared again',
  async (t) => {
    const conflicts: string[] = []
    const { changes } = await retryingConflicts(
      { onConflict: ({ code }) => conflicts.push(code) },
      async () => {
        const send = await prepare('/prod/mail/', 'HOST=relay\nMODE=fast\n')
        if (conflicts.length === 0) await put('/prod/mail/HOST', 'relay')
        return send()
      },
    )
    t.same(conflicts, ['STALE_BASE'])
    t.same(
      changes.map(({ paths }) => paths),
      [1],
    )
  },
)
