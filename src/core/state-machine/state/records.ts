/**
 * The rows of the replicated state. Each is stored as canonical JSON under `table/id`, without its absent fields, so no
 * field may be renamed. Times are log time in milliseconds, which Tick entries advance. Indexes are log indexes.
 */
import type { LearnedAction } from '../../approval/documents/autopilot.js'
import type { UsedNode } from '../../approval/documents/membership.js'
import type {
  ChangeKind,
  ChangeState,
  CheckOutcome,
  DecisionWord,
  Hex16,
  Hex32,
  Id,
  Ms,
  NodeDetectBody,
  Outcome,
  Path,
  Revision,
  Seen,
  Selection,
  TallyBody,
  Tier,
  ReplicaCounts,
} from '../../approval/types.js'
import type { Refusal } from '../../../base/errors.js'
import { invariant } from '../../../base/invariant.js'
import { fromBase64, toBase64 } from '../../signing/base64.js'
import type { Envelope } from '../../signing/envelope.js'
import type { Json, JsonObject } from '../../signing/json.js'
import type { CountedApproval, EntryContent } from '../events.js'
import type { Refused } from '../refused.js'

/** `meta/state`: the position and counters of the machine. */
export interface MetaRow {
  readonly appliedIndex: Revision
  readonly logTime: Ms
  /** 0 before the first Tick. */
  readonly lastTickIndex: Revision
  /** The number of authenticated messages that were refused. */
  readonly refusals: number
  /** The number of entries that failed authentication (checks 1 to 6 of docs/reference/approval-model.md). */
  readonly noise: number
  /** The index of the last such entry, from feature level 11 on. */
  readonly lastNoiseIndex?: Revision
  /** Set if the cluster began above the level that genesis wrote into the tree (approval/founding-level.ts). */
  readonly foundingLevel?: number
}

/** A row whose hash must not confirm a guess at a value (feature level 16, audit/salts.ts). Views leave the salt out. */
export interface Salted {
  readonly salt?: Hex16
}

/** `entry/<path>`: the config tree. */
export interface EntryRow extends Salted {
  readonly path: Path
  readonly content: EntryContent
  readonly createRevision: Revision
  readonly modRevision: Revision
  /** Empty for a value from genesis. */
  readonly changeId: Hex16 | ''
}

/** `write/<path>@<modRevision>`: one past write, kept for history and watches. */
export interface WriteRow extends Salted {
  readonly path: Path
  readonly modRevision: Revision
  readonly previousModRevision: Revision
  readonly createRevision: Revision
  readonly at: Ms
  readonly changeId: Hex16 | ''
  readonly content: EntryContent | { readonly kind: 'deleted' }
  /** Set if a rollback has brought back what this unratified emergency or temporary change wrote (feature level 15). */
  readonly restsOn?: Hex16
  /** Set if the value is the one from before the unfinished rollout or ended change at this revision (feature level 15). */
  readonly skips?: Revision
}

