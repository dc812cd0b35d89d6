/**
 * Sends spans to an OpenTelemetry collector. Nodes exchange no trace context. A signed message's id is its trace id,
 * and the second half of it is the id of the `commit` span, so each node can place its spans by itself.
 */
import { setTimeout as pause } from 'node:timers/promises'
import {
  ROOT_CONTEXT,
  SpanKind,
  SpanStatusCode,
  trace,
  TraceFlags,
  type Attributes,
  type Context,
  type SpanContext,
} from '@opentelemetry/api'
import { OTLPTraceExporter } from '@opentelemetry/exporter-trace-otlp-http'
import {
  BatchSpanProcessor,
  NodeTracerProvider,
  RandomIdGenerator,
  type IdGenerator,
  type NodeTracerConfig,
  type SpanExporter,
} from '@opentelemetry/sdk-trace-node'
import { shortId } from '../../../base/short-id.js'
import { readTraceparent, writeTraceparent } from '../../../wire/index.js'
import type { CallSpan, Tracing } from '../ports/index.js'

export interface TracingOptions {
  /** The collector's URL with its path, such as `http://127.0.0.1:4318/v1/traces`. */
  readonly url: string
  /** The percentage of requests to trace. */
  readonly share: number
  /** The `service.name` and `service.instance.id` attributes. */
  readonly service: string
  readonly instance: string
  readonly version: string
  /** Called with the exporter's error when spans start to get lost, and with null when they arrive again. */
  readonly onProblem: (problem: string | null) => void
}

/** Spans queued for export. Further ones are dropped. */
const waitingMax = 8192

/** The longest that shutdown waits for an unresponsive collector. */
const finishMsMax = 2_000

export function startTracing(options: TracingOptions): Tracing {
  const ids = new OrderedIds()
  const exporter = watched(new OTLPTraceExporter({ url: options.url }), options.onProblem)
  const processor = new BatchSpanProcessor(exporter, {
    maxQueueSize: waitingMax,
    scheduledDelayMillis: 1000,
  })
  const { service, instance, version } = options
  const provider = new NodeTracerProvider({
    idGenerator: ids,
    spanProcessors: [processor],
    resource: resourceOf({
      'service.name': service,
      'service.instance.id': instance,
      'service.version': version,
    }),
  })
  const tracer = provider.getTracer('countersign')
  /** The spans of calls being served, by request id. */
  const served = new Map<string, SpanContext>()

  return {
    began({ side, name, requestId, traceparent }) {
      const parent = readTraceparent(traceparent)
      const isWanted = parent?.isSampled === true || isShared(requestId, options.share)
      if (!isWanted) return null
      // An unsampled caller has no span that could be the parent.
      const above = parent?.isSampled === true ? contextOf(parent) : ROOT_CONTEXT
      ids.order({ trace: requestId })
      const kind = side === 'client' ? SpanKind.CLIENT : SpanKind.SERVER
      const attributes = { 'countersign.request_id': requestId }
      const span = tracer.startSpan(name, { kind, attributes }, above)
      const own = span.spanContext()
      if (side === 'server') served.set(requestId, own)
      return {
        traceparent: writeTraceparent({ ...own, isSampled: true }),
        end(code) {
          if (served.get(requestId) === own) served.delete(requestId)
          if (code !== undefined) {
            span.setStatus({ code: SpanStatusCode.ERROR, message: code })
            span.setAttribute('error.type', code)
          }
          span.end()
        },
      } satisfies CallSpan
    },

    passed({ requestId, name, fromMs, toMs, index }) {
      if (!isShared(requestId, options.share)) return
      const call = served.get(requestId)
      const isCommit = name === 'commit'
      const isOutside = name === 'admit' || isCommit
      const commit = { traceId: requestId, spanId: requestId.slice(16) }
      const isForeign = call !== undefined && call.traceId !== requestId
      const above = !isOutside
        ? contextOf(commit)
        : call === undefined || (isCommit && isForeign)
          ? ROOT_CONTEXT
          : trace.setSpanContext(ROOT_CONTEXT, call)
      ids.order({ trace: requestId, ...(isCommit && { span: commit.spanId }) })
      const span = tracer.startSpan(
        name,
        {
          startTime: fromMs,
          attributes: {
            'countersign.request_id': requestId,
            ...(index !== undefined && { 'countersign.log_index': index }),
          },
          // Link to the caller's own trace, which the other nodes do not know.
          ...(isCommit && isForeign && { links: [{ context: call }] }),
        },
        above,
      )
      span.end(toMs)
    },

    async stop() {
      const finished = new AbortController()
      const { signal } = finished
      // Shutdown fails if the last export does, which has been reported already.
      const sent = provider.shutdown().catch(() => undefined)
      await Promise.race([sent, pause(finishMsMax, undefined, { signal }).catch(() => undefined)])
      finished.abort()
    },
  }
}

/** Sampling depends only on the id, so that a trace is complete or absent. */
function isShared(requestId: string, percent: number): boolean {
  return Number.parseInt(shortId(requestId), 16) < (percent / 100) * 2 ** 32
}

function contextOf({ traceId, spanId }: Pick<SpanContext, 'traceId' | 'spanId'>): Context {
  const context = { traceId, spanId, traceFlags: TraceFlags.SAMPLED, isRemote: true }
  return trace.setSpanContext(ROOT_CONTEXT, context)
}

/** Reports once when exports start to fail, and once when they recover. */
function watched(exporter: SpanExporter, onProblem: TracingOptions['onProblem']): SpanExporter {
  let isLosing = false
  return {
    export(spans, done) {
      exporter.export(spans, (result) => {
        const isLost = result.error !== undefined
        if (isLost !== isLosing) onProblem(result.error?.message ?? null)
        isLosing = isLost
        done(result)
      })
    },
    shutdown: () => exporter.shutdown(),
  }
}

/** Generates random ids, unless specific ones were set for the next span. */
class OrderedIds implements IdGenerator {
  readonly #random = new RandomIdGenerator()
  #trace: string | null = null
  #span: string | null = null

  /** The caller must start its span in the same iteration, so that no other span gets these ids. */
  order(ids: { readonly trace?: string; readonly span?: string }): void {
    this.#trace = ids.trace ?? null
    this.#span = ids.span ?? null
  }

  readonly generateTraceId = (): string => {
    const id = this.#trace ?? this.#random.generateTraceId()
    this.#trace = null
    return id
  }

  readonly generateSpanId = (): string => {
    const id = this.#span ?? this.#random.generateSpanId()
    this.#span = null
    return id
  }
}

type Resource = NonNullable<NodeTracerConfig['resource']>

/** Builds the resource by hand, because the library's factory is in a package that is not a direct dependency. */
function resourceOf(attributes: Attributes): Resource {
  const resource: Resource = {
    attributes,
    merge: (other) => resourceOf({ ...attributes, ...other?.attributes }),
    getRawAttributes: () => Object.entries(attributes),
  }
  return resource
}
