/**
 * A small cluster beside the target, for attacks that need other people, other rules, or nodes that the attacker
 * runs. Its rules give one person as much as a policy can. With a single node, that node is "all nodes".
 */
import { mkdir, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { toBase64, type Signer } from '../../src/signing/index.js'
import { generateSigner, readKeyFile, writeKeyFile } from '../../src/signing/key-file.js'
import { startServer, type ServerProcess } from '../harness/server-process.js'
import { ProcessCluster } from '../harness/process-cluster.js'
import { Auditor } from './auditor.js'
import { Cast } from './cast.js'
import { environmentWith, type Flaw } from './flaws.js'
import type { Notice } from './notices.js'

export interface SandboxOptions {
  readonly nodes?: number
  /** What all its nodes do wrong. */
  readonly flaws?: readonly Flaw[]
  readonly featureLevel?: number
  /** Between the founding and the first start of the nodes. */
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
  { id: 'texts', paths: ['/texts/**'], propose, need: one },
]

export class Sandbox {
  readonly stage: ProcessCluster
  readonly cast: Cast
  readonly auditor: Auditor
  readonly #servers: ServerProcess[] = []

  private constructor(stage: ProcessCluster, auditor: Auditor) {
    this.stage = stage
    this.auditor = auditor
    this.cast = new Cast(stage)
  }

  static async open(options: SandboxOptions = {}): Promise<Sandbox> {
    const { nodes = 1, flaws = [], featureLevel, prepare } = options
    const signers = new Map([...operators, 'agent'].map((id) => [id, generateSigner()]))
    const stage = await ProcessCluster.open({
      nodes,
      environment: environmentWith(flaws),
      founding: async (folder) => {
        const file = path.join(folder, 'founding.json')
        await writeFile(file, JSON.stringify(foundingOf(signers)))
        const level = featureLevel === undefined ? [] : ['--feature-level', String(featureLevel)]
        return ['--genesis-file', file, ...level]
      },
      prepare: async (directory) => {
        await mkdir(path.join(directory, 'people'), { recursive: true })
        for (const [id, signer] of signers) {
          await writeKeyFile(path.join(directory, 'people', `${id}.key.pem`), signer)
        }
        await prepare?.(directory)
      },
    })
    const { name, clusterId } = stage.cluster.file
    const folder = path.dirname(stage.directory)
    return new Sandbox(stage, await Auditor.found(stage, folder, `${name}/${clusterId}`))
  }

  async close(): Promise<void> {
    for (const server of this.#servers) await server.kill('SIGTERM')
    await this.stage.close()
  }

  /** Beside the cluster's folder; removed with it. */
  file(name: string): string {
    return this.auditor.file(name)
  }

  /** The file of a receipt as the nodes give it, unverified. */
  async receiptOf(changeId: string): Promise<string> {
    const file = this.file(`${changeId}.receipt.json`)
    await writeFile(file, await this.stage.client.receipt(changeId))
    return file
  }

  /** By its genesis; undefined when the receipt is valid. */
  verify(receipt: string, ...options: readonly string[]): Promise<Notice | undefined> {
    const { auditor } = this
    return auditor.run('audit', 'verify', receipt, '--genesis', auditor.genesis, ...options)
  }

  /** An edge or a webhook. It ends with the sandbox at the latest. */
  async startServer(words: readonly string[]) {
    const own = ['--dir', this.stage.directory, '--http', '127.0.0.1:0']
    const server = await startServer<{ readonly url: string }>([...words, ...own])
    this.#servers.push(server)
    return server
  }

  /** A key file from the disk of a node. */
  stolenKey(node: string, name: string): Promise<Signer> {
    return readKeyFile(path.join(this.stage.directory, 'nodes', node, `${name}.key.pem`))
  }
}

function foundingOf(signers: ReadonlyMap<string, Signer>): object {
  return {
    name: 'sandbox',
    people: [
      ...operators.map((id) => ({ id, kind: 'human' })),
      { id: 'agent', kind: 'agent', sponsor: 'alice', scope: ['/deployments/**', '/prod/**'] },
    ],
    keys: [...signers].map(([person, { publicKeySpki }]) => ({
      person,
      publicKey: toBase64(publicKeySpki),
    })),
    groups: [{ name: 'operators', purpose: 'Run the platform', members: operators }],
    policies: { all: { format: 1, rules } },
    floor: { config: 2, sys: 2, lowRisk: ['/texts/**'] },
    coolOff: '0s',
  }
}
