/** Compiles each route's schema at its first request. Compiling all before listening would delay probes. */
import type { Ajv, ErrorObject, ValidateFunction } from 'ajv'
import Fastify, { type FastifyHttpOptions, type FastifyInstance } from 'fastify'
import type { Server } from 'node:http'
import { timeSlices } from '../../../base/time-slices.js'
import { limitJsonBodies } from './json-bodies.js'
import { answerOneAtATime } from './one-at-a-time.js'

interface Check {
  (data: unknown): boolean
  errors?: ErrorObject[] | null
}

export function fastifyWithSchemasOnDemand(options: FastifyHttpOptions<Server>): FastifyInstance {
  let ajv: Ajv | undefined
  const compiled = new WeakSet<object>()
  const server = Fastify({
    ...options,
    schemaController: { compilersFactory: { buildValidator: unused, buildSerializer: unused } },
  })
  answerOneAtATime(server)
  limitJsonBodies(server)
  server.addHook('preValidation', (request, _reply, done) => {
    const { schema } = request.routeOptions
    if (schema === undefined || compiled.has(schema)) {
      done()
      return
    }
    Promise.resolve(ajv ?? loadAjv()).then(async (loaded) => {
      ajv ??= loaded
      // A page asks for many routes at once, and compiling takes milliseconds for each.
      await timeSlices.next()
      compiled.add(schema)
      done()
    }, done)
  })
  server.setValidatorCompiler<object>(({ schema }) => {
    let validate: ValidateFunction | undefined
    const check: Check = (data) => {
      validate ??= ajv?.compile(schema)
      if (validate === undefined) throw new Error('A request is checked before its hook has run.')
      const isValid = validate(data)
      check.errors = validate.errors ?? null
      return isValid
    }
    return check
  })
  return server
}

/** Without a factory, Fastify loads its own compilers even if no route needs them. */
function unused(): never {
  throw new Error('Answers have no schema here, and requests have a compiler of their own.')
}

async function loadAjv(): Promise<Ajv> {
  const { Ajv } = await import('ajv')
  // Coercion turns query strings into numbers and one label into a list. `meta: false` saves compile time.
  return new Ajv({ coerceTypes: 'array', useDefaults: true, meta: false, validateSchema: false })
}
