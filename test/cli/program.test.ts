// @slow
import t from 'tap'
import { errorCodes, errorTable, type ErrorCode } from '../../src/base/error-table.js'
import { CountersignError } from '../../src/base/errors.js'
import { commandGroups, type CommandRows } from '../../src/cli/command-table.js'
import { explain } from '../../src/cli/failure-text.js'
import { createOutput, failureJson } from '../../src/cli/output.js'
import { toExitCode } from '../../src/base/failures.js'
import { readRepositoryFile } from '../support/repository.js'
import { run } from './terminal.js'

/** Every command that does something, with its examples. */
const commands = new Map(commandGroups.flatMap(({ commands }) => namedIn(commands, '')))

function namedIn(rows: CommandRows, before: string): [name: string, examples: readonly string[]][] {
  return Object.entries(rows).flatMap(([word, { load, examples = [], commands = {} }]) => {
    const name = `${before}${word}`
    const own: [string, readonly string[]][] = load === undefined ? [] : [[name, examples]]
    return [...own, ...namedIn(commands, `${name} `)]
  })
}

const workingDirectory = t.testdir()
// The variable keeps the search away from a cluster that `npm start` has made in the repository.
const here = { workingDirectory, environment: { COUNTERSIGN_DIR: '.countersign' } }

await t.test('what cannot be parsed is a usage error with a next step', async (t) => {
  const cases: readonly (readonly [argv: string, message: RegExp, next: RegExp])[] = [
    ['', /command is missing/, /countersign help/],
    ['prupose', /Unknown command 'prupose'.*propose/, /countersign --help/],
    ['key', /command is missing/, /countersign key --help/],
    ['get', /Missing required argument 'path'/, /countersign get --help/],
    ['get /a /b', /Too many arguments.*[^.]\.$/m, /countersign get --help/],
    ['get /a --bogus', /Unknown option '--bogus'/, /countersign get --help/],
    ['changes --limit none', /whole number/, /./],
  ]
  for (const [line, message, next] of cases) {
    const argv = line === '' ? [] : line.split(' ')
    const ran = await run(argv, here)
    t.equal(ran.exit, 2, line)
    t.equal(ran.stdout, '', 'nothing on stdout')
    const [first = '', second = ''] = ran.stderr.split('\n')
    t.match(first, /^error USAGE: /)
    t.match(first, message)
    t.match(second, next)
  }
})

await t.test('the help of every command ends with an example that it understands', async (t) => {
  for (const [name, lines] of commands) {
    t.not(lines.length, 0, name)
    const { stdout } = await run([...name.split(' '), '--help'], here)
    const [before = '', shown = ''] = stdout.split(/\nExamples?:\n/)
    t.equal(shown, lines.map((line) => `  countersign ${line}\n`).join(''), name)
    for (const [option] of lines.join(' ').matchAll(/--[a-z-]+/g)) t.match(before, option, name)
    for (const line of lines) t.ok(`${line} `.startsWith(`${name} `), line)
  }
})

await t.test('with --json a failure is one line of the same shape', async (t) => {
  const ran = await run(['person', 'add', '--json'], here)
  t.equal(ran.stderr, '')
  t.same(ran.json, {
    ok: false,
    command: 'person add',
    error: {
      code: 'USAGE',
      message: "Missing required argument 'person'.",
      details: { next: 'See `countersign person add --help`.' },
      retryable: false,
    },
  })
})

await t.test('without material every command says how to get it', async (t) => {
  for (const line of ['get /a', 'approve 0123 --as bob', 'people', 'up', 'key add dave --as bob']) {
    const ran = await run(
      [...line.split(' '), '--json'].filter((word) => word !== ''),
      here,
    )
    t.equal(ran.exit, 2, line)
    if (line !== 'up')
      t.match(ran.json.error, { code: 'INPUT_INVALID', message: /no cluster files/ })
  }
})

await t.test('every command has help, and options work before and after its name', async (t) => {
  t.ok(commands.size > 20)
  for (const name of commands.keys()) {
    const words = name.split(' ')
    const direct = await run([...words, '--help'], here)
    t.equal(direct.exit, 0, name)
    t.match(direct.stdout, `Usage: countersign ${words.join(' ')}`)
    t.match(direct.stdout, '--json')
    const asked = await run(['help', ...words], here)
    t.equal(asked.stdout, direct.stdout, `help ${words.join(' ')}`)
  }
  for (const argv of [
    ['--json', 'version'],
    ['version', '--json'],
  ]) {
    const ran = await run(argv, here)
    t.match(ran.json, { ok: true, command: 'version', result: { version: /^\d+\.\d+\.\d+/ } })
  }
  t.equal((await run(['--help'], here)).exit, 0)
  t.match((await run(['--version'], here)).stdout, /^\d/)
})

