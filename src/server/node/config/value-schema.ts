/** The few keywords of JSON Schema that the configuration uses, and the types that follow from them. */

export interface ConfigSchema {
  readonly type?: 'string' | 'integer' | 'boolean' | 'array' | 'object'
  readonly enum?: readonly string[]
  readonly minimum?: number
  readonly maximum?: number
  readonly minLength?: 1
  readonly pattern?: string
  readonly minItems?: number
  readonly maxItems?: number
  readonly items?: ConfigSchema
  readonly required?: readonly string[]
  readonly properties?: Readonly<Record<string, ConfigSchema>>
  readonly additionalProperties?: false | ConfigSchema
}

/** The type of the values that a schema accepts. */
export type ConfigValueOf<S> = S extends { readonly enum: readonly (infer Choice)[] }
  ? Choice
  : S extends { readonly items: infer Item }
    ? readonly ConfigValueOf<Item>[]
    : S extends { readonly properties: infer All; readonly required: readonly (infer Required)[] }
      ? Pick<Members<All>, Required & keyof All> & Partial<Members<All>>
      : S extends { readonly additionalProperties: infer Member }
        ? Readonly<Record<string, ConfigValueOf<Member>>>
        : S extends { readonly type: infer Type extends keyof Scalars }
          ? Scalars[Type]
          : never

type Members<Properties> = { readonly [Key in keyof Properties]: ConfigValueOf<Properties[Key]> }

interface Scalars {
  readonly string: string
  readonly integer: number
  readonly boolean: boolean
}
