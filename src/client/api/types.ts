/**
 * The public types of the client. Views are those of the state machine, decoded from the wire. Every digest that a
 * person signs is computed from raw bytes (messages.ts), never taken from a server.
 *
 * Every call rejects with a CountersignError: `code` is stable (src/base/error-table.ts), `message` says what to do, and
 * `details` holds facts for programs. `details.requestId` identifies the request in the nodes' logs. UNREACHABLE names
 * every address that was tried.
 */
import type {
  ChangeState,
  Hex16,
  Ms,
  Path,
  Reader,
  ReadMode,
  Revision,
} from '../../core/approval/index.js'
import type { CountersignError } from '../../base/errors.js'
import type { Adoption, Turn, TurnQuestion } from '../../domain/rollouts/index.js'
import type { AsyncSigner, Envelope, Json } from '../../core/signing/index.js'
import type {
  ChangeListed,
  ChangeView,
  EntryView,
  HistoryView,
  HealingView,
  IncidentSummary,
  IncidentView,
  TimelinePage,
  TimelinePageQuery,
  PreviewView,
  Viewer,
  ServiceDetail,
  ServiceList,
  ServiceQuery,
  PendingEnd,
  RelatedChange,
  RelatedTo,
  StandingList,
  WaitingFor,
  StatusView,
} from '../../domain/queries/index.js'
import type { Exposures, FoundCopies } from '../../domain/secrets/index.js'
import type { WrittenPath } from '../../core/state-machine/index.js'
import type { ReadAs } from './read-token.js'
import type { ReceiptLevel } from '../../core/audit/receipt/index.js'
import type {
  BackupReport,
  CourierReport,
  GetCheckpointResponse,
  ListSignalsResponse,
  ReportRequest,
  SampleOutcome,
  LeaseAnswer,
  LeaseRequest,
  SimulateAnswer,
  SimulateRequest,
} from '../../wire/index.js'

export type CaText = Uint8Array | string

export interface ConnectOptions {
  /** `host:port` of the client ports of some nodes, ideally all. They are tried in this order. */
  readonly addresses: readonly string[]
  /**
   * The `host:port` through which every node is reached, such as a load balancer or a forwarded port. It must lead to a
   * node that has `tunnel` set. Each node is still verified by its own address.
   */
  readonly via?: string | undefined
  /** Replaces `addresses` at each use, so that a long-running program can follow nodes that are replaced. */
  readonly addressesNow?: () => readonly string[]
  /**
   * The cluster's CA as PEM (ca.pem), or several CAs. Required unless `plaintext` is set. A function is called for each
   * new connection, so that a long-running program picks up a replaced CA.
   */
  readonly ca?: CaText | (() => CaText)
  /**
   * Called at each TLS handshake with the node id in the verified certificate. The id is null if the certificate names
   * no node, as for an edge, or several.
   */
  readonly nodeCertified?: (nodeId: string | null) => void
  /** Connects without TLS. Allowed for loopback addresses only. */
  readonly plaintext?: boolean
  /** Time for one call, retries included, in ms. Default 10 000. */
  readonly deadlineMs?: number
  /** Backoff between attempts, in ms; jittered, and doubled after each round of addresses. Default 10 to 1 000. */
  readonly backoffMs?: { readonly min: number; readonly max: number }
  /** A watch switches to another node after this much silence, in ms. Default 15 000. */
  readonly watchSilenceMs?: number
  /** Makes configuration reads local by default. Edges answer only local reads. */
  readonly local?: boolean
  /**
   * Verifies configuration: `get`, `list` and `watch` return only what the receipt of its activation proves, whichever
   * node answers. If a node's answer does not verify, another node is tried. If none verifies, the call fails with
   * UNPROVEN (docs/reference/receipts.md).
   */
  readonly trust?: TrustOptions
  /**
   * Identifies this process or host for staged rollouts (docs/guides/rollouts.md): `{ unit: 'payments-7', labels: [{ name:
   * 'region', value: 'eu' }] }`. An unnamed reader gets a change with its last stage.
   */
  readonly reader?: Reader
  /** Authenticates reads, for paths with restricted access (docs/operating/read-access.md). */
  readonly readAs?: ReadAs<AsyncSigner>
  /** Without `readAs`, this is asked for a key once a private cluster refuses a call. The call is then repeated. */
  readonly readAsIfPrivate?: () => Promise<ReadAs<AsyncSigner> | undefined>
  /** The address to try first for calls that need the leader, such as `leader` of an earlier client. */
  readonly leader?: string | undefined
  /** Uses the connections of this client, and so its CA and key. They stay open until that client is closed. */
  readonly connectionsOf?: CountersignClient
  /** Records a span for each call. Without it a call only has a request id. */
  readonly tracing?: ClientTracing
  /**
   * Called by `notAfter` when the cluster's time is more than 5 minutes ahead of the local clock, so one of them is
   * wrong.
   */
  readonly clusterAhead?: (aheadMs: Ms) => void
}

