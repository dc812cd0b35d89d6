// @integration
/** A linter's SARIF, from the runner to the lines of a review. */
import { writeFile } from 'node:fs/promises'
import t from 'tap'
import { changeReport } from '../../../src/cli/settings/pull-request-report.js'
import { readChange } from '../../../src/client/changes/index.js'
import { readClusterDirectory } from '../../../src/client/api/cluster-directory.js'
import { findingsOfChecks, readFindings } from '../../../src/domain/checks/index.js'
import { readSarif } from '../../../src/daemons/check/read-sarif.js'
import { checkedCluster } from '../../cli/checked-cluster.js'

const { at, client, cs, csWith, signed, propose, approve, put, rule, change, checkOf } =
  await checkedCluster(t)

const result = (startLine: number, text: string, uri = 'shop.yml'): object => ({
  ruleId: 'R1',
  message: { text },
  locations: [{ physicalLocation: { artifactLocation: { uri }, region: { startLine } } }],
})
const log = (...results: unknown[]): string =>
  JSON.stringify({ version: '2.1.0', runs: [{ results }] })

async function lint(sarif: string, from = '/prod/shop/', run = ['cat', at('log')]): Promise<void> {
  const plan = {
    service: 'shop',
    files: [{ from, to: 'shop.yml' }],
    reload: ['true'],
    check: { name: 'lint', run },
  }
  await writeFile(at('log'), sarif)
  await writeFile(at('plan.yaml'), JSON.stringify(plan))
  const environment = { PATH: process.env['PATH'] ?? '' }
  const ran = await csWith(
    { environment },
    'agent',
    'plan.yaml',
    '--as',
    'linter',
    '--check',
    '--once',
  )
  if (ran.exit !== 0) throw new Error(ran.stderr)
}

const shown = async (id: string): Promise<string> => (await cs('show', id)).stdout
const textOf = async (id: string) => (await checkOf(id))?.results[0]?.text
const note = (text: string): string => `\n  ! check lint, warning: "${text} (R1)"`

async function comment(id: string): Promise<string> {
  const access = {
    cluster: () => readClusterDirectory(at('c')),
    client: () => Promise.resolve(client),
  }
  return changeReport(await readChange(access, client, id)).comment
}

async function importFile(text: string): Promise<string> {
  await writeFile(at('app.yaml'), text)
  await signed('import', 'app.yaml', '--below', '/prod/shop/app/', '--as', 'alice')
  return (await client.listChanges({ states: ['OPEN'] })).value[0]?.changeId ?? ''
}

t.beforeEach(async () => {
  const { value: open } = await client.listChanges({ states: ['OPEN', 'APPROVED'] })
  for (const { changeId, author } of open) await signed('withdraw', changeId, '--as', author)
})

await t.test('a finding stands at its line of a text, for the checked revision only', async (t) => {
  const id = await propose('--set', '/prod/shop/script=one\ntwo\nthree\n')
  await lint(log(result(2, 'odd')), '/prod/shop/script')
  t.match(await shown(id), `two${note('odd')}`)
  t.match(await comment(id), `two${note('odd')}`)
  await signed('revise', id, '--as', 'alice', '--set', '/prod/shop/script=one\nfour\n')
  t.same(findingsOfChecks(await change(id)), [])
})

await t.test('a message is one line, without secrets', async (t) => {
  const id = await propose('--set', '/prod/shop/a=2')
  const token = `ghp_${'aB3dE6gH9jK2'.repeat(3)}`
  await lint(log(result(1, `\u001b[2J${token}\nerror at /x: y`), result(2, 'not in the files')))
  t.match(await shown(id), note('(secret) error at /x: y'))
  t.match(await shown(id), 'warning at /prod/shop/b: not in the files')
  t.notMatch(await comment(id), 'not in the files')
})

await t.test('a comment that masks a value quotes no check', async (t) => {
  await put('/sys/policies/dev', {
    format: 1,
    rules: [
      {
        ...rule,
        paths: ['/dev/**'],
        propose: { groups: ['operators'] },
        notSecret: ['/dev/shop/db_password'],
      },
    ],
  })
  const id = await propose('--set', '/prod/shop/a=6', '--set', '/dev/shop/db_password=x7Kq92mZpLw4')
  await lint(log(result(1, 'starts with x7K')))
  t.has(findingsOfChecks(await change(id)), { length: 1 }, 'two rules share one result')
  t.match(await shown(id), 'starts with')
  t.notMatch(await comment(id), 'x7K')
})

await t.test('findings about a file of the runner are withheld', async (t) => {
  const id = await propose('--set', '/prod/shop/a=3')
  await lint(log(result(1, 'private', at('plan.yaml'))))
  t.match(await textOf(id), /^cat passed. Its output is withheld[^\n]*$/)
})

