/**
 * The rows of the replicated state. Each is stored as canonical JSON under `table/id`; absent
 * fields are left out. Times are log time in milliseconds, indexes are log indexes.
 */
import type {
  ChangeKind,
  ChangeState,
  DecisionWord,
  Hex16,
  Hex32,
  Id,
  LearnedAction,
  Ms,
  NodeDetectBody,
  Outcome,
  Path,
  Revision,
  Seen,
  Tier,
  UsedNode,
} from '../../approval/index.js'
import type { Refusal } from '../../base/errors.js'
import { invariant } from '../../base/invariant.js'
import {
  fromBase64,
  toBase64,
  type Envelope,
  type Json,
  type JsonObject,
} from '../../signing/index.js'
import type { CountedApproval, EntryContent } from '../events.js'
import type { Refused } from '../refused.js'

/** `meta/state`: what belongs to the machine as a whole. */
export interface MetaRow {
  readonly appliedIndex: Revision
  readonly logTime: Ms
  /** 0 before the first Tick. */
  readonly lastTickIndex: Revision
  /** Authenticated attempts that were refused. */
  readonly refusals: number
  /** Entries that are noise (checks 1 to 6 of docs/protocol.md#approval-model) and yet stood in the log. */
  readonly noise: number
  /** The index of the last noise, from feature level 11 on. */
  readonly lastNoiseIndex?: Revision
}

/** `entry/<path>`: the config tree. */
export interface EntryRow {
  readonly path: Path
  readonly content: EntryContent
  readonly createRevision: Revision
  readonly modRevision: Revision
  /** Empty for what genesis wrote. */
  readonly changeId: Hex16 | ''
}

/** `write/<path>@<modRevision>`: one past write, kept for history and watch. */
export interface WriteRow {
  readonly path: Path
  readonly modRevision: Revision
  readonly previousModRevision: Revision
  readonly createRevision: Revision
  readonly at: Ms
  readonly changeId: Hex16 | ''
  readonly content: EntryContent | { readonly kind: 'deleted' }
}

/** `change/<changeId>`: where a change stands; its signed bytes are in revision rows. */
export interface ChangeRow {
  readonly changeId: Hex16
  readonly kind: ChangeKind
  readonly state: ChangeState
  readonly revision: number
  readonly contentDigest: Hex32
  readonly title: string
  /** Proposer of the current revision. */
  readonly author: Id
  readonly sponsor?: Id
  /** Proposers of all revisions with their sponsors and those who requested them; sorted. */
  readonly authorSet: readonly Id[]
  /** What a passkey's approval of the current revision must name (feature level 11). */
  readonly challenge?: Seen
  /** The report that counts for the current revision: the first one with the highest tier. */
  readonly risk?: { readonly digest: Hex32; readonly tier: Tier }
  readonly paths: readonly Path[]
  /** It came with proof from another cluster, where it took effect at this log index (feature level 8). */
  readonly origin?: { readonly from: Id; readonly changeId: Hex16; readonly index: Revision }
  /** Paths that were read, not written. */
  readonly asserted?: readonly Path[]
  /** Log time at revision 1's entry; never moves. The cool-off is checked against it. */
  readonly openedAt: Ms
  readonly openedIndex: Revision
  readonly updatedIndex: Revision
  /** `lifeMax` after the first Tick at or after revision 1's entry. */
  readonly lifeDeadline?: Ms
  /** First Tick at or after the current revision's entry: `open` and riskTimeout count from it. */
  readonly openFrom?: Ms
  readonly openDeadline?: Ms
  readonly approvedIndex?: Revision
  readonly approvedAt?: Ms
  /** First Tick at or after APPROVED was reached: delay and `use` count from it. */
  readonly useFrom?: Ms
  readonly useDeadline?: Ms
  readonly closed?: { readonly at: Ms; readonly index: Revision; readonly reason?: Refusal }
  /** Key of the activation row. */
  readonly activation?: string
  readonly bake?: { readonly forMs: number; readonly until?: Ms }
  /** Key of the activation row by which its values went back (feature level 5). */
  readonly takenBack?: string
  /** Of an emergency, from its activation on (feature level 6). */
  readonly review?: Review
  /** Of one with stages, from its activation on; stays when all have begun (feature level 7). */
  readonly rollout?: Rollout
}

export type Staged = ChangeRow & { readonly rollout: Rollout }

