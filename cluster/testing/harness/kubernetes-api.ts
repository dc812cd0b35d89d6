/**
 * A temporary Kubernetes API: a real kube-apiserver and etcd on free ports of 127.0.0.1, with their own CA and token.
 * It reads no kubeconfig and has no kubelet, so pods are stored and never run.
 */
import { spawn } from 'node:child_process'
import { generateKeyPairSync, randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { accessSync, constants } from 'node:fs'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import type { IncomingMessage } from 'node:http'
import https from 'node:https'
import os from 'node:os'
import path from 'node:path'
import { text } from 'node:stream/consumers'
import { setTimeout as delay } from 'node:timers/promises'
import { CountersignError } from '../../../src/base/errors.js'
import { membersOf, textOf } from '../../../src/base/unknown-json.js'
import {
  authorityPem,
  issueNodeCertificate,
  makeAuthority,
  type CertificateAuthority,
} from '../../../src/tasks/provisioning/index.js'
import { reservePort } from './ports.js'

const host = '127.0.0.1'
const readyWithinMs = 120_000
const answerWithinMs = 60_000
const pollMs = 100
/** Characters of a program's output that are kept for the error message if it exits. */
const tailLength = 4000
const controllersConfig = 'controllers.json'

type Program = 'coredns' | 'etcd' | 'helm' | 'traefik' | `kube${string}`

export interface ApiAnswer {
  readonly status: number
  readonly body: Readonly<Record<string, unknown>>
  /** The message of a refusal, as kubectl prints it. Otherwise empty. */
  readonly message: string
  /** The text that kubectl prints after "Warning:". */
  readonly warnings: string
}

export interface CertificateFiles {
  readonly certificate: string
  readonly key: string
}

/** Looks in $KUBERNETES_BIN if that is set, else on the PATH. Throws CONFIG_INVALID with installation advice. */
export function findProgram(name: Program): string {
  const { KUBERNETES_BIN: own = '', PATH: all = '' } = process.env
  const folders = own === '' ? all.split(path.delimiter) : [own]
  const found = folders.map((folder) => path.resolve(folder, name)).find(isExecutable)
  if (found !== undefined) return found
  throw new CountersignError(
    'CONFIG_INVALID',
    `${name} was not found ${own === '' ? 'on the PATH' : `in ${own}`}. Install it with ` +
      '`micromamba create -y -p /tmp/kubernetes -c conda-forge kubernetes-server kubernetes-client kubernetes-helm etcd coredns`, ' +
      'and set KUBERNETES_BIN=/tmp/kubernetes/bin.',
  )
}

export class KubernetesApi {
  readonly url: string
  /** A temporary folder, which `stop` removes. */
  readonly directory: string
  /** The PEM certificate of the CA behind the API server's certificates and those of {@link issue}. */
  readonly ca: string
  readonly #authority: CertificateAuthority
  readonly #token = randomBytes(24).toString('hex')
  readonly #agent: https.Agent
  readonly #stops: (() => Promise<void>)[] = []
  /** Set once any of the programs has exited. */
  #ended: Error | null = null

  private constructor(
    directory: string,
    authority: CertificateAuthority,
    ca: string,
    port: number,
  ) {
    this.url = `https://${host}:${port}`
    this.directory = directory
    this.ca = ca
    this.#authority = authority
    this.#agent = new https.Agent({ ca, keepAlive: true })
  }

  /**
   * Resolves when the API is ready. Throws if {@link findProgram} does. With `serviceAccounts`, each pod needs an account
   * and gets its token volume, so run the controller `serviceaccount` too.
   */
  static async start({ serviceAccounts = false } = {}): Promise<KubernetesApi> {
    const programs = { etcd: findProgram('etcd'), server: findProgram('kube-apiserver') }
    const directory = await mkdtemp(path.join(os.tmpdir(), 'countersign-kubernetes-'))
    const authority = await makeAuthority('kubernetes', { wallMs: Date.now() })
    const [port, ...etcdPorts] = await Promise.all([reservePort(), reservePort(), reservePort()])
    const { certificate: ca } = await authorityPem(authority)
    const api = new KubernetesApi(directory, authority, ca, port)
    try {
      await api.#start(programs, port, etcdPorts, serviceAccounts)
      return api
    } catch (thrown) {
      await api.stop()
      throw thrown
    }
  }

  get caFile(): string {
    return path.join(this.directory, 'ca.pem')
  }

  /** The path of an administrator's kubeconfig, for kubectl. */
  get kubeconfig(): string {
    return path.join(this.directory, 'kubeconfig.json')
  }

  /** Sends a request as an administrator. A PATCH is a strategic merge patch, as kubectl sends it. */
  async request(method: string, route: string, body?: unknown): Promise<ApiAnswer> {
    const type = method === 'PATCH' ? 'application/strategic-merge-patch+json' : 'application/json'
    const request = https.request(`${this.url}${route}`, {
      method,
      agent: this.#agent,
      signal: AbortSignal.timeout(answerWithinMs),
      headers: { authorization: `Bearer ${this.#token}`, 'content-type': type },
    })
    request.end(body === undefined ? undefined : JSON.stringify(body))
    const [response] = (await once(request, 'response')) as [IncomingMessage]
    const content = await text(response)
    const isJson = response.headers['content-type']?.startsWith('application/json') === true
    const answer = membersOf(isJson ? JSON.parse(content) : { message: content })
    return {
      status: response.statusCode ?? 0,
      body: answer,
      message: textOf(answer['message']),
      warnings: response.headers.warning ?? '',
    }
  }

  /** POSTs an object, and throws unless it was created. */
  async create(route: string, object: unknown): Promise<ApiAnswer['body']> {
    const { status, message, body } = await this.request('POST', route, object)
    if (status !== 201) throw new Error(`POST ${route} gave ${status}: ${message}`)
    return body
  }

  /** Writes a certificate for 127.0.0.1 that this API trusts, or renews it. */
  async issue(name: string): Promise<CertificateFiles> {
    const pair = await issueNodeCertificate(this.#authority, { id: name, names: [host] })
    return {
      certificate: await this.#write(`${name}.pem`, pair.certificate),
      key: await this.#write(`${name}.key.pem`, pair.privateKey),
    }
  }

  /** By default, starts the controllers that create the pods of Deployments and StatefulSets. stand-in-kubelet.ts makes them ready. */
  runControllers(
    controllers: readonly string[] = ['deployment', 'replicaset', 'statefulset'],
  ): void {
    this.#run(findProgram('kube-controller-manager'), {
      kubeconfig: path.join(this.directory, controllersConfig),
      controllers: controllers.join(','),
      'bind-address': host,
      'secure-port': 0,
      'leader-elect': false,
    })
  }

  /** Polls until the condition holds. Throws if a program has exited, or after two minutes. */
  async until(what: string, holds: () => Promise<boolean>): Promise<void> {
    const deadline = performance.now() + readyWithinMs
    while (!(await holds())) {
      if (this.#ended !== null) throw this.#ended
      if (performance.now() > deadline) throw new Error(`Waited too long for ${what}.`)
      await delay(pollMs)
    }
  }

  async stop(): Promise<void> {
    this.#agent.destroy()
    for (const stop of this.#stops.splice(0).reverse()) await stop()
    await rm(this.directory, { recursive: true, force: true })
  }

  async #start(
    programs: { readonly etcd: string; readonly server: string },
    port: number,
    etcdPorts: readonly number[],
    serviceAccounts: boolean,
  ): Promise<void> {
    const [clients = '', peers = ''] = etcdPorts.map((each) => `https://${host}:${each}`)
    const ca = await this.#write('ca.pem', this.ca)
    const etcd = await this.issue('etcd')
    this.#run(programs.etcd, {
      'data-dir': path.join(this.directory, 'etcd'),
      'listen-client-urls': clients,
      'advertise-client-urls': clients,
      'listen-peer-urls': peers,
      'initial-advertise-peer-urls': peers,
      'initial-cluster': `default=${peers}`,
      'cert-file': etcd.certificate,
      'key-file': etcd.key,
      'peer-cert-file': etcd.certificate,
      'peer-key-file': etcd.key,
      'trusted-ca-file': ca,
      'client-cert-auth': true,
      'peer-trusted-ca-file': ca,
      'peer-client-cert-auth': true,
    })
    const own = await this.issue('kube-apiserver')
    const accounts = await this.#write('accounts.key.pem', accountsKey())
    // The controllers have their usual name, because the webhook tells them from people by it.
    const controllers = randomBytes(24).toString('hex')
    const tokens = await this.#write(
      'tokens.csv',
      `${this.#token},admin,admin,system:masters\n` +
        `${controllers},system:kube-controller-manager,controllers,system:masters\n`,
    )
    await this.#write(controllersConfig, kubeconfigOf(this.url, ca, controllers))
    await this.#write('kubeconfig.json', kubeconfigOf(this.url, ca, this.#token))
    this.#run(programs.server, {
      'bind-address': host,
      'advertise-address': host,
      'secure-port': port,
      // The reconciler would refuse to publish a loopback address.
      'endpoint-reconciler-type': 'none',
      'tls-cert-file': own.certificate,
      'tls-private-key-file': own.key,
      'etcd-servers': clients,
      'etcd-cafile': ca,
      'etcd-certfile': own.certificate,
      'etcd-keyfile': own.key,
      'token-auth-file': tokens,
      'allow-privileged': true,
      'anonymous-auth': false,
      'authorization-mode': 'RBAC',
      'service-account-issuer': this.url,
      'service-account-key-file': accounts,
      'service-account-signing-key-file': accounts,
      'service-cluster-ip-range': '10.0.0.0/24',
      ...(!serviceAccounts && { 'disable-admission-plugins': 'ServiceAccount' }),
      'feature-gates': 'ImageVolume=true',
    })
    await this.until('kube-apiserver to be ready', async () => {
      const answer = await this.request('GET', '/readyz').catch(() => null)
      return answer?.status === 200
    })
  }

  #run(program: string, flags: Readonly<Record<string, string | number | boolean>>): void {
    const parameters = Object.entries(flags).map(([name, value]) => `--${name}=${value}`)
    // The environment is not passed on, because it may name a proxy or a real cluster.
    const child = spawn(program, parameters, {
      cwd: this.directory,
      env: { HOME: this.directory },
      stdio: ['ignore', 'ignore', 'pipe'],
    })
    let tail = ''
    child.stderr.setEncoding('utf8').on('data', (more: string) => {
      tail = (tail + more).slice(-tailLength)
    })
    child.once('error', (error) => (tail += error.message))
    // The data is thrown away, and a clean stop of the API server takes many seconds.
    const kill = () => child.kill('SIGKILL')
    process.once('exit', kill)
    const closed = new Promise<void>((resolve) => {
      child.once('close', () => {
        process.off('exit', kill)
        this.#ended ??= new Error(`${path.basename(program)} has ended. Its last lines:\n${tail}`)
        resolve()
      })
    })
    this.#stops.push(() => {
      kill()
      return closed
    })
  }

  async #write(name: string, content: string): Promise<string> {
    const file = path.join(this.directory, name)
    await writeFile(file, content, { mode: 0o600 })
    return file
  }
}

function isExecutable(file: string): boolean {
  try {
    accessSync(file, constants.X_OK)
    return true
  } catch {
    return false
  }
}

/** The API server does not start without a key for the tokens of service accounts. */
export function accountsKey(): string {
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  return privateKey.export({ type: 'sec1', format: 'pem' }).toString()
}

function kubeconfigOf(server: string, caFile: string, token: string): string {
  const name = 'throw-away'
  return JSON.stringify({
    apiVersion: 'v1',
    kind: 'Config',
    'current-context': name,
    clusters: [{ name, cluster: { server, 'certificate-authority': caFile } }],
    users: [{ name, user: { token } }],
    contexts: [{ name, context: { cluster: name, user: name } }],
  })
}
