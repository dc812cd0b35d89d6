// @integration
/** The example of docs/guides/schemas.md, from the file to the refusal. */
import { writeFile } from 'node:fs/promises'
import path from 'node:path'
import t from 'tap'
import { readRepositoryFile } from '../../support/repository.js'
import { CountersignError } from '../../../src/base/errors.js'
import { loneMachine } from '../lone-machine.js'
import { run, type Ran } from '../terminal.js'

const [, example = ''] =
  /```yaml\n([^]*?)```/.exec(readRepositoryFile('docs/guides/schemas.md')) ?? []
const described = Object.fromEntries(
  Array.from({ length: 50 }, (_, i) => [
    `p${i}`,
    { type: 'string', description: 'x'.repeat(1000) },
  ]),
)
const workingDirectory = t.testdir({
  'limits.yaml': example,
  'good.json': '{"timeout_ms": 5, "timeout": 5}',
  'bad.yaml': 'timeout_ms: 0\nmod: fast\n',
  'odd.yaml': 'paths: [/prod/**]\nschema: {typ: integer, pattern: (a}\n',
  shop: {
    'document.yaml': '{paths: [/prod/shop], schema: values.schema.json}',
    'Chart.yaml': 'name: shop\n',
    'values.yaml': `debug: false\nimage: {name: shop, tag: v1}\nnotes: ${'x'.repeat(50_000)}\n`,
    'values.schema.json': JSON.stringify({
      required: ['image'],
      properties: {
        tls: { required: ['cert', 'ca'] },
        debug: { type: 'boolean' },
        image: { required: ['name'], properties: { tag: { type: 'string' } } },
        'a.io/b': { type: 'integer' },
      },
    }),
  },
  chart: {
    'values.schema.json': JSON.stringify({
      properties: { image: { $ref: 'parts/image.json' }, port: { format: 'int32' }, ...described },
    }),
    parts: {
      'image.json': '{"properties": {"tag": {"$ref": "tag.json"}}}',
      'tag.json': '{"pattern": "^v[0-9]+$", "maxLength": 9223372036854775807}',
    },
    'values.yaml': 'base: &base {tag: v1}\nimage: *base\n',
    'latest.yaml': 'image: {tag: latest}\n',
    'document.yaml': 'paths: [/prod/chart]\nschema: values.schema.json\n',
    'outside.json': '{"$ref": "../good.json"}',
    'huge.json': JSON.stringify({ enum: Array.from({ length: 9000 }, (_, i) => i) }),
  },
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
  t.match(good.stdout, /valid format; the one value passes\nnot checked: the values in the cluster/)
  t.match(good.stderr, /good.json: timeout is deprecated: use timeout_ms/)
  const bad = await cs('schema', 'check', 'limits.yaml', '--offline', '--value', 'bad.yaml')
  t.equal(bad.exit, 4)
  t.match(bad.stderr, /bad.yaml: timeout_ms must be at least 1\n.*mod is not a known name/)
  const odd = await cs('schema', 'check', 'odd.yaml', '--offline')
  t.match(
    odd.stderr,
    /odd.yaml: schema.typ is not a known keyword: write type.*; schema.pattern lacks a \)/,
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

await t.test('the schema of a Helm chart, as it is', async (t) => {
  const check = (file: string, ...words: readonly string[]) =>
    cs('schema', 'check', `chart/${file}`, ...words)
  const good = await check('values.schema.json', '--value', 'chart/values.yaml')
  t.match(good.stdout, /the one value passes\nnot checked: 1 keyword/)
  const warning = /"format: int32" is not checked \(in schema.properties.port\)/
  t.match(good.stderr, warning)
  t.match(good.stderr, /shortened from \d{5} to \d{4} bytes/)
  const { json } = await check('document.yaml', '--json')
  t.match(json.result, { paths: ['/prod/chart'], unchecked: [{ keyword: 'format: int32' }] })
  t.match((await check('outside.json')).stderr, /another document/)
  t.match((await check('huge.json')).stderr, /Split its properties/)

  const propose = (file: string) =>
    cs('propose', '--as', 'alice', '--title', 't', '--yes', '--set-file', file)
  t.match((await propose('/sys/schemas/c=chart/values.schema.json')).stderr, /which paths/)
  t.match((await propose('/sys/schemas/c=chart/document.yaml')).stderr, warning)
  await carry('--set-file', '/sys/schemas/chart=chart/document.yaml')
  t.equal((await propose('/prod/chart=chart/values.yaml')).exit, 0)
  t.match(
    (await propose('/prod/chart=chart/latest.yaml')).stderr,
    /image.tag must match the pattern/,
  )
})

await t.test('a value that nodes would give up on does not pass', async (t) => {
  await writeFile(path.join(workingDirectory, 'dear.json'), '{"pattern": "(a|b){500}c"}')
  await writeFile(path.join(workingDirectory, 'long.json'), `"${'a'.repeat(30_000)}"`)
  const { stderr } = await cs('schema', 'check', 'dear.json', '--value', 'long.json')
  t.match(stderr, /long.json: the value takes more than 200000 steps/)
})

await t.test('the command and the cluster agree about an imported values file', async (t) => {
  const write = (name: string, text: string) => writeFile(path.join(workingDirectory, name), text)
  await write('shop.yaml', '{paths: [/prod/shop/], schema: shop/values.schema.json}')
  t.match((await cs('schema', 'check', 'shop.yaml')).stderr, 'Write /prod/shop to check')
  await write('shop.yaml', '{paths: [/prod/shop], schema: shop/values.schema.json}')
  t.match((await cs('schema', 'check', 'shop.yaml')).stderr, 'checks nothing at /prod/shop')
  await carry('--set-file', '/sys/schemas/shop=shop.yaml')
  const importing = ['import', 'mine.yaml', '--below', '/prod/shop/', '--as', 'alice', '--dry-run']
  for (const [text, fault] of [
    ['debug: no', ''],
    ['debug: null', ''],
    ['image: {tag: "1.10"}', ''],
    ['image: {tag: 1.10}', 'image.tag must be a string'],
    ['image: {name: null}', 'image.name is missing'],
    ['a.io/b: x', 'a.io/b must be an integer'],
  ] as const) {
    await write('mine.yaml', text)
    for (const words of [['schema', 'check', 'shop.yaml', '--value', 'mine.yaml'], importing]) {
      t.match(await cs(...words), { exit: fault === '' ? 0 : 4, stderr: new RegExp(fault) }, text)
    }
  }
  await write('mine.yaml', 'tls: {ca: a, cert: b}')
  t.match((await cs(...importing, '--per-change', '1')).stderr, 'must fit the schema by itself')
  await carry('--set', '/prod/shop/debug=true')
  await write('other.yaml', '{paths: [/prod/shop], schema: {required: [port]}}')
  t.match((await cs('schema', 'check', 'other.yaml')).stderr, '/prod/shop/: port is missing')
})

await t.test('schema check reads each format as the command that proposes it', async (t) => {
  const write = (name: string, text: string) => writeFile(path.join(workingDirectory, name), text)
  const schema = '{type: object, properties: {n: {type: number}, s: {type: string}}}'
  await write('one.yaml', `{paths: [/prod/one], schema: ${schema}}`)
  await write('many.yaml', `{paths: [/prod/many], schema: ${schema}}`)
  for (const name of ['one', 'many']) await carry('--set-file', `/sys/schemas/${name}=${name}.yaml`)
  await carry('--set', '/prod/one={}')
  await carry('--set', '/prod/many/x=1')
  const lines = { yaml: 'K: V', json: '{"K": V}', toml: 'K = V', env: 'K=V', txt: 'K: V' }
  for (const [ending, line] of Object.entries(lines)) {
    for (const name of ['n', 's']) {
      const file = `value.${ending}`
      await write(file, line.replace('K', name).replace('V', '1.50'))
      const check = async (...words: readonly string[]) =>
        (await cs('schema', 'check', ...words, '--value', file)).exit
      const { exit } = await cs(
        'propose',
        '--set-file',
        `/prod/one=${file}`,
        '--as',
        'bob',
        '--title',
        't',
        '--yes',
      )
      t.equal(await check('one.yaml'), exit, `${name} in ${file}`)
      if (['yaml', 'json'].includes(ending)) t.equal(await check('one.yaml', '--offline'), exit)
      if (ending === 'txt') continue
      const imported = await cs(
        'import',
        file,
        '--below',
        '/prod/many/',
        '--as',
        'bob',
        '--dry-run',
      )
      t.equal(await check('many.yaml'), imported.exit, `${name} in an imported ${file}`)
    }
  }
  t.match(
    (await cs('schema', 'check', 'one.yaml', '--offline', '--value', 'value.yaml')).stderr,
    'would fail with `import`',
  )
})

await t.test(
  'values that may not be read are named, and fail what stands for a whole prefix',
  async (t) => {
    const readers = { paths: ['/prod/till/own/**'], people: [], groups: ['operators'] }
    await carry('--set', '/prod/till/port=80')
    await carry('--set', `/sys/readers/till=${JSON.stringify(readers)}`)
    await writeFile(path.join(workingDirectory, 'till.yaml'), 'port: 80')
    await writeFile(
      path.join(workingDirectory, 'rule.yaml'),
      '{paths: [/prod/till/**], schema: {type: integer}}',
    )
    const outsider: typeof client = {
      ...client,
      get: (at, options) =>
        at.startsWith('/prod/till/own/')
          ? Promise.reject(new CountersignError('NOT_A_READER', 'No.'))
          : client.get(at, options),
    }
    for (const [line, exit] of [
      ['schema check rule.yaml', 0],
      ['drift till.yaml --below /prod/till/', 5],
      ['propose --delete /prod/till/ --title Clear --as alice --yes', 5],
    ] as const) {
      const ran = await run([...line.split(' '), '--dir', 'c'], {
        workingDirectory,
        client: outsider,
      })
      t.match(ran, { exit, stderr: 'values at /prod/till/own/** are left out' }, line)
    }
    await carry('--set', `/sys/readers/till=${JSON.stringify({ ...readers, paths: ['/prod/**'] })}`)
    const service: typeof client = {
      ...client,
      get: (at, options) =>
        at.startsWith('/prod/') && !at.startsWith('/prod/till/')
          ? Promise.reject(new CountersignError('NOT_A_READER', 'No.'))
          : client.get(at, options),
    }
    const own = await run('drift till.yaml --below /prod/till/ --dir c'.split(' '), {
      workingDirectory,
      client: service,
    })
    t.equal(own.exit, 0, 'a service misses nothing of its own prefix')
  },
)
