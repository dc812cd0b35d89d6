/** An OpenTelemetry collector that keeps the spans it receives (OTLP over HTTP, as JSON). */
import { once } from 'node:events'
import http from 'node:http'
import type { AddressInfo } from 'node:net'
import type { Test } from 'tap'

export interface CollectedSpan {
  /** The sender's `service.instance.id`. */
  readonly from: string
  readonly name: string
  readonly traceId: string
  readonly spanId: string
  readonly parentSpanId?: string
  readonly links?: readonly { readonly traceId: string }[]
  readonly status: { readonly code: number; readonly message?: string }
}

interface Attribute {
  readonly key: string
  readonly value: { readonly stringValue?: string }
}

interface Sent {
  readonly resourceSpans: readonly {
    readonly resource: { readonly attributes: readonly Attribute[] }
    readonly scopeSpans: readonly { readonly spans: readonly Omit<CollectedSpan, 'from'>[] }[]
  }[]
}

export interface Collector {
  readonly url: string
  readonly spans: readonly CollectedSpan[]
}

export async function collector(t: Pick<Test, 'teardown'>): Promise<Collector> {
  const spans: CollectedSpan[] = []
  const server = http.createServer((request, response) => {
    const parts: Buffer[] = []
    request.on('data', (part: Buffer) => parts.push(part))
    request.on('end', () => {
      const sent = JSON.parse(Buffer.concat(parts).toString()) as Sent
      for (const { resource, scopeSpans } of sent.resourceSpans) {
        const instance = resource.attributes.find(({ key }) => key === 'service.instance.id')
        const from = instance?.value.stringValue ?? ''
        spans.push(...scopeSpans.flatMap((each) => each.spans.map((span) => ({ from, ...span }))))
      }
      response.setHeader('content-type', 'application/json').end('{}')
    })
  })
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  t.teardown(() => {
    server.closeAllConnections()
    server.close()
  })
  const { port } = server.address() as AddressInfo
  return { url: `http://127.0.0.1:${port}/v1/traces`, spans }
}
