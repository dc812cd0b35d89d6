/** Says how long a change without stages will take to reach the replicas that read it. */
import { groupInSteps } from '../../base/lists-in-steps.js'
import { covers } from '../../base/prefixes.js'
import { mapInSteps, type Steps } from '../../base/steps.js'
import { lengthText } from '../../base/time-text.js'
import { counted } from '../../base/wording.js'
import { takesAtRestart, roleOf, serviceOf } from './known-replica.js'
import type { TurnTimes } from './turn-times.js'
import type { KnownReplica } from './types.js'

const servicesNamedMax = 3

const withoutTurns = {
  'in place': (replicas: string) => `It reaches ${replicas} within seconds, through the library.`,
  live: (replicas: string) => `It reaches ${replicas} within seconds, without a restart.`,
  'at a restart': (replicas: string) =>
    `For ${replicas} the time is not known: the program may take it only when somebody restarts or reloads it.`,
  unknown: (replicas: string) =>
    `For ${replicas} the time is not known: no current report says how a change is taken.`,
} as const

interface Estimate {
  /** Infinity if it is not known. */
  readonly ms: number
  readonly text: string
}

/** `readers` are the replicas that read one of the `paths`. The slowest services come first. */
export function* explainArrival(
  readers: readonly KnownReplica[],
  msOfTurn: TurnTimes['msOf'],
  paths: readonly string[] = [],
): Steps<readonly string[]> {
  if (readers.length === 0)
    return ['No replica reports on these paths, so it is not known when programs get it.']
  const byWay = yield* groupInSteps(readers, (replica) => wayOf(replica, paths))
  const services = yield* groupInSteps(byWay.get('in turns') ?? [], serviceOf)
  const estimates = yield* mapInSteps([...services.values()], (replicas) =>
    estimateOf(replicas, msOfTurn),
  )
  const sorted = estimates.toSorted((a, b) => (a.ms === b.ms ? 0 : b.ms - a.ms))
  const more = sorted.length - servicesNamedMax
  return [
    ...sorted.slice(0, servicesNamedMax).map(({ text }) => text),
    ...(more > 0
      ? [`The replicas of ${counted(more, 'more service')} also restart a few at a time.`]
      : []),
    ...[...byWay].flatMap(([way, { length }]) =>
      way === 'in turns' ? [] : withoutTurns[way](counted(length, 'replica')),
    ),
  ]
}

function wayOf(
  replica: KnownReplica,
  paths: readonly string[],
): keyof typeof withoutTurns | 'in turns' {
  if (replica.presence !== 'reporting' || replica.problem?.kind === 'silent') return 'unknown'
  if (takesLive(replica, paths)) return 'live'
  if (takesAtRestart(replica) || replica.isOnlyWritten === true) return 'at a restart'
  const kind = replica.readMode?.kind
  if (kind === 'library') return 'in place'
  return kind === 'environment' || kind === 'files' ? 'in turns' : 'unknown'
}

function takesLive({ readMode, reads }: KnownReplica, paths: readonly string[]): boolean {
  const live = readMode?.live ?? []
  const own = live.length === 0 ? [] : paths.filter((path) => covers(reads, path))
  return own.length > 0 && own.every((path) => covers(live, path))
}

function estimateOf(replicas: readonly KnownReplica[], msOfTurn: TurnTimes['msOf']): Estimate {
  const [name = ''] = replicas.slice(0, 1).map((replica) => roleOf(replica) || replica.person)
  const rounds = roundsOf(replicas.length)
  const who =
    replicas.length === 1
      ? `The replica of ${name} restarts or reloads for it`
      : `The ${replicas.length} replicas of ${name} restart or reload a few at a time, in up to ${rounds} rounds`
  const turnMs = replicas.reduce((most, replica) => Math.max(most, msOfTurn(replica) ?? -1), -1)
  if (turnMs < 0) {
    return {
      ms: Infinity,
      text: `${who}. How long that takes is not known, because this node has not timed a restart there yet.`,
    }
  }
  const seconds = Math.max(1, Math.round(turnMs / 1000))
  const time = `Expect about ${lengthText(rounds * seconds)}, because a round took ${lengthText(seconds)} last time.`
  return { ms: rounds * turnMs, text: `${who}. ${time}` }
}

/** Follows the budget of progress.ts for replicas that all stay healthy. A test compares it with the real queue. */
export function roundsOf(size: number): number {
  let rounds = 0
  for (let done = 0; done < size; rounds++) {
    done += Math.max(1, Math.floor(Math.min(size / 4, Math.max(size / 100, 2 * done))))
  }
  return rounds
}
