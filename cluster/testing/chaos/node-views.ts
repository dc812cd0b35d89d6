/** Reads the status of nodes, and waits until they converge. */
import { readFile } from 'node:fs/promises'
import { setTimeout as delay } from 'node:timers/promises'

export interface NodeView {
  readonly id: string
  readonly appliedIndex: number
  readonly lastIndex: number
  /** The first index still in the log. Absent if the node does not report it. */
  readonly firstIndex?: number
  readonly stateDigest: string
}

const pollMs = 100

/** Returns undefined if the node does not answer. */
export async function viewOf(id: string, status: string): Promise<NodeView | undefined> {
  try {
    const signal = AbortSignal.timeout(1000)
    const answer = await fetch(`http://${status}/status`, { signal })
    const { indexes, stateDigest } = (await answer.json()) as {
      readonly indexes: Readonly<Record<string, number>>
      readonly stateDigest: string
    }
    const { applied = 0, last = 0, first } = indexes
    const facts = { id, appliedIndex: applied, lastIndex: last, stateDigest }
    return first === undefined ? facts : { ...facts, firstIndex: first }
  } catch {
    return undefined
  }
}

interface Leadership {
  readonly term?: number
  /** How often the node has given up the leadership because it took itself for unhealthy. */
  readonly handovers?: number
}

/** Empty for a node that does not answer. */
export async function leadershipOf(status: string): Promise<Leadership> {
  try {
    const answer = await fetch(`http://${status}/status`, { signal: AbortSignal.timeout(5000) })
    return (await answer.json()) as Leadership
  } catch {
    return {}
  }
}

export async function termOf(status: string): Promise<number | undefined> {
  return (await leadershipOf(status)).term
}

export interface Convergence {
  /** The nodes' views once all had applied the same last index. Undefined if that did not happen in time. */
  readonly views: readonly NodeView[] | undefined
  /** Names two answers with different digests at the same index. One node may have given both. */
  readonly split: string | undefined
  readonly tookMs: number
}

/** Polls until all nodes have applied the same last index. Equal indexes must mean equal digests. */
export async function converge(
  nodes: readonly { readonly id: string; readonly status: string }[],
  withinMs: number,
): Promise<Convergence> {
  const startedMs = performance.now()
  const firstViews = new Map<number, NodeView>()
  for (;;) {
    const views = await Promise.all(nodes.map(({ id, status }) => viewOf(id, status)))
    const tookMs = Math.round(performance.now() - startedMs)
    for (const view of views) {
      if (view === undefined) continue
      const known = firstViews.get(view.appliedIndex) ?? view
      if (known.stateDigest !== view.stateDigest) {
        return { views: undefined, split: splitText(known, view), tookMs }
      }
      firstViews.set(view.appliedIndex, known)
    }
    const answered = views.filter((view) => view !== undefined)
    const [first] = answered
    const isOne = answered.every(
      ({ appliedIndex, lastIndex }) =>
        appliedIndex === lastIndex && appliedIndex === first?.appliedIndex,
    )
    if (isOne && answered.length === nodes.length)
      return { views: answered, split: undefined, tookMs }
    if (tookMs > withinMs) return { views: undefined, split: undefined, tookMs }
    await delay(pollMs)
  }
}

function splitText(first: NodeView, second: NodeView): string {
  const gave = ({ id, stateDigest }: NodeView): string => `${id} gave ${stateDigest.slice(0, 12)}`
  return `two state digests at index ${first.appliedIndex}: ${gave(first)}, ${gave(second)}`
}

/** Returns the resident memory of a process in MiB (proc(5): VmRSS), or undefined without /proc. */
export async function residentMiB(pid: number | undefined): Promise<number | undefined> {
  const text = await readFile(`/proc/${String(pid)}/status`, 'utf8').catch(() => '')
  const kibibytes = /^VmRSS:\s+(\d+) kB$/m.exec(text)?.[1]
  return kibibytes === undefined ? undefined : Math.round(Number(kibibytes) / 1024)
}