/** `change/<changeId>`: the state of a change. Its signed bytes are in revision rows. */
export interface ChangeRow extends Salted {
  readonly changeId: Hex16
  readonly kind: ChangeKind
  readonly state: ChangeState
  readonly revision: number
  readonly contentDigest: Hex32
  readonly title: string
  /** The proposer of the current revision. */
  readonly author: Id
  readonly sponsor?: Id
  /** The proposers of all revisions, their sponsors and the people who requested them, sorted. */
  readonly authorSet: readonly Id[]
  /** The value that a passkey's approval of the current revision must name (feature level 11). */
  readonly challenge?: Seen
  /** The report that counts for the current revision: the first one with the highest tier. */
  readonly risk?: { readonly digest: Hex32; readonly tier: Tier }
  readonly paths: readonly Path[]
  /** Set for a change with proof from another cluster. `index` is its activation there (feature level 8). */
  readonly origin?: {
    readonly from: Id
    readonly changeId: Hex16
    readonly index: Revision
    /** Its authors there. A cluster that follows this one reads them in the proof (feature level 19). */
    readonly authors?: readonly Id[]
  }
  /** Set if the author could not read these paths when they proposed this revision (feature level 16). */
  readonly isBlind?: true
  /** The size of the signed body, if it is above `limits.bodyBytesMax` (feature level 15). */
  readonly largeBytes?: number
  /** The paths that it asserts without writing them. */
  readonly asserted?: readonly Path[]
  /** While it is open: the paths whose next write outdates a result of its checks, sorted (feature level 12). */
  readonly checkReads?: readonly Path[]
  /** The log time of revision 1. Cool-offs are checked against it. Later revisions keep it. */
  readonly openedAt: Ms
  readonly openedIndex: Revision
  readonly updatedIndex: Revision
  /** The index of its latest comment (feature level 14). */
  readonly commentedIndex?: Revision
  /** The end of `lifeMax`, counted from the first Tick at or after revision 1. */
  readonly lifeDeadline?: Ms
  /** The first Tick at or after the current revision. `open` and `riskTimeout` count from it. */
  readonly openFrom?: Ms
  readonly openDeadline?: Ms
  readonly approvedIndex?: Revision
  readonly approvedAt?: Ms
  /** The first Tick at or after APPROVED. The delay and `use` count from it. */
  readonly useFrom?: Ms
  readonly useDeadline?: Ms
  readonly closed?: { readonly at: Ms; readonly index: Revision; readonly reason?: Refusal }
  /** Once it is active: the read restrictions that it has let somebody past, sorted (feature level 16). */
  readonly passed?: readonly Path[]
  /** The key of its activation row. */
  readonly activation?: string
  /** With `overlap`, later changes to its paths wait only for its stages (feature level 13). */
  readonly bake?: { readonly forMs: number; readonly until?: Ms; readonly overlap?: 'allow' }
  /** The key of the activation row that rolled it back (feature level 5). */
  readonly takenBack?: string
  /** Set when an emergency change is activated (feature level 6). */
  readonly review?: Review
  /** Set when a staged change is activated, and kept after its last stage (feature level 7). */
  readonly rollout?: Rollout
  /** Set once a majority of the voters has seen the replicas recover from its rollback (feature level 13). */
  readonly recovery?: Recovery
  /** The name of the standing approval that it uses (feature level 16). */
  readonly standing?: Id
  /** Set on a use that needed no further approval. */
  readonly isChoice?: true
  /** For a step of a flag: the revision of the write that it was made from (feature level 19). */
  readonly stepBase?: Revision
  /** For a standing approval: the deletions of its flags since, oldest first (feature level 19). */
  readonly deletedFlags?: readonly DeletedFlag[]
  /** For a standing approval: the uses on the last day that had one, in days since the Unix epoch. */
  readonly uses?: { readonly day: number; readonly count: number }
  /** Set on a standing approval, until a renewal replaces it. */
  readonly suspended?: Suspension
  /** Set when a temporary change is activated (feature level 16). */
  readonly end?: End
}

export interface DeletedFlag {
  /** The path that the switches write. */
  readonly path: Path
  /** The change that deletes the flag. It is absent if a pre-approved rollback or an end did, which nothing undoes. */
  readonly changeId?: Hex16
}

export interface Suspension {
  readonly at: Ms
  readonly index: Revision
  readonly why: 'person' | 'rollback' | 'incident'
  readonly by?: Id
  /** The change that was rolled back or blamed. */
  readonly changeId?: Hex16
}

export type Temporary = ChangeRow & { readonly end: End }

export interface End {
  readonly forMs: Ms
  /** Counted from the first Tick at or after the activation. */
  readonly until?: Ms
  /** How many temporary changes lie on top of each other, including this one. */
  readonly depth: number
  /** Set once it has ended. `by` lists the people who ended it early. */
  readonly over?: {
    readonly at: Ms
    readonly index: Revision
    readonly by?: readonly Id[]
    readonly extendedBy?: Hex16
  }
  /** The paths whose earlier values could not return, sorted. Its values there have become permanent. */
  readonly kept?: { readonly paths: readonly Path[]; readonly why: string }
}

export interface Recovery {
  readonly index: Revision
  readonly at: Ms
  /** The detectors of the first majority, sorted. */
  readonly by: readonly Id[]
  /** The time by which a majority of the nodes had seen the replicas healthy, on their own clocks. */
  readonly since: Ms
  /** The time by which a majority of the nodes had seen a replica fail. */
  readonly harmedAt?: Ms
  readonly counts: ReplicaCounts
}

