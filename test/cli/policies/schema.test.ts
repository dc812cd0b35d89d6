/** The example of docs/policies.md#schemas, from the file to the refusal. */
import { writeFile } from 'node:fs/promises'
import path from 'node:path'
import t from 'tap'
import { readRepositoryFile } from '../../support/repository.js'
import { loneMachine } from '../lone-machine.js'
import { run, type Ran } from '../terminal.js'

const [, example = ''] =
  /\n## Schemas\n[^]*?```yaml\n([^]*?)```/.exec(readRepositoryFile('docs/policies.md')) ?? []
const workingDirectory = t.testdir({
  'limits.yaml': example,
  'good.json': '{"timeout_ms": 5, "timeout": 5}',
  'bad.yaml': 'timeout_ms: 0\nmod: fast\n',
  'odd.yaml': 'paths: [/prod/**]\nschema: {typ: integer, pattern: a}\n',
})
await run(['init', '--example', '--dir', 'c'], { workingDirectory })
const client = await loneMachine(path.join(workingDirectory, 'c'))
const cs = (...words: readonly string[]): Promise<Ran> =>
  run([...words, '--dir', 'c'], { workingDirectory, client })

async function carry(what: string, value: string): Promise<void> {
  const words = ['propose', '--as', 'alice', '--title', 't', what, value, '--json', '--yes']
  const { json } = await cs(...words)
  const id = String(json.result['changeId'])
  for (const by of ['bob', 'carol']) await cs('approve', id, '--as', by, '--yes')
}

await t.test('a schema file, and files beside it', async (t) => {
  const good = await cs('schema', 'check', 'limits.yaml', '--offline', '--value', 'good.json')
  t.match(good.stdout, /valid format; the one value passes/)
  t.match(good.stderr, /good.json: timeout is deprecated: use timeout_ms/)
  const bad = await cs('schema', 'check', 'limits.yaml', '--offline', '--value', 'bad.yaml')
  t.equal(bad.exit, 4)
  t.match(bad.stderr, /bad.yaml: timeout_ms must be at least 1\n.*mod is not a known name/)
  const odd = await cs('schema', 'check', 'odd.yaml', '--offline')
  t.match(
    odd.stderr,
    /odd.yaml: schema.typ is not a known keyword; schema.pattern is not supported/,
  )
})

await t.test('existing and proposed values are checked', async (t) => {
  await carry('--set', '/prod/a/limits={"timeout_ms":70000}')
  const json = async (...words: readonly string[]) => (await cs(...words, '--json')).json
  t.match((await json('schema', 'check', 'limits.yaml')).error, {
    code: 'SCHEMA_INVALID',
    details: { findings: [{ from: '/prod/a/limits', place: 'timeout_ms' }] },
  })
  await carry('--set', '/prod/a/limits={"timeout_ms":60000}')
  t.match((await json('schema', 'check', 'limits.yaml')).result, { values: 1, findings: [] })
  await carry('--set-file', '/sys/schemas/limits=limits.yaml')
  const late = ['--as', 'alice', '--set', '/prod/payments/limits={"timeout_ms":90000}']
  const said = 'timeout_ms must be at most 60000 (schema limits)'
  t.ok((await cs('preview', ...late)).stdout.includes(said))
  t.ok((await cs('propose', ...late, '--title', 't', '--yes')).stderr.includes(said))
  // The first value that stands there, tried again without the file's help.
  await writeFile(path.join(workingDirectory, 'other.yaml'), 'paths: [/prod/**]\nschema: false\n')
  const other = ['--set-file', '/sys/schemas/other=other.yaml', '--title', 't', '--yes']
  t.match(
    (await cs('propose', '--as', 'alice', ...other)).stderr,
    /must not be there \(schema other/,
  )
})
