/** The values and the rights of readers before and after a proposal, for the review of what services will get. */
import {
  everyMember,
  decodeBody,
  decodeDocuments,
  effectiveRules,
  isOpen,
  isSystemPath,
  isTrialKey,
  listRequiredApprovals,
  restrictionsAgainst,
  serviceRecordsOf,
  type Hex16,
  type Hex32,
  type Id,
  type Op,
  type Path,
  type Person,
  type PersonKey,
  type ProposeBody,
  type Restriction,
  type ServiceRecord,
  overlay,
  partOf,
  standingPathOf,
  standingPrefix,
  type AllowedValues,
} from '../../../core/approval/index.js'
import { maxOf } from '../../../base/lists.js'
import { paced } from '../../../base/pacing.js'
import type { Steps } from '../../../base/steps.js'
import { membersOf } from '../../../base/unknown-json.js'
import { sha256Hex } from '../../../core/signing/index.js'
import { decodeParts, type ReadContext } from '../../../core/state-machine/apply-context.js'
import type { Command } from '../../../core/state-machine/commands.js'
import type { EntryContent } from '../../../core/state-machine/events.js'
import { isChoice } from '../../../core/state-machine/standing/use.js'
import {
  contentAfter,
  contentAt,
  type Parts,
} from '../../../core/state-machine/state/config-tree.js'
import type { ChangeRow } from '../../../core/state-machine/state/records.js'
import type { State } from '../../../core/state-machine/state/state.js'
import type { ReadFilter } from '../access/read-filter.js'
import { filterFor, filterForReadersOf, shownByOps } from '../access/state-filters.js'
import { findStoppedReaders, type StoppedReaders } from '../access/stopped-readers.js'
import { listServices } from '../services.js'
import { pendingEnds, type PendingEnd } from '../standing/pending-ends.js'
import { first } from './surroundings.js'
import { choicesToTry, type TriedChoice, type TriedChoices } from '../../risk/index.js'
import { checkFiles } from '../../../core/state-machine/files/check-files.js'
import type { Refusal } from '../../../base/errors.js'
import { findServicesOf } from '../../../core/state-machine/services/pending.js'
import { areLeftovers } from '../../../core/state-machine/services/unread.js'
import { findRollback } from '../../../core/state-machine/rollback/covered.js'
import { findStanding } from '../../../core/state-machine/standing/in-force.js'
import { loadHistory } from '../../../core/state-machine/state/large-change.js'
import { lastingWrites, type LastingWrite } from './lasting-writes.js'

export interface ReaderRights {
  readonly services: ReadonlyMap<Id, ServiceRecord>
  person(id: Id): Person | undefined
  /** Trial keys are left out, because no replica can run with one. */
  activeKeysOf(id: Id): readonly Hex32[]
  restrictionsAgainst(person: Id | null): readonly Restriction[]
}

/** Undefined deletes the path. */
export type Writes = ReadonlyMap<Path, EntryContent | undefined>

interface StandingChoice {
  readonly name: Id
  readonly allowed: readonly AllowedValues[]
}

export interface ChangeScene {
  readonly digest: Hex32
  /** Changes whenever any value or document does, or an emergency is ratified. */
  readonly stateMark: string
  /** True for an emergency, a rollback, a choice, and a change that locks out a key or a person. */
  readonly isUrgent: boolean
  /** `granted`: the change is active, and `writes` are those of the rollback that was approved with it. */
  readonly rollback: 'proposed' | 'granted' | undefined
  /** Set for a part of a retirement or a rename. `removed` are the services that earlier parts remove. */
  readonly part: { readonly isManual: boolean; readonly removed: readonly Id[] } | undefined
  /** For a standing approval, one value for each path of its choices. */
  readonly writes: Writes
  readonly choices: (TriedChoices & { readonly name: Id }) | undefined
  /** Returns why the schema of a file would refuse one of them. The work is paced. */
  checkFiles(choice: TriedChoice): Refusal | null
  /** What its own rollback plan writes. */
  readonly planned: Writes
  readonly before: ReaderRights
  /** The same object as `before`, unless the change writes documents. */
  readonly after: ReaderRights
  /** True if any path is restricted, before or after it. */
  readonly hasRestrictions: boolean
  isTierCounted(): boolean
  /** Returns who could no longer verify a change. The work is paced. */
  stoppedReaders(): StoppedReaders | null
  /** What everybody who sees the change may read, and what its author may. */
  filters(): { readonly shown: ReadFilter; readonly author: ReadFilter }
  /** Returns the existing paths under a prefix, or undefined if there are more than `most`. */
  pathsUnder(prefix: string, most: number): Steps<readonly Path[] | undefined>
  /** Gives the present content unless a revision is named. */
  contentAt(path: Path, revision?: number): EntryContent | undefined
  /** The work is paced. */
  lastingWrites(path: Path): readonly LastingWrite[]
  /** Returns the choices of the standing approvals that it leaves alone. A suspended one counts, since it may be renewed. */
  standingChoices(): Steps<readonly StandingChoice[]>
  /** Returns what the strictest rule asks for a new value of low risk there, or undefined if no rule allows one. */
  approvalsUnder(prefix: string): number | undefined
  pendingEnds(isWanted: (path: Path) => boolean): Steps<readonly PendingEnd[]>
}

