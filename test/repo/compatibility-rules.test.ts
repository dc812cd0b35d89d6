/** What `npm run test:released` tolerates, and what makes it fail. */
import t from 'tap'
import { exitsOf, fieldsOf, type Command } from '../system/compatibility/commands.js'
import { tolerate } from '../system/compatibility/tolerate.js'
import { compareRuns, problemsOf, type Finding } from '../system/compatibility/verdict.js'

function printed(line: string, text: string, exit = 0): Command {
  return { argv: line.split(' '), writes: [{ to: 'stdout', text }], exit }
}

const printedJson = (result: object, exit = 0): Command =>
  printed('get --json', `${JSON.stringify({ ok: true, command: 'get', result })}\n`, exit)

const sides = (command: Command, found: unknown, wanted: unknown): [unknown, unknown] =>
  tolerate(found, wanted, { commands: [command], isPattern: false, onWording: () => undefined })

await t.test('only a whole text for people may be reworded', async (t) => {
  const stdout = 'pool: 2\nIt is OPEN.\n'
  const show = printed('show 12ab', stdout)
  t.strictSame(...sides(show, { exit: 0, stdout }, { exit: 0, stdout: 'Still OPEN' }))
  t.strictNotSame(...sides(show, { exit: 1, stdout }, { exit: 0, stdout: 'Still OPEN' }))
  t.not(...sides(show, stdout, 'It is ACTIVE.'), 'a state is not wording')
  t.not(...sides(show, stdout, 'UNKNOWN_PATH'), 'nor is an error code')
  t.not(...sides(show, 'pool: 2\n', 'pool: 1\n'), 'nor a file that the text quotes')
  for (const line of ['get /a', '--as bob get /a', 'audit proof', 'exec -- env', 'show --json']) {
    t.not(...sides(printed(line, stdout), stdout, 'other'), `${line} prints data`)
  }
})

await t.test('--json may gain fields, but settings and lists may not', async (t) => {
  const result = { value: { a: 1, b: 2 }, paths: ['/a', '/b'] }
  const get = printedJson(result)
  t.strictSame(...sides(get, result, { value: { a: 1, b: 2 } }))
  t.strictNotSame(...sides(get, result, { ...result, revision: 1 }))
  t.strictNotSame(...sides(get, result, { value: { a: 1 } }))
  t.strictNotSame(...sides(get, result, { paths: ['/a'] }))
  t.strictNotSame(...sides(get, { pool: 1, port: 2 }, { pool: 1 }))
})

const place = { file: 'test/cli/a.test.ts', test: 'it works', line: 7 }

await t.test('an exit code and a lost field differ without any assertion', async (t) => {
  const run = (...commands: Command[]): Finding[] => [
    { ...place, kind: 'exits', text: exitsOf(commands) },
    { ...place, kind: 'fields', text: fieldsOf(commands).join('\n') },
  ]
  const after = (result: object, exit = 0): Finding[] =>
    compareRuns(run(printedJson(result, exit)), run(printedJson({ rows: [{ id: 1 }] })))
  t.same(after({ rows: [{ id: 2, added: 3 }] }), [])
  t.match(after({ rows: [{ id: 1 }] }, 4), [{ text: 'this build: get 4' }])
  t.match(after({ rows: [{}] }), [{ text: 'get .result.rows.*.id' }])
})

await t.test('a field that is seen by chance may be missing, but only in its file', async (t) => {
  const lostIn = (file: string, text: string): number =>
    compareRuns([], [{ ...place, file, kind: 'fields', text }]).length
  const file = 'test/system/process/exec.test.ts'
  t.equal(lostIn(file, 'show .result.adoption.verdict\nshow .result.adoption.verdict.kind'), 0)
  t.equal(lostIn(file, 'show .result.adoption.verdicts'), 1)
  t.equal(lostIn(place.file, 'show .result.adoption.verdict'), 1)
})

await t.test('an entry excuses exactly its assertions, and only with the changelog', async (t) => {
  const failure: Finding = { ...place, kind: 'failure', text: 'should be equal' }
  const list = [{ file: place.file, tests: { 'it works': [7] }, corrected: 'now fails' }]
  const changelog = '- It now\n  fails.'
  t.match(problemsOf([failure], [], changelog), ['tests: { "it works": [7] }'])
  t.same(problemsOf([failure], list, changelog), [])
  t.match(problemsOf([failure, { ...failure, line: 9 }], list, changelog), ['[7, 9]'])
  t.match(problemsOf([failure], list, ''), ['must quote'])
  t.match(problemsOf([], list, changelog), ['no longer differs'])
})
