/** `POST /v1/metrics` receives OpenTelemetry metrics (OTLP over HTTP). The token is checked before the body is read. */
import { promisify } from 'node:util'
import { gunzip } from 'node:zlib'
import type { FastifyContextConfig, FastifyInstance, FastifyRequest } from 'fastify'
import { CountersignError, systemCodeOf } from '../../../base/errors.js'
import type { Exporter } from '../../node/ports/index.js'

const mediaTypes = ['application/json', 'application/x-protobuf']

/** `exporterOf` throws if the request may not export. */
export function addExportRoute(
  server: FastifyInstance,
  { config, bytesMax }: { readonly config: FastifyContextConfig; readonly bytesMax: number },
  exporterOf: (request: FastifyRequest) => Exporter,
): void {
  void server.register((scope, _options, done) => {
    scope.removeAllContentTypeParsers()
    scope.addContentTypeParser(mediaTypes, { parseAs: 'buffer' }, (_request, body, read) => {
      read(null, body)
    })
    const exporters = new WeakMap<FastifyRequest, Exporter>()
    scope.post<{ Body: Buffer }>(
      '/v1/metrics',
      {
        bodyLimit: bytesMax,
        config,
        onRequest: (request, _reply, next) => {
          exporters.set(request, exporterOf(request))
          next()
        },
      },
      async (request, reply) => {
        const type = (request.headers['content-type'] ?? '').split(';')[0]?.trim().toLowerCase()
        const format = type === 'application/json' ? 'json' : 'protobuf'
        exporters.get(request)?.take(await unpacked(request, bytesMax), format)
        // In OTLP, an empty response of the request's content type means that all data was accepted.
        return reply
          .type(format === 'json' ? 'application/json' : 'application/x-protobuf')
          .send(format === 'json' ? '{}' : Buffer.alloc(0))
      },
    )
    done()
  })
}

async function unpacked(
  request: FastifyRequest<{ Body: Buffer }>,
  bytesMax: number,
): Promise<Buffer> {
  const encoding = request.headers['content-encoding'] ?? 'identity'
  if (encoding === 'identity') return request.body
  if (encoding !== 'gzip') {
    throw new CountersignError('MALFORMED_REQUEST', `The encoding ${encoding} is not supported.`)
  }
  try {
    return await promisify(gunzip)(request.body, { maxOutputLength: bytesMax })
  } catch (cause) {
    const isLarge = systemCodeOf(cause) === 'ERR_BUFFER_TOO_LARGE'
    throw isLarge
      ? new CountersignError('TOO_LARGE', 'The export is too large after decompression.')
      : new CountersignError('MALFORMED_REQUEST', 'The export is not gzip.', { cause })
  }
}
