/** The state of another cluster's changes, there and here. Nothing is kept: both clusters know it. */
import {
  durationMs,
  federationPath,
  type ChangeState,
  type FederatedCluster,
  type Hex16,
} from '../../approval/index.js'
import { CountersignError } from '../../base/errors.js'
import { readCurrent, readClusterDirectory, type CountersignClient } from '../index.js'
import { sha256Hex } from '../../signing/index.js'
import type { ChangeSummary } from '../../state-machine/index.js'
import { badInput, usage } from '../../base/failures.js'
import type { Session } from '../../cli/session.js'
import { parseTime } from '../../base/time-text.js'
import { isOpenState } from '../../cli/present/state.js'

export interface Surveyed {
  readonly there: ChangeSummary
  readonly here: Proposals
  /** Proposals to roll it back here. */
  readonly back: Proposals
  readonly next: NextStep
  /** Of `propose`: it may come from then on, unless it goes out in stages there. */
  readonly dueAt?: number
}

interface Proposals {
  readonly last?: ChangeSummary
  /** Id of the next one. A second courier computes the same id, and finds it taken. */
  readonly nextId: Hex16
}

/** In the order in which they took effect there. */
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

/** The ids follow from the change, so that it is never proposed twice. `purpose` is hashed: keep its words. */
async function proposalsOf(
  { here, clusterId }: Route,
  { changeId }: ChangeSummary,
  purpose: 'carry' | 'take back',
): Promise<Proposals> {
  let last: ChangeSummary | undefined
  for (let attempt = 0; ; attempt += 1) {
    const text = `${clusterId} ${changeId} ${purpose} ${attempt}`
    const nextId = sha256Hex(new TextEncoder().encode(text)).slice(0, 32)
    const change = await changeAt(here, nextId)
    if (change === undefined || attempt === proposalsMax) return { nextId, ...(last && { last }) }
    last = change
    if (!mayComeAgain(change.state)) return { nextId, last }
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

/** What has to follow here from where a change stands in another cluster. */
export type NextStep = 'propose' | 'withdraw' | 'take-back' | 'none'

export interface Standing {
  /** In the other cluster. */
  readonly there: ChangeState
  /** Of the last proposal of it here. */
  readonly here?: ChangeState
  /** Of the last proposal here to take it back. */
  readonly back?: ChangeState
}

/** Nobody has decided: it may be asked again, on the base of now. */
function mayComeAgain(state: ChangeState | undefined): boolean {
  return state === undefined || state === 'STALE' || state === 'EXPIRED'
}

export function nextStep({ there, here, back }: Standing): NextStep {
  if (there === 'ACTIVE') return mayComeAgain(here) ? 'propose' : 'none'
  if (there !== 'ROLLED_BACK') return 'none'
  if (here !== undefined && isOpenState(here)) return 'withdraw'
  return here === 'ACTIVE' && mayComeAgain(back) ? 'take-back' : 'none'
}

/** Another cluster as this one knows it, with a way to ask both. */
export interface Route {
  /** Of the document. */
  readonly name: string
  readonly clusterId: string
  readonly here: CountersignClient
  readonly there: CountersignClient
}

export interface Followed {
  readonly cluster: FederatedCluster
  /** Of the document, which a proposal asserts. */
  readonly modRevision: number
}

/** `eu=../eu/.countersign`: the document, and the public material of that cluster. */
export async function openRoutes(
  session: Session,
  texts: readonly string[],
): Promise<readonly Route[]> {
  const here = await session.client()
  const { clusterId } = await session.cluster()
  return Promise.all(
    texts.map(async (text) => {
      const at = text.indexOf('=')
      if (at < 1)
        throw usage(
          `"${text}" is not of the form NAME=FOLDER.`,
          'Write it like eu=../eu/.countersign.',
        )
      const known = await readClusterDirectory(session.resolve(text.slice(at + 1)))
      const there = await session.environment.connect({
        addresses: known.nodes.map(({ client }) => client),
        ca: known.caNow,
        deadlineMs: parseTime(session.options.timeout ?? '10s'),
      })
      return { name: text.slice(0, at), clusterId, here, there }
    }),
  )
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

/** Of one prefix, the newest: older ones have to be proposed by hand. */
const changesMax = 200
/** Of one change, when its base moved each time before people had decided. */
const proposalsMax = 20
/** Until something is tried again that could not come. */
export const againAfterMs = 10 * 60 * 1000
/** Until the nodes of the other cluster may have cosigned their tree again. */
export const soonMs = 60 * 1000
/** Between two looks at the other clusters. */
export const lookMs = 10_000