/** The part of a tracer that the client needs. `startTracing` (src/server/node/tracing/) returns one. */
export interface ClientTracing {
  began(call: {
    readonly side: 'client'
    readonly name: string
    readonly requestId: string
  }): { readonly traceparent: string; end(code?: string): void } | null
}

/**
 * The roots of trust. Get these files from a source that you trust, not from a node. Set `genesis`, `policy` or both.
 */
export interface TrustOptions {
  /** The cluster's genesis.json. Its nodes and their successors are trusted. */
  readonly genesis?: Uint8Array | string
  /** A trust policy. It replaces the nodes of genesis, which then proves only the values that it wrote. */
  readonly policy?: Uint8Array | string
  /** `witnessed` also requires the outside witnesses of the trust policy. Default `certified`. */
  readonly level?: 'certified' | 'witnessed'
  /**
   * Names of the cluster's restores, from its operators. A restored cluster is trusted only if its restore is listed.
   */
  readonly restores?: readonly string[]
}

export interface CallOptions {
  /** Overrides the client's deadline. In ms, retries included. */
  readonly deadlineMs?: number
  /** Aborting rejects with CANCELLED. */
  readonly signal?: AbortSignal
}

export interface PreviewOptions extends CallOptions {
  /** A token to send with this call, for a client without `readAs` that acts on behalf of another reader. */
  readonly readToken?: string
  /** Leaves `diff` empty, which saves decoding large values. */
  readonly withoutDiff?: boolean
}

/** A signed message with its detached parts: content that it names only by digest. Every write sends one. */
export interface SignedMessage {
  readonly envelope: Envelope
  readonly detached: readonly Uint8Array[]
}

/**
 * The result of a message that the cluster has committed and accepted. A refusal or an unknown outcome rejects instead,
 * and `outcomeOfRejection` tells the two apart.
 */
export interface SubmitResult {
  readonly changeId?: Hex16
  readonly revision?: number
  readonly state?: ChangeState
  /** Log index of the entry that first carried this message. */
  readonly index: Revision
  /** Log index at which the change took effect, if this message activated it. */
  readonly activatedAt?: Revision
  /** True if the cluster had already applied this message. This is then its first result. */
  readonly repeated: boolean
  /** Identifies the message in the nodes' logs. The client adds it. */
  readonly requestId?: string
}

/** An answer and the log index of the state that it was read from. */
export interface Read<T> {
  readonly value: T
  readonly revision: Revision
}

export interface ProvenRead<T> extends Read<T> {
  /** The verified receipt, for the caller to keep. Absent without `trust`, and for values from genesis. */
  readonly receipt?: Uint8Array
}

export interface Snapshot extends Read<readonly EntryView[]> {
  /** The verified receipts by change id. Absent without `trust`. */
  readonly receipts?: ReadonlyMap<Hex16, Uint8Array>
}

export interface ReadOptions extends CallOptions {
  /** Reads from any node without involving the leader. This is fast, but may be stale. */
  readonly local?: boolean
}