const pathsPerStep = 256

/**
 * Takes a proposal that would be accepted, the id of an open change, or that of an active one whose rollback reaches a
 * service with several prefixes. Returns undefined for anything else.
 */
export function sceneOf(current: () => ReadContext, of: Hex16 | Command): ChangeScene | undefined {
  const proposal = findProposal(current(), of)
  if (proposal === undefined) return undefined
  const { body, parts, digest, restored } = proposal
  const { state } = current()
  const planOps = body.rollback?.ops ?? []
  const writesOf = (ops: readonly Op[]): Writes =>
    new Map(ops.map((op) => [op.path, contentAfter(op, parts)]))
  const before = rightsNow(state)
  const choices = choicesToTry(body.ops, (path) =>
    filterFor(current, everyMember).sees(path) ? state.valueAt(path) : undefined,
  )
  return {
    digest,
    stateMark: `${state.writeIndex.latestActivations(1)[0] ?? ''} ${state.changeIndex.underReview.size}`,
    rollback: restored ? 'granted' : body.kind === 'rollback' ? 'proposed' : undefined,
    isUrgent:
      restored !== undefined ||
      isChoice(state, body) ||
      body.kind === 'emergency' ||
      body.kind === 'rollback' ||
      body.ops.some(locksOut),
    part: partOf(body.changeId) && {
      isManual: body.activate === 'manual',
      removed: findServicesOf(current(), body).flatMap(({ id, status }) =>
        status === 'removed' ? id : [],
      ),
    },
    // A retired service is not meant to start again.
    writes:
      restored ??
      writesOf(areLeftovers(current(), body) ? [] : (choices?.tried.flat() ?? body.ops)),
    choices: choices && { ...choices, name: body.ops[0]?.path.slice(standingPrefix.length) ?? '' },
    checkFiles(ops) {
      // Everybody may read the result, which would tell of the other values in a restricted file.
      const { sees } = filterFor(current, everyMember)
      if (!ops.every(({ path }) => sees(path))) return null
      const id = `${digest} choice ${choices?.tried.indexOf(ops) ?? 0}`
      return checkFiles(current().state, { ...body, kind: 'config', ops }, id, () => parts)
    },
    planned: writesOf(planOps),
    before,
    after: choices ? before : (rightsAfter(state, body.ops) ?? before),
    hasRestrictions:
      state.governance.readers.size > 0 ||
      body.ops.some(({ path }) => path.startsWith('/sys/readers/')),
    stoppedReaders: () => findStoppedReaders(current(), body, () => parts),
    isTierCounted: () => current().reader.bindRules(body, parts).terms.asksRisk,
    filters: () => ({
      shown: filterForReadersOf(current(), shownByOps([...body.ops, ...planOps], parts)),
      author: filterFor(current, body.person),
    }),
    *pathsUnder(prefix, most) {
      const paths: Path[] = []
      for (let from = prefix; paths.length <= most; yield 0) {
        const page = [...first(pathsPerStep + 1, current().state.writeIndex.paths(prefix, from))]
        for (const path of page.slice(0, pathsPerStep)) paths.push(path)
        const next = page[pathsPerStep]
        if (next === undefined) return paths
        from = next
      }
      return undefined
    },
    contentAt: (path, revision) =>
      revision === undefined
        ? current().state.entries.get(path)?.content
        : contentAt(current().state, path, revision),
    lastingWrites: (path) => lastingWrites(current().state, path),
    *standingChoices() {
      const found: StandingChoice[] = []
      for (const name of [...current().state.governance.standing.keys()]) {
        if (body.ops[0]?.path === standingPathOf(name)) continue
        const standing = yield* paced(() => findStanding(current().state, name))
        if (standing === undefined || standing.document.until <= current().state.logTime) continue
        for (const allowed of standing.document.choices ?? []) found.push({ name, allowed })
      }
      return found
    },
    approvalsUnder(prefix) {
      const rules = effectiveRules(current().state.governance, {
        kind: 'config',
        paths: [`${prefix}new`],
      })
      const counts = rules.map((rule) => listRequiredApprovals(rule, 'low').length)
      return counts.length === 0 ? undefined : maxOf(counts)
    },
    pendingEnds: (isWanted) => pendingEnds(current, isWanted),
  }
}

