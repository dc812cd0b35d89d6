/** Finds the services whose units refuse a change, wait behind stopped turns, or stay behind without saying why. */
import { deploymentsPrefix, epochStartIndex } from '../../../../core/approval/index.js'
import { eachInSteps, filterInSteps, groupInSteps } from '../../../../base/lists-in-steps.js'
import type { Steps } from '../../../../base/steps.js'
import { takesAtRestart, type KnownUnit } from '../../../../domain/rollouts/index.js'
import type { ReaderFinding } from '../../../../domain/queries/index.js'
import { behindMsMax, sightingsPerSourceMax } from '../limits.js'

/** The units of one service that lack a change, and have the same revision. */
interface Queue {
  readonly names: ReadonlySet<string>
  /** When the last one left it. Replicas restart in turns, so a queue that gets shorter is not stuck. */
  readonly movedAtMs: number
}

const queueKey = ({ person, reads, revision }: KnownUnit): string =>
  `${person} ${revision} ${reads.join(' ')}`

const isThere = ({ presence, problem, isReplaced }: KnownUnit): boolean =>
  presence === 'reporting' && !isReplaced && problem?.kind !== 'silent'

/** A program may be meant to restart late, and a release may take many minutes to roll out. */
const mayTakeLong = (unit: KnownUnit): boolean =>
  takesAtRestart(unit) || unit.reads.every((path) => path.startsWith(deploymentsPrefix))

/** No change tells people of a stopped restore, so it has a finding of its own. */
const kindOfStop = ({ revision, turn }: KnownUnit): string =>
  revision < epochStartIndex(turn?.revision ?? 0) ? 'unrestored' : 'stopped'

export class StoppedUnits {
  #queues: ReadonlyMap<string, Queue> = new Map();

  /** `stragglers` lack one of the latest changes. A unit stays in its queue when that change is no longer among them. */
  *track(
    units: readonly KnownUnit[],
    stragglers: ReadonlySet<KnownUnit>,
    nowMs: number,
  ): Steps<void> {
    // A unit at revision 0 is still starting.
    const behind = yield* filterInSteps(
      units,
      (unit) =>
        isThere(unit) &&
        unit.revision > 0 &&
        !mayTakeLong(unit) &&
        (stragglers.has(unit) || this.#queueOf(unit) !== undefined),
    )
    const queues = new Map<string, Queue>()
    yield* eachInSteps([...(yield* groupInSteps(behind, queueKey))], ([key, members]) => {
      const names = new Set(members.map(({ unit }) => unit))
      const before = this.#queues.get(key)
      const hasMoved = before === undefined || names.size < before.names.size
      queues.set(key, { names, movedAtMs: hasMoved ? nowMs : before.movedAtMs })
    })
    this.#queues = queues
  }

  /** Everybody sees the result, so it has no reasons, and names a unit only if everybody may read what that reads. */
  *find(
    units: readonly KnownUnit[],
    isPublic: (prefix: string) => boolean,
    nowMs: number,
  ): Steps<readonly ReaderFinding[]> {
    const found = new Map<string, ReaderFinding & { units: number }>()
    yield* eachInSteps(units, (unit) => {
      if (!isThere(unit)) return
      const { person, signer, problem, reads } = unit
      const isRefusing = problem?.kind === 'refused'
      const isBehind = nowMs - (this.#queueOf(unit)?.movedAtMs ?? nowMs) >= behindMsMax
      const isStopped = unit.turn?.isStopped === true
      if (!isRefusing && !isBehind && !isStopped) return
      const kind = isRefusing ? 'refusing' : isStopped ? kindOfStop(unit) : 'behind'
      const key = `${kind} ${person} ${signer} ${reads.join(' ')}`
      const finding = found.get(key) ?? {
        kind,
        person,
        // Somebody's own program may not say when it waits on purpose.
        isFault: isRefusing || kind === 'unrestored' || (isBehind && unit.readMode !== undefined),
        units: 0,
        revision: isRefusing ? problem.revision : unit.revision,
        ...(reads.every(isPublic) && { name: unit.unit }),
        ...(signer !== person && { through: signer }),
      }
      finding.units += 1
      found.set(key, finding)
    })
    const bySigner = yield* groupInSteps(
      [...found.values()],
      ({ through, person }) => through ?? person,
    )
    return [...bySigner.values()].flatMap((findings) => findings.slice(0, sightingsPerSourceMax))
  }

  #queueOf(unit: KnownUnit): Queue | undefined {
    const queue = this.#queues.size === 0 ? undefined : this.#queues.get(queueKey(unit))
    return queue?.names.has(unit.unit) === true ? queue : undefined
  }
}