export type Staged = ChangeRow & { readonly rollout: Rollout }

export interface Rollout {
  /** The number of stages. The activation has their signed definitions. */
  readonly stages: number
  /** The activation's seed. Edges read it here, because a receipt proves this row (feature level 16). */
  readonly seed?: Hex32
  /** When each stage so far began. The first begins with the activation. */
  readonly moves: readonly { readonly index: Revision; readonly at: Ms }[]
  /** Set if the stages wait for reports of replicas: whom the shares have reached, in log order (feature level 13). */
  readonly selections?: readonly (Selection & { readonly index: Revision; readonly at: Ms })[]
  /** The end of the current stage. Absent until the next Tick, and in the last stage, where `bake` applies. */
  readonly until?: Ms
  /** The temporary changes whose values it replaces, sorted (feature level 16). */
  readonly overTemporary?: readonly Hex16[]
  /** The stages that ended before their time, because they cured failing replicas (feature level 16). */
  readonly cured?: readonly number[]
  /** Requests to pause or resume count from this log index on. Earlier ones are used up. */
  readonly wordsFrom: Revision
  readonly paused?: {
    readonly at: Ms
    /** Empty if an emergency or a choice paused it by overwriting one of its paths. */
    readonly by: readonly Id[]
    readonly emergency?: Hex16
  }
}

export interface Review {
  readonly withinMs: Ms
  /** The deadline, counted from the first Tick at or after the activation. */
  readonly until?: Ms
  /** It has replaced a secret for good. So it had the approvals of an ordinary change, and never lapses. */
  readonly retiresSecret?: true
  /** Set once enough people have ratified it. It is then like any other change. */
  readonly ratified?: Ratified
  /** Set if it was not ratified in time. It says what blocked the rollback. */
  readonly overdue?: Refusal
}

export interface Ratified {
  readonly at: Ms
  readonly index: Revision
  /** The people in a group that the emergency's own rules ask for. A receipt proves these. */
  readonly by: readonly CountedApproval[]
  /** The people whom only the ordinary rules ask for (feature level 19). */
  readonly others?: readonly CountedApproval[]
}

/** The answer to the first copy of a message. Retries get the same. */
export type FirstResult = Accepted | (Refused & { readonly index: Revision })

export interface Accepted {
  readonly kind: 'accepted'
  readonly changeId?: Hex16
  readonly revision?: number
  readonly state?: ChangeState
  readonly index: Revision
  readonly activatedAt?: Revision
}

/** `revision/<changeId>@<n>`: a signed proposal. Immutable. */
export interface RevisionRow {
  readonly changeId: Hex16
  readonly revision: number
  readonly contentDigest: Hex32
  readonly author: Id
  readonly index: Revision
  readonly at: Ms
  readonly envelope: Envelope
  readonly detached: readonly Uint8Array[]
  readonly result: Accepted
}

/** A person's action on a change that is not a decision about its content. */
type ActionWord = (typeof actionWords)[number]

const actionWords = ['withdraw', 'activate', 'rollback', 'pause', 'resume'] as const

export function isAction(word: DecisionRow['word']): word is ActionWord {
  return (actionWords as readonly string[]).includes(word)
}

/** `decision/<changeId>@<index>`: a decision or an action. Immutable. */
export interface DecisionRow {
  readonly changeId: Hex16
  readonly revision: number
  readonly word: DecisionWord | ActionWord
  readonly person: Id
  readonly keyId: Hex32
  readonly seq: number
  readonly contentDigest: Hex32
  readonly rulesDigest: Hex32 | ''
  readonly riskDigest: Hex32 | 'none'
  readonly index: Revision
  readonly at: Ms
  readonly messageDigest: Hex32
  readonly envelope: Envelope
  readonly detached: readonly Uint8Array[]
  readonly result: Accepted
  /** Set on the request that paused or resumed a rollout: all people whose requests counted. */
  readonly enough?: readonly Id[]
  /** Set on a `resume` that waives the reports of this stage (feature level 15). */
  readonly withoutReports?: number
}

