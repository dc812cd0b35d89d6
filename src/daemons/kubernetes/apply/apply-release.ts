/** Works on one value of a target's release until it has rolled out. It never returns to an earlier one by itself. */
import { existsSync } from 'node:fs'
import { setTimeout as delay } from 'node:timers/promises'
import { releasePath } from '../../../domain/kubernetes/index.js'
import { messageOf } from '../../../base/errors.js'
import type {
  InstallAttempt,
  InstalledConfiguration,
  AgentMemory,
  ReleasePlan,
  CompletedRun,
} from '../../file-agent/index.js'
import { engineOf } from './engines/helm-command.js'
import { Kubectl } from './kubectl.js'
import { findLeftovers, mustBeKept } from './leftovers.js'
import { digestOf, keyOf, referenceTo, union } from './objects.js'
import { objectsIn, type ReleaseObjects } from './read-objects.js'
import { ReleaseRollout, type ReleaseObstacle } from './rollout.js'
import { findOccasion, routeOf } from './route.js'

/** Time for which an apply is refused. Exceeded: the replica reports `refused`. See docs/reference/limits.md#applying-releases. */
// The webhook may hear of a release later than the agent, and a new kind takes a moment to be served.
const refusalPatienceMs = 30_000
/** Releases that the agent remembers to have rolled out. Exceeded: a return to an older one counts as a new release. */
const releasesRememberedMax = 8

export interface ApplyOptions {
  readonly plan: ReleasePlan
  readonly memory: AgentMemory
  readonly isOnce: boolean
  readonly variables: Readonly<NodeJS.ProcessEnv>
  readonly wallMs: () => number
  /** Aborting ends the work at once, and `applyRelease` rejects. */
  readonly signal: AbortSignal
  /** Called with each obstacle that has lasted too long, and with null for one that has not. It may throw to give up. */
  readonly blocked: (obstacle: ReleaseObstacle | null) => void
  /** Called when the release has rolled out, and again when it has recovered. */
  readonly done: () => void
  readonly deleted: (key: string) => void
  readonly warn: (text: string) => void
}

const pauseMs = { first: 250, most: 2_000, mostWhenBlocked: 15_000 }

/** Resolves when the release has rolled out or can never be applied. What an engine applies is watched until the abort. */
export async function applyRelease(
  configuration: InstalledConfiguration,
  given: ApplyOptions,
): Promise<void> {
  const options = { ...given, warn: onceEach(given.warn) }
  const { plan, memory, blocked, done } = options
  const kubectl = new Kubectl({ ...options, command: plan.kubectl })
  const value = configuration.values.get(releasePath(plan.target))
  const { revision } = configuration
  const before = memory.release
  const work = { ...options, kubectl, target: plan.target, earlier: before.objects }
  memory.learn(configuration)
  await keep(options, {})
  if (value === undefined) {
    await persist(
      options,
      async () =>
        stillRunning(await findLeftovers(kubectl, { ...work, current: [] })) ??
        stillOffered(options),
    )
    await keep(options, { revision, objects: [] })
    done()
    return
  }
  const read = objectsIn(value, plan.target)
  if (typeof read === 'string') {
    blocked({ kind: 'refused', why: read })
    return
  }
  const digest = digestOf(value)
  const begun =
    before.attempt?.digest === digest ? before.attempt : await beginAttempt(work, digest, read)
  const isChanged = before.isChanged || before.rolledOut[0] !== digest
  const isRollback = isChanged && before.rolledOut.includes(digest)
  // A release that has rolled out keeps its form, because another form would make the engine run its hooks again.
  const attempt = isChanged
    ? withForm(begun, plan, isRollback ? `rollback-${revision}` : digest)
    : begun
  const route = routeOf(read, {
    ...work,
    attempt,
    isRollback,
    isFirst: before.rolledOut.length === 0,
    knownRuns: (before.runs ?? []).map(({ uid }) => uid),
    lastRun: () => memory.release.helm,
    keepRun: (helm) => keep(options, { helm }),
  })
  const objects = route.current.map(referenceTo)
  // The objects are noted first, so that a rollback removes them even after a crash.
  await keep(options, { isChanged, attempt, objects: union(before.objects, objects) })
  const rollout = new ReleaseRollout({
    ...work,
    ...route,
    isRollback,
    repeatMs: plan.engine?.repeatMs,
    earlierRuns: (before.runs ?? []).filter((run) => run.digest !== digest).map(({ uid }) => uid),
    completed: (key, uid) => keepRun(options, attempt, { key, uid, digest }),
  })
  // A restart of the agent must not make Helm run the hooks again.
  if (route.onlyWatches && !isChanged) await rollout.resume()
  await persist(options, () => rollout.advance())
  const rolledOut = [...new Set([digest, ...before.rolledOut])].slice(0, releasesRememberedMax)
  await keep(options, { revision, isChanged: false, rolledOut, objects })
  done()
  if (route.onlyWatches && !options.isOnce) await watch(options, rollout)
}

