/** A fastify route that parses a request and answers as a flag server would, without evaluating anything. */
import Fastify from 'fastify'

const server = Fastify()
server.post('/ofrep/v1/evaluate/flags/:key', () => ({
  key: 'checkout',
  value: true,
  reason: 'SPLIT',
  variant: 'on',
}))
console.log(await server.listen({ host: '127.0.0.1', port: 0 }), 'no-token')
