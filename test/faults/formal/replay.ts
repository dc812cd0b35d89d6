/**
 * Replays a trace of the specification against the real core. Each action becomes one step of the core, after which
 * both must have the same nodes, disks and messages.
 */
import { record, text, type TraceState } from './itf.js'
import {
  commandOfTrace,
  messageOfTrace,
  observationOfTrace,
  type Observation,
} from './observation.js'
import { ReplayCluster } from './replay-cluster.js'

/** Statistics of a replay, which show whether the walk got anywhere. */
export interface Replayed {
  readonly steps: number
  /** True if some node became leader. */
  readonly led: boolean
  /** The highest commit index that any node reached. */
  readonly committed: number
}

/** Thrown when specification and code differ. Step 0 is the initial state. */
export class Mismatch extends Error {
  readonly step: number

  constructor(step: number, action: string, difference: string) {
    super(`step ${step} (${action}): ${difference}`)
    this.step = step
  }
}

/** Throws {@link Mismatch} at the first difference. */
export function replay(trace: readonly TraceState[]): Replayed {
  const cluster = new ReplayCluster()
  let led = false
  let committed = 0
  trace.forEach((state, step) => {
    try {
      act(cluster, state)
    } catch (thrown) {
      const message = thrown instanceof Error ? thrown.message : String(thrown)
      throw new Mismatch(step, actionOf(state), message)
    }
    const expected = observationOfTrace(state)
    const difference = differenceOf(expected, cluster.observe())
    if (difference !== null) throw new Mismatch(step, actionOf(state), difference)
    for (const node of Object.values(expected.nodes)) {
      led ||= node.role === 'leader'
      committed = Math.max(committed, node.commitIndex)
    }
  })
  return { steps: trace.length - 1, led, committed }
}

/** Describes, in one line, the action that led to this state. */
export function actionOf(state: TraceState): string {
  const { tag, value } = record(state.variable('latest'))
  switch (tag) {
    case 'Deliver': {
      const { message, again } = record(value)
      return `${again === true ? 'Deliver and keep' : 'Deliver'} ${messageOfTrace(message)}`
    }
    case 'Submit': {
      const { node, command } = record(value)
      return `Submit to ${text(node)}: ${commandOfTrace(command)}`
    }
    default:
      return typeof value === 'string' ? `${text(tag)} ${value}` : text(tag)
  }
}

function act(cluster: ReplayCluster, state: TraceState): void {
  const { tag, value } = record(state.variable('latest'))
  switch (tag) {
    case 'Begin':
      return
    case 'TimeOut':
      cluster.timeout(text(value))
      return
    case 'Elapse':
      cluster.elapse(text(value))
      return
    case 'Beat':
      cluster.heartbeat(text(value))
      return
    case 'Submit': {
      const { node, command } = record(value)
      cluster.submit(text(node), commandOfTrace(command))
      return
    }
    case 'Deliver': {
      const { message, again } = record(value)
      cluster.deliver(messageOfTrace(message), again === true)
      return
    }
    case 'Persist':
      cluster.persist(text(value))
      return
    case 'Crash':
      cluster.crash(text(value))
      return
    default:
      throw new Error('the replay does not know this action')
  }
}

/** Describes the first difference, or returns null if there is none. */
function differenceOf(expected: Observation, found: Observation): string | null {
  for (const [id, node] of Object.entries(expected.nodes)) {
    const own = Object.entries(found.nodes[id] ?? {})
    const wanted = Object.entries(node)
    const seen = new Map<string, unknown>(own)
    for (const [name, value] of wanted) {
      const left = JSON.stringify(value)
      const right = JSON.stringify(seen.get(name))
      if (left !== right) return `${name} of ${id} is ${right}, specified ${left}`
    }
  }
  const missing = expected.network.filter((message) => !found.network.includes(message))
  const surplus = found.network.filter((message) => !expected.network.includes(message))
  if (missing.length > 0) return `not sent, though specified: ${missing.join('; ')}`
  return surplus.length > 0 ? `sent, though not specified: ${surplus.join('; ')}` : null
}
