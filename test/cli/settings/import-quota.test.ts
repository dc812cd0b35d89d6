// @integration
/** An import that needs more changes than one person may have open. */
import { writeFile } from 'node:fs/promises'
import path from 'node:path'
import t from 'tap'
import { loneMachine } from '../lone-machine.js'
import { run } from '../terminal.js'

const workingDirectory = t.testdir()
await run(['init', '--example', '--dir', 'c'], { workingDirectory })
const machine = await loneMachine(path.join(workingDirectory, 'c'))
let previews = 0
const client: typeof machine = {
  ...machine,
  preview: (...all) => {
    previews += 1
    return machine.preview(...all)
  },
}
const cli = (line: string) => run([...line.split(' '), '--dir', 'c'], { workingDirectory, client })
const importAll = () => cli('import many.env --below /prod/ --per-change 1 --as alice --yes')
const openIds = async () =>
  (await client.listChanges({ states: ['OPEN'] })).value.map(({ changeId }) => changeId)

await t.test('it says so first, proposes what fits, and goes on after approvals', async (t) => {
  const lines = Array.from({ length: 103 }, (_, n) => `KEY_${100 + n}=1\n`)
  await writeFile(path.join(workingDirectory, 'many.env'), lines.join(''))
  const first = await importAll()
  t.equal(first.exit, 7)
  t.match(first.stderr, /needs 103 changes[^]*only the first 100[^]*QUOTA_EXCEEDED/)
  t.match(first.stderr, /100 of 103 changes are proposed[^]*next: .*countersign approve/)
  t.notMatch(first.stderr, 'KEY_200', 'only what is signed is shown')
  t.equal(previews, 100, 'and only that is checked')
  const open = await openIds()
  t.equal(open.length, 100)

  t.match((await importAll()).stderr, '0 of 3 changes are proposed')
  for (const person of ['bob', 'carol']) {
    t.equal((await cli(`approve ${open.slice(0, 3).join(' ')} --as ${person} --yes`)).exit, 0)
  }
  t.equal((await importAll()).exit, 0)
  t.equal((await openIds()).length, 100)
})