interface Proposal {
  readonly body: ProposeBody
  readonly parts: Parts
  readonly digest: Hex32
  readonly restored?: Writes | undefined
}

/** Every view of an active change asks for this, so it ends early where no values are shared. */
function findRestored(context: ReadContext, change: ChangeRow): Writes | undefined {
  const joined = new Set(listServices(context.state).flatMap((one) => one.defaultPrefixes ?? []))
  const isJoined = (path: Path): boolean =>
    [...path.matchAll(/\//g)].some(({ index }) => joined.has(path.slice(0, index + 1)))
  if (joined.size === 0 || !change.paths.some(isJoined)) return undefined
  loadHistory(context.state, change)
  const found = findRollback(context, change)
  if (found.kind === 'refused') return undefined
  return new Map(found.writes.map(({ op, content }) => [op.path, content]))
}

function findProposal(context: ReadContext, of: Hex16 | Command): Proposal | undefined {
  const { state, reader } = context
  if (typeof of === 'string') {
    const change = state.changes.get(of)
    if (change === undefined) return undefined
    const restored = change.state === 'ACTIVE' ? findRestored(context, change) : undefined
    if (restored === undefined && !isOpen(change)) return undefined
    return {
      body: reader.body(change),
      parts: reader.parts(change),
      digest: change.contentDigest,
      restored,
    }
  }
  if (of.kind !== 'submit') return undefined
  const decoded = decodeBody(of.envelope, state.governance.featureLevel)
  if (decoded.kind === 'refused' || decoded.signed.word !== 'propose') return undefined
  const { body } = decoded.signed
  const parts = decodeParts(of.detached)
  const isWhole = [...body.ops, ...(body.rollback?.ops ?? [])].every(
    (op) => !('detached' in op) || parts.has(op.detached.digest),
  )
  return isWhole ? { body, parts, digest: sha256Hex(of.envelope.body) } : undefined
}

const locksOut = (op: Op): boolean =>
  /^\/sys\/(people|keys)\//.test(op.path) &&
  'value' in op &&
  membersOf(op.value)['status'] !== 'active'

const byName = (records: readonly ServiceRecord[]): ReaderRights['services'] =>
  new Map(records.map((record) => [record.name, record]))

const isKeyOfReplicas = (key: PersonKey | undefined, owner: Person | undefined): boolean =>
  key?.status === 'active' && !isTrialKey(key, owner)

function rightsNow(state: State): ReaderRights {
  const { governance } = state
  return {
    services: byName(listServices(state)),
    person: (id) => governance.person(id),
    activeKeysOf: (id) =>
      [...governance.keysOf(id)].filter((keyId) =>
        isKeyOfReplicas(governance.key(keyId), governance.person(id)),
      ),
    restrictionsAgainst: (person) => restrictionsAgainst(governance, person),
  }
}

function rightsAfter({ governance }: State, ops: readonly Op[]): ReaderRights | undefined {
  if (!ops.every(({ path }) => isSystemPath(path))) return undefined
  const decoded = decodeDocuments(ops, governance.featureLevel)
  if (decoded.kind === 'refused') return undefined
  const governed = overlay(governance, decoded.documents)
  const readers = new Map(governance.readers)
  const services = new Map(governance.services)
  for (const { kind, name, value } of decoded.documents) {
    if (kind === 'readers') write(readers, name, value)
    if (kind === 'service') write(services, name, value)
  }
  return {
    services: byName(serviceRecordsOf(governed.people(), services.values())),
    person: (id) => governed.person(id),
    activeKeysOf: (id) =>
      [...governed.keys()]
        .filter((key) => key.person === id && isKeyOfReplicas(key, governed.person(id)))
        .map(({ keyId }) => keyId),
    restrictionsAgainst: (person) => restrictionsAgainst({ ...governed, readers }, person),
  }
}

function write<Document>(table: Map<Id, Document>, name: Id, value: Document | 'deleted'): void {
  if (value === 'deleted') table.delete(name)
  else table.set(name, value)
}
