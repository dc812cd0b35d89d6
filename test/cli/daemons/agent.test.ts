// @integration
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import t from 'tap'
import { loneMachine } from '../lone-machine.js'
import { run, type Ran } from '../terminal.js'

const workingDirectory = t.testdir()
const at = (name: string): string => path.join(workingDirectory, name)
const read = (name: string): string => readFileSync(at(name), 'utf8')
await run(['init', '--example', '--dir', 'c'], { workingDirectory })
const client = await loneMachine(at('c'))
const cs = (line: string): Promise<Ran> =>
  run([...line.split(' '), '--dir', 'c'], { workingDirectory, client })

async function change(edits: string): Promise<string> {
  const { json } = await cs(`propose --as alice --title x --yes --json ${edits}`)
  const changeId = String(json.result['changeId'])
  for (const by of ['bob', 'carol']) await cs(`approve ${changeId} --as ${by} --yes`)
  return changeId.slice(0, 8)
}

/** Runs an agent as before the start of its service. The file has the given name. */
function boot(name: string, template: string): Promise<Ran> {
  writeFileSync(at(`${name}.template`), template)
  const files = [{ template: `${name}.template`, to: name }]
  writeFileSync(at(`${name}.json`), JSON.stringify({ service: 'shop', files }))
  return cs(`agent ${name}.json --once`)
}

await t.test('a new agent writes no file without values that it cannot read', async (t) => {
  await change('--set /prod/shop/port=80')
  await change('--set /prod/shop/backends/a={"host":"x"} --set /prod/shop/list=[1]')
  await change('--set /prod/shop/backends/b={"host":"y"}')
  const addSlash = 'Write /prod/shop/backends/ with a trailing slash'
  const cases: readonly (readonly [template: string, said: string])[] = [
    ['{{ each /prod/shop/backends }}{{ name }}{{ else }}none{{ end }}', addSlash],
    ['{{ if /prod/shop/backends }}some{{ else }}none{{ end }}', addSlash],
    ['{{ json /prod/shop/backends or [] }}', addSlash],
    ['{{ each /prod/shop/list/ }}{{ value }}{{ else }}none{{ end }}', 'without the trailing /'],
    ['[{{ each /prod/shop/backends/ }}{{ value#hots }}{{ end }}]', 'value#hots is not set'],
    ['[{{ each /prod/shop/backends/ }}{{ value }}{{ end }}]', 'is a list or an object'],
  ]
  for (const [number, [template, said]] of cases.entries()) {
    for (const more of ['', '{{ /prod/shop/port }}']) {
      const name = `new-${number}-${more.length}`
      const { exit, stderr } = await boot(name, template + more)
      t.same([exit === 0, existsSync(at(name))], [false, false], template + more)
      t.match(stderr, said)
    }
  }
  const { stderr } = await boot('item', '{{ each /prod/shop/backends/ }}{{ value#ip }}{{ end }}')
  t.match(stderr, 'countersign history /prod/shop/backends/', 'the value may be the wrong one')
  const each = '{{ each /prod/shop/backends/ }}'
  const nested = await boot('nested', `${each}${each}{{ value#ip }}{{ end }}{{ end }}`)
  t.match(nested.stderr, 'countersign history')
  t.notMatch(nested.stderr, /countersign history.*countersign history/, 'two loops advise once')
  t.not((await boot('only', '{{ /prod/shop/list or 5 }}')).exit, 0, 'no value would be left')
})

await t.test('a slip in an edited template leaves the file as it is', async (t) => {
  await boot('edited', '[{{ each /prod/shop/backends/ }}{{ value#host }}{{ end }}]')
  await boot('edited', '[{{ each /prod/shop/backends/ }}{{ value#hots }}{{ end }}]')
  t.equal(read('edited'), '[xy]')
})

await t.test('an agent that holds a change back says how to correct its template', async (t) => {
  const template = '{{ each /prod/cart/backends }}{{ name }} {{ else }}none{{ end }}'
  await boot('cart', template)
  const changeId = await change('--set /prod/cart/backends/a=1')
  const { exit, stderr } = await boot('cart', template)
  t.equal(exit, 0)
  t.match(stderr, `It runs without change ${changeId}`)
  t.match(
    stderr,
    'Write /prod/cart/backends/ with a trailing slash to read them. Otherwise correct',
  )
})