export interface ConfigReadOptions extends ReadOptions {
  /**
   * Overrides the client's reader. `tree` reads the latest write even if it is not fully rolled out; use it to propose.
   */
  readonly reader?: Viewer
  /** The most values that `list` returns. Default: all. */
  readonly limit?: number
  /** Narrows `list` to these prefixes under its own, which are then read at one revision. */
  readonly within?: readonly string[] | undefined
}

export interface ChangesQuery extends ReadOptions {
  readonly states?: readonly ChangeState[]
  /** Only changes that write this path or a path under it. */
  readonly prefix?: string
  readonly author?: string
  /** Only changes whose id begins with these 4 to 32 hex digits. */
  readonly idPrefix?: string
  /** Fills `difference` in each row. */
  readonly withDifference?: boolean
  /** The most changes to return. Default: all. */
  readonly limit?: number
}

export interface HistoryQuery extends ReadOptions {
  /** Only writes before this revision. */
  readonly before?: number
  /** The most writes to return. Default: all. */
  readonly limit?: number
}

export interface WatchOptions {
  /** A path, or a prefix ending in `/` for everything under it. */
  readonly prefix: string
  /** Narrows the watch to these prefixes under `prefix`. A change to several of them is one batch. */
  readonly within?: readonly string[] | undefined
  /**
   * Delivers activations after this revision. Default: from now on. With `trust`, the default is to list the prefix
   * first and begin after its newest verified entry.
   */
  readonly afterRevision?: Revision
  /** The name of the reading service (`a-z`, `0-9`, `-`). Risk reports list the services that a change affects. */
  readonly consumer?: string
  /** How a reader that sends no reports takes its values, such as `environment` (docs/reference/trials.md#the-review-of-services). */
  readonly readMode?: string
  /** The same in full. */
  readonly mode?: ReadMode
  /** Overrides the client's reader. If neither is set, `consumer` is the replica. */
  readonly reader?: Reader
  /**
   * For a cache that serves other readers: a staged change arrives at its activation, and again with each later step of
   * its rollout, whomever that reaches.
   */
  readonly everyStage?: boolean
  readonly signal?: AbortSignal
}

/** An event of a watch. Every activation under the prefix arrives exactly once, in log order. */
export type WatchEvent =
  /** The watch is established, and everything after `revision` will follow. Sent again after each `resuming`. */
  | { readonly kind: 'started'; readonly revision: Revision; readonly address: string }
  | {
      readonly kind: 'batch'
      /** Log index of the activation, or of the later stage that reached this reader. */
      readonly revision: Revision
      readonly at: number
      readonly changeId: Hex16
      readonly written: readonly WrittenPath[]
      /**
       * True if another activation of the same revision follows, since one log entry may activate several changes. When
       * it is false, the revision is complete and can be stored to resume after.
       */
      readonly more: boolean
      /** The verified receipt. Absent without `trust`. */
      readonly receipt?: Uint8Array
      /** Set if the receipt shows that these writes are a rollback. Without `trust` it is never set. */
      readonly isRollback?: true
      /** Set beside `isRollback` if the earlier values return because a temporary change has ended. */
      readonly isEnd?: true
    }
  /** Nothing under the prefix changed up to this revision. This is the node's claim, not verified even with `trust`. */
  | {
      readonly kind: 'progress'
      readonly revision: Revision
      /** An error code, if the node or edge knows that later changes may be missing. */
      readonly stale?: string
      /** True once all that the watch had missed was sent. Only the watch of a replica or an edge has it. */
      readonly caughtUp?: boolean
    }
  /**
   * The stream broke, or the node's data did not verify (UNPROVEN). The watch continues with another node by itself.
   */
  | { readonly kind: 'resuming'; readonly error: CountersignError }
  /**
   * The full state under the prefix, sent when the nodes have compacted the missed revisions or the cluster was
   * restored (COMPACTED), or to get past a change that this reader may not read. Replace your copy with it: paths
   * that were deleted meanwhile are simply absent.
   */
  | {
      readonly kind: 'snapshot'
      readonly revision: Revision
      readonly entries: readonly EntryView[]
      /** The verified receipts by change id. Absent without `trust`. */
      readonly receipts?: ReadonlyMap<Hex16, Uint8Array>
      readonly reason: CountersignError
    }

