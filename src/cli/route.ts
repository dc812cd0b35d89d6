/**
 * Decides whether a command reaches the nodes directly or through one address (docs/reference/cli.md#through-one-address). That
 * address is kept beside the user's list of clusters, because a cluster folder is copied to machines that need none.
 */
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { parseAddress } from '../base/address.js'
import { CountersignError, messageOf } from '../base/errors.js'
import { usage } from '../base/failures.js'
import type { ClusterDirectory } from '../client/api/index.js'
import { withMembers, type CliEnvironment } from './environment.js'
import { listFolder } from './known-clusters.js'
import type { Output } from './output.js'
import type { SharedOptions } from './shared-options.js'

type Destination = Pick<ClusterDirectory, 'clusterId' | 'restores' | 'nodes'>

const direct = 'none'

export class CommandRoute {
  readonly #environment: CliEnvironment
  readonly #options: SharedOptions
  #cluster: Destination | undefined
  #via: string | undefined

  constructor(environment: CliEnvironment, options: SharedOptions) {
    this.#environment = environment
    this.#options = options
  }

  /** Undefined if the nodes are dialled directly. */
  get via(): string | undefined {
    return this.#via
  }

  /** Call this before the first connection. Throws USAGE. */
  choose(cluster: Destination): void {
    const { via: given, address = [] } = this.#options
    const { COUNTERSIGN_VIA: variable = '' } = this.#environment.variables
    const usual = variable === '' ? rememberedVia(this.#environment, cluster) : variable
    // `--address` may name an edge, to which no tunnel leads.
    const isToNodes = address.every((one) => cluster.nodes.some(({ client }) => client === one))
    const via = given ?? (isToNodes ? usual : undefined) ?? direct
    if (via !== direct && !isVia(via)) {
      throw usage(
        `${given === undefined ? 'COUNTERSIGN_VIA' : '--via'} must be host:port, not "${via}".`,
        'Write it like localhost:7200, or "none" to connect directly.',
      )
    }
    this.#cluster = cluster
    this.#via = via === direct ? undefined : via
  }

  /** Keeps `--via` for later commands. Call it after a success. */
  remember(output: Output): void {
    const cluster = this.#cluster
    const via = this.#via
    if (cluster === undefined || this.#options.via === undefined) return
    const file = fileOf(this.#environment, cluster)
    if (file === undefined || rememberedVia(this.#environment, cluster) === via) return
    try {
      mkdirSync(path.dirname(file), { recursive: true, mode: 0o700 })
      if (via === undefined) rmSync(file)
      else writeFileSync(file, `${via}\n`)
    } catch {
      // A user with a read-only home folder gives the option each time.
      return
    }
    output.note(
      via === undefined
        ? 'Later commands connect to the nodes directly.'
        : `Later commands also reach this cluster through ${via}. To undo that, add --via none.`,
    )
  }

  /** Replaces the advice of an error if the route, and not the nodes, is the likely cause. */
  async explain(error: CountersignError): Promise<CountersignError> {
    const { code, message, details } = error
    const addresses = this.#cluster?.nodes.map(({ client }) => client) ?? []
    if (!['UNREACHABLE', 'LOG_UNAVAILABLE'].includes(code) || addresses.length === 0) return error
    const next = await this.#advice(addresses)
    if (next === undefined) return error
    return new CountersignError(code, message, { details: { ...details, next }, cause: error })
  }

  async #advice(addresses: readonly string[]): Promise<string | undefined> {
    const via = this.#via
    if (via === undefined) {
      const isInPod = 'KUBERNETES_SERVICE_HOST' in this.#environment.variables
      return !isInPod && addresses.every((address) => /\.svc[.:]/.test(address))
        ? 'The nodes have names that resolve only inside Kubernetes. Add --via with the address of their load balancer, or of `kubectl port-forward`: docs/operating/kubernetes-nodes.md#connect-from-a-laptop.'
        : undefined
    }
    const { openTunnel } = await import('../base/tunnel.js')
    try {
      await Promise.any(
        addresses.map(async (address) => (await openTunnel(via, { address })).end()),
      )
      return undefined
    } catch (thrown) {
      const why = messageOf((thrown as AggregateError).errors[0])
      return `This command goes through ${via}, but ${why}. Check the load balancer, or start the port forwarding again. To change the address, add --via <host:port> or --via none.`
    }
  }
}

/** The variable leads to one cluster. A command that also reaches others takes the remembered way to each of those. */
export function withoutViaVariable(environment: CliEnvironment): CliEnvironment {
  return withMembers(environment, { variables: { ...environment.variables, COUNTERSIGN_VIA: '' } })
}

export function rememberedVia(
  environment: CliEnvironment,
  cluster: Destination,
): string | undefined {
  try {
    const via = readFileSync(fileOf(environment, cluster) ?? '', 'utf8').trim()
    return isVia(via) ? via : undefined
  } catch {
    return undefined
  }
}

/** A restored cluster and a drill keep the cluster's id, and run somewhere else. */
function fileOf(
  environment: CliEnvironment,
  { clusterId, restores }: Destination,
): string | undefined {
  const list = listFolder(environment)
  return list && path.join(list, '.via', [clusterId, ...restores.slice(-1)].join('-'))
}

function isVia(text: string): boolean {
  return /^[\w.:[\]-]+$/.test(text) && (parseAddress(text)?.port ?? 0) > 0
}
