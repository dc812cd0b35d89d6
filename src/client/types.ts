/**
 * What the client offers. Views are those of the state machine, decoded from the wire; every digest
 * that a person signs is computed here from raw bytes (messages.ts), never taken from a server.
 *
 * Every call rejects with CountersignError: `code` is stable (src/base/errors.ts), `message` says what to
 * do, `details` are facts for machines; `details.requestId` is what the logs of the nodes call the request. UNREACHABLE names every address that was tried.
 */
import type { ChangeState, Hex16, Ms, Path, Reader, Revision } from '../approval/index.js'
import type { CountersignError } from '../base/errors.js'
import type { AsyncSigner } from '../signing/index.js'
import type {
  ChangeSummary,
  ChangeView,
  EntryView,
  HistoryView,
  HealingView,
  IncidentSummary,
  IncidentView,
  PreviewView,
  Viewer,
  WrittenPath,
} from '../state-machine/index.js'
import type { ReadAs } from './read-token.js'
import type { ReceiptLevel } from '../audit/receipt/index.js'
import type { Envelope, Json } from '../signing/index.js'
import type {
  GetCheckpointResponse,
  ListSignalsResponse,
  SampleOutcome,
  StatusView,
} from '../wire/index.js'

export type CaText = Uint8Array | string

export interface ConnectOptions {
  /** `host:port` of the client port of some nodes, best of all. The order is where it starts. */
  readonly addresses: readonly string[]
  /**
   * PEM of the cluster's CA (ca.pem), or of several. Required unless `plaintext`. A function is called for each
   * new connection: so a program that runs on takes up a CA that was replaced.
   */
  readonly ca?: CaText | (() => CaText)
  /** Told at each TLS handshake which node the verified certificate names; null if none, as for an edge, or several. */
  readonly nodeCertified?: (nodeId: string | null) => void
  /** Without TLS. Refused for anything but loopback addresses. */
  readonly plaintext?: boolean
  /** Time for one call, retries included, in ms. Default 10 000. */
  readonly deadlineMs?: number
  /** Backoff between attempts, in ms; jittered and doubled each time. Default 10 to 1 000. */
  readonly backoffMs?: { readonly min: number; readonly max: number }
  /** Silence after which a watch leaves its node for another one, in ms. Default 15 000. */
  readonly watchSilenceMs?: number
  /** Reads of the configuration are local unless they say otherwise: edges answer no others. */
  readonly local?: boolean
  /**
   * Take configuration only with proof: `get`, `list` and `watch` then hand out nothing but what the
   * receipt of its activation proves, whatever node answers. A node that proves nothing is left for
   * another; when none does, they fail with UNPROVEN (docs/audit.md#receipts).
   */
  readonly trust?: TrustOptions
  /**
   * Who reads, one process or host: `{ unit: 'payments-7', labels: [{ name: 'region', value: 'eu' }] }`.
   * A change that goes out in stages reaches it by that (docs/policies.md); without a name, with the
   * last stage.
   */
  readonly reader?: Reader
  /** Proves who reads, for paths that are closed to others (docs/security.md#read-access). */
  readonly readAs?: ReadAs<AsyncSigner>
  /** Is notified of each call; without it a call only has an id. */
  readonly tracing?: ClientTracing
  /**
   * Told by `notAfter` when the cluster's time is more than 5 minutes ahead of the clock of this machine: one of
   * them is wrong.
   */
  readonly clusterAhead?: (aheadMs: Ms) => void
}

/** Part of what `startTracing` gives (src/node/tracing/). */
export interface ClientTracing {
  began(call: {
    readonly side: 'client'
    readonly name: string
    readonly requestId: string
  }): { readonly traceparent: string; end(code?: string): void } | null
}

/** Files from somebody whom you trust, not from a node. At least one of the two. */
export interface TrustOptions {
  /** The cluster's genesis.json: its nodes, and whom they hand over to. */
  readonly genesis?: Uint8Array | string
  /** A trust policy: takes the place of the nodes of genesis, which then proves only what it wrote. */
  readonly policy?: Uint8Array | string
  /** `witnessed`: by somebody outside of the cluster too, as the policy asks. Default `certified`. */
  readonly level?: 'certified' | 'witnessed'
  /** Names of the cluster's restores, from its operators. A restored cluster is believed only if its restore is here. */
  readonly restores?: readonly string[]
}

export interface CallOptions {
  /** In ms, retries included; instead of the client's. */
  readonly deadlineMs?: number
  /** Aborting rejects with CANCELLED. */
  readonly signal?: AbortSignal
}

export interface PreviewOptions extends CallOptions {
  /** For a client without `readAs` that asks in the name of somebody else: their token. */
  readonly readToken?: string
}

/** A signed message with the detached parts that it names: what every write sends. */
export interface SignedMessage {
  readonly envelope: Envelope
  readonly detached: readonly Uint8Array[]
}