/** Submits many messages on one stream. Each is answered separately. */
export interface SubmitStream {
  /**
   * Sends one message, waiting first if too many are unanswered. Settles like a single call. If a node fails, the same
   * bytes go to the next leader.
   */
  submit(message: SignedMessage, options?: CallOptions): Promise<SubmitResult>
  /** Waits for all answers, then closes the stream. */
  end(): Promise<void>
}

export interface Preview extends PreviewView {
  /** The risk report that a proposal would get (docs/reference/risk.md). Null for other messages. */
  readonly risk: Json | null
}

export interface CountersignClient {
  propose(message: SignedMessage, options?: CallOptions): Promise<SubmitResult>
  /** Submits an approval, a rejection, a revocation or a ratification. */
  decide(message: SignedMessage, options?: CallOptions): Promise<SubmitResult>
  /** Submits a comment, which decides nothing. */
  comment(message: SignedMessage, options?: CallOptions): Promise<SubmitResult>
  withdraw(message: SignedMessage, options?: CallOptions): Promise<SubmitResult>
  activate(message: SignedMessage, options?: CallOptions): Promise<SubmitResult>
  /** Requests the rollback that was approved with an active change. */
  rollback(message: SignedMessage, options?: CallOptions): Promise<SubmitResult>
  /** Pauses or resumes a staged rollout. */
  stage(message: SignedMessage, options?: CallOptions): Promise<SubmitResult>
  acknowledge(message: SignedMessage, options?: CallOptions): Promise<SubmitResult>
  /** Submits a risk report, signed with the key of an analyser. */
  attachRisk(message: SignedMessage, options?: CallOptions): Promise<SubmitResult>
  /** Submits the result of a check, signed with the key of a service. */
  reportCheck(message: SignedMessage, options?: CallOptions): Promise<SubmitResult>
  /** Returns a stream for messages of any type. Nothing is sent before the first `submit`. */
  proposeStream(): SubmitStream

  /**
   * Runs the checks of a submission and returns the resulting diff, without writing. Of the state machine's events,
   * only `stateChanged` is returned.
   */
  preview(message: SignedMessage, options?: PreviewOptions): Promise<Read<Preview>>

  /** Rejects with UNKNOWN_CHANGE. `asker` is the person for whom `nextSeq` is filled in. */
  getChange(
    changeId: Hex16,
    options?: ReadOptions & { readonly asker?: string },
  ): Promise<Read<ChangeView>>
  /** Newest first; fetches further pages automatically. */
  listChanges(query?: ChangesQuery): Promise<Read<readonly ChangeListed[]>>
  /** What waits for a person, the most urgent first. `limit` is at most 1,000, and 100 by default. */
  listWaiting(
    query: ReadOptions & { readonly person: string; readonly limit?: number },
  ): Promise<Read<WaitingFor>>
  /** What has become of a change or a value, and what waits for it. */
  listRelated(query: RelatedTo & ReadOptions): Promise<Read<readonly RelatedChange[]>>
  /** The standing approvals with their state, and the temporary changes. */
  listStanding(
    options?: ReadOptions & {
      /** Asks only for `ends`: the earlier writes that will return under this prefix. */
      readonly endsUnder?: string
    },
  ): Promise<Read<StandingList & { readonly ends?: readonly PendingEnd[] }>>

  /** Each service in each environment, trouble first. */
  listServices(options?: ReadOptions): Promise<Read<ServiceList>>
  /** One service with its replicas. Rejects with UNKNOWN_SERVICE. */
  getService(query: ServiceQuery & ReadOptions): Promise<Read<ServiceDetail>>