await t.test('many findings are cut, and those about the change stay', async (t) => {
  const id = await propose('--set', '/prod/shop/b=4')
  await lint(
    log(...Array.from({ length: 99 }, () => result(1, 'é '.repeat(500))), result(2, 'new')),
  )
  const { rest, findings } = readFindings('lint', await textOf(id))
  t.equal(rest, `cat passed. Findings left out: ${100 - findings.length}.`)
  t.has(findings[0], { path: '/prod/shop/b' })
})

await t.test('a broken log is not taken for a clean one', async (t) => {
  const id = await propose('--set', '/prod/shop/b=5')
  await lint(log(result(1, 'cut')).slice(0, -3))
  t.match(await textOf(id), 'its output is not SARIF')
})

await t.test('findings stand at sections, members and unchanged lines of a file', async (t) => {
  const file = 'pool:\n  size: 5\njobs:\n  - name: x\n    run: |\n      one\n      two\nlast: 1\n'
  const first = await importFile(file)
  await lint(log(), '/prod/shop/app/')
  await approve(first)
  const id = await importFile(file.replace('two', 'six'))
  await lint(log(...[1, 2, 4, 7].map((line) => result(line, `at ${line}`))), '/prod/shop/app/')
  const text = (await shown(id)).replace(/\n {4}: .*/g, '')
  for (const [line, end] of [
    [1, 'pool:'],
    [2, 'size: 5'],
    [4, 'name: x'],
    [7, 'six'],
  ] as const)
    t.match(text, end + note(`at ${line}`))
})

await t.test('a log may begin with a byte order mark', async (t) => {
  const id = await propose('--set', '/prod/shop/marked=one\ntwo\n')
  await lint(`\ufeff${log(result(2, 'odd'))}`, '/prod/shop/marked')
  t.match(await shown(id), note('odd'))
})

const readRun = (run: object) =>
  readSarif(JSON.stringify({ version: '2.1.0', runs: [run] }), '/run')

await t.test('a file is found from its base, or else from the folder', async (t) => {
  const originalUriBaseIds = {
    ROOT: { uri: 'file:///run/' },
    CONF: { uri: 'conf/', uriBaseId: 'ROOT' },
    LOOP: { uriBaseId: 'LOOP' },
  }
  const places = ['CONF', 'UNKNOWN', 'LOOP'].map((uriBaseId) => ({ uri: 'a.yml', uriBaseId }))
  const results = [...places, { index: 0 }].map((artifactLocation) => ({
    locations: [{ physicalLocation: { artifactLocation } }],
  }))
  const artifacts = [{ location: { uri: 'b.yml', uriBaseId: 'CONF' } }]
  t.same(
    readRun({ originalUriBaseIds, artifacts, results })?.map(({ file }) => file),
    ['conf/a.yml', 'a.yml', 'a.yml', 'conf/b.yml'],
  )
})

await t.test('a rule may belong to an extension, and only a failure has its level', async (t) => {
  const rules = (id: string, level: string) => [{ id, defaultConfiguration: { level } }]
  const tool = {
    driver: { rules: rules('own', 'warning') },
    extensions: [{ guid: 'g', rules: rules('added', 'error') }],
  }
  const results = [
    { rule: { index: 0, toolComponent: { index: 0 } } },
    { ruleIndex: 0, rule: { id: 'added', toolComponent: { guid: 'g' } } },
    { rule: { id: 'own' } },
    { ruleId: 'own', kind: 'informational' },
  ]
  t.same(
    readRun({ tool, results })?.map(({ rule, level }) => `${rule} ${level}`),
    ['added error', 'added error', 'own warning', 'own note'],
  )
})

await t.test('rules and artifacts supply what a result leaves out', (t) => {
  const rule = {
    id: 'R2',
    defaultConfiguration: { level: 'error' },
    messageStrings: { m: { text: 'no {0}' } },
  }
  const run = {
    tool: { driver: { rules: [rule] } },
    artifacts: [{ location: { uri: 'file:///run/a%20b.yml' } }],
    results: [
      {
        ruleIndex: 0,
        message: { id: 'm', arguments: ['port'] },
        locations: [{ physicalLocation: { artifactLocation: { index: 0 } } }],
      },
      { kind: 'pass' },
      { suppressions: [{ kind: 'inSource' }] },
    ],
  }
  t.strictSame(readSarif(JSON.stringify({ version: '2.1.0', runs: [run, null] }), '/run'), [
    { level: 'error', rule: 'R2', message: 'no port', file: 'a b.yml', line: undefined },
  ])
  t.end()
})