/**
 * A message that the cluster has committed and accepted. A refusal rejects instead, with its code;
 * so does an unknown outcome: `outcomeOfRejection` tells the two apart.
 */
export interface SubmitResult {
  readonly changeId?: Hex16
  readonly revision?: number
  readonly state?: ChangeState
  /** Log index of the entry that first carried this message. */
  readonly index: Revision
  /** Log index at which the change took effect through this very message. */
  readonly activatedAt?: Revision
  /** The cluster had this message already; this is its first result. */
  readonly repeated: boolean
  /** What the logs of the nodes call the message; the client adds it. */
  readonly requestId?: string
}

/** An answer and the log index of the state that it was read from. */
export interface Read<T> {
  readonly value: T
  readonly revision: Revision
}

export interface ProvenRead<T> extends Read<T> {
  /** That was checked, to keep it. Absent without `trust`, and for what genesis wrote. */
  readonly receipt?: Uint8Array
}

export interface Snapshot extends Read<readonly EntryView[]> {
  /** As in the event of a watch. */
  readonly receipts?: ReadonlyMap<Hex16, Uint8Array>
}

export interface ReadOptions extends CallOptions {
  /** Answer from whichever node is asked, without the leader: quick, may be old. */
  readonly local?: boolean
}

export interface ConfigReadOptions extends ReadOptions {
  /** Instead of the client's. `tree`: the latest write, even if it is not fully rolled out; use it to propose changes. */
  readonly reader?: Viewer
}

export interface ChangesQuery extends ReadOptions {
  readonly states?: readonly ChangeState[]
  /** Only changes that touch this path or something below it. */
  readonly prefix?: string
  readonly author?: string
  /** Only changes whose id begins with these 4 to 32 hex digits. Older nodes list the others too. */
  readonly idPrefix?: string
  /** Stop after so many; default: all there are. */
  readonly limit?: number
}

export interface HistoryQuery extends ReadOptions {
  /** Only writes before this revision. */
  readonly before?: number
  /** Stop after so many; default: all there are. */
  readonly limit?: number
}

export interface WatchOptions {
  /** A path, or a prefix ending in `/`: everything below it. */
  readonly prefix: string
  /**
   * Deliver activations after this revision; absent: from now on. A client that takes only what is proven
   * then begins behind the newest entry that it finds there and can prove: it lists the prefix first.
   */
  readonly afterRevision?: Revision
  /** The service that reads it (`a-z`, `0-9`, `-`): risk reports name whom a change reaches. */
  readonly consumer?: string
  /** Instead of the client's; without any the consumer is the unit. */
  readonly reader?: Reader
  readonly signal?: AbortSignal
}

/** Every activation that touches the prefix arrives in log order, none twice, none left out. */
export type WatchEvent =
  /** The watch stands: everything after `revision` will come. Again after each `resuming`. */
  | { readonly kind: 'started'; readonly revision: Revision; readonly address: string }
  | {
      readonly kind: 'batch'
      /** Log index of the activation, or of the later stage of it that reached the reader. */
      readonly revision: Revision
      readonly at: number
      readonly changeId: Hex16
      readonly written: readonly WrittenPath[]
      /**
       * Another activation of the same revision follows: one entry of the log may activate several
       * changes. A revision is complete, and may be kept to resume after, when this is false.
       */
      readonly more: boolean
      /** That was checked; absent without `trust`. */
      readonly receipt?: Uint8Array
    }
  /** Nothing under the prefix happened up to this revision: the word of the node, also with `trust`. */
  | { readonly kind: 'progress'; readonly revision: Revision }
  /**
   * The stream broke, or the node did not prove what it said (UNPROVEN): the watch continues automatically with
   * another node.
   */
  | { readonly kind: 'resuming'; readonly error: CountersignError }
  /**
   * The nodes no longer keep what follows the last revision, or the cluster was restored (COMPACTED): this is all that stands
   * under the prefix now. Replace what you hold; deletions in between show only as absence.
   */
  | {
      readonly kind: 'snapshot'
      readonly revision: Revision
      readonly entries: readonly EntryView[]
      /** That were checked, by the change of the entries; absent without `trust`. */
      readonly receipts?: ReadonlyMap<Hex16, Uint8Array>
      readonly reason: CountersignError
    }

/** Many messages on one stream, answered as they come. */
export interface SubmitStream {
  /**
   * Sends one message. Waits while too many are unanswered. Settles like the single call; when a
   * node fails, the same bytes go to the next leader.
   */
  submit(message: SignedMessage, options?: CallOptions): Promise<SubmitResult>
  /** Waits for all answers, then closes the stream. */
  end(): Promise<void>
}

export interface Preview extends PreviewView {
  /** The risk report that a proposal would get (docs/risk.md); null for another message. */
  readonly risk: Json | null
}

