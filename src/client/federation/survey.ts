/** Compares a followed cluster's changes with their local proposals. The courier stores nothing itself. */
import {
  durationMs,
  federationPath,
  isOpen,
  type ChangeState,
  type FederatedCluster,
  type Hex16,
} from '../../approval/index.js'
import { CountersignError } from '../../base/errors.js'
import { readCurrent, type CountersignClient } from '../index.js'
import { sha256OfText } from '../../signing/index.js'
import type { ChangeSummary } from '../../queries/index.js'
import { badInput } from '../../base/failures.js'

export interface Surveyed {
  readonly there: ChangeSummary
  readonly here: Proposals
  /** The local proposals to roll the change back. */
  readonly back: Proposals
  readonly next: NextStep
  /** The earliest time for the `propose` step. A staged rollout in the followed cluster can delay it further. */
  readonly dueAt?: number
}

interface Proposals {
  readonly last?: ChangeSummary
  /** The id of the next proposal. A second courier computes the same id and finds it taken. */
  readonly nextId: Hex16
}

/** Lists the followed cluster's changes in the order of their activation, each with its next step. */
export async function survey(route: Route, { cluster }: Followed): Promise<readonly Surveyed[]> {
  const found = new Map<Hex16, ChangeSummary>()
  for (const { from } of cluster.carry) {
    const { value: changes } = await route.there.listChanges({
      states: ['ACTIVE', 'ROLLED_BACK'],
      prefix: from,
      limit: changesMax,
    })
    for (const change of changes) {
      const isNew = (change.activatedIndex ?? 0) > cluster.since
      if (change.kind === 'config' && isNew) found.set(change.changeId, change)
    }
  }
  const changes = [...found.values()].sort(
    (a, b) => (a.activatedIndex ?? 0) - (b.activatedIndex ?? 0),
  )
  return Promise.all(
    changes.map(async (there) => {
      const [here, back] = await Promise.all([
        proposalsOf(route, there, 'carry'),
        there.state === 'ROLLED_BACK' ? proposalsOf(route, there, 'take back') : none,
      ])
      const states = { there: there.state, ...stateOf('here', here), ...stateOf('back', back) }
      const next = nextStep(states)
      const dueAt = next === 'propose' ? { dueAt: await dueOf(route, there, cluster) } : {}
      return { there, here, back, next, ...dueAt }
    }),
  )
}

async function dueOf(
  { there: client }: Route,
  { changeId }: ChangeSummary,
  { after }: FederatedCluster,
): Promise<number> {
  const { value: change } = await client.getChange(changeId)
  return (change.activation?.at ?? 0) + durationMs(after)
}

const none: Proposals = { nextId: '' }

function stateOf<Name extends string>(
  name: Name,
  { last }: Proposals,
): { readonly [key in Name]?: ChangeSummary['state'] } {
  return last === undefined
    ? {}
    : ({ [name]: last.state } as { [key in Name]: ChangeSummary['state'] })
}

/**
 * Finds the local proposals by ids derived from the change, so that none is made twice. `purpose` is hashed into the
 * id, so its values must not change.
 */
async function proposalsOf(
  { here, clusterId }: Route,
  { changeId }: ChangeSummary,
  purpose: 'carry' | 'take back',
): Promise<Proposals> {
  let last: ChangeSummary | undefined
  for (let attempt = 0; ; attempt += 1) {
    const text = `${clusterId} ${changeId} ${purpose} ${attempt}`
    const nextId = sha256OfText(text).slice(0, 32)
    const change = await changeAt(here, nextId)
    if (change === undefined || attempt === proposalsMax) return { nextId, ...(last && { last }) }
    last = change
    if (!mayProposeAgain(change.state)) return { nextId, last }
  }
}

async function changeAt(
  client: CountersignClient,
  changeId: Hex16,
): Promise<ChangeSummary | undefined> {
  try {
    return (await client.getChange(changeId)).value
  } catch (thrown) {
    const error = CountersignError.from(thrown)
    if (error.code === 'UNKNOWN_CHANGE') return undefined
    throw error
  }
}

/** The local action that follows from a change's state in the other cluster. */
export type NextStep = 'propose' | 'withdraw' | 'take-back' | 'none'

export interface ChangeStates {
  /** The change's state in the followed cluster. */
  readonly there: ChangeState
  /** The state of its latest local proposal. */
  readonly here?: ChangeState
  /** The state of the latest local proposal to roll it back. */
  readonly back?: ChangeState
}

/** A proposal that ended without a decision may be made again, based on the current values. */
function mayProposeAgain(state: ChangeState | undefined): boolean {
  return state === undefined || state === 'STALE' || state === 'EXPIRED'
}

export function nextStep({ there, here, back }: ChangeStates): NextStep {
  if (there === 'ACTIVE') return mayProposeAgain(here) ? 'propose' : 'none'
  if (there !== 'ROLLED_BACK') return 'none'
  if (here !== undefined && isOpen(here)) return 'withdraw'
  return here === 'ACTIVE' && mayProposeAgain(back) ? 'take-back' : 'none'
}

/** The clients for a followed cluster and for the local cluster. */
export interface Route {
  /** The name of the followed cluster's federation document. */
  readonly name: string
  readonly clusterId: string
  readonly here: CountersignClient
  readonly there: CountersignClient
}

export interface Followed {
  readonly cluster: FederatedCluster
  /** The revision of the federation document. Proposals assert it. */
  readonly modRevision: number
}

export async function readFollowed({ here, name }: Route): Promise<Followed> {
  const path = federationPath(name)
  const { entries, base } = await readCurrent(here, [path])
  const content = entries.get(path)?.content
  if (content?.kind !== 'value') {
    throw badInput(
      `This cluster does not follow a cluster named ${name}.`,
      `Create its document with \`countersign federation describe\`, and propose it at ${path}.`,
    )
  }
  const cluster = content.value as unknown as FederatedCluster
  return { cluster, modRevision: base[0]?.modRevision ?? 0 }
}

/** Only this many of the newest changes under a prefix are carried. Older ones must be proposed by hand. */
const changesMax = 200
/** The most proposals for one change. A new one is made each time the last goes stale or expires. */
const proposalsMax = 20
/** The wait before a failed step is retried. */
export const retryAfterMs = 10 * 60 * 1000
/** The shorter wait for a step that only needs the other cluster's nodes to cosign again. */
export const soonMs = 60 * 1000
export const lookMs = 10_000