/** `comment/<changeId>@<index>`: a comment that is no part of a decision (feature level 14). Immutable. */
export interface CommentRow {
  readonly changeId: Hex16
  readonly revision: number
  readonly person: Id
  readonly path?: Path
  readonly seq: number
  readonly index: Revision
  readonly at: Ms
  readonly messageDigest: Hex32
  readonly envelope: Envelope
  readonly detached: readonly Uint8Array[]
  readonly result: Accepted
}

/** `risk/<changeId>@<index>`: an analyser's report (feature level 4). Immutable. */
export interface RiskRow {
  readonly changeId: Hex16
  readonly revision: number
  readonly contentDigest: Hex32
  readonly tier: Tier
  readonly person: Id
  readonly keyId: Hex32
  readonly index: Revision
  readonly at: Ms
  readonly messageDigest: Hex32
  readonly envelope: Envelope
  readonly detached: readonly Uint8Array[]
  readonly result: Accepted
}

/**
 * `check/<changeId>@<revision>@<name>@<person>`: a service's latest result of one check (feature level 12). Earlier
 * results are only in the audit log.
 */
export interface CheckRow {
  readonly person: Id
  readonly keyId: Hex32
  /** Set for a trial. */
  readonly program?: Id
  readonly awaits?: readonly Id[]
  readonly interim?: boolean
  readonly outcome: CheckOutcome
  readonly attempt: number
  readonly basedOn: Revision
  readonly reads: readonly Path[]
  /** The first write to `reads`, or activation of a change that this one depends on, after `basedOn`. */
  readonly outdatedIndex?: Revision
  readonly index: Revision
  readonly at: Ms
  readonly messageDigest: Hex32
  readonly envelope: Envelope
  readonly detached: readonly Uint8Array[]
  readonly result: Accepted
}

/** `detection/<changeId>@<index>`: a detector's report (feature level 6). Only a clock reset edits it later. */
export interface DetectionRow {
  readonly changeId: Hex16
  readonly contentDigest: Hex32
  readonly person: Id
  /** The node to which the detector is assigned. */
  readonly node: Id
  readonly keyId: Hex32
  readonly trigger: Id
  readonly action: 'rollback' | 'freeze'
  readonly sources: readonly Id[]
  readonly from: Ms
  readonly to: Ms
  readonly scorePpm: number
  readonly leadPpm: number
  readonly index: Revision
  readonly at: Ms
  readonly messageDigest: Hex32
  readonly envelope: Envelope
  readonly detached: readonly Uint8Array[]
  readonly result: Accepted
}

/** `tally/<changeId>@<node>@<verdict>`: a node's latest tally (feature level 13). The audit log has its bytes. */
export interface TallyRow
  extends Salted, Omit<TallyBody, 'v' | 'clusterId' | 'notAfter' | 'contentDigest'> {
  /** The node to which the detector is assigned. */
  readonly node: Id
  /** How many selections of this stage the node's tallies have completed. */
  readonly selections?: number
  /** For `select` and `stood`: how many the node has sent about this stage in the agreement window that began at `from`. */
  readonly sent?: { readonly from: Ms; readonly count: number }
  readonly index: Revision
  readonly at: Ms
  readonly messageDigest: Hex32
  readonly result: Accepted
}

/** `word/<node>@<speaker>`: the latest report of each detector about each node (feature level 7). */
export interface NodeReportRow extends Pick<
  NodeDetectBody,
  | 'person'
  | 'keyId'
  | 'action'
  | 'node'
  | 'symptoms'
  | 'standby'
  | 'caughtUp'
  | 'outcome'
  | 'scorePpm'
> {
  /** The node to which the detector is assigned. */
  readonly speaker: Id
  readonly index: Revision
  readonly at: Ms
  readonly messageDigest: Hex32
}

/** `episode/<node>`: the latest action taken because the node was unhealthy (feature level 7). */
export interface EpisodeRow {
  readonly node: Id
  readonly action: LearnedAction
  readonly symptoms: readonly Id[]
  readonly by: 'detectors' | 'people'
  readonly index: Revision
  readonly at: Ms
  /** When enough detectors reported the node as silent. */
  readonly silentAt?: Ms
  /** Set when detectors released the node. */
  readonly released?: { readonly index: Revision; readonly at: Ms }
  /** For `replace`: the node that took its place. */
  readonly standby?: Id
  /** Set only once. */
  readonly outcome?: Outcome
}

