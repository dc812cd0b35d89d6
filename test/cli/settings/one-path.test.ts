// @integration
import { writeFile } from 'node:fs/promises'
import path from 'node:path'
import t from 'tap'
import { loneMachine } from '../lone-machine.js'
import { run } from '../terminal.js'

const workingDirectory = t.testdir()
await run(['init', '--example', '--dir', 'c'], { workingDirectory })
const client = await loneMachine(path.join(workingDirectory, 'c'))
const cli = (line: string) => run([...line.split(' '), '--dir', 'c'], { workingDirectory, client })

await t.test('import and drift count one path in the singular', async (t) => {
  await writeFile(path.join(workingDirectory, 'one.env'), 'KEY=1\n')
  const place = 'one.env --below /prod/'
  const imported = async () => (await cli(`import ${place} --as alice --yes`)).stdout
  t.match((await cli(`drift ${place}`)).stderr, 'differ in 1 of 1 path.')
  t.match(await imported(), 'OPEN  1 path  ')
  t.match(await imported(), '1 path waits for approval')

  const [change] = (await client.listChanges({ states: ['OPEN'] })).value
  for (const person of ['bob', 'carol']) {
    await cli(`approve ${change!.changeId} --as ${person} --yes`)
  }
  t.match(await imported(), '1 path already matches the files')
  t.match((await cli(`drift ${place}`)).stdout, 'agree on 1 path\n')
})
