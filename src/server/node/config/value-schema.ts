/** The few keywords of JSON Schema that the configuration uses, and the types that follow from them. */

export interface Schema {
  readonly type?: 'string' | 'integer' | 'boolean' | 'array' | 'object'
  readonly enum?: readonly string[]
  readonly minimum?: number
  readonly maximum?: number
  readonly minLength?: 1
  readonly pattern?: string
  readonly minItems?: number
  readonly maxItems?: number
  readonly items?: Schema
  readonly required?: readonly string[]
  readonly properties?: Readonly<Record<string, Schema>>
  readonly additionalProperties?: false | Schema
}

/** The type of the values that a schema accepts. */
export type ValueOf<S> = S extends { readonly enum: readonly (infer Choice)[] }
  ? Choice
  : S extends { readonly items: infer Item }
    ? readonly ValueOf<Item>[]
    : S extends { readonly properties: infer All; readonly required: readonly (infer Required)[] }
      ? Pick<Members<All>, Required & keyof All> & Partial<Members<All>>
      : S extends { readonly additionalProperties: infer Member }
        ? Readonly<Record<string, ValueOf<Member>>>
        : S extends { readonly type: infer Type extends keyof Scalars }
          ? Scalars[Type]
          : never

type Members<Properties> = { readonly [Key in keyof Properties]: ValueOf<Properties[Key]> }

interface Scalars {
  readonly string: string
  readonly integer: number
  readonly boolean: boolean
}