/** `experience/<action>@<symptom>`: how often the action has worked in this cluster (feature level 7). */
export interface ExperienceRow {
  readonly action: LearnedAction
  readonly symptom: Id
  readonly worked: number
  readonly failed: number
  /** The index of the latest failure. Detectors may not take the action until the autopilot is written again. */
  readonly failedIndex?: Revision
}

/** `seen/<messageDigest>`: the replay set. A row is deleted once log time passes `notAfter`. */
export interface SeenRow extends Salted {
  readonly notAfter: Ms
  readonly result: FirstResult
  /** The row outlives `notAfter`, until enough later ones are kept (feature level 9, replay-protection.ts). */
  readonly isKept?: true
}

/** `key/<keyId>`: the state of a key, beyond its signed document. */
export interface KeyRow {
  readonly person: Id
  /** Absent until the first Tick after the registration was activated. */
  readonly registeredAt?: Ms
  /** Absent while the key is pending. */
  readonly acknowledgedAt?: Ms
  readonly revokedAt?: Ms
  /** The authenticator's highest signature counter. Absent until one is above 0 (feature level 10). */
  readonly counter?: number
}

/** `person/<id>` */
export interface PersonRow {
  readonly registeredAt: Ms
}

/** `node/<id>`: every node id that was ever used (feature level 2). */
export type NodeRow = UsedNode

/** `taken/<cluster><path>`: the latest change from another cluster that wrote this path (feature level 8). */
export interface TakenRow {
  /** Its log index there. Older changes are refused, even if this cluster has rolled it back. */
  readonly index: Revision
}

/** `draw/latest`: a hash of the nodes' signatures in the last Tick at which a staged change was open (feature level 16). */
export interface DrawRow {
  readonly digest: Hex32
}

/** `dependent/<changeId>@<firm or weak>@<activation>`: a change that was activated on top of this one (feature level 16). */
export interface DependentRow {
  readonly changeId: Hex16
}

/** `quota/<agent>`: the proposals in one day of log time. */
export interface QuotaRow {
  /** Days since the Unix epoch. */
  readonly day: number
  readonly used: number
}

export const dayMs = 86_400_000

export const dayOf = (at: Ms): number => Math.floor(at / dayMs)

/** `tree/state`: the audit log's Merkle tree (feature level 3). Not covered by the state's Merkle root. */
export interface TreeRow {
  /** The number of leaves. */
  readonly size: number
  /** The roots of the perfect subtrees, largest first. */
  readonly frontier: readonly Hex32[]
  /** The size of the tree after its last leaf that is not a checkpoint. */
  readonly news: number
  /** The largest checkpoint that enough nodes have cosigned. */
  readonly certified?: {
    readonly size: number
    readonly root: Hex32
    /** The number of certified checkpoints, including this one. */
    readonly number: number
  }
}

/** `epoch/state`: the latest restore. Not covered by the state's Merkle root, because it names that root. */
export interface EpochRow {
  /** The document with its signatures, as a DSSE JSON envelope. */
  readonly signed: JsonObject
}

/** `checkpoint/<size>`: the latest certified checkpoints. They commit to the state's Merkle root, so are outside it. */
export interface CheckpointRow {
  readonly size: number
  readonly root: Hex32
  /** The signed note. */
  readonly note: string
  readonly index: Revision
}

/** `subject/<subject>`: counts the audit leaves about one change, node, key or person, to prove none is missing. */
export interface SubjectRow {
  /** The number of leaves. */
  readonly leaves: number
  /** The index of the last leaf. */
  readonly last: number
  /** For a change: the index of its activation's leaf. */
  readonly activated?: number
  /** For a change: the index of the leaf that rolled it back. */
  readonly takenBack?: number
  /** For a node: the index of the leaf that replaced it. */
  readonly replaced?: number
}

/** `logKey/<node>`: a node's keys for the audit log. */
export interface LogKeyRow {
  readonly node: Id
  /** Both keys are SPKI DER in base64. */
  readonly logKey: string
  readonly cosignerKey: string
  /** The keys are valid for tree sizes above this one. */
  readonly fromSize: number
  /** The last size for which they are valid. Absent while the node is a member. */
  readonly toSize?: number
}