  /** Tells who has seen each sealed value under the prefix. */
  listExposures(
    prefix: string,
    query?: ReadOptions & { readonly withKeyFolders?: boolean },
  ): Promise<Read<Exposures>>
  /** Returns one page of the other changes that hold a value or a text of this one. */
  findCopies(
    changeId: Hex16,
    query?: ReadOptions & { readonly before?: number },
  ): Promise<Read<FoundCopies>>

  /** Changes that were blamed or rolled back, newest first; fetches further pages automatically. */
  listIncidents(
    query?: ReadOptions & { readonly limit?: number },
  ): Promise<Read<readonly IncidentSummary[]>>
  /** One page of what took effect, the latest first. */
  timeline(query: ReadOptions & TimelinePageQuery): Promise<Read<TimelinePage>>
  /** Rejects with UNKNOWN_INCIDENT if the change was neither blamed nor rolled back. */
  getIncident(changeId: Hex16, options?: ReadOptions): Promise<Read<IncidentView>>

  /** Returns which nodes are isolated, and what the autopilot may do. */
  getHealing(options?: ReadOptions): Promise<Read<HealingView>>

  /** Rejects with UNKNOWN_PATH when nothing is set. */
  get(path: Path, options?: ConfigReadOptions): Promise<ProvenRead<EntryView>>
  /**
   * Sorted by path; fetches further pages automatically. `revision` is that of the *first* page, so a watch after it
   * misses nothing. Later pages may already include newer activations. With `trust`, `revision` is at most that of the
   * newest verified entry.
   */
  list(prefix: string, options?: ConfigReadOptions): Promise<Read<readonly EntryView[]>>
  /** Newest first; fetches further pages automatically. */
  history(path: Path, query?: HistoryQuery): Promise<Read<readonly HistoryView[]>>
  /**
   * Starts at the first `next`. Runs until the caller leaves the loop, the signal aborts, or an error occurs that
   * switching nodes cannot fix.
   */
  watch(options: WatchOptions): AsyncIterableIterator<WatchEvent>

  /**
   * Returns the receipt of an activation: a file that proves it to others (docs/reference/receipts.md). This call does not verify
   * it. Rejects with UNKNOWN_CHANGE, NOT_ACTIVE, NOT_CERTIFIED or UNWITNESSED.
   *
   * `lineage` adds the proof of keys and rules back to genesis, in a cluster that does not always include it. It is the
   * default when the client's trust policy has `require lineage`.
   */
  receipt(
    changeId: Hex16,
    options?: ReadOptions & { readonly level?: ReceiptLevel; readonly lineage?: boolean },
  ): Promise<Uint8Array>

  /**
   * Returns the latest certified checkpoint of one node's audit log, with a consistency proof for another tree. This
   * call verifies neither. Rejects with NOT_CERTIFIED or UNKNOWN_TILE.
   */
  checkpoint(
    address: string,
    query?: CallOptions & {
      /** The size in leaves of a tree that the caller knows. */
      readonly known?: number
      /** The size of the proof's second tree. Default: that of the checkpoint. */
      readonly size?: number
      /** What an edge has seen of its own readers, or a reader of itself. */
      readonly readers?: StatusView['readers']
    },
  ): Promise<GetCheckpointResponse>

