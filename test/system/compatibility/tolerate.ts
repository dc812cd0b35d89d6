/** The two differences that need no entry in a list: other wording for people, and added fields of `--json`. */
import { isDeepStrictEqual } from 'node:util'
import { errorTable } from '../../../src/base/error-table.js'
import { commandGroups, type CommandRows } from '../../../src/cli/command-table.js'
import { changeStates } from '../../../src/domain/changes/index.js'
import { isFieldName, jsonOf, writtenTo, type Command } from './commands.js'

export interface Comparison {
  readonly commands: readonly Command[]
  /** The assertion looks for a part of a text, as `t.match` does. */
  readonly isPattern: boolean
  readonly onWording: (wanted: string) => void
}

/** Returns both sides of an assertion without these differences. */
export function tolerate(found: unknown, wanted: unknown, how: Comparison): [unknown, unknown] {
  if (typeof found === 'string' && (typeof wanted === 'string' || wanted instanceof RegExp)) {
    if (!isReworded(found, wanted, how)) return [found, wanted]
    how.onWording(String(wanted))
    return [found, found]
  }
  if (!isPlain(found) || !isPlain(wanted) || found === wanted) return [found, wanted]
  const left = copyOf(found)
  const right = copyOf(wanted)
  for (const key of Object.keys(wanted).filter((one) => one in found)) {
    const [value, expected] = tolerate(found[key], wanted[key], how)
    Object.defineProperty(left, key, { value })
    Object.defineProperty(right, key, { value: expected })
  }
  const added = Object.keys(found).filter((key) => !(key in wanted) && isFieldName(key))
  if (
    !how.isPattern &&
    added.length > 0 &&
    how.commands.flatMap(jsonOf).some((line) => holds(line, found))
  ) {
    for (const key of added) Reflect.deleteProperty(left, key)
  }
  return [left, right]
}

type Plain = Record<string, unknown>

const isPlain = (value: unknown): value is Plain =>
  Array.isArray(value) ||
  (value instanceof Object && Object.getPrototypeOf(value) === Object.prototype)

/** Calls no getter: `json` of a command's result throws if the output is not JSON. */
function copyOf(value: Plain): Plain {
  const copy = (Array.isArray(value) ? [] : {}) as Plain
  for (const key of Object.keys(value)) {
    Object.defineProperty(copy, key, {
      ...Object.getOwnPropertyDescriptor(value, key),
      configurable: true,
    })
  }
  return copy
}

/** Looks for an object in JSON output, but not in the values of settings, where one more key is another effect. */
function holds(output: unknown, part: Plain): boolean {
  if (!isPlain(output)) return false
  return (
    isDeepStrictEqual(output, part) ||
    Object.entries(output).some(([key, inner]) => !/^values?$|^\//.test(key) && holds(inner, part))
  )
}

/** Scripts search the text for error codes and for the states of changes. */
const codes = new Set([...Object.keys(errorTable), ...changeStates])

function isReworded(
  found: string,
  wanted: string | RegExp,
  { commands, isPattern }: Comparison,
): boolean {
  if (found === wanted) return false
  if (
    isPattern &&
    (wanted instanceof RegExp ? found.search(wanted) !== -1 : found.includes(wanted))
  )
    return false
  const words = String(wanted).match(/(?<!\\)[A-Z][A-Z_]+/g) ?? []
  if (words.some((word) => codes.has(word) && !found.includes(word))) return false
  // Only a whole output counts, because a part of one may also be a value or the content of a file.
  const text = withoutSpace(found)
  return text !== '' && commands.flatMap(textsForPeople).some((one) => withoutSpace(one) === text)
}

const withoutSpace = (text: string): string => text.replace(/\s+/g, '')

function textsForPeople(command: Command): string[] {
  const out = writtenTo(command, 'stdout').join('')
  const err = writtenTo(command, 'stderr').join('')
  const remarks = [
    err,
    ...writtenTo(command, 'prompt'),
    ...jsonOf(command).map((line) => line.error?.message ?? ''),
  ]
  if (command.argv.includes('--json') || printsData(command.argv)) return remarks
  return [...remarks, out, out + err, err + out, writtenTo(command, 'stdout', 'stderr').join('')]
}

const allRows: CommandRows = Object.fromEntries(
  commandGroups.flatMap(({ commands }) => Object.entries(commands)),
)

function printsData(argv: readonly string[], rows = allRows): boolean {
  const name = argv.find((word) => Object.hasOwn(rows, word)) ?? ''
  const row = rows[name]
  if (row === undefined) return false
  // The output of `exec` is that of the user's program.
  return name === 'exec' || row.printsData === true || printsData(argv, row.commands ?? {})
}
