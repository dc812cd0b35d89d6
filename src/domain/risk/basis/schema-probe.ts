/**
 * Tells what the schemas of a path say about one field, by trying wrong values in its place. That a schema covers a
 * path says little: it may accept anything in the field that changes.
 */
import {
  asDocument,
  schemasOver,
  validateAgainst,
  workOfEntry,
  type SchemaDocument,
} from '../../../core/approval/index.js'
import type { Json } from '../../../core/signing/index.js'
import {
  isList,
  isRecord,
  type DifferencePlace,
  type ComparedScalar,
} from '../changes/differences.js'
import type { ConfigurationView } from '../subject.js'
import { weightOf } from '../weight.js'

const schemasFolder = '/sys/schemas/'

/** The total weight (approximate bytes) of the values that one report tries. Beyond it, no schema counts. */
const weightMax = 1_000_000

type Field = Pick<DifferencePlace, 'path' | 'inside' | 'key'>

export class SchemaProbe {
  readonly #schemas = new Map<string, SchemaDocument>()
  readonly #names = new Map<string, readonly string[]>()
  readonly #work = workOfEntry()
  #room = weightMax

  constructor(configuration: ConfigurationView) {
    for (const [path, value] of configuration.under(schemasFolder)) {
      this.#schemas.set(path.slice(schemasFolder.length), asDocument('schema', value))
    }
  }

  namesOver(path: string): readonly string[] {
    const names = this.#names.get(path) ?? schemasOver(this.#schemas, path, workOfEntry())
    this.#names.set(path, names)
    return names
  }

  covers(path: string): boolean {
    return this.namesOver(path).length > 0
  }

  /** Returns true if a schema refuses another type in place of `value`, a field of `whole`. */
  describes(whole: Json | undefined, field: Field, value: ComparedScalar | undefined): boolean {
    return this.#refuses(whole, field, value, [[]])
  }

  /** Returns true if a schema refuses look-alikes of `value`, as `enum` does. A pattern for all hosts does not. */
  listsChoices(whole: Json | undefined, field: Field, value: ComparedScalar): boolean {
    if (!this.covers(field.path)) return false
    return lookAlikes(value).every((other) => this.#refuses(whole, field, value, other))
  }

  #refuses(whole: Json | undefined, field: Field, value: Json | undefined, other: Json): boolean {
    if (whole === undefined || !this.covers(field.path) || this.#room < 0) return false
    this.#room -= weightOf(whole)
    const replaced = (inner: Json, key: string): Json => {
      if (isList(inner)) return inner.map((item) => replaced(item, key))
      if (!isRecord(inner)) return inner === value && key === field.key ? other : inner
      const members = Object.entries(inner).map(([name, each]) => [name, replaced(each, name)])
      return Object.fromEntries(members) as Json
    }
    const tried = replaced(whole, field.path.slice(field.path.lastIndexOf('/') + 1))
    return this.namesOver(field.path).some((name) => {
      const { faults } = validateAgainst(this.#schemas.get(name)?.schema ?? true, tried, this.#work)
      return faults.length > 0 && this.#work.left >= 0
    })
  }
}

/** Returns values of the same form: a number's neighbours, or a text with its first or last letter or digit replaced. */
function lookAlikes(value: ComparedScalar): readonly Json[] {
  if (typeof value === 'number') return [value - 1, value + 1]
  const text = String(value)
  const other = (character: string): string => {
    const pair = /\d/.test(character) ? '12' : /[a-z]/.test(character) ? 'ab' : 'AB'
    return pair.replace(character, '').charAt(0)
  }
  return [text.replace(/[a-z\d]/i, other), text.replace(/[a-z\d](?=[^a-z\d]{0,20}$)/i, other)]
}
