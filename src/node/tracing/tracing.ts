/**
 * Spans for a collector of OpenTelemetry. The nodes tell each other nothing about traces: the id of a signed
 * message is that of its trace, and the second half of it that of the span `commit`, so each node knows by
 * itself where its spans belong.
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
import { shortId } from '../../base/short-id.js'
import { readTraceparent, writeTraceparent } from '../../wire/index.js'
import type { CallSpan, Tracing } from '../ports/index.js'

export interface TracingOptions {
  /** Of the collector, with its path: `http://127.0.0.1:4318/v1/traces`. */
  readonly url: string
  /** Percent of all requests. */
  readonly share: number
  /** As the collector is to name this program, and its instance. */
  readonly service: string
  readonly instance: string
  readonly version: string
  /** Spans were lost: what the exporter says. Null: they arrive again. */
  readonly told: (problem: string | null) => void
}

/** Spans that wait to be sent; more are dropped. */
const waitingMax = 8192

/** A collector that hangs or is gone holds nobody up for longer. */
const finishMsMax = 2_000

export function startTracing(options: TracingOptions): Tracing {
  const ids = new OrderedIds()
  const exporter = watched(new OTLPTraceExporter({ url: options.url }), options.told)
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
  /** Calls that are served now, by the id of the message that they brought. */
  const served = new Map<string, SpanContext>()

  return {
    began({ side, name, requestId, traceparent }) {
      const parent = readTraceparent(traceparent)
      const isWanted = parent?.isSampled === true || isShared(requestId, options.share)
      if (!isWanted) return null
      // Of a caller that records nothing there is no span to hang this one below.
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
          // The caller has a trace of its own, of which the other nodes know nothing.
          ...(isCommit && isForeign && { links: [{ context: call }] }),
        },
        above,
      )
      span.end(toMs)
    },

    async stop() {
      const finished = new AbortController()
      const { signal } = finished
      // It fails with the last export, which `told` has heard of already.
      const sent = provider.shutdown().catch(() => undefined)
      await Promise.race([sent, pause(finishMsMax, undefined, { signal }).catch(() => undefined)])
      finished.abort()
    },
  }
}

/** The same on each node, so that a trace is whole or absent. */
function isShared(requestId: string, percent: number): boolean {
  return Number.parseInt(shortId(requestId), 16) < (percent / 100) * 2 ** 32
}

function contextOf({ traceId, spanId }: Pick<SpanContext, 'traceId' | 'spanId'>): Context {
  const context = { traceId, spanId, traceFlags: TraceFlags.SAMPLED, isRemote: true }
  return trace.setSpanContext(ROOT_CONTEXT, context)
}

/** Says once that spans are lost, and once that they arrive again. */
function watched(exporter: SpanExporter, told: TracingOptions['told']): SpanExporter {
  let isLosing = false
  return {
    export(spans, done) {
      exporter.export(spans, (result) => {
        const isLost = result.error !== undefined
        if (isLost !== isLosing) told(result.error?.message ?? null)
        isLosing = isLost
        done(result)
      })
    },
    shutdown: () => exporter.shutdown(),
  }
}

/** Ids of spans: as they come, or the ones that were ordered for the next span. */
class OrderedIds implements IdGenerator {
  readonly #random = new RandomIdGenerator()
  #trace: string | null = null
  #span: string | null = null

  /** A span is begun in the same turn, so nobody else gets them. */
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

/** Who sends the spans. The library's own maker of these is no package that we depend on by ourselves. */
function resourceOf(attributes: Attributes): Resource {
  const resource: Resource = {
    attributes,
    merge: (other) => resourceOf({ ...attributes, ...other?.attributes }),
    getRawAttributes: () => Object.entries(attributes),
  }
  return resource
}
