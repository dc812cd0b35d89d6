// @integration
import t from 'tap'
import { loneMachine } from '../lone-machine.js'
import { run, type Ran } from '../terminal.js'

const workingDirectory = t.testdir({
  'backends.template': '{{ each /prod/shop/backends }}{{ name }} {{ else }}none{{ end }}',
  'plan.yaml': 'service: shop\nfiles: [{template: backends.template, to: backends.conf}]\n',
})
await run(['init', '--example', '--dir', 'c'], { workingDirectory })
const client = await loneMachine(`${workingDirectory}/c`)
const cs = (line: string): Promise<Ran> =>
  run([...line.split(' '), '--dir', 'c'], { workingDirectory, client })

await t.test('an agent that holds a change back says how to correct its template', async (t) => {
  const { json } = await cs(
    'propose --as alice --title x --yes --json --set /prod/shop/backends/a=1',
  )
  const changeId = String(json.result['changeId'])
  for (const by of ['bob', 'carol']) await cs(`approve ${changeId} --as ${by} --yes`)
  const { stderr } = await cs('agent plan.yaml --once')
  t.match(stderr, `It runs without change ${changeId.slice(0, 8)}`)
  t.match(
    stderr,
    'Write /prod/shop/backends/ with a trailing slash to read them. Otherwise correct',
  )
})
