/** `POST /reports`: what a service without a client library has applied. Nodes and edges use the same route. */
import type { FastifyInstance } from 'fastify'
import { limits } from '../../../core/approval/index.js'
import { CountersignError } from '../../../base/errors.js'
import { parseRequest } from '../../../base/parse-request.js'
import { unlessRefused } from '../../../base/failures.js'
import { isObject } from '../../../base/unknown-json.js'
import type { ConfigCallers } from '../../node/config/index.js'
import { envelopeFromJson, type Json } from '../../../core/signing/index.js'
import type { Callers } from '../access/index.js'
import type { ReportIntake } from '../replicas/index.js'
import { reportOperations } from './config-operations.js'
import { admit, whyNotLocal } from './requests.js'

export function addReportRoute(
  server: FastifyInstance,
  options: {
    readonly reports: ReportIntake
    readonly access: Callers
    /** Those who may read the configuration on this port may report here. */
    readonly callers: ConfigCallers
    readonly remedy?: string
    readonly refuse?: () => void
  },
): void {
  const { reports, access, callers, remedy, refuse } = options
  void server.register((scope, _options, done) => {
    // `curl -d` calls JSON a form.
    scope.removeAllContentTypeParsers()
    scope.addContentTypeParser('*', { parseAs: 'string' }, (_request, body, parsed) => {
      parsed(null, body)
    })
    // An envelope holds its body in base64.
    const route = { bodyLimit: 2 * limits.reportBytesMax, config: reportOperations }
    scope.post('/reports', route, async (request, reply) => {
      admit(request, callers, 'http.config', remedy)
      refuse?.()
      const json = jsonIn(request.body)
      if (isObject(json) && 'payload' in json) {
        await reports.signed(unlessRefused(envelopeFromJson(json)).envelope)
      } else {
        // Any web page can make a browser on this machine post here, but not without its origin.
        const isLocal = whyNotLocal(request) === null && request.headers.origin === undefined
        const reader = access.identify(request.headers.authorization)
        await reports.plain(json, { reader, isLocal })
      }
      return reply.code(204).send()
    })
    done()
  })
}

function jsonIn(body: unknown): Json {
  const json = parseRequest(String(body))
  if (json !== undefined) return json as Json
  const example = '{"everyMs":2000,"units":[{"unit":"shop-1","reads":["/prod/"],"revision":7}]}'
  throw new CountersignError('INPUT_INVALID', `A report is JSON, such as ${example}.`)
}
