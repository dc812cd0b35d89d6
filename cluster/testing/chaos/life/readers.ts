/** One reader of every kind. Each has a cluster folder of its own, which changes only when a file is handed out. */
import { once } from 'node:events'
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import type { IncomingMessage } from 'node:http'
import { request } from 'node:https'
import path from 'node:path'
import { text } from 'node:stream/consumers'
import { loopbackHosts } from '../../harness/loopback.js'
import { programPath } from '../../harness/program.js'
import type { ChaosCluster } from '../chaos-cluster.js'
import { waitFor } from '../nemesis.js'
import { countersign } from '../operator.js'
import { goCommand, pythonCommand } from './languages.js'
import { Reader, type ReaderPlan } from './reader.js'

const prefix = '/prod/life/'
const behindEdge = 'library behind the edge'
const startsWithinMs = 90_000

/** The options of `propose` that give every reader this value. The webhook shows it as the reason of an exception. */
export function settingsFor(value: number): readonly string[] {
  const exceptions = [{ namespaces: ['life'], images: ['life:1'], reason: `value=${value}` }]
  const policy = JSON.stringify({ format: 1, namespaces: { life: 'prod/life' }, exceptions })
  return ['--set', `${prefix}value=${value}`, '--set', `/admission/default=${policy}`]
}

export class Readers {
  readonly all: Reader[] = []
  readonly #chaos: ChaosCluster
  readonly #folder: string
  /** Of the edge and the webhook. */
  readonly #host: string = loopbackHosts(1).join()

  constructor(chaos: ChaosCluster) {
    this.#chaos = chaos
    this.#folder = path.join(chaos.directory, '../readers')
    process.once('exit', () => void this.stop())
  }

  async start(): Promise<void> {
    await mkdir(this.#folder)
    for (const plan of await this.#plans()) {
      const folder = path.join(this.#folder, plan.name)
      await mkdir(path.join(folder, 'cluster'), { recursive: true })
      for (const file of ['genesis.json', 'ca.pem', 'cluster.json'])
        await this.#give(plan.name, file)
      const reader = new Reader(plan, folder)
      this.all.push(reader)
      await waitFor(`${plan.name} got no first value.`, startsWithinMs, async () => {
        if (!reader.isRunning) throw new Error(`${plan.name} has ended at its start.`)
        return (await reader.value()) > 0
      })
    }
  }

  async handOut(file: 'ca.pem' | 'cluster.json'): Promise<void> {
    for (const { name } of this.all) await this.#give(name, file)
  }

  async renewEdge(): Promise<void> {
    await countersign(this.#chaos, 'certificate', 'renew', path.join(this.#folder, 'edge.pem'))
  }

  async stop(): Promise<void> {
    await Promise.all(this.all.map((reader) => reader.stop()))
  }

  async #give(name: string, file: string): Promise<void> {
    let content = await readFile(path.join(this.#chaos.directory, file), 'utf8')
    if (name === behindEdge && file === 'cluster.json') {
      const nodes = [{ id: 'edge', client: `${this.#host}:7600`, status: `${this.#host}:7500` }]
      content = JSON.stringify({ ...(JSON.parse(content) as object), nodes })
    }
    await writeFile(path.join(this.#folder, name, 'cluster', file), content)
  }

  async #plans(): Promise<readonly ReaderPlan[]> {
    const host = this.#host
    const folder = this.#folder
    const service = path.join(import.meta.dirname, 'services/service.js')
    const library = [process.execPath, service, 'cluster', prefix, 'cache']
    const program = (name: string) => [process.execPath, programPath, name, '--dir', 'cluster']
    const server = async (name: string, http: string) => {
      const out = path.join(folder, name)
      await countersign(this.#chaos, 'edge', 'certificate', host, '--out', out)
      const tls = ['--certificate', `${out}.pem`, '--certificate-key', `${out}.key.pem`]
      return [...program(name), '--data', 'data', '--http', http, ...tls]
    }
    const plan = path.join(folder, 'plan.yaml')
    const written = path.join(folder, 'value')
    await writeFile(plan, `service: life\nfiles: [{from: ${prefix}value, to: value}]\n`)
    const edge = `${host}:7500`
    const webhook = `${host}:7501`
    return [
      { name: 'library', command: library },
      {
        name: 'exec',
        command: [
          ...program('exec'),
          prefix,
          '--',
          'sh',
          '-c',
          'echo value=$value; exec sleep 3600',
        ],
      },
      {
        name: 'file agent',
        command: [...program('agent'), plan],
        read: () => readFile(written, 'utf8'),
      },
      {
        name: 'edge',
        command: [...(await server('edge', edge)), '--grpc', `${host}:7600`],
        read: async () => (await fetch(`http://${edge}/config${prefix}value`)).text(),
        http: edge,
      },
      { name: behindEdge, command: library },
      {
        name: 'webhook',
        command: [...(await server('admission', webhook)), '--listen', `${host}:8443`],
        read: () => reviewPod(`${host}:8443`, this.#chaos.cluster.file.ca),
        http: webhook,
      },
      { name: 'Python', command: [...pythonCommand(), 'cluster', prefix] },
      { name: 'Go', command: [...goCommand(path.join(folder, 'gopath')), 'cluster', prefix] },
    ]
  }
}

/** Asks the webhook as Kubernetes does, and returns the value in its warning. */
async function reviewPod(address: string, ca: string | Buffer): Promise<string | undefined> {
  const review = {
    apiVersion: 'admission.k8s.io/v1',
    kind: 'AdmissionReview',
    request: {
      uid: 'life',
      operation: 'CREATE',
      namespace: 'life',
      kind: { group: '', version: 'v1', kind: 'Pod' },
      userInfo: { username: 'alice' },
      object: { spec: { containers: [{ name: 'life', image: 'life:1' }] } },
    },
  }
  const headers = { 'content-type': 'application/json' }
  const call = request(`https://${address}/validate`, { method: 'POST', headers, ca })
  const [answer] = (await once(call.end(JSON.stringify(review)), 'response')) as [IncomingMessage]
  return /value=(\d+)/.exec(await text(answer))?.[1]
}
