/**
 * A small extra cluster, for attacks that need other people, other rules, or nodes that the attacker controls. Its
 * rules give one person as much power as a policy can. By default it has one node, which then stands for "all nodes".
 */
import { mkdir, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { toBase64, type Signer } from '../../../src/core/signing/index.js'
import { generateSigner, readKeyFile, writeKeyFile } from '../../../src/core/signing/key-file.js'
import { startServer, type ServerProcess } from '../harness/server-process.js'
import { ProcessCluster } from '../harness/process-cluster.js'
import { Auditor } from './auditor.js'
import { Actors } from './actors.js'
import { environmentWith, type Flaw } from './flaws.js'
import type { Notice } from './notices.js'

export interface SandboxOptions {
  readonly nodes?: number
  /** The flaws that all its nodes have. */
  readonly flaws?: readonly Flaw[]
  /** The person whose key signs the reads, which a private cluster demands. */
  readonly readAs?: string
  /** Called after `init`, before the nodes first start. */
  readonly prepare?: (directory: string) => Promise<void>
}

const operators = ['alice', 'bob', 'carol', 'dave', 'erin', 'mallory']

const one = [{ count: 1, group: 'operators' }]
const two = [{ count: 2, group: 'operators' }]
const propose = { groups: ['operators'] }
const rules = [
  { id: 'governance', paths: ['/sys/**', '/admission/**'], propose, need: two, veto: one },
  {
    id: 'prod',
    paths: ['/prod/**', '/deployments/**'],
    need: two,
    veto: one,
    propose: { ...propose, agents: 'sponsored' },
  },
  {
    id: 'baked',
    paths: ['/prod/baked/**', '/deployments/**'],
    bake: { for: '1h', watch: ['errors'] },
    rollback: { plan: 'inverse', by: [...one, { count: 2, group: 'detectors' }] },
  },
  {
    id: 'rated',
    paths: ['/prod/rated/**'],
    need: two,
    risk: { high: { need: [{ count: 3, group: 'operators' }] } },
  },
  {
    id: 'urgent',
    kind: 'emergency',
    paths: ['/prod/**'],
    propose,
    need: one,
    ttl: '1h',
    ratify: { need: two, within: '1s', else: 'inverse' },
  },
  { id: 'texts', paths: ['/staging/**', '/texts/**'], propose, need: one },
]

export class Sandbox {
  readonly harness: ProcessCluster
  readonly actors: Actors
  readonly auditor: Auditor
  readonly #servers: ServerProcess[] = []

  private constructor(harness: ProcessCluster, auditor: Auditor) {
    this.harness = harness
    this.auditor = auditor
    this.actors = new Actors(harness)
  }

  static async open(options: SandboxOptions = {}): Promise<Sandbox> {
    const { nodes = 1, flaws = [], readAs, prepare } = options
    const signers = new Map([...operators, 'agent'].map((id) => [id, generateSigner()]))
    const harness = await ProcessCluster.open({
      nodes,
      readAs,
      environment: environmentWith(flaws),
      initOptions: async (folder) => {
        const file = path.join(folder, 'founding.json')
        await writeFile(file, JSON.stringify(genesisOf(signers)))
        return ['--genesis-file', file, '--public']
      },
      prepare: async (directory) => {
        await mkdir(path.join(directory, 'people'), { recursive: true })
        for (const [id, signer] of signers) {
          await writeKeyFile(path.join(directory, 'people', `${id}.key.pem`), signer)
        }
        await prepare?.(directory)
      },
    })
    const { name, clusterId } = harness.cluster.file
    const folder = path.dirname(harness.directory)
    return new Sandbox(harness, await Auditor.create(harness, folder, `${name}/${clusterId}`))
  }

  async close(): Promise<void> {
    for (const server of this.#servers) await server.kill('SIGTERM')
    await this.harness.close()
  }

  /** Returns a path in the sandbox's temporary folder. */
  file(name: string): string {
    return this.auditor.file(name)
  }

  /** Saves a receipt from the nodes without verifying it, and returns its path. */
  async receiptOf(changeId: string): Promise<string> {
    const file = this.file(`${changeId}.receipt.json`)
    await writeFile(file, await this.harness.client.receipt(changeId))
    return file
  }

  /** Verifies a receipt against the sandbox's genesis file. Returns undefined if it is valid. */
  verify(receipt: string, ...options: readonly string[]): Promise<Notice | undefined> {
    const { auditor } = this
    return auditor.run('audit', 'verify', receipt, '--genesis', auditor.genesis, ...options)
  }

  /** Starts an edge or a webhook. Closing the sandbox stops it. */
  async startServer(words: readonly string[]) {
    const own = ['--dir', this.harness.directory, '--http', '127.0.0.1:0']
    const server = await startServer<{ readonly url: string }>([...words, ...own])
    this.#servers.push(server)
    return server
  }

  /** Reads a key from a node's disk. */
  stolenKey(node: string, name: string): Promise<Signer> {
    return readKeyFile(path.join(this.harness.directory, 'nodes', node, `${name}.key.pem`))
  }
}

function genesisOf(signers: ReadonlyMap<string, Signer>): object {
  return {
    name: 'sandbox',
    people: [
      ...operators.map((id) => ({ id, kind: 'human' })),
      {
        id: 'agent',
        kind: 'agent',
        sponsor: 'alice',
        scope: ['/deployments/**', '/prod/**', '/staging/**'],
      },
    ],
    keys: [...signers].map(([person, { publicKeySpki }]) => ({
      person,
      publicKey: toBase64(publicKeySpki),
    })),
    groups: [{ name: 'operators', purpose: 'Run the platform', members: operators }],
    policies: { all: { format: 1, rules } },
    floor: { config: 2, sys: 2, lowRisk: ['/staging/**', '/texts/**'] },
    coolOff: '0s',
  }
}
