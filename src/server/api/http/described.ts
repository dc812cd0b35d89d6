/**
 * Says in a route's `config` how the OpenAPI document describes it (scripts/docs/openapi.js). In its `schema`, fastify
 * would compile the description at the start, and drop from real answers every field that it does not list.
 */
import type { FastifyContextConfig } from 'fastify'
import { anyObject, boolean, explained, objectOf, text, type Schema } from './json-schemas.js'
import type { ErrorAnswer } from './server.js'

declare module 'fastify' {
  interface FastifyContextConfig {
    /** The route's operations, or the reason why it has none. */
    readonly openapi?: readonly Operation[] | string
  }
}

/** A route schema as @fastify/swagger reads it. It is added to the schema that checks the route's requests. */
export interface Operation {
  /** Servers that share a path and a method must agree on this. */
  readonly operationId: string
  readonly summary: string
  readonly description?: string
  /** Replaces the route's URL, which is needed for a wildcard. */
  readonly url?: string
  readonly params?: Schema
  readonly querystring?: Schema
  readonly headers?: Schema
  readonly body?: Schema
  readonly security?: Security
  /** By status. Every operation also has {@link failure} as its default. */
  readonly response: Readonly<Record<number, DescribedAnswer>>
}

/** The ways in which a caller may prove who they are. The empty one is for anonymous callers. */
export type Security = readonly Readonly<Record<string, readonly []>>[]

export interface DescribedAnswer {
  readonly description: string
  readonly headers?: Readonly<Record<string, Schema>>
  /** By media type. */
  readonly content?: Readonly<Record<string, { readonly schema: Schema }>>
  /** `null` for an answer without a body. */
  readonly type?: 'null'
}

export function described(...operations: readonly Operation[]): FastifyContextConfig {
  return {
    openapi: operations.map((operation) => ({
      ...operation,
      response: { default: failure, ...operation.response },
    })),
  }
}

export const leftOut = (why: string): FastifyContextConfig => ({ openapi: why })

export const pageOnly = leftOut('Only the web page uses it.')

export function answerWith(
  description: string,
  schema: Schema,
  type = 'application/json',
): DescribedAnswer {
  return { description, content: { [type]: { schema } } }
}

export const emptyAnswer = (description: string): DescribedAnswer => ({ description, type: 'null' })

/** A caller may send a read token in `Authorization`, and needs one for what is restricted. */
export const withBearerToken: Security = [{}, { bearerToken: [] }]

export const errorSchema = objectOf<ErrorAnswer>(
  {
    error: objectOf<ErrorAnswer['error']>({
      code: explained(text, 'A stable code from docs/reference/errors.md.'),
      message: text,
      retryable: boolean,
      details: anyObject,
    }),
  },
  'ErrorAnswer',
)

const failure = answerWith('The request was refused, or has failed.', errorSchema)

export const metricsOperation: Operation = {
  operationId: 'getMetrics',
  summary: 'Read the metrics',
  response: { 200: answerWith('The Prometheus text format.', text, 'text/plain') },
}

/** Each kind of server has a status of its own. */
export function statusOperation(schema: Schema): Operation {
  return {
    operationId: 'getStatus',
    summary: "Read the server's own view of its state",
    response: { 200: answerWith('The status.', schema) },
  }
}