await t.test(
  'every code has the exit code of the table, and docs/reference/errors.md lists each of those',
  async (t) => {
    const docs = readRepositoryFile('docs/reference/errors.md')
    for (const code of errorCodes) {
      const exit = toExitCode(new CountersignError(code, 'x'))
      t.equal(exit, errorTable[code].exit, code)
      t.not(exit, 0)
      t.match(docs, new RegExp(`^### ${exit}: `, 'm'), `exit code ${exit}`)
    }
  },
)

await t.test('docs/reference/commands.md describes every command', async (t) => {
  const docs = readRepositoryFile('docs/reference/commands.md')
  for (const words of commands.keys()) {
    t.match(docs, new RegExp(`\\bcountersign ${words}\\b`), words)
  }
})

await t.test(
  'an error shows code, sentence, facts and the next step; nothing of it is obeyed',
  async (t) => {
    let stderr = ''
    const sink = {
      write: (text: string) => {
        stderr += text
      },
      isTerminal: false,
      columns: 80,
    }
    const environment = { variables: {}, stdout: sink, stderr: sink } as never
    createOutput(environment, { json: false, command: () => 'x' }).failure(
      new CountersignError('STALE_BASE', 'The base has moved: /a.\u001b[2J', {
        details: { path: '/b', expected: 4, actual: 9, logIndex: 12, evil: '\u202e' },
      }),
    )
    t.equal(
      stderr,
      [
        'error STALE_BASE: The base has moved: /a.\\u{1b}[2J',
        '  path: /b',
        '  expected: 4',
        '  actual: 9',
        '  evil: \\u{202e}',
        '  next: Propose it again on the current values. A change that was closed for this can be copied: `countersign propose --like CHANGE`.',
        '',
      ].join('\n'),
    )
  },
)

await t.test('at a terminal the message comes first, and the code last', async (t) => {
  const { stderr } = await run(['get', '/a', '--bogus'], {
    ...here,
    isTerminal: true,
    environment: { NO_COLOR: '1' },
  })
  t.same(stderr.split('\n'), [
    "error: Unknown option '--bogus'.",
    '  next: See `countersign get --help`.',
    '  code: USAGE',
    '',
  ])
})

await t.test(
  'a recorded refusal is shown in plain words, and stays as it is in JSON',
  async (t) => {
    const message = 'no rule lets anybody propose on /other/foo'
    const error = new CountersignError('AUTHOR_NOT_ALLOWED', message, {
      details: { path: '/other/foo' },
    })
    t.match(explain(error), { message: 'No policy covers /other/foo.', next: /^Check the path/ })
    t.equal(failureJson(error).message, message)
  },
)

await t.test('without a leader the next step is one that a person can take', async (t) => {
  await run(['init', '--example', '--dir', 'leaderless'], here)
  const failing = async (code: ErrorCode, line: string) => {
    const details = { tried: { 'a:1': 'silent', 'b:1': 'no leader' }, deadlineMs: 100 }
    const fail = () => Promise.reject(new CountersignError(code, 'For programs.', { details }))
    const client = {
      get: fail,
      getChange: fail,
      listChanges: fail,
      notAfter: fail,
      close: () => undefined,
    } as never
    return (await run([...line.split(' '), '--dir', 'leaderless'], { ...here, client })).stderr
  }
  for (const code of ['NO_QUORUM', 'NOT_LEADER'] as const) {
    const [first, next] = (await failing(code, 'get /a')).split('\n')
    t.equal(first, `error ${code}: No leader answers (tried a:1, b:1).`)
    t.match(next, 'next: Start the missing nodes, or add --local')
    t.match(await failing(code, 'approve b634 --as bob'), 'Start the missing nodes, then try again')
  }
  t.match(
    await failing('UNKNOWN_OUTCOME', 'approve b634 --as bob'),
    /may or may not be committed\.\n {2}next: Check with `countersign changes`/,
  )
})

await t.test('colours only at a terminal that wants them', async (t) => {
  const colour = '\u001b['
  const at = (isTerminal: boolean, environment = {}) =>
    run(['prupose'], { workingDirectory, isTerminal, environment }).then(({ stderr }) =>
      stderr.includes(colour),
    )
  t.equal(await at(false), false)
  t.equal(await at(true), true)
  t.equal(await at(true, { NO_COLOR: '1' }), false)
  t.equal(await at(true, { TERM: 'dumb' }), false)
})
