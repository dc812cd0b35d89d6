/** A temporary cluster of real node processes for benchmarks, and the people who sign its changes. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { stringify } from 'yaml'
import { launch, type RunningCluster } from '../../src/tasks/provisioning/launcher/launch.js'
import { runProgram } from '../../cluster/testing/harness/program.js'
import { connect, type CountersignClient } from '../../src/client/api/index.js'
import { toBase64, type Signer } from '../../src/core/signing/index.js'
import { generateSigner } from '../../src/core/signing/key-file.js'
import { lowerLevel } from '../support/older-cluster.js'

/** Seven processes that start at once on two cores are slow to get ready. */
const readyWithinMs = 120_000

/** One person sends all the load, so the limits per person are lifted. */
export const liftedLimits = {
  COUNTERSIGN_LIMITS_KEY_BYTES_PER_DAY: String(2 ** 40),
  COUNTERSIGN_LIMITS_PERSON_MESSAGES_PER_SECOND: '1000000',
  COUNTERSIGN_LIMITS_PERSON_READS_PER_SECOND: '1000000',
}

const people = ['alice', 'bob', 'carol'] as const
export type BenchPerson = (typeof people)[number]

/** The cluster id and the keys that are needed to sign a message. */
export interface BenchPeople {
  readonly clusterId: string
  readonly signers: Readonly<Record<BenchPerson, Signer>>
}

export interface BenchCluster extends BenchPeople {
  readonly directory: string
  readonly running: RunningCluster
  connect(): CountersignClient
  /** Stops the nodes and removes every file. */
  remove(): Promise<void>
}

/** The number of clusters that this process has started. */
let started = 0

/** Returns a genesis like the example one, except that a person may have an open change for each measured client. */
function genesisText(signers: Readonly<Record<BenchPerson, Signer>>): string {
  const need = [{ count: 2, group: 'operators' }]
  const propose = { groups: ['operators'] }
  return stringify(
    {
      name: 'bench',
      people: people.map((id) => ({ id, kind: 'human' })),
      keys: people.map((id) => ({ person: id, publicKey: toBase64(signers[id].publicKeySpki) })),
      groups: [{ name: 'operators', members: [...people] }],
      policies: {
        governance: { format: 1, rules: [{ id: 'governance', paths: ['/sys/**'], propose, need }] },
        prod: { format: 1, rules: [{ id: 'prod', paths: ['/prod/**'], propose, need }] },
      },
      floor: { config: 2, sys: 2, lowRisk: [] },
      coolOff: '0s',
      limits: { openChanges: 10_000, openChangesPerPerson: 1000, revisionsPerChange: 16 },
    },
    // The strict YAML profile of a genesis file forbids aliases.
    { aliasDuplicateObjects: false },
  )
}

export const generateSigners = (): BenchPeople['signers'] => ({
  alice: generateSigner(),
  bob: generateSigner(),
  carol: generateSigner(),
})

/**
 * Returns the `--node` options of `init`. The addresses derive from the process id and a counter, so that two clusters
 * do not collide.
 */
export function loopbackNodes(size: number): readonly string[] {
  const net = `127.${100 + ((process.pid >> 8) & 63)}.${process.pid & 255}`
  const first = started * 10
  started += 1
  return Array.from({ length: size }, (_, n) => n + 1).flatMap((n) => [
    '--node',
    `node-${n}=${net}.${first + n}`,
  ])
}

export interface BenchOptions {
  /** Default: the highest level. */
  readonly featureLevel?: number
  /** Runs the nodes in place of this build's command line. */
  readonly program?: string
  readonly environment?: Readonly<Record<string, string>>
}

export async function startBenchCluster(
  size = 3,
  options: BenchOptions = {},
): Promise<BenchCluster> {
  const { featureLevel, program, environment } = options
  const folder = await mkdtemp(path.join(tmpdir(), 'countersign-bench-'))
  const directory = path.join(folder, 'cluster')
  const signers = generateSigners()
  const genesisFile = path.join(folder, 'genesis.yaml')
  await writeFile(genesisFile, genesisText(signers))
  const made = await runProgram([
    'init',
    '--dir',
    directory,
    '--genesis-file',
    genesisFile,
    '--public',
    ...loopbackNodes(size),
  ])
  if (made.code !== 0) throw new Error(`init failed:\n${made.stderr}`)
  if (featureLevel !== undefined) await lowerLevel(directory, featureLevel)
  const running = await launch({
    directory,
    ...(program !== undefined && { program }),
    environment: { ...environment, COUNTERSIGN_LOG_LEVEL: 'warn', ...liftedLimits },
    readyWithinMs,
  })
  const { file } = running
  return {
    clusterId: file.clusterId,
    directory,
    running,
    signers,
    connect: () => connect({ addresses: file.nodes.map((node) => node.client), ca: file.ca }),
    async remove() {
      await running.stop()
      await rm(folder, { recursive: true, force: true })
    },
  }
}
