/** Lists the RPCs and routes of a node from their definitions, so that a benchmark cannot forget one. */
import { subscribe } from 'node:diagnostics_channel'
import { readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import type { FastifyInstance } from 'fastify'
import { createStatusServer, type StatusOptions } from '../../src/server/api/status-port/server.js'
import { readRepositoryFile, repositoryRoot } from '../support/repository.js'
import { FakeNode } from '../support/fake-admin-node.js'
import { StateMachineHarness } from '../support/state-machine/harness.js'

export function rpcs(): readonly string[] {
  const folder = path.join(repositoryRoot, 'proto/countersign')
  const own = readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.proto'))
    .flatMap((file) =>
      readFileSync(path.join(folder, file), 'utf8')
        .split(/^service /m)
        .slice(1),
    )
    .flatMap((service) =>
      [...service.matchAll(/^\s*rpc (\w+)/gm)].map(
        ([, method = '']) => `${service.slice(0, service.indexOf(' '))}.${method}`,
      ),
    )
  const standard = readRepositoryFile('src/server/api/grpc/standard-services.ts').matchAll(
    /'\/grpc\.[\w.]+\.(\w+)\/(\w+)'/g,
  )
  return [...own, ...[...standard].map(([, service = '', method = '']) => `${service}.${method}`)]
}

export async function routes(): Promise<readonly string[]> {
  const found: string[] = []
  subscribe('fastify.initialization', (message) => {
    const { fastify } = message as { readonly fastify: FastifyInstance }
    fastify.addHook('onRoute', ({ method, url, config }) => {
      const pattern = url.replace(/^\/page\/.*/, '/page/*')
      // All methods and spellings of a health check have one handler.
      if (config?.probe) found.push(config.probe === 'liveness' ? 'GET /healthz' : 'GET /readyz')
      else if (method !== 'HEAD') found.push(`${String(method)} ${pattern}`)
    })
  })
  // No request is sent, so stubs are enough to register the routes.
  const stubs: unknown = {
    signals: {},
    messages: {},
    join: {},
    units: { intake: {}, sightings: {} },
  }
  const optional = stubs as Pick<StatusOptions, 'signals' | 'messages' | 'join' | 'units'>
  const { genesis } = new StateMachineHarness()
  const server = createStatusServer({ node: new FakeNode(), genesis, listen: '', ...optional })
  await server.ready()
  await server.close()
  return found
}
