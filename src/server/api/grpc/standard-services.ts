/**
 * grpc.health.v1 and server reflection. Their libraries parse .proto files, which takes as long as the rest of a node's
 * startup, so each is loaded by its first call.
 */
import { existsSync } from 'node:fs'
import path from 'node:path'
import { setImmediate as nextIteration } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import type { Server } from '@grpc/grpc-js'
import type { HealthImplementation } from 'grpc-health-check'
import { addOnDemand } from './service-on-demand.js'

/** How often readiness is polled while a client watches it. */
const healthMs = 250

interface Health {
  stop(): void
}

/** The health service that is SERVING only on the leader, so that load balancers and clients can find that node. */
const leaderName = 'leader'

const healthMethods = {
  '/grpc.health.v1.Health/Check': 'unary',
  '/grpc.health.v1.Health/List': 'unary',
  '/grpc.health.v1.Health/Watch': 'server stream',
} as const

/** Reports each service as SERVING while the node is ready. The empty name stands for the whole server. */
export function addHealth(
  server: Server,
  options: {
    /** Fully qualified service names. */
    readonly services: readonly string[]
    readonly isReady: () => boolean
    /** Absent on an edge cache, which never leads. */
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
    load: async () => (health = new (await loadHealthLibrary()).HealthImplementation()),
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

/** Loads the .proto parser and the health library in separate time slices: together they block for too long. */
async function loadHealthLibrary(): Promise<{ HealthImplementation: typeof HealthImplementation }> {
  await import('@grpc/proto-loader')
  await nextIteration()
  return import('grpc-health-check')
}

const reflectionMethods = {
  '/grpc.reflection.v1.ServerReflection/ServerReflectionInfo': 'two-way stream',
  '/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo': 'two-way stream',
} as const

/** `services` are fully qualified names. Returns false if the .proto files are missing from this build. */
export function addReflection(server: Server, services: readonly string[]): boolean {
  const files = [
    ...services.map((name) => `${name.replaceAll('.', '/').toLowerCase()}.proto`),
    // Tools need this file to show the code in an error's details.
    'google/rpc/error_details.proto',
  ]
  const root = protoRoot(files)
  if (root === undefined) return false
  addOnDemand(server, reflectionMethods, {
    load: async () => {
      await loadHealthLibrary()
      await nextIteration()
      return (await import('./reflection.js')).reflectionOf(root, files)
    },
  })
  return true
}

/** Finds the package's `proto/` folder from a bundled test, from the sources or from dist/src/. */
function protoRoot(files: readonly string[]): string | undefined {
  const here = path.dirname(fileURLToPath(import.meta.url))
  return ['../../../proto', '../../../../proto', '../../../../../proto']
    .map((relative) => path.resolve(here, relative))
    .find((root) => files.every((file) => existsSync(path.join(root, file))))
}
