/** Reads the fields of hand-written documents. Each error names the field and what is expected there. */
import { isObject } from '../../../base/unknown-json.js'
import type { Json, JsonObject } from '../../../core/signing/index.js'
import { badInput } from '../../../base/failures.js'

/** Wraps one object. `where` names it in messages. Read every field, then call `end` to refuse unknown ones. */
export class DocumentFields {
  readonly #where: string
  readonly #object: JsonObject
  readonly #asked = new Set<string>()

  constructor(value: Json | undefined, where: string) {
    this.#where = where
    if (!isObject(value)) {
      throw badInput(`${where === '' ? 'The file' : where} must be a mapping of names to values.`)
    }
    this.#object = value
  }

  names(): string[] {
    return Object.keys(this.#object)
  }

  has(name: string): boolean {
    this.#asked.add(name)
    return Object.hasOwn(this.#object, name)
  }

  any(name: string): Json | undefined {
    return this.has(name) ? this.#object[name] : undefined
  }

  text(name: string): string {
    const value = this.textOrNone(name)
    if (value === undefined) throw badInput(`${this.place(name)} is missing.`)
    return value
  }

  textOrNone(name: string): string | undefined {
    const value = this.any(name)
    if (value === undefined || typeof value === 'string') return value
    throw badInput(`${this.place(name)} must be a string${quoteHint(value)}.`)
  }

  givenTexts<Name extends string>(names: readonly Name[]): Partial<Record<Name, string>> {
    const found: Partial<Record<Name, string>> = {}
    for (const name of names) {
      const value = this.textOrNone(name)
      if (value !== undefined) found[name] = value
    }
    return found
  }

  wholeOrNone(name: string): number | undefined {
    const value = this.any(name)
    if (value === undefined || (typeof value === 'number' && Number.isSafeInteger(value))) {
      return value
    }
    throw badInput(`${this.place(name)} must be a whole number.`)
  }

  whole(name: string): number {
    const value = this.wholeOrNone(name)
    if (value === undefined) throw badInput(`${this.place(name)} is missing.`)
    return value
  }

  mappingOrNone(name: string): DocumentFields | undefined {
    return this.has(name) ? new DocumentFields(this.any(name), this.place(name)) : undefined
  }

  list(name: string): readonly Json[] {
    const value = this.any(name)
    if (value === undefined) return []
    if (Array.isArray(value)) return value as readonly Json[]
    throw badInput(`${this.place(name)} must be a list.`)
  }

  texts(name: string): string[] {
    return this.list(name).map((item, index) => {
      if (typeof item === 'string') return item
      throw badInput(`${this.place(name)}[${index}] must be a string${quoteHint(item)}.`)
    })
  }

  /** Refuses the fields that were never read, which are usually misspellings. */
  end(): void {
    const unknown = this.names().filter((name) => !this.#asked.has(name))
    if (unknown.length === 0) return
    const known = [...this.#asked].sort().join(', ')
    throw badInput(
      `${this.place(unknown[0] ?? '')} is not a known field.`,
      `Known fields: ${known}.`,
    )
  }

  place(name: string): string {
    return this.#where === '' ? name : `${this.#where}.${name}`
  }
}

function quoteHint(value: Json): string {
  return typeof value === 'number' || typeof value === 'boolean' ? `; put ${value} in quotes` : ''
}
