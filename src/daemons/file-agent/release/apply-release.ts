/** Works on one value of a target's release until it has rolled out. It never returns to an earlier one by itself. */
import { setTimeout as delay } from 'node:timers/promises'
import { releasePath } from '../../../approval/index.js'
import { messageOf } from '../../../base/errors.js'
import { canonicalText, sha256Hex, type Json, type JsonObject } from '../../../signing/index.js'
import type { Configuration, Memory } from '../memory.js'
import type { ReleasePlan } from '../read-plan.js'
import { Kubectl } from './kubectl.js'
import { findLeftovers, mustBeKept } from './leftovers.js'
import { keyOf, objectsIn, referenceTo } from './objects.js'
import { Rollout, type Obstacle } from './rollout.js'

/** Time for which an apply is refused. Exceeded: the unit reports `refused`. See docs/limits.md#applying-releases. */
// The webhook may hear of a release later than the agent, and a new kind takes a moment to be served.
const refusalPatienceMs = 30_000
/** Releases that the agent remembers to have rolled out. Exceeded: a return to an older one counts as a new release. */
const releasesRememberedMax = 8

export interface ApplyOptions {
  readonly plan: ReleasePlan
  readonly memory: Memory
  readonly variables: Readonly<NodeJS.ProcessEnv>
  /** Aborting ends the work at once, and `applyRelease` rejects. */
  readonly signal: AbortSignal
  /** Called with each obstacle that has lasted too long, and with null for one that has not. It may throw to give up. */
  readonly held: (obstacle: Obstacle | null) => void
  readonly deleted: (key: string) => void
  readonly warn: (text: string) => void
}

const pauseMs = { first: 250, most: 2_000, mostWhenHeld: 15_000 }

/** Resolves to true when the release has rolled out, and to false if the value can never be applied. */
export async function applyRelease(
  configuration: Configuration,
  given: ApplyOptions,
): Promise<boolean> {
  const options = { ...given, warn: onceEach(given.warn) }
  const { plan, memory, held } = options
  const kubectl = new Kubectl({ ...options, command: plan.kubectl })
  const value = configuration.values.get(releasePath(plan.target))
  const { revision } = configuration
  const before = memory.release
  const search = { ...options, target: plan.target, earlier: before.objects }
  memory.learn(configuration)
  if (value === undefined) {
    await keep(options, before)
    await persist(options, async () =>
      stillRunning(await findLeftovers(kubectl, { ...search, current: [] })),
    )
    await keep(options, { ...before, revision, objects: [] })
    return true
  }
  const current = objectsIn(value, plan.target)
  if (typeof current === 'string') {
    await keep(options, before)
    held({ kind: 'refused', why: current })
    return false
  }
  const digest = digestOf(value)
  const objects = current.map(referenceTo)
  const isChanged = before.isChanged || before.rolledOut[0] !== digest
  const isRollback = isChanged && before.rolledOut.includes(digest)
  // The objects are noted first, so that a rollback removes them even after a crash.
  await keep(options, { ...before, isChanged, objects: union(before.objects, objects) })
  const rollout = new Rollout({ ...search, kubectl, current, isRollback })
  await persist(options, () => rollout.advance())
  const rolledOut = [...new Set([digest, ...before.rolledOut])].slice(0, releasesRememberedMax)
  await keep(options, { revision, isChanged: false, rolledOut, objects })
  return true
}

/** A rollback of the first release leaves no release. Deleting all that runs would be the larger outage. */
function stillRunning(leftovers: Awaited<ReturnType<typeof findLeftovers>>): Obstacle | null {
  if (typeof leftovers === 'string') return { kind: 'refused', why: leftovers }
  const keys = leftovers.filter((live) => !mustBeKept(live)).map(keyOf)
  if (keys.length === 0) return null
  const why = `the target has no release now, and the last one keeps running. Approve another, or delete ${keys.join(', ')}`
  return { kind: 'refused', why, isCertain: true }
}

/** Goes on after an obstacle is reported, because a slow rollout may still finish. */
async function persist(
  { plan, signal, held }: ApplyOptions,
  advance: () => Promise<Obstacle | null>,
): Promise<void> {
  const began = performance.now()
  const patienceMs = { refused: Math.min(refusalPatienceMs, plan.waitMs), failing: plan.waitMs }
  let pause = pauseMs.first
  for (let obstacle = await advance(); obstacle !== null; obstacle = await advance()) {
    const isHeld =
      obstacle.isCertain === true || performance.now() - began >= patienceMs[obstacle.kind]
    held(isHeld ? obstacle : null)
    await delay(pause, undefined, { signal })
    pause = Math.min(pause * 1.5, isHeld ? pauseMs.mostWhenHeld : pauseMs.most)
  }
}

/** A full disk must not stop a rollback. */
async function keep({ memory, warn }: ApplyOptions, release: Memory['release']): Promise<void> {
  memory.learnRelease(release)
  await memory.keep().catch((thrown: unknown) => {
    warn(messageOf(thrown))
  })
}

function union(...lists: readonly (readonly JsonObject[])[]): readonly JsonObject[] {
  return [...new Map(lists.flat().map((one) => [keyOf(one), one])).values()]
}

function digestOf(value: Json): string {
  return sha256Hex(Buffer.from(canonicalText(value)))
}

function onceEach(warn: (text: string) => void): (text: string) => void {
  const said = new Set<string>()
  return (text) => {
    if (!said.has(text)) warn(text)
    said.add(text)
  }
}
