/** The configuration routes of a node or an edge, where each reader sees only what the read filter allows. */
import type { FastifyInstance } from 'fastify'
import { isIdentityRequired, readerHeader, writeNotCounted } from '../../../wire/index.js'
import type { ConfigCallers } from '../../node/config/index.js'
import type { ConfigPort, LocalRead } from '../../node/ports/index.js'
import { configFor, everybody, type Callers } from '../access/index.js'
import type { Guests, ReportIntake } from '../replicas/index.js'
import { prefixIn, serveConfig, type ConfigReaders, type ConfigRoutes } from './config-routes.js'
import { whileProtected } from './plain-http.js'
import { admit } from './requests.js'

interface Options extends Pick<ConfigReaders, 'limits' | 'removal'> {
  readonly source: ConfigPort
  readonly callers: ConfigCallers
  /** Tells the operator how to admit other callers. The default describes the setting of a node. */
  readonly remedy?: string
  /** Authentication and rate limits, shared by all ports of the process. */
  readonly access: Callers
  /** Throws if readers should use another node. */
  readonly refuse?: (read?: LocalRead) => void
  /** Is told of named readers. */
  readonly reports?: ReportIntake | undefined
  readonly guests?: Guests | undefined
}

export function addConfigRoutes(server: FastifyInstance, options: Options): ConfigRoutes {
  const { source, callers, access, reports, guests, limits, removal } = options
  const { refuse = () => undefined } = options
  return serveConfig(server, {
    limits,
    removal,
    refuse,
    admit(reply, parse, waits) {
      const { request, raw } = reply
      admit(request, callers, 'http.config', options.remedy)
      refuse(waits ? {} : { path: prefixIn(request) })
      const isRequired = isIdentityRequired(request.headers[readerHeader])
      const identified = access.reader(request.headers.authorization, isRequired)
      const reader = whileProtected(identified, request, source.present)
      const problem = reader.notCounted()
      if (problem !== null) void reply.header(readerHeader, writeNotCounted(problem))
      const selection = parse()
      const caller = { host: request.ip, ...(reader.person !== null && { person: reader.person }) }
      const end = guests?.reading(source.present, caller, [selection.prefix])
      if (waits && end !== undefined && !raw.destroyed) raw.once('close', end)
      else end?.()
      return { ...selection, source: configFor(source, reader), identity: reader }
    },
    noteReader({ reader, prefix, identity = everybody }, { raw }) {
      if (reader === undefined || reports === undefined || raw.destroyed) return
      raw.once('close', reports.reading(reader, prefix, identity))
    },
  })
}