export interface CountersignClient {
  propose(message: SignedMessage, options?: CallOptions): Promise<SubmitResult>
  /** approve, reject, revoke. */
  decide(message: SignedMessage, options?: CallOptions): Promise<SubmitResult>
  withdraw(message: SignedMessage, options?: CallOptions): Promise<SubmitResult>
  activate(message: SignedMessage, options?: CallOptions): Promise<SubmitResult>
  /** Asks for the rollback that was approved with an active change. */
  rollback(message: SignedMessage, options?: CallOptions): Promise<SubmitResult>
  /** Holds the next stages of a change back, or lets them come again. */
  stage(message: SignedMessage, options?: CallOptions): Promise<SubmitResult>
  acknowledge(message: SignedMessage, options?: CallOptions): Promise<SubmitResult>
  /** A risk report, signed by the key of an analyser. */
  attachRisk(message: SignedMessage, options?: CallOptions): Promise<SubmitResult>
  /** Messages of any type. Nothing is sent before the first `submit`. */
  proposeStream(): SubmitStream

  /**
   * The same checks and the resulting diff, without a write. Of the events of the state machine
   * only `stateChanged` crosses the wire.
   */
  preview(message: SignedMessage, options?: PreviewOptions): Promise<Read<Preview>>

  /** Rejects with UNKNOWN_CHANGE. `asker`: fill `nextSeq` for this person. */
  getChange(
    changeId: Hex16,
    options?: ReadOptions & { readonly asker?: string },
  ): Promise<Read<ChangeView>>
  /** Newest first; fetches further pages automatically. */
  listChanges(query?: ChangesQuery): Promise<Read<readonly ChangeSummary[]>>

  /** Changes that were blamed or rolled back, newest first; fetches further pages automatically. */
  listIncidents(
    query?: ReadOptions & { readonly limit?: number },
  ): Promise<Read<readonly IncidentSummary[]>>
  /** Rejects with UNKNOWN_INCIDENT when the change was neither. */
  getIncident(changeId: Hex16, options?: ReadOptions): Promise<Read<IncidentView>>

  /** Which nodes are isolated, and what the autopilot may do. */
  getHealing(options?: ReadOptions): Promise<Read<HealingView>>

  /** Rejects with UNKNOWN_PATH when nothing is set. */
  get(path: Path, options?: ConfigReadOptions): Promise<ProvenRead<EntryView>>
  /**
   * By path; fetches further pages automatically. `revision` is that of the *first* page: a watch after
   * it misses nothing. Later pages may show activations after it already. With `trust` it is no later
   * than the newest of the entries, which is proven.
   */
  list(prefix: string, options?: ConfigReadOptions): Promise<Read<readonly EntryView[]>>
  /** Newest first; fetches further pages automatically. */
  history(path: Path, query?: HistoryQuery): Promise<Read<readonly HistoryView[]>>
  /**
   * Begins with the first `next`; runs until `return` (leaving the loop), the signal, or an error
   * that no other node can avoid.
   */
  watch(options: WatchOptions): AsyncIterableIterator<WatchEvent>

  /**
   * The receipt of an activation: a file that proves it to others (docs/audit.md). Rejects with
   * UNKNOWN_CHANGE, NOT_ACTIVE, NOT_CERTIFIED, UNWITNESSED. Nothing of it is judged here.
   * `lineage`: also prove keys and rules from genesis, in a cluster that does not always do so. It is the default
   * when the client's trust policy has `require lineage`.
   */
  receipt(
    changeId: Hex16,
    options?: ReadOptions & { readonly level?: ReceiptLevel; readonly lineage?: boolean },
  ): Promise<Uint8Array>

  /**
   * The latest certified checkpoint of one node's audit log, and how it goes together with another tree:
   * nothing of it is judged here. Rejects with NOT_CERTIFIED, UNKNOWN_TILE.
   */
  checkpoint(
    address: string,
    query?: CallOptions & {
      /** Leaves of a tree that the caller knows. */
      readonly known?: number
      /** Instead of the checkpoint's, the other tree of the proof. */
      readonly size?: number
    },
  ): Promise<GetCheckpointResponse>

  /**
   * For the `notAfter` of a message that is signed now: a day from the clock of this machine or from the cluster's
   * time, whichever is later. So messages count also while the two differ.
   */
  notAfter(): Promise<Ms>
  /** The view of one node: of `address`, else of the first that answers. Needs no leader. */
  status(address?: string, options?: CallOptions): Promise<StatusView>
  /**
   * What one node has collected of the signals (docs/rollback.md); each has its own view. `name`: of this
   * signal only, and then up to `samples` of the latest of each source.
   */
  signals(
    address: string,
    query?: CallOptions & { readonly name?: string; readonly samples?: number },
  ): Promise<ListSignalsResponse>
  /** Gives samples to one node; the same message goes to each of them. */
  postSamples(
    address: string,
    message: SignedMessage,
    options?: CallOptions,
  ): Promise<readonly SampleOutcome[]>
  /** The configured addresses; `status` of each shows the cluster. */
  readonly addresses: readonly string[]

  /** Cuts connections, watches and pending calls (CANCELLED). */
  close(): void
}
