/** The layers of a write, from the bottom, and how to start a cluster that does nothing above one of them. */
import path from 'node:path'
import { distPath } from '../../../cluster/testing/harness/program.js'
import type { BenchOptions } from '../bench-cluster.js'

export const layerTitles = {
  transport: 'gRPC and TLS alone',
  log: 'with Raft and the synced log',
  signature: 'with decoding and the signature',
  apply: 'with apply and the state store',
  audit: 'with the audit log and the state map',
} as const

export type Layer = keyof typeof layerTitles

/** The highest feature level without an audit log. */
const unauditedLevel = 2

export function clusterUpTo(layer: Layer): BenchOptions {
  if (layer === 'audit') return {}
  if (layer === 'apply') return { featureLevel: unauditedLevel }
  return {
    program: path.join(distPath, 'test', 'bench', 'layers', 'partial-node.js'),
    environment: {
      BENCH_LAYER: layer,
      COUNTERSIGN_TEST_OPTIONS: '1',
      // The leader's check would decode and verify the command.
      COUNTERSIGN_TEST_ADMIT_FORGED: String(layer !== 'transport'),
    },
  }
}
