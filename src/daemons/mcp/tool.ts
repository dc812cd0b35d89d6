import { Ajv, type ErrorObject } from 'ajv'
import { errorTable } from '../../base/error-table.js'
import { CountersignError } from '../../base/errors.js'
import type { Json, JsonObject } from '../../core/signing/index.js'
import { badInput } from '../../base/failures.js'

/** All tools share one validator, because each instance compiles the meta-schema again. */
const ajv = new Ajv({ useDefaults: true })

export interface ToolDescription {
  readonly name: string
  readonly title: string
  readonly description: string
  readonly inputSchema: JsonObject
  readonly annotations: { readonly readOnlyHint: boolean; readonly destructiveHint: boolean }
}

export interface ToolResult {
  readonly value: JsonObject
  readonly isError: boolean
}

/** Words an error and its remedy. */
export type Explain = (error: CountersignError) => {
  readonly message: string
  readonly next: string
}

export interface ToolCaller {
  /** The name that the client gives itself. */
  readonly name: string
  readonly signal: AbortSignal
  readonly explain: Explain
}

export interface Tool {
  readonly description: ToolDescription
  /** Never rejects. An error is returned as a result, so that the model can correct its call. */
  readonly call: (given: Json, caller: ToolCaller) => Promise<ToolResult>
}

interface Definition<Arguments> extends Pick<ToolDescription, 'name' | 'title' | 'description'> {
  /**
   * The `properties` of the input schema. Use a single `type` everywhere and no `anyOf` or similar keyword: some
   * clients drop a tool, or all tools, if their model provider does not know a keyword.
   */
  readonly takes: JsonObject
  readonly needs?: readonly string[]
  /** Set if the tool writes to the log. */
  readonly signs?: true
  readonly run: (given: Arguments, caller: ToolCaller) => Promise<JsonObject>
}

/** `Arguments` is the type of the input that passes the schema. */
export function defineTool<Arguments>(definition: Definition<Arguments>): Tool {
  const { name, title, description, takes, needs = [], signs = false, run } = definition
  const inputSchema = {
    type: 'object',
    properties: takes,
    // Validators for older drafts reject an empty `required` list.
    ...(needs.length > 0 && { required: needs }),
    additionalProperties: false,
  }
  const isRight = ajv.compile<Arguments>(inputSchema)
  const annotations = { readOnlyHint: !signs, destructiveHint: false }
  return {
    description: { name, title, description, inputSchema, annotations },
    async call(given, caller) {
      try {
        if (!isRight(given)) throw badInput(sentenceOf(isRight.errors?.[0]))
        return { value: await run(given, caller), isError: false }
      } catch (thrown) {
        return { value: failureOf(CountersignError.from(thrown), caller.explain), isError: true }
      }
    },
  }
}

function sentenceOf(error: ErrorObject | undefined): string {
  const place = error?.instancePath.slice(1).replaceAll('/', '.') ?? ''
  const { additionalProperty, allowedValues } = (error?.params ?? {}) as {
    readonly additionalProperty?: string
    readonly allowedValues?: readonly string[]
  }
  if (additionalProperty !== undefined) return `There is no argument ${additionalProperty}.`
  const values = allowedValues === undefined ? '' : `: ${allowedValues.join(', ')}`
  const subject = place === '' ? 'The call' : `The argument ${place}`
  return `${subject} ${error?.message ?? 'is not as described'}${values}.`
}

function failureOf(error: CountersignError, explain: Explain): JsonObject {
  const { code } = error
  const { message, next } = explain(error)
  return {
    error: { code, message, next, retryable: errorTable[code].retryable },
  }
}
