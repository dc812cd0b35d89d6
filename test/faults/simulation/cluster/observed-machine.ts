/**
 * Reports what the real state machine does to the oracles, and can make it act like an older build. Such a build halts
 * above the feature level that it supports (state-machine/activation.ts), and as leader refuses proposals of that
 * level.
 */
import { clockPath } from '../../../../src/core/approval/index.js'
import { CountersignError } from '../../../../src/base/errors.js'
import type { Machine } from '../../../../src/domain/queries/machine.js'
import type { Applied, Command } from '../../../../src/core/state-machine/index.js'
import type { PeerLink } from '../../../../src/server/node/ports/index.js'
import type { NodeId } from '../../../../src/core/raft/index.js'
import { OracleViolation } from '../oracles.js'
import { checkNotForged } from './alarm-oracle.js'
import type { AuditOracle } from './audit-oracle.js'
import type { Ledger } from './ledger.js'
import type { LogTimeOracle, LogTimes } from './log-time-oracle.js'

export interface Observed {
  /** The node's name in reports. */
  readonly name: string
  readonly ledger: Ledger
  readonly logTime: LogTimeOracle
  readonly audit: AuditOracle
  /** The highest feature level that this node's build supports. */
  readonly build: number
  readonly nodeId: NodeId
  /** Returns the members of the current configuration. */
  readonly members: () => readonly NodeId[]
  readonly links: () => readonly PeerLink[]
  /** For a mutant: the leader ignores the feature levels of the members. */
  readonly ignoresMemberLevels: boolean
  /** For a mutant: the node rejects some valid signatures. */
  readonly rejectsValidSignatures: boolean
}

/** The ledger sees each entry before any watcher does. */
export function observeMachine(machine: Machine, observed: Observed): void {
  const { name, ledger, logTime, audit, build } = observed
  audit.addGenesisLeaves(() => machine.genesisLeaves())
  const heard = (index: number, applied: Applied): Applied => {
    const { featureLevel } = machine.status()
    if (featureLevel > build) throw tooOld(featureLevel, build)
    ledger.applied(name, index, applied.digest, applied.events)
    audit.applied(index, applied)
    if (!observed.rejectsValidSignatures) checkNotForged(name, index, applied)
    return applied
  }
  const apply = machine.apply.bind(machine)
  machine.apply = (committed, verify) => {
    const before = timeOf(machine)
    // Read before applying, because the entry may change the voters. Only a Tick advances time.
    const voters = committed.command.kind === 'tick' ? votersOf(machine) : []
    const applied = apply(committed, verify)
    const { index } = committed
    logTime.applied({ name, index, ...moved(machine, before) }, voters)
    return heard(index, applied)
  }
  const skip = machine.skip.bind(machine)
  machine.skip = (index, term) => heard(index, skip(index, term))
  const replaceState = machine.replaceState.bind(machine)
  machine.replaceState = (records, at) => {
    const before = timeOf(machine)
    replaceState(records, at)
    logTime.replaced({ name, index: at.index, ...moved(machine, before) })
    const { featureLevel } = machine.status()
    if (featureLevel > build) throw tooOld(featureLevel, build)
  }
  const check = machine.check.bind(machine)
  machine.check = (command, verify, builds) => {
    const told = [...(builds ?? [])].map((one) =>
      one.id === observed.nodeId ? { ...one, featureLevelMax: build } : one,
    )
    const found = check(command, verify, observed.ignoresMemberLevels ? [] : told)
    if (found.kind === 'append') holdBack(machine, command, observed)
    return found
  }
}

interface Time {
  readonly ms: number
  /** The index of the latest change that set the clock back. */
  readonly setBackIndex: number
}

function timeOf({ logTime, reads }: Machine): Time {
  return { ms: logTime, setBackIndex: reads.get(clockPath)?.modRevision ?? 0 }
}

function moved(
  machine: Machine,
  before: Time,
): Pick<LogTimes, 'beforeMs' | 'afterMs' | 'isSetBack'> {
  const after = timeOf(machine)
  const isSetBack = after.setBackIndex > before.setBackIndex
  return { beforeMs: before.ms, afterMs: after.ms, isSetBack }
}

function votersOf(machine: Machine): readonly NodeId[] {
  const { nodes } = machine.membership()
  return nodes.filter(({ role }) => role === 'voter').map(({ id }) => id)
}

/**
 * Throws if the leader accepts a feature level raise, or an approval of one, while some member's build is too old or
 * has not been reported.
 */
function holdBack(machine: Machine, command: Command, observed: Observed): void {
  const { name, nodeId, members, links, build } = observed
  const level = levelOf(machine, command)
  const heard = new Map(links().map(({ id, hello }) => [id, hello?.featureLevelMax ?? 0]))
  heard.set(nodeId, build)
  const behind = members().filter((id) => level > (heard.get(id) ?? 0))
  if (level <= machine.status().featureLevel || behind.length === 0) return
  throw new OracleViolation('a level is let into the log only when every member knows it', {
    name,
    level,
    behind,
  })
}

function levelOf(machine: Machine, command: Command): number {
  if (command.kind !== 'submit') return 0
  const { type, body: bytes } = command.envelope
  const body = JSON.parse(Buffer.from(bytes).toString()) as Ops & { readonly changeId?: string }
  if (type.includes('propose')) return levelIn(body)
  if (!type.includes('approve') && !type.includes('activate')) return 0
  const envelope = machine.reads.change(body.changeId ?? '')?.revisions.at(-1)?.envelope
  if (envelope === undefined) return 0
  return levelIn(JSON.parse(Buffer.from(envelope.body).toString()) as Ops)
}

interface Ops {
  readonly ops?: readonly { readonly path?: string; readonly value?: unknown }[]
}

function levelIn({ ops }: Ops): number {
  const value = ops?.find(({ path }) => path === '/sys/cluster/featureLevel')?.value
  return typeof value === 'number' ? value : 0
}

function tooOld(committed: number, known: number): CountersignError {
  return new CountersignError('VERSION_UNKNOWN', 'simulated: this build is too old.', {
    details: { committed, known },
  })
}