/** How far a change has come that goes out in stages. */
export interface Rollout {
  /** How many there are; the activation has them as they were signed. */
  readonly stages: number
  /** When each that has begun did so; the first one with the activation. */
  readonly moves: readonly { readonly index: Revision; readonly at: Ms }[]
  /** Of the one that began last. Absent until the next Tick, and with the last of all: then `bake` counts. */
  readonly until?: Ms
  /** Words of people to pause or to resume it count from this log index on; those before were used. */
  readonly wordsFrom: Revision
  readonly paused?: {
    readonly at: Ms
    /** Nobody, where an emergency wrote over a path of it. */
    readonly by: readonly Id[]
    readonly emergency?: Hex16
  }
}

/** Whether people who were not in a hurry stand behind an emergency. */
export interface Review {
  readonly withinMs: Ms
  /** Counted from the first Tick at or after the activation. */
  readonly until?: Ms
  /** Enough have ratified it, and it is as good as any other change. */
  readonly ratified?: {
    readonly at: Ms
    readonly index: Revision
    readonly by: readonly CountedApproval[]
  }
  /** Nobody did in time, and this kept it from being undone. */
  readonly overdue?: Refusal
}

/** The answer that the first copy of a message got; retries get the same. */
export type FirstResult = Accepted | (Refused & { readonly index: Revision })

export interface Accepted {
  readonly kind: 'accepted'
  readonly changeId?: Hex16
  readonly revision?: number
  readonly state?: ChangeState
  readonly index: Revision
  readonly activatedAt?: Revision
}

/** `revision/<changeId>@<n>`: immutable. */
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

/** What a person does to a change without judging its content. */
type ActionWord = (typeof actionWords)[number]

const actionWords = ['withdraw', 'activate', 'rollback', 'pause', 'resume'] as const

export function isAction(word: DecisionRow['word']): word is ActionWord {
  return (actionWords as readonly string[]).includes(word)
}

/** `decision/<changeId>@<index>`: immutable; actions stand here too. */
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
  /** Of the word by which stages stopped or went on: everybody whose words did that. */
  readonly enough?: readonly Id[]
}

/** `risk/<changeId>@<index>`: a report of an analyser (feature level 4); immutable. */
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

/** `detection/<changeId>@<index>`: the word of a detector (feature level 6); immutable. */
export interface DetectionRow {
  readonly changeId: Hex16
  readonly contentDigest: Hex32
  readonly person: Id
  /** The node that it runs beside. */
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

/** `word/<node>@<speaker>`: the latest word of each detector about each node (feature level 7). */
export interface NodeWordRow extends Pick<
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
  /** The node that the detector runs beside. */
  readonly speaker: Id
  readonly index: Revision
  readonly at: Ms
  readonly messageDigest: Hex32
}

/** `episode/<node>`: what was done last because the node was unhealthy (feature level 7). */
export interface EpisodeRow {
  readonly node: Id
  readonly action: LearnedAction
  readonly symptoms: readonly Id[]
  readonly by: 'detectors' | 'people'
  readonly index: Revision
  readonly at: Ms
  /** Since then enough detectors hear nothing of it. */
  readonly silentAt?: Ms
  /** By detectors. */
  readonly released?: { readonly index: Revision; readonly at: Ms }
  /** Of `replace`: who took its place. */
  readonly standby?: Id
  /** Set once. */
  readonly outcome?: Outcome
}

/** `experience/<action>@<symptom>`: how often that has helped here (feature level 7). */
export interface ExperienceRow {
  readonly action: LearnedAction
  readonly symptom: Id
  readonly worked: number
  readonly failed: number
  /** Of the latest failure: detectors may not do it until people have written the autopilot again. */
  readonly failedIndex?: Revision
}

/** `seen/<messageDigest>`: the replay set; forgotten once log time is past `notAfter`. */
export interface SeenRow {
  readonly notAfter: Ms
  readonly result: FirstResult
  /** Not forgotten then, but when enough later ones are kept (feature level 9, replay.ts). */
  readonly isKept?: true
}

/** `key/<keyId>`: what apply knows of a key beside its signed document. */
export interface KeyRow {
  readonly person: Id
  /** Absent until the first Tick after the registration was activated. */
  readonly registeredAt?: Ms
  /** Absent while the key is pending. */
  readonly acknowledgedAt?: Ms
  readonly revokedAt?: Ms
  /** The highest that its authenticator has signed with; absent until one is above 0 (feature level 10). */
  readonly counter?: number
}

/** `person/<id>` */
export interface PersonRow {
  readonly registeredAt: Ms
}

/** `node/<id>`: every node id that was ever given away (feature level 2). */
export type NodeRow = UsedNode

/** `taken/<cluster><path>`: what this path has last got from another cluster (feature level 8). */
export interface TakenRow {
  /** Log index there. Nothing older comes any more, also when this cluster has taken it back. */
  readonly index: Revision
}

