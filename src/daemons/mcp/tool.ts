/** What a model may call: a description for it, and what happens. */
import { Ajv, type ErrorObject } from 'ajv'
import { CountersignError, errorTable } from '../../base/errors.js'
import type { Json, JsonObject } from '../../signing/index.js'
import { badInput } from '../../base/failures.js'
import { explain } from '../../cli/failure-text.js'

/** One for all tools: each would compile the schema of schemas again. */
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

export interface Caller {
  /** What the client calls itself. */
  readonly name: string
  /** Aborted when the client wants no answer any more. */
  readonly signal: AbortSignal
}

export interface Tool {
  readonly description: ToolDescription
  /** Never rejects: a model can correct an error that it gets as a result. */
  readonly call: (given: Json, caller: Caller) => Promise<ToolResult>
}

interface Definition<Arguments> extends Pick<ToolDescription, 'name' | 'title' | 'description'> {
  /**
   * `properties` of the schema, and which of them are required. Use one `type` at each place, and no `anyOf` or the
   * like: some clients drop a tool, or the whole list, if their model's service does not know a keyword.
   */
  readonly takes: JsonObject
  readonly needs?: readonly string[]
  /** It puts something into the log. */
  readonly signs?: true
  readonly run: (given: Arguments, caller: Caller) => Promise<JsonObject>
}

/** `Arguments` is what the schema lets pass. */
export function defineTool<Arguments>(definition: Definition<Arguments>): Tool {
  const { name, title, description, takes, needs = [], signs = false, run } = definition
  const inputSchema = {
    type: 'object',
    properties: takes,
    // Validators of older drafts want one name at least.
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
        return { value: failureOf(CountersignError.from(thrown)), isError: true }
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

function failureOf(error: CountersignError): JsonObject {
  const { code } = error
  const { message, next } = explain(error)
  return {
    error: { code, message, next, retryable: errorTable[code].retryable },
  }
}
