/** Writes environment variables. Where `sh` and dotenv readers disagree, `sh` decides: a mistake there runs code. */
import { badInput } from '../../../../base/failures.js'
import { plainWord, type RawValue } from '../raw-value.js'
import {
  cannotHold,
  leavesOf,
  placeText,
  Unwritable,
  type WrittenLeaf,
  type WrittenPlace,
  type PlacedLine,
} from './places.js'
import { writtenText } from './write-json.js'

/** Returns the names and texts of the variables for a tree. `db/pool-size` is `db_pool_size`, and a list is JSON. */
export function variablesOf(tree: RawValue): Map<string, string> {
  return new Map(placedVariablesOf(tree).map(({ name, text }) => [name, text]))
}

export function placedVariablesOf(
  tree: RawValue,
): readonly { readonly name: string; readonly text: string; readonly place: WrittenPlace }[] {
  return Array.from(leavesOf(tree, asVariables), ([name, leaf]) => ({
    name,
    text: variableText(leaf),
    place: leaf.place,
  }))
}

export function envLines(tree: RawValue): readonly PlacedLine[] {
  return [...leavesOf(tree, asVariables)].map(([name, { value, place }]) => ({
    text: `${name}=${envValue(value, place)}`,
    place,
  }))
}

/** Docker reads a line and its end into a buffer of 64 KiB. */
const dockerLineBytes = 64 * 1024

/** For `docker --env-file`, which knows no quotes and no escapes. */
export function writeDockerEnv(tree: RawValue): string {
  const lines = [...leavesOf(tree, asVariables)].map(([name, leaf]) => {
    const text = variableText(leaf)
    const line = `${name}=${text}\n`
    const hasBreak = /[\r\n]/.test(text)
    if (!hasBreak && new TextEncoder().encode(line).length <= dockerLineBytes) return line
    const error = badInput(
      `"${placeText(leaf.place)}" cannot be written as docker-env: ${hasBreak ? 'it has a line break' : 'its line is longer than 64 KiB'}.`,
      `Pass it through the environment: countersign exec ... -- docker run --env ${name} ...`,
    )
    throw new Unwritable(error, [leaf.place])
  })
  return lines.join('')
}

const asVariables = { format: 'env', nameOf: variableName }

export const flatVariableName = (place: WrittenPlace): string =>
  place.join('_').replace(/[-./: ]/g, '_')

function variableName(place: WrittenPlace): string {
  const name = flatVariableName(place)
  if (/^[A-Za-z_]\w*$/.test(name)) return name
  const why = 'the name of a variable has only ASCII letters, digits and _, and no digit first'
  throw cannotHold('env', place, why)
}

function variableText({ value, place }: WrittenLeaf): string {
  const text = writtenText('env', value, place)
  if (text.includes('\0')) throw cannotHold('env', place, 'a variable cannot have a NUL character')
  return text
}

export function envValue(value: RawValue, place: WrittenPlace): string {
  const text = variableText({ value, place })
  // Quotes keep the string "2500" a string when the file is imported.
  const looksTyped = typeof value === 'string' && plainWord(text).value !== text
  if (/^[\w@%+=:,./-]*$/.test(text) && !looksTyped) return text
  // A shell also reads 'a'\''b', but dotenv readers do not.
  return text.includes("'") ? `"${text.replace(/["\\$`]/g, '\\$&')}"` : `'${text}'`
}

/** One word of a shell command. It is always quoted, so it is never empty, a keyword or an assignment. */
export const shellValue = (value: RawValue): string =>
  `'${variableText({ value, place: [] }).replaceAll("'", "'\\''")}'`