/** `rules/<digest>`: the text of the rules under which a change was activated. */
export interface RulesRow {
  /** The digest is the hash of this text's DSSE pre-authentication encoding, with the type `rules`. */
  readonly text: string
}

const bytesToJson = (bytes: Uint8Array): Json => toBase64(bytes)

function bytesFromJson(json: Json | undefined): Uint8Array {
  const bytes = typeof json === 'string' ? fromBase64(json) : null
  invariant(bytes !== null, 'A stored record holds bytes that are not base64.')
  return bytes
}

/** Converts rows that are not plain JSON. */
export interface RowCodec<Row> {
  encode(row: Row): Json
  decode(json: Json): Row
}

/** The codec for rows with an envelope and detached parts. Bytes are stored as base64. */
export function signedRows<
  Row extends { readonly envelope: Envelope; readonly detached: readonly Uint8Array[] },
>(): RowCodec<Row> {
  return {
    encode: (row) => ({
      ...(row as unknown as JsonObject),
      envelope: {
        type: row.envelope.type,
        body: bytesToJson(row.envelope.body),
        signature: bytesToJson(row.envelope.signature),
        keyId: row.envelope.keyId,
      },
      detached: row.detached.map(bytesToJson),
    }),
    decode: (json) => {
      const stored = json as JsonObject
      const envelope = stored['envelope'] as JsonObject
      return {
        ...stored,
        envelope: {
          type: envelope['type'],
          body: bytesFromJson(envelope['body']),
          signature: bytesFromJson(envelope['signature']),
          keyId: envelope['keyId'],
        },
        detached: (stored['detached'] as readonly Json[]).map(bytesFromJson),
      } as unknown as Row
    },
  }
}

export const revisionRowId = (changeId: Hex16, revision: number): string =>
  `${changeId}@${padded(revision, 4)}`

type OfRevision = Pick<ChangeRow, 'changeId' | 'revision'>

/** The prefix of the ids of one revision's check results. */
export const checkRowPrefix = ({ changeId, revision }: OfRevision): string =>
  `${revisionRowId(changeId, revision)}@`

export const checkRowId = (
  of: OfRevision & { readonly name: Id } & Pick<CheckRow, 'person' | 'program'>,
): string =>
  `${checkRowPrefix(of)}${of.name}@${of.person}${of.program === undefined ? '' : `@${of.program}`}`

export const tallyRowId = (of: Pick<TallyRow, 'changeId' | 'node' | 'verdict'>): string =>
  `${of.changeId}@${of.node}@${of.verdict}`

/** The id of a decision, a comment, a risk report or a detection. Those of one change sort in log order. */
export const entryOfChangeRowId = (changeId: Hex16, index: Revision): string =>
  `${changeId}@${padded(index, 16)}`

export const changeOfRowId = (id: string): Hex16 => id.slice(0, id.indexOf('@'))

export const indexOfRowId = (id: string): Revision => Number(id.slice(id.indexOf('@') + 1))

export const writeRowId = (path: Path, modRevision: Revision): string =>
  `${path}@${padded(modRevision, 16)}`

export function writeOfRowId(id: string): { readonly path: Path; readonly modRevision: Revision } {
  const at = id.lastIndexOf('@')
  return { path: id.slice(0, at), modRevision: Number(id.slice(at + 1)) }
}

/** The stored record's key has only the digest, which determines `notAfter`. */
export const seenRowId = (notAfter: Ms, messageDigest: Hex32): string =>
  `${padded(notAfter, 16)}@${messageDigest}`

export const digestOfSeenRowId = (id: string): Hex32 => id.slice(id.indexOf('@') + 1)

export const takenRowId = (from: Id, path: Path): string => `${from}${path}`

export const treeRowId = 'state'

export const epochRowId = 'state'

export const checkpointRowId = (size: number): string => padded(size, 16)

/** One entry may activate several changes, and `order` numbers them. */
export const activationRowId = (index: Revision, order: number): string =>
  `${padded(index, 16)}@${padded(order, 4)}`

export const indexOfActivationRowId = (id: string): Revision => Number.parseInt(id, 10)

/** Pads with leading zeros, so that code-unit order is numeric order. */
export function padded(value: number, width: number): string {
  return String(value).padStart(width, '0')
}
