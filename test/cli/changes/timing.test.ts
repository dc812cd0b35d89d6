// @integration
/** The commands show the times that will hold, and refuse a change that would only expire (docs/guides/changes.md#choose-when-it-takes-effect). */
import path from 'node:path'
import t, { type Test } from 'tap'
import { loneMachine, tick } from '../lone-machine.js'
import { run, type Ran } from '../terminal.js'

async function cluster(t: Test) {
  const workingDirectory = t.testdir({ 'shop.env': 'WORKERS=4\n' })
  const directory = path.join(workingDirectory, 'c')
  await run(['init', '--example', '--dir', 'c'], { workingDirectory })
  const client = await loneMachine(directory)
  await tick(client, directory, Date.now())
  const cs = (line: string, answers?: readonly string[]): Promise<Ran> =>
    run([...line.split(' '), '--dir', 'c'], {
      workingDirectory,
      client,
      ...(answers && { answers }),
    })
  const idOf = async (line: string): Promise<string> =>
    String((await cs(`${line} --yes --json`)).json.result['changeId'])
  return { cs, idOf }
}

const change = '--as alice --title Workers --set /prod/a=1'

await t.test(
  'author and approvers read the same times, and a copy keeps the warning',
  async (t) => {
    const { cs, idOf } = await cluster(t)
    const timed = `${change} --manual --use 5d --not-before 2020-03-01T08:00:00Z`
    const id = await idOf(`propose ${timed}`)
    for (const line of [
      `preview ${timed}`,
      `show ${id}`,
      `show ${id} --verbose`,
      `approve ${id} --as bob --yes`,
      `revise ${id} --as alice --title Again --yes`,
      `propose --like ${id} --as alice --yes`,
    ]) {
      const { exit, stdout, stderr } = await cs(line)
      t.equal(exit, 0, line)
      t.match(
        stdout + stderr,
        /Timing: It expires 8h after.*\nwarning: .* has passed.*\nwarning: It has 8h .* not 5d/,
      )
    }
    t.notMatch((await cs(`revise ${id} --as alice --not-before now --yes`)).stderr, 'has passed')
    t.notMatch((await cs(`propose ${change} --yes`)).stderr, /Timing|warning/)
  },
)

await t.test(
  'a schedule after the end of its life is refused before anything is signed',
  async (t) => {
    const { cs } = await cluster(t)
    const late = `${change} --not-before +45d`
    t.match(
      (await cs(`preview ${late}`)).stdout,
      /would be refused: It can never.*\n {2}next: .*lasts 30d at most/,
    )
    t.match((await cs(`propose ${late} --yes --json`)).json.error, { code: 'OUTSIDE_WINDOW' })
    t.same((await cs('changes --json')).json.result['changes'], [])
  },
)

await t.test('a long freeze stops a person, and warns a job', async (t) => {
  const { cs, idOf } = await cluster(t)
  const id = await idOf('freeze add /prod/ --for 9d --reason Sale --as alice')
  for (const person of ['bob', 'carol']) await cs(`approve ${id} --as ${person} --yes`)
  for (const line of [`propose ${change}`, 'import shop.env --below /prod/shop --as alice']) {
    const { asked, stderr } = await cs(line, ['y'])
    t.same(asked, [])
    t.match(stderr, /FROZEN[^]*freeze lift/)
    t.match(await cs(`${line} --yes`), { exit: 0, stderr: /warning: As things stand, it cannot/ })
  }
  const [advice = ''] = /--not-before \S+Z/.exec((await cs(`preview ${change}`)).stdout) ?? []
  t.match((await cs(`preview ${change} ${advice}`)).stdout, 'would be accepted')
})
