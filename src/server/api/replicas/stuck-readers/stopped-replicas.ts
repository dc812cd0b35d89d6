/** Finds the services whose replicas refuse a change, wait behind stopped turns, or stay behind without saying why. */
import { deploymentsPrefix, epochStartIndex } from '../../../../core/approval/index.js'
import { eachInSteps, filterInSteps, groupInSteps } from '../../../../base/lists-in-steps.js'
import type { Steps } from '../../../../base/steps.js'
import { takesAtRestart, type KnownReplica } from '../../../../domain/rollouts/index.js'
import type { ReaderFinding } from '../../../../domain/queries/index.js'
import { behindMsMax, sightingsPerSourceMax } from '../limits.js'

/** The replicas of one service that lack a change, and have the same revision. */
interface Queue {
  readonly names: ReadonlySet<string>
  /** When the last one left it. Replicas restart in turns, so a queue that gets shorter is not stuck. */
  readonly movedAtMs: number
}

const queueKey = ({ person, reads, revision }: KnownReplica): string =>
  `${person} ${revision} ${reads.join(' ')}`

const isThere = ({ presence, problem, isReplaced }: KnownReplica): boolean =>
  presence === 'reporting' && !isReplaced && problem?.kind !== 'silent'

/** A program may be meant to restart late, and a release may take many minutes to roll out. */
const mayTakeLong = (replica: KnownReplica): boolean =>
  takesAtRestart(replica) || replica.reads.every((path) => path.startsWith(deploymentsPrefix))

/** No change tells people of a stopped restore, so it has a finding of its own. */
const kindOfStop = ({ revision, turn }: KnownReplica): string =>
  revision < epochStartIndex(turn?.revision ?? 0) ? 'unrestored' : 'stopped'

export class StoppedReplicas {
  #queues: ReadonlyMap<string, Queue> = new Map();

  /** `stragglers` lack one of the latest changes. A replica stays in its queue when that change is no longer among them. */
  *track(
    replicas: readonly KnownReplica[],
    stragglers: ReadonlySet<KnownReplica>,
    nowMs: number,
  ): Steps<void> {
    // A replica at revision 0 is still starting.
    const behind = yield* filterInSteps(
      replicas,
      (replica) =>
        isThere(replica) &&
        replica.revision > 0 &&
        !mayTakeLong(replica) &&
        (stragglers.has(replica) || this.#queueOf(replica) !== undefined),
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

  /** Everybody sees the result, so it has no reasons, and names a replica only if everybody may read what that reads. */
  *find(
    replicas: readonly KnownReplica[],
    isPublic: (prefix: string) => boolean,
    nowMs: number,
  ): Steps<readonly ReaderFinding[]> {
    const found = new Map<string, ReaderFinding & { units: number }>()
    yield* eachInSteps(replicas, (replica) => {
      if (!isThere(replica)) return
      const { person, signer, problem, reads } = replica
      const isRefusing = problem?.kind === 'refused'
      const isBehind = nowMs - (this.#queueOf(replica)?.movedAtMs ?? nowMs) >= behindMsMax
      const isStopped = replica.turn?.isStopped === true
      if (!isRefusing && !isBehind && !isStopped) return
      const kind = isRefusing ? 'refusing' : isStopped ? kindOfStop(replica) : 'behind'
      const key = `${kind} ${person} ${signer} ${reads.join(' ')}`
      const finding = found.get(key) ?? {
        kind,
        person,
        // Somebody's own program may not say when it waits on purpose.
        isFault:
          isRefusing || kind === 'unrestored' || (isBehind && replica.readMode !== undefined),
        units: 0,
        revision: isRefusing ? problem.revision : replica.revision,
        ...(reads.every(isPublic) && { name: replica.unit }),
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

  #queueOf(replica: KnownReplica): Queue | undefined {
    const queue = this.#queues.size === 0 ? undefined : this.#queues.get(queueKey(replica))
    return queue?.names.has(replica.unit) === true ? queue : undefined
  }
}
