// @integration
/** What is printed at a terminal fits its width; what goes into a pipe is left alone. */
import fc from 'fast-check'
import stringWidth from 'string-width'
import t from 'tap'
import { table } from '../../../src/cli/columns.js'
import { commandGroups, type CommandRows } from '../../../src/cli/command-table.js'
import { fitLines } from '../../../src/cli/layout/fit-lines.js'
import { widthOf, withoutColours } from '../../../src/cli/layout/width.js'
import { createOutput } from '../../../src/cli/output.js'
import { diffLines, writtenLines } from '../../../src/cli/present/diff.js'
import { plainStyle, styleFor } from '../../../src/cli/terminal-text.js'
import '../../support/property-seed.js'
import { run } from '../terminal.js'

const here = { workingDirectory: t.testdir() }
const colours = styleFor({ write: () => undefined, isTerminal: true, columns: 80 }, {})

await t.test('prose wraps at blanks, under the start of its text', async (t) => {
  const cases: readonly (readonly [line: string, ...wrapped: string[]])[] = [
    ['exactly thirty columns fit in.', 'exactly thirty columns fit in.'],
    ['The first line is too long for it.', 'The first line is too long for', '  it.'],
    ['warning: the clock of node-1 is ahead', 'warning: the clock of node-1', '         is ahead'],
    ['  reason   too many calls time out', '  reason   too many calls time', '           out'],
    ['  1. copy the file to every node', '  1. copy the file to every', '     node'],
    ['東京 大阪 京都 札幌 福岡 神戸 奈良', '東京 大阪 京都 札幌 福岡 神戸', '  奈良'],
    ['It expires at 2026-12-24 18:00:00Z', 'It expires at', '  2026-12-24 18:00:00Z'],
    [`  digest   ${'a'.repeat(24)}`, '  digest', `    ${'a'.repeat(24)}`],
    [`  key   ${'a'.repeat(64)}`, `  key   ${'a'.repeat(64)}`],
  ]
  for (const [line, ...wrapped] of cases) {
    t.same(fitLines([line], 30), wrapped)
    t.same(fitLines([colours.red(line)], 30).map(withoutColours), wrapped, 'in colour')
  }
})

await t.test('a command that people copy stays in one line', async (t) => {
  const propose = `countersign propose --set /a=1 --title "One, two. Three" --reason 'a,  b'`
  const cases: readonly (readonly [line: string, ...wrapped: string[]])[] = [
    [`  ${propose}`, `  ${propose}`],
    [`Then run this: ${propose}`, 'Then run this:', `  ${propose}`],
    [
      'Read it again: countersign show b634. Then sign it.',
      'Read it again:',
      '  countersign show b634. Then',
      '  sign it.',
    ],
    ['To see the rules, run `policy show prod`.', 'To see the rules, run', '  `policy show prod`.'],
    ['A lone ` does not hold the rest together', 'A lone ` does not hold the', '  rest together'],
  ]
  for (const [line, ...wrapped] of cases) t.same(fitLines([line], 30), wrapped)
})

await t.test('values and their diffs are never wrapped', async (t) => {
  const text = (word: string) => `a  long text ${word} with blanks `.repeat(5)
  const value = (value: string) => ({ kind: 'value', value }) as const
  const heading = 'A  B'
  const diff = [
    { path: '/new', modRevision: 0, after: value(text('x')) },
    { path: '/gone', modRevision: 1, before: value(text('x')) },
    {
      path: '/text',
      modRevision: 2,
      before: value(`${heading}\n1  ${text('same')}\n${text('x')}`),
      after: value(`${heading}\n1  ${text('same')}\n${text('y')}`),
    },
  ]
  for (const style of [plainStyle, colours]) {
    const lines = [
      ...diffLines(diff, style),
      ...writtenLines(diff, style),
      `  ${style.green('/a')} = "${text('x')}"`,
      `  /a: "${text('x')}" -> 1`,
    ]
    t.same(fitLines(lines, 60), lines)
    t.ok(
      fitLines([...lines, `    ${text('prose')}`], 60).length > lines.length + 1,
      'what follows is',
    )
  }
})

await t.test('a table that is too wide wraps its last column, or folds', async (t) => {
  const lines = [
    ...table(
      ['CHANGE', 'STATE', 'MADE BY', 'TITLE'],
      [
        ['b634dc4b', colours.green('ACTIVE'), '東京', 'Raise the timeout of the payment service'],
        ['c43f2ac0', 'OPEN', '', 'Short'],
      ],
    ),
    'No row of it.',
  ]
  const at = (columns: number) => fitLines(lines, columns).map(withoutColours)
  t.same(fitLines(lines, 80), lines)
  t.same(at(50), [
    'CHANGE    STATE   MADE BY  TITLE',
    'b634dc4b  ACTIVE  東京     Raise the timeout of',
    '                           the payment service',
    'c43f2ac0  OPEN             Short',
    'No row of it.',
  ])
  t.same(at(40), [
    'change: b634dc4b',
    '  state: ACTIVE   made by: 東京',
    '  title: Raise the timeout of the',
    '    payment service',
    'change: c43f2ac0',
    '  state: OPEN   title: Short',
    'No row of it.',
  ])
})

