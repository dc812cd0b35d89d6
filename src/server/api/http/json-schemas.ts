/** Builds the JSON Schemas of the OpenAPI document. The compiler checks each against the type that it describes. */

/** A schema that accepts every `T`. One with a `title` becomes a named component of the document. */
export interface Schema<T = never> {
  readonly [keyword: string]: unknown
  /** Never set. It ties the schema to its type. */
  readonly accepts?: (value: T) => void
}

export const text: Schema<string> = { type: 'string' }
export const integer: Schema<number> = { type: 'integer' }
export const number: Schema<number> = { type: 'number' }
export const boolean: Schema<boolean> = { type: 'boolean' }
export const anyJson: Schema<unknown> = {}
/** An object whose fields the document does not list. */
export const anyObject: Schema<object> = { type: 'object', additionalProperties: true }

export const listOf = <T>(items: Schema<T>): Schema<readonly T[]> => ({ type: 'array', items })

export const texts = listOf(text)
export const objects = listOf(anyObject)

export const orNull = <T>(schema: Schema<T>): Schema<T | null> => ({
  anyOf: [schema, { type: 'null' }],
})

export const explained = <T>(schema: Schema<T>, description: string): Schema<T> => ({
  ...schema,
  description,
})

const optionals = new WeakSet<object>()

/** Marks a field of {@link objectOf} that may be absent. Apply it last. */
export function optional<T>(schema: Schema<T>): Schema<T | undefined> {
  const marked = { ...schema } as Schema<T | undefined>
  optionals.add(marked)
  return marked
}

export type SchemaFields<T> = { readonly [Name in keyof Required<T>]: Schema<T[Name]> }

/** Further fields are allowed, because later releases may add some. */
export function objectOf<T>(properties: SchemaFields<T>, title?: string): Schema<T> {
  const required = Object.entries<object>(properties)
    .filter(([, schema]) => !optionals.has(schema))
    .map(([name]) => name)
  return { ...(title !== undefined && { title }), type: 'object', required, properties }
}
