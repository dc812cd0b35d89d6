/** The options of `openConfig`, and what `exec` adds to them. */
import type { Reader, ReadMode } from '../../core/approval/index.js'
import type { CountersignError } from '../../base/errors.js'
import type { FreshnessEvents, Upstreams } from '../api/follow/index.js'
import type { TrustOptions } from '../api/index.js'
import type { OpenedSecrets } from '../replica/index.js'
import type { ConfigValues } from './config.js'
import type { ReportOptions } from './replica-options.js'

/** Where the configuration is served: nodes, edges, or both. */
export interface ClusterPlace {
  /** `host:port` of their client ports. */
  readonly addresses: readonly string[]
  /**
   * The cluster's CA as PEM, or a function that returns it for each new connection. Without it there is no TLS, which
   * is allowed for loopback addresses only.
   */
  readonly ca?: Uint8Array | string | (() => Uint8Array | string)
}

export interface ConfigOptions {
  /** A folder with `cluster.json`, `genesis.json` and `ca.pem`, as `countersign init` writes them; or addresses. */
  readonly cluster: string | ClusterPlace
  /**
   * The `host:port` through which every node is reached, such as a load balancer or a forwarded port. It must lead to a
   * node that has `tunnel` set. Each node is still verified by its own address.
   */
  readonly via?: string | undefined
  /**
   * Every value is verified against its receipt, so no node or edge has to be trusted. Default: the `genesis.json` of
   * the folder. With addresses it is required. `false` takes the values unverified.
   */
  readonly trust?: TrustOptions | false
  /**
   * The prefix that the service reads, such as `/prod/payments/`, or a list with its own prefix first and then shared ones
   * (docs/guides/shared-values.md). Default: everything.
   */
  readonly prefix?: string | readonly string[]
  /** The name of the service (`a-z`, `0-9`, `-`). Risk reports list the services that a change affects. */
  readonly service?: string
  /** The process, for staged rollouts: `{ unit: 'payments-7' }`. Default: the service as a whole. */
  readonly reader?: Reader
  /**
   * A folder in which this service caches its last good values. It starts from them if no node or edge answers. Default:
   * `cache/SERVICE` in the cluster folder, if the service has joined there.
   */
  readonly cacheDir?: string
  /** The text of the service's identity file (docs/guides/secrets.md). `secret` needs it. Default: that of the joined service, if the cluster was created private. */
  readonly identity?: string
  /** How long the cluster may take to answer at the start. Default 5 000 ms. */
  readonly startWithinMs?: number
  /**
   * Checks new values before the service gets them. If it throws or rejects, the change that causes that is held back.
   * It may be called several times for one change, and must not change anything.
   */
  readonly validate?: (candidate: ConfigValues) => unknown
  /**
   * Tells the cluster what this replica has applied or refused (docs/reference/unit-reports.md). It needs `reader` or `service`. `true`
   * reports without a key, which only an edge on the same machine accepts.
   */
  readonly report?: boolean | ReportOptions
  /**
   * The image or version that this process runs, best with its digest: `registry.example/shop:1.4@sha256:...`. `report`
   * sends it, and it is shown beside what is approved. Default: the variable `COUNTERSIGN_ARTIFACT`.
   */
  readonly artifact?: string | undefined
  /** Asked at each heartbeat of `report`. If it throws, rejects or takes too long, the replica is reported as failing. */
  readonly health?: () => unknown
  /**
   * If the cluster is lost within this time after a change, and stays so for as long again, the service goes back to
   * the values before that change. It needs `trust`, or a folder as `cluster`. Default: never.
   */
  readonly revertAfterMs?: number
}

export interface ReplicaOptions extends Omit<ConfigOptions, 'validate' | 'cluster'> {
  /** Upstreams are started here, and stopped by the caller. */
  readonly cluster: ConfigOptions['cluster'] | Upstreams
}

/** For whom a replica runs. The package does not export it. */
export interface Role {
  readonly listener: FreshnessEvents & { problem(error: CountersignError): void }
  /** Set if another process gets the values, as under `exec`. */
  readonly supervised?: Supervised
  readonly secrets?: OpenedSecrets
  readonly healthChanged?: () => void
}

interface Supervised {
  readonly takesTurns: boolean
  /** False if new values do not reach the program, which only gets a signal. */
  readonly restarts: boolean
  /** A job uses its key only to read. */
  readonly isJob: boolean
  /** A run on a developer's machine tells the nodes nothing about itself, so that they take it for no replica. */
  readonly isUnnamed?: boolean
  /** Earlier sets of prefixes, from whose caches it may start. */
  readonly readBefore?: readonly (readonly string[])[] | undefined
  /** True if a change only sends the program a signal, and no local port serves it. */
  readonly isOnlySignalled: boolean
  readonly hasNoHealthCheck?: boolean
  readonly readMode?: ReadMode
}