const word = fc
  .tuple(
    fc.string({ unit: fc.constantFrom('a', '/', '.', 'é', 'e\u0301', '東', '🚀'), minLength: 1 }),
    fc.constantFrom(String, String, colours.red, colours.bold),
  )
  .map(([text, colour]) => colour(`x${text}`))
const sentence = (maxLength: number) =>
  fc.array(word, { maxLength, size: 'max' }).map((words) => words.join(' '))
const wordsIn = (lines: readonly string[]) => lines.join(' ').split(' ').filter(Boolean)
const width = fc.constantFrom(60, 80, 120)

await t.test('property: prose fits, and keeps every word and colour in order', async (t) => {
  fc.assert(
    fc.property(fc.nat(8), sentence(2), sentence(60), width, (indent, label, text, columns) => {
      const line = `${' '.repeat(indent)}${label}  ${text}`
      const lines = fitLines([line], columns)
      return (
        lines.every((each) => stringWidth(each) <= columns) &&
        wordsIn(lines).join(' ') === wordsIn([line]).join(' ')
      )
    }),
    { numRuns: 500 },
  )
  t.pass()
})

await t.test('property: a table fits, and keeps every word of every cell in order', async (t) => {
  const head = ['ONE', 'NO TWO', 'THREE', 'LAST']
  const row = fc.tuple(word, word, sentence(3), sentence(20))
  fc.assert(
    fc.property(fc.array(row, { minLength: 1 }), fc.nat(4), width, (rows, indent, columns) => {
      const lines = fitLines(table(head, rows, { indent }), columns)
      const cells = wordsIn(lines).filter((each) => each.includes('x'))
      const isTable = lines[0]?.includes('LAST') === true
      const blocks = lines.filter((line) => line.trimStart().startsWith('one:')).length
      return (
        lines.every((each) => stringWidth(each) <= columns) &&
        cells.join(' ') === wordsIn(rows.flat()).join(' ') &&
        blocks === (isTable ? 0 : rows.length)
      )
    }),
    { numRuns: 300 },
  )
  t.pass()
})

await t.test('widths agree with string-width, which lines the tables up', async (t) => {
  const texts = [
    'Zürich',
    'e\u0301',
    'Київ',
    '東京',
    'カナ',
    'ｶﾅ',
    '서울',
    'Ａ',
    '🚀',
    '👍🏽',
    '🇩🇪',
    '…',
    'ไทย',
  ]
  for (const text of texts) t.equal(widthOf(colours.red(text)), stringWidth(text), text)
})

await t.test('only text for people at a terminal is wrapped', async (t) => {
  const line = 'word '.repeat(30).trim()
  const printed = (isTerminal: boolean, printsData: boolean) => {
    let text = ''
    const sink = { write: (more: string) => (text += more), isTerminal, columns: 80 }
    const environment = { variables: {}, stdout: sink, stderr: sink } as never
    const output = createOutput(environment, { json: false, command: () => 'x', printsData })
    output.result({}, () => [line])
    output.note(line)
    return text.split('\n').map((each) => each === line)
  }
  t.same(printed(false, false), [true, true, false], 'a pipe')
  t.same(printed(true, false), [false, false, false, false, false])
  t.same(printed(true, true), [true, false, false, false], 'data stays, a remark about it wraps')
  const script = ['completion', 'zsh']
  t.equal(
    (await run(script, { ...here, isTerminal: true, columns: 40 })).stdout,
    (await run(script, here)).stdout,
  )
})

/** Every command as it is typed, also those that only group others: `key`, `key new`. */
const commandNames = commandGroups.flatMap(({ commands }) => namesIn(commands))

function namesIn(rows: CommandRows): string[] {
  return Object.entries(rows).flatMap(([word, { commands = {} }]) => [
    word,
    ...namesIn(commands).map((name) => `${word} ${name}`),
  ])
}

await t.test('the help of every command fits, and loses no word', async (t) => {
  const words = (text: string) => text.replaceAll(' \\\n', ' ').split(/\s+/).join(' ')
  for (const name of ['', ...commandNames]) {
    const argv = [...name.split(' ').filter(Boolean), '--help']
    const piped = await run(argv, here)
    for (const columns of [60, 80, 120]) {
      const { stdout } = await run(argv, { ...here, isTerminal: true, columns })
      // At 60 columns a long address or command is alone in its line, and still too long.
      const isOnePiece = (line: string) =>
        columns < 80 && /^ *(\S+( \\)?|`[^`]*`\S*|countersign .*)$/.test(line)
      const long = stdout.split('\n').filter((line) => line.length > columns && !isOnePiece(line))
      t.same(long, [], `${name} at ${columns}`)
      t.equal(words(stdout), words(piped.stdout))
    }
  }
})

await t.test('a long example is continued with backslashes', async (t) => {
  const { stdout } = await run(['propose', '--help'], { ...here, isTerminal: true })
  t.match(
    stdout,
    '  countersign propose --as alice --set /prod/payments/timeout_ms=2500 \\\n    --title "Raise the timeout"\n',
  )
})

await t.test('the options of every command are wrapped in a pipe, too', async (t) => {
  for (const name of commandNames) {
    const { stdout } = await run([...name.split(' '), '--help'], here)
    const long = stdout
      .split('\n')
      .filter((line) => /^ {2}-\S.* {2}/.test(line) && line.length > 80)
    t.same(long, [], name)
  }
})
