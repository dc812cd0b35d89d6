/**
 * grpc.health.v1 and server reflection: what every gRPC tool knows. Their libraries read .proto files, which takes
 * as long as all the rest of a node's start, so each is loaded by its first call.
 */
import { existsSync } from 'node:fs'
import path from 'node:path'
import { fileURLToPath } from 'node:url'
import type { Server } from '@grpc/grpc-js'
import type { HealthImplementation } from 'grpc-health-check'
import { addOnDemand } from './service-on-demand.js'

/** How often readiness is looked at while somebody watches it. */
const healthMs = 250

interface Health {
  stop(): void
}

/** The name of the leader among health services: balancers and clients can keep to the node that has it. */
const leaderName = 'leader'

const healthMethods = {
  '/grpc.health.v1.Health/Check': 'unary',
  '/grpc.health.v1.Health/List': 'unary',
  '/grpc.health.v1.Health/Watch': 'server stream',
} as const

/** What is offered here, SERVING while the node is ready; the empty name is the server as a whole. */
export function addHealth(
  server: Server,
  options: {
    /** Full names. */
    readonly services: readonly string[]
    readonly isReady: () => boolean
    /** Absent where nobody ever leads. */
    readonly isLeader?: () => boolean
  },
): Health {
  const { services, isReady, isLeader } = options
  let health: HealthImplementation | undefined
  let isStopped = false
  let watches = 0
  let timer: NodeJS.Timeout | undefined
  const reported = new Map<string, boolean>()
  const report = (name: string, isServing: boolean): void => {
    if (health === undefined || reported.get(name) === isServing) return
    reported.set(name, isServing)
    health.setStatus(name, isServing ? 'SERVING' : 'NOT_SERVING')
  }
  const reportAll = (): void => {
    const ready = !isStopped && isReady()
    for (const name of ['', ...services]) report(name, ready)
    if (isLeader !== undefined) report(leaderName, ready && isLeader())
  }
  addOnDemand(server, healthMethods, {
    load: async () => (health = new (await import('grpc-health-check')).HealthImplementation()),
    forCall: (call, kind) => {
      reportAll()
      if (kind === 'unary' || isStopped) return
      if (watches++ === 0) timer = setInterval(reportAll, healthMs).unref()
      call.once('cancelled', () => {
        if (--watches === 0) clearInterval(timer)
      })
    },
  })
  return {
    stop: () => {
      isStopped = true
      clearInterval(timer)
      reportAll()
    },
  }
}

const reflectionMethods = {
  '/grpc.reflection.v1.ServerReflection/ServerReflectionInfo': 'two-way stream',
  '/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo': 'two-way stream',
} as const

/** `services`: full names. False when the proto files are not beside this build. */
export function addReflection(server: Server, services: readonly string[]): boolean {
  const files = [
    ...services.map((name) => `${name.replaceAll('.', '/').toLowerCase()}.proto`),
    // So that tools can show the code in the details of an error.
    'google/rpc/error_details.proto',
  ]
  const root = protoRoot(files)
  if (root === undefined) return false
  addOnDemand(server, reflectionMethods, {
    load: async () => (await import('./reflection.js')).reflectionOf(root, files),
  })
  return true
}

/** `proto/` of the package, seen from the bundle, from the sources and from dist/src/. */
function protoRoot(files: readonly string[]): string | undefined {
  const here = path.dirname(fileURLToPath(import.meta.url))
  return ['../../proto', '../../../proto', '../../../../proto']
    .map((relative) => path.resolve(here, relative))
    .find((root) => files.every((file) => existsSync(path.join(root, file))))
}