  /**
   * Returns the `notAfter` for a message signed now: a day after the local clock or the cluster's time, whichever is
   * later. The message is then valid even if the two differ.
   */
  notAfter(): Promise<Ms>
  /** Returns the status of the node at `address`, or of the first node that answers. Needs no leader. */
  status(address?: string, options?: CallOptions): Promise<StatusView>
  /** Tells one node that a courier runs, and what it cannot do. */
  reportCourier(
    address: string,
    report: CourierReport & { readonly token: string },
    options?: CallOptions,
  ): Promise<void>
  /** Tells one node how a backup went. */
  reportBackup(
    address: string,
    report: BackupReport & { readonly token: string },
    options?: CallOptions,
  ): Promise<void>
  /**
   * Returns the signals that one node has collected (docs/reference/detectors.md#watched-metrics); each node has its own view. With `name`,
   * returns only that signal, with the latest `samples` samples of each source.
   */
  signals(
    address: string,
    query?: CallOptions & { readonly name?: string; readonly samples?: number },
  ): Promise<ListSignalsResponse>
  /** Posts samples to one node. Send the same message to every node. */
  postSamples(
    address: string,
    message: SignedMessage,
    options?: CallOptions,
  ): Promise<readonly SampleOutcome[]>
  /**
   * Tells any one node or edge what replicas have applied (docs/reference/unit-reports.md). The report is either signed
   * (`composeReport`), or plain and sent with the client's read token. Needs no leader.
   */
  report(report: ReportRequest, options?: CallOptions): Promise<void>
  /** Asks any one node or edge whether a healthy replica may take new values now (docs/reference/rollout-rules.md#rolling-restarts). */
  turn(question: TurnQuestion, options?: CallOptions): Promise<Turn>
  /** Asks the leader which changes a replica should try (docs/reference/protocol.md#trials). It may wait a few seconds for news. */
  leaseTrials(request: LeaseRequest, options?: CallOptions): Promise<LeaseAnswer>
  /** Offers the leader to run proposed flags over a replica's recent users. It may wait a few seconds for a question. */
  simulate(request: SimulateRequest, options?: CallOptions): Promise<SimulateAnswer>
  /**
   * Returns how many replicas run each change, as one node knows it. A path stands for the change that last wrote it.
   * A prefix stands for those that its readers lack, which come first. Changes that were never active are left out.
   */
  adoption(
    of: { readonly changeIds?: readonly Hex16[]; readonly paths?: readonly Path[] },
    options?: ReadOptions,
  ): Promise<Read<readonly Adoption[]>>
  /** The requests to join that wait on one node (docs/guides/people.md). Each node has its own. */
  readonly mailbox: MailboxCalls
  /** The configured addresses. Call `status` on each to see the whole cluster. */
  readonly addresses: readonly string[]
  /** The address that this client takes for the leader's, if it knows one. */
  readonly leader?: string | undefined

  /** Starts connecting to all nodes, for a caller that will soon ask a majority of them. */
  connectToAll?(): void
  /**
   * Fetches in one call what a review of this change reads. The next such call of `listChanges`, `getChange`, `get` and
   * `receipt` is answered from that, until the returned function is called.
   */
  prefetchReview?(query: ReviewQuery): Promise<() => void>

  /** Closes all connections. Watches and pending calls fail with CANCELLED. */
  close(): void
}

export interface ReviewQuery {
  /** The first 4 to 32 hex digits of the change's id. */
  readonly idPrefix: string
  readonly asker?: string | undefined
  /** Also fetches the receipts that prove the old values. */
  readonly withReceipts: boolean
}

export interface MailboxCalls {
  /** Returns the members on one node's word. `client` is empty for one that this node has not heard from. */
  members(
    address: string | undefined,
    options?: CallOptions,
  ): Promise<{
    readonly members: readonly { readonly id: string; readonly client: string }[]
    /** That of the node that answers; 0 if unknown. */
    readonly statusPort: number
  }>
  handIn(
    address: string,
    request: object,
    options?: CallOptions,
  ): Promise<{ readonly rivals: readonly string[]; readonly certificate?: string }>
  /** Without an address, any node answers. `json` is a signed request, which the caller must verify. */
  list(
    address: string | undefined,
    query: { readonly id?: string; readonly person?: string },
    options?: CallOptions,
  ): Promise<
    readonly { readonly json: string; readonly inviter: string; readonly isContested: boolean }[]
  >
  /** Tells one node of an invitation or its withdrawal. */
  record(address: string, record: object, options?: CallOptions): Promise<void>
  /** Returns the invitations for this id or by this key as JSON, which the caller must verify. */
  records(
    address: string,
    query: { readonly id?: string; readonly keyId?: string },
    options?: CallOptions,
  ): Promise<readonly string[]>
  /** Returns the URL of the node's web page, or an empty text. */
  page(address: string, options?: CallOptions): Promise<string>
  leaveCertificate(address: string, certificate: string, options?: CallOptions): Promise<void>
}
