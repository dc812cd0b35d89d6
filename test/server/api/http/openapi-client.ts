/** Calls a server with nothing but the OpenAPI document, as a generated client does, and compares the answer with it. */
import { Ajv2020 } from 'ajv/dist/2020.js'
import { readRepositoryFile } from '../../../support/repository.js'

interface Schema {
  readonly $ref?: string
  readonly 'x-events'?: Readonly<Record<string, Schema>>
}

type Content = Readonly<Record<string, { readonly schema: Schema } | undefined>>

interface Answer {
  readonly headers?: Readonly<Record<string, unknown>>
  readonly content?: Content
}

interface Operation {
  readonly operationId: string
  readonly tags: readonly string[]
  readonly security?: readonly Readonly<Record<string, unknown>>[]
  readonly parameters?: readonly { readonly in: string; readonly name: string }[]
  readonly requestBody?: { readonly content: Content }
  readonly responses: Readonly<Record<string, Answer | undefined>>
}

interface Document {
  readonly paths: Readonly<Record<string, Readonly<Record<string, Operation>>>>
  readonly components: object
}

export interface Request {
  readonly params?: Readonly<Record<string, string>>
  readonly query?: Readonly<Record<string, string>>
  readonly headers?: Readonly<Record<string, string>>
  readonly body?: object
  readonly token?: string
  /** The component that the answer must match, where the document allows several. */
  readonly schema?: string
  /** Ends the reading of a stream. */
  readonly until?: RegExp
}

const published = readRepositoryFile('docs/reference/openapi.json')
export const document = JSON.parse(published) as Document

/** The document allows further fields, for later releases. This build must send none. */
const closed = JSON.parse(published, (_, value: unknown) =>
  typeof value === 'object' && value !== null && 'properties' in value
    ? { additionalProperties: false, ...value }
    : value,
) as Document

export const operations = Object.entries(closed.paths).flatMap(([template, byMethod]) =>
  Object.entries(byMethod).map(([method, operation]) => ({ ...operation, template, method })),
)

const ajv = new Ajv2020({ keywords: ['components', 'x-events'], validateFormats: false })

export function faultsOf(schema: Schema | undefined, value: unknown): readonly string[] {
  if (schema === undefined) return [`The document has no schema for ${JSON.stringify(value)}.`]
  const validate = ajv.compile({ ...schema, components: closed.components })
  return validate(value) ? [] : [JSON.stringify(validate.errors)]
}

export async function call(
  url: string,
  name: string,
  request: Request,
): Promise<{ readonly status: number; readonly text: string; readonly faults: readonly string[] }> {
  const operation = operations.find(({ operationId }) => operationId === name)
  if (operation === undefined) throw new Error(`The document has no ${name}.`)
  const { params = {}, query = {}, body, token } = request
  const path = operation.template.replace(/\{(\w+)\}/g, (_, key: string) =>
    encodeURIComponent(params[key] ?? ''),
  )
  const takes = (scheme: string): boolean =>
    token !== undefined && (operation.security ?? []).some((one) => scheme in one)
  const response = await fetch(
    `${url}${path}?${String(new URLSearchParams(query))}`.replace(/\?$/, ''),
    {
      method: operation.method,
      headers: {
        ...request.headers,
        ...(takes('bearerToken') && { authorization: `Bearer ${String(token)}` }),
        ...(takes('headerToken') && { 'countersign-token': String(token) }),
        ...(body && { 'content-type': 'application/json' }),
      },
      ...(body && { body: JSON.stringify(body) }),
    },
  )
  let text = ''
  for await (const chunk of response.body?.pipeThrough(new TextDecoderStream()) ?? []) {
    text += chunk
    if (request.until?.test(text) === true) break
  }
  const faults = [
    ...requestFaults(operation, request),
    ...answerFaults(operation, request, response, text),
  ]
  return { status: response.status, text, faults }
}

function requestFaults(operation: Operation, { query = {}, body }: Request): readonly string[] {
  const known = (operation.parameters ?? []).map(({ name }) => name)
  return [
    ...Object.keys(query)
      .filter((name) => !known.includes(name))
      .map((name) => `The document has no parameter ${name}.`),
    ...(body ? faultsOf(operation.requestBody?.content['application/json']?.schema, body) : []),
  ]
}

function answerFaults(
  { responses }: Operation,
  request: Request,
  { status, headers }: Response,
  text: string,
): readonly string[] {
  const answer = responses[status] ?? (status >= 400 ? responses['default'] : undefined)
  if (answer === undefined) return [`The document has no status ${status}.`]
  const [type = ''] = (headers.get('content-type') ?? '').split(';')
  const schema = answer.content?.[type]?.schema
  if (type === 'text/event-stream') {
    return [...text.matchAll(/^event: (\w+)\n(?:id: .*\n)?data: (.*)\n/gm)].flatMap(
      ([, event = '', data = '']) => faultsOf(schema?.['x-events']?.[event], JSON.parse(data)),
    )
  }
  const body: unknown = type.endsWith('json') ? JSON.parse(text) : text
  const named =
    request.schema === undefined ? [] : [{ $ref: `#/components/schemas/${request.schema}` }]
  return [
    ...Object.keys(answer.headers ?? {})
      .filter((name) => !headers.has(name))
      .map((name) => `The answer has no header ${name}.`),
    ...(answer.content === undefined && text === ''
      ? []
      : [schema, ...named].flatMap((one) => faultsOf(one, body))),
  ]
}