function withForm(attempt: InstallAttempt, { engine }: ReleasePlan, stamp: string): InstallAttempt {
  if (engine === undefined) return attempt
  return {
    ...attempt,
    form: { engine: engineOf(engine) ?? null, stamp: attempt.form?.stamp ?? stamp },
  }
}

async function beginAttempt(
  options: ApplyOptions & { readonly kubectl: Kubectl },
  digest: string,
  { objects }: ReleaseObjects,
): Promise<InstallAttempt> {
  let attempt: InstallAttempt = { digest, occasion: 'upgrade', completed: [] }
  if (options.memory.release.rolledOut.length > 0) return attempt
  await persist(options, async () => {
    const { occasion, failure } = await findOccasion(options.kubectl, objects)
    attempt = { ...attempt, occasion }
    return failure === null ? null : { kind: 'refused', why: failure }
  })
  return attempt
}

/** An engine goes on applying whatever its source holds, and others may write there. */
async function watch(
  { plan, signal, blocked, done, warn }: ApplyOptions,
  rollout: ReleaseRollout,
): Promise<never> {
  let hasDrifted = false
  for (;;) {
    await delay(
      Math.min(Math.max(plan.waitMs, pauseMs.first), pauseMs.mostWhenBlocked),
      undefined,
      {
        signal,
      },
    )
    await rollout.repeatDelivery()
    const found: ReleaseObstacle | string | null = await (hasDrifted
      ? rollout.advance()
      : rollout.findDrift())
    if (typeof found === 'string') {
      warn(`The release cannot be read back: ${found}`)
      continue
    }
    if (found !== null) blocked(found)
    else if (hasDrifted) done()
    hasDrifted = found !== null
  }
}

/** A rollback of the first release leaves no release. Deleting all that runs would be the larger outage. */
function stillRunning(
  leftovers: Awaited<ReturnType<typeof findLeftovers>>,
): ReleaseObstacle | null {
  if (typeof leftovers === 'string') return { kind: 'refused', why: leftovers }
  const keys = leftovers.filter((live) => !mustBeKept(live)).map(keyOf)
  if (keys.length === 0) return null
  const why = `the target has no release now, and the last one keeps running. Approve another, or delete ${keys.join(', ')}`
  return { kind: 'refused', why, isCertain: true }
}

/** An engine may be about to apply the release that was rolled back. An empty file would make it delete everything. */
function stillOffered({ plan: { engine }, memory }: ApplyOptions): ReleaseObstacle | null {
  if (engine === undefined || memory.release.objects.length === 0 || !existsSync(engine.to))
    return null
  const why = `the target has no release now, and your engine can still apply the last one. Approve another, or take it from the engine and delete ${engine.to}`
  return { kind: 'refused', why, isCertain: true }
}

/** Goes on after an obstacle is reported, because a slow rollout may still finish. */
async function persist(
  { plan, signal, blocked }: ApplyOptions,
  advance: () => Promise<ReleaseObstacle | null>,
): Promise<void> {
  const began = performance.now()
  const patienceMs = { refused: Math.min(refusalPatienceMs, plan.waitMs), failing: plan.waitMs }
  let pause = pauseMs.first
  for (let obstacle = await advance(); obstacle !== null; obstacle = await advance()) {
    const isBlocked =
      obstacle.isCertain === true || performance.now() - began >= patienceMs[obstacle.kind]
    blocked(isBlocked ? obstacle : null)
    await delay(pause, undefined, { signal })
    pause = Math.min(pause * 1.5, isBlocked ? pauseMs.mostWhenBlocked : pauseMs.most)
  }
}

function keepRun(options: ApplyOptions, attempt: InstallAttempt, run: CompletedRun): Promise<void> {
  const { release } = options.memory
  const completed = [...(release.attempt?.completed ?? []), run.key]
  const keys = new Set(release.objects.map(keyOf))
  const others = (release.runs ?? []).filter(({ key }) => key !== run.key && keys.has(key))
  return keep(options, { attempt: { ...attempt, completed }, runs: [...others, run] })
}

/** A full disk must not stop a rollback. */
async function keep(
  { memory, warn }: ApplyOptions,
  news: Partial<AgentMemory['release']>,
): Promise<void> {
  memory.learnRelease({ ...memory.release, ...news })
  await memory.keep().catch((thrown: unknown) => {
    warn(messageOf(thrown))
  })
}

function onceEach(warn: (text: string) => void): (text: string) => void {
  const said = new Set<string>()
  return (text) => {
    if (!said.has(text)) warn(text)
    said.add(text)
  }
}