/** `quota/<agent>`: proposals on one day of log time. */
export interface QuotaRow {
  /** Days since the Unix epoch. */
  readonly day: number
  readonly used: number
}

export const dayMs = 86_400_000

/** Days since the Unix epoch. */
export const dayOf = (at: Ms): number => Math.floor(at / dayMs)

/** `tree/state`: the audit log as it stands (feature level 3). Not in the state map. */
export interface TreeRow {
  /** Leaves. */
  readonly size: number
  /** Roots of the perfect subtrees, the largest first. */
  readonly frontier: readonly Hex32[]
  /** Size with the last leaf that is no checkpoint. */
  readonly news: number
  /** The largest checkpoint that enough nodes have cosigned. */
  readonly certified?: {
    readonly size: number
    readonly root: Hex32
    /** How many there have been, with this one. */
    readonly number: number
  }
}

/** `epoch/state`: the latest restore. Not in the state map, which it names itself. */
export interface EpochRow {
  /** The document with its signatures, as a DSSE JSON envelope. */
  readonly signed: JsonObject
}

/** `checkpoint/<size>`: the latest certified ones. Not in the state map, which is below them. */
export interface CheckpointRow {
  readonly size: number
  readonly root: Hex32
  /** The signed note. */
  readonly note: string
  readonly index: Revision
}

/** `subject/<subject>`: that no leaf of a subject is missing can be proved with this record. */
export interface SubjectRow {
  /** How many leaves are about it. */
  readonly leaves: number
  /** Index of the last of them. */
  readonly last: number
  /** Of a change: index of the leaf of its activation. */
  readonly activated?: number
  /** Index of the leaf by which the change was rolled back. */
  readonly takenBack?: number
  /** Of a node: index of the leaf by which another one took its place. */
  readonly replaced?: number
}

/** `logKey/<node>`: keys of a node for the audit log. */
export interface LogKeyRow {
  readonly node: Id
  /** SPKI DER in base64, both. */
  readonly logKey: string
  readonly cosignerKey: string
  /** The keys count for sizes above this one ... */
  readonly fromSize: number
  /** ... and up to this one; absent while the node is one. */
  readonly toSize?: number
}

/** `rules/<digest>`: the text of rules that a change was activated by. */
export interface RulesRow {
  /** Its PAE under the type `rules` has the digest. */
  readonly text: string
}

const bytesToJson = (bytes: Uint8Array): Json => toBase64(bytes)

function bytesFromJson(json: Json | undefined): Uint8Array {
  const bytes = typeof json === 'string' ? fromBase64(json) : null
  invariant(bytes !== null, 'A stored record holds bytes that are not base64.')
  return bytes
}

/** For rows that are not JSON as they stand. */
export interface RowCodec<Row> {
  encode(row: Row): Json
  decode(json: Json): Row
}

/** Rows with an envelope and detached parts: bytes become base64 in the stored record. */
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

/** Of a decision, a risk report or a detection. Those of one change sort in log order. */
export const entryOfChangeRowId = (changeId: Hex16, index: Revision): string =>
  `${changeId}@${padded(index, 16)}`

export const changeOfRowId = (id: string): Hex16 => id.slice(0, id.indexOf('@'))

export const indexOfRowId = (id: string): Revision => Number(id.slice(id.indexOf('@') + 1))

export const writeRowId = (path: Path, modRevision: Revision): string =>
  `${path}@${padded(modRevision, 16)}`

/** The other way. */
export function writeOfRowId(id: string): { readonly path: Path; readonly modRevision: Revision } {
  const at = id.lastIndexOf('@')
  return { path: id.slice(0, at), modRevision: Number(id.slice(at + 1)) }
}

/** The key of its record has the digest alone, which fixes `notAfter`. */
export const seenRowId = (notAfter: Ms, messageDigest: Hex32): string =>
  `${padded(notAfter, 16)}@${messageDigest}`

export const digestOfSeenRowId = (id: string): Hex32 => id.slice(id.indexOf('@') + 1)

export const takenRowId = (from: Id, path: Path): string => `${from}${path}`

export const treeRowId = 'state'

export const epochRowId = 'state'

export const checkpointRowId = (size: number): string => padded(size, 16)

/** Several changes may activate at one Tick; the changeId keeps them apart. */
export const activationRowId = (index: Revision, order: number): string =>
  `${padded(index, 16)}@${padded(order, 4)}`

export const indexOfActivationRowId = (id: string): Revision => Number.parseInt(id, 10)

/** Zeros in front, so that code-unit order is numeric order. */
export function padded(value: number, width: number): string {
  return String(value).padStart(width, '0')
}
