/**
 * Parses a scenario file: a header, then one statement per line. `#` starts a comment, and `repeat N` ... `end` repeats
 * the lines between. The header has these lines, of which `seeds` is optional:
 * - `scenario 18: an entry of an old term is not committed by counting`
 * - `source: L#44, C#220`
 * - `proves: ...`
 * - `seeds: 1..50`
 *
 * The whole file is parsed before anything runs, so a mistake in the last line is reported at once.
 */
import { commands, fails, type Action } from './commands.js'
import { traffic } from './traffic.js'
import { ParseError, Words, type SourceLocation } from './words.js'

export interface ScenarioHead {
  readonly number: number
  readonly title: string
  /** The project and issue that the case comes from. See test/faults/scenarios/README.md. */
  readonly source: string
  readonly proves: string
}

export interface Statement {
  readonly location: SourceLocation
  readonly text: string
  /** True for `expect fails`. Before any other statement, a node that has stopped itself is a failure. */
  readonly expectsFailure: boolean
  readonly body: Action | { readonly times: number; readonly statements: readonly Statement[] }
}

export interface ScenarioText extends ScenarioHead {
  readonly file: string
  /** `seeds: 1..50`: the scenario runs once per seed, which determines the nodes' timeouts. */
  readonly seeds: readonly number[]
  readonly statements: readonly Statement[]
}

const repeatsMax = 100_000

export function parseScenario(file: string, text: string): ScenarioText {
  const lines = text.split('\n').map((line, position) => ({
    location: { file, line: position + 1 },
    text: line.replace(/(^|\s)#.*$/, '').trim(),
  }))
  const written = lines.filter((line) => line.text !== '')
  const title = headLine(file, written, /^scenario (\d+): (.+)$/, 'scenario N: TITLE')
  const source = headLine(file, written, /^source: (.+)$/, 'source: WHERE IT COMES FROM')
  const proves = headLine(file, written, /^proves: (.+)$/, 'proves: WHAT IT PROVES')
  const seeds = seedsOf(written)
  const statements = block(written, null)
  return {
    file,
    seeds,
    number: Number(title[1]),
    title: title[2] ?? '',
    source: source[1] ?? '',
    proves: proves[1] ?? '',
    statements,
  }
}

interface Line {
  readonly location: SourceLocation
  readonly text: string
}

function headLine(file: string, lines: Line[], form: RegExp, shown: string): RegExpExecArray {
  const line = lines.shift()
  const match = form.exec(line?.text ?? '')
  if (match === null) {
    throw new ParseError(line?.location ?? { file, line: 1 }, `expected the line "${shown}"`)
  }
  return match
}

/** Returns no seeds if the line is omitted. Every timeout is then the middle of its range. */
function seedsOf(lines: Line[]): number[] {
  const match = /^seeds: (\d+)\.\.(\d+)$/.exec(lines[0]?.text ?? '')
  if (match === null) return []
  lines.shift()
  const first = Number(match[1])
  return Array.from({ length: Number(match[2]) - first + 1 }, (_, position) => first + position)
}

/** Parses statements up to the `end` that closes `opened`, or to the end of the file if `opened` is null. */
function block(lines: Line[], opened: SourceLocation | null): Statement[] {
  const statements: Statement[] = []
  for (let line = lines.shift(); line !== undefined; line = lines.shift()) {
    const words = new Words(line.location, line.text)
    if (words.takes('end')) {
      words.end()
      if (opened === null) words.fail('nothing is open here')
      return statements
    }
    const times = repeatOf(words)
    statements.push({
      ...line,
      expectsFailure: line.text.startsWith('expect fails '),
      body: times === null ? actionOf(words) : { times, statements: block(lines, line.location) },
    })
  }
  if (opened !== null) throw new ParseError(opened, 'this repeat has no end')
  return statements
}

function repeatOf(words: Words): number | null {
  if (!words.takes('repeat')) return null
  const times = words.number('a number of times')
  if (times > repeatsMax) words.fail(`at most ${repeatsMax} times`)
  words.end()
  return times
}

function actionOf(words: Words): Action {
  const name = words.word('a command')
  if (name === 'expect' && words.takes('fails')) return complete(words, fails)
  const command = commands.get(name) ?? traffic.get(name)
  return complete(words, command ?? words.fail(`unknown command "${name}"`))
}

function complete(words: Words, command: (words: Words) => Action): Action {
  const action = command(words)
  words.end()
  return action
}
