/** What the installers of files and of releases share. */
import {
  limits,
  type Reader,
  type ReadMode,
  type RequestCounts,
} from '../../core/approval/index.js'
import type { CountersignError } from '../../base/errors.js'
import type { CountersignClient, ReadAs } from '../../client/api/index.js'
import { Reporter, withoutSecrets, type MirrorSnapshot } from '../../client/replica/index.js'
import type { AsyncSigner } from '../../core/signing/index.js'
import { askHealth, checkMsMax } from '../health.js'
import type { LocalPort } from '../local-port/index.js'
import type { AgentMemory } from './memory.js'
import type { AgentPlan } from './read-plan.js'

/** With `--json`, the command prints these as they are. */
export type AgentEvent =
  | { readonly event: 'placed'; readonly revision: number; readonly files: readonly string[] }
  | { readonly event: 'applying' | 'applied' | 'idle' | 'fresh'; readonly revision: number }
  | { readonly event: 'deleted'; readonly revision: number; readonly object: string }
  | {
      readonly event: 'refused' | 'failing'
      readonly revision: number
      readonly error: CountersignError
    }
  | { readonly event: 'kept' | 'reverted' | 'resuming'; readonly error: CountersignError }

export interface InstallerOptions {
  readonly plan: AgentPlan
  readonly memory: AgentMemory
  /** Not the client of the watch, because a report that times out closes its connection. */
  readonly aside: CountersignClient
  readonly reader: Reader
  /** The image or version that the service runs. */
  readonly artifact?: string | undefined
  /** Without a key the agent does not report. */
  readonly key: ReadAs<AsyncSigner> | undefined
  readonly isOnce: boolean
  readonly port?: LocalPort | undefined
  /** True if `--no-reload` has taken the reload out of the plan. */
  readonly skipsReload?: boolean
  readonly variables: Readonly<NodeJS.ProcessEnv>
  readonly wallMs: () => number
  /** Returns the function that removes the listener. */
  readonly onInterrupt: (listener: () => void) => () => void
  readonly report: (event: AgentEvent) => void
  /** The text is not escaped. */
  readonly warn: (problem: string | CountersignError) => void
}

export interface Installer {
  /** Called each time a node confirms the snapshot, the first time before `start` if the cluster is reached. */
  use(snapshot: MirrorSnapshot): Promise<void> | void
  /** Installs the first values. With `isOnce`, a failure is thrown. */
  start(isReached: boolean): Promise<void>
  /** It finishes the installation that runs, and begins no other. */
  interrupt?(): void
  /** A single run that has failed does not report that it has left, so that its problem stays known. */
  stop(): Promise<void>
}

interface Reported {
  readonly reads: readonly string[]
  /** Default: it demands nothing of single values, as for a release. */
  readonly readMode?: ReadMode
  readonly secrets?: () => readonly string[]
  readonly requests?: () => RequestCounts | undefined
  /** If given, the reporter runs the plan's health check, which counts only while this holds. */
  readonly isRunning?: () => boolean
}

export function createReporter(
  {
    plan: { health },
    memory,
    aside,
    reader,
    artifact,
    key,
    isOnce,
    variables,
    warn,
  }: InstallerOptions,
  {
    reads,
    readMode = { kind: 'files', hasIdentity: false },
    secrets = () => [],
    requests,
    isRunning,
  }: Reported,
): Reporter | undefined {
  if (key === undefined) return undefined
  return new Reporter({
    client: aside,
    reader,
    artifact,
    key,
    isOnce,
    reads,
    readMode,
    requests,
    // The installer of a release learns from Kubernetes whether the pods are ready.
    hasNoHealthCheck: health === undefined && isRunning === undefined,
    refused: warn,
    skipped: () => memory.skipped,
    everyMs: isOnce ? limits.reportEveryMsMax : undefined,
    health: health &&
      isRunning && {
        // The command's own time limit ends it first.
        withinMs: (health instanceof URL ? checkMsMax : health.timeoutMs) + 1_000,
        async ask() {
          const failure = isRunning() ? await askHealth(health, variables) : null
          if (failure !== null && isRunning()) throw new Error(`the health command ${failure}`)
        },
      },
    hide: (why) => Promise.resolve(withoutSecrets(why, secrets())),
  })
}
