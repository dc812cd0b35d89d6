/** Runs a planned incident on a cluster, and reports which changes were rolled back and when. */
import type { PolicyDocument, Rule } from '../../../src/core/approval/index.js'
import { policy, rule } from '../../support/state-machine/harness.js'
import { byDetectors, DrilledCluster, metricOf, type Measure } from './drilled-cluster.js'
import { intervalMs, type PlannedChange, type Plan } from './incidents.js'
import { measuredValue } from './healthy-samples.js'

export interface Rollback {
  readonly change: PlannedChange
  readonly atMs: number
}

export interface Outcome {
  readonly plan: Plan
  readonly rolledBack: readonly Rollback[]
  /** True if detectors froze the paths of a change, which notifies people. */
  readonly isFrozen: boolean
  /** When a node got the first sample beyond the threshold of a metric that watches the guilty change. */
  readonly firstBadMs: number | undefined
}

const lastsMs = 6 * 60_000
/** The run continues this long after the right rollback, because other changes may still be blamed. */
const aftermathMs = 2 * 60_000
/** Rates are computed over a window, so a metric stays bad this long after its cause is gone. */
const fadesMs = 15_000

export async function runIncident(plan: Plan): Promise<Outcome> {
  const { seed, nodes, services, guilty, faulty } = plan
  const ids = new Map<PlannedChange, string>()
  let firstBadMs: number | undefined
  const watching = new Set(watchedBy(plan, faulty))
  const measure: Measure = ({ node, query, atMs }) => {
    const endMs = cluster.rolledBack.get((guilty && ids.get(guilty)) ?? '')
    const isOver = endMs !== undefined && atMs > endMs + fadesMs
    const service = query.slice(0, -suffix.length)
    const trouble = isOver ? 0 : plan.trouble({ service, node, sinceMs: atMs - plan.beginsMs })
    const usual = measuredValue(plan.form, seed, { node, query, atMs })
    const value = trouble === null || usual === null ? null : usual + trouble
    if (guilty !== undefined && watching.has(query) && atMs >= plan.beginsMs) {
      if (trouble === null || (value ?? 0) > 1) firstBadMs ??= atMs
    }
    return value
  }
  const cluster = new DrilledCluster({
    nodes,
    seed,
    measure,
    policies: services.map((service) => policyOf(plan, service.name)),
    prod: { paths: ['/prod/nobody/**'] },
  })
  await cluster.pass(1)
  cluster.describe(documentsOf(plan))
  plan.changes.forEach((change, at) => {
    cluster.time.after(change.atMs, () => {
      ids.set(change, cluster.change(`/prod/${change.service}/${at}`, 1))
    })
  })
  const isRunning = (): boolean => {
    const back = guilty && cluster.rolledBack.get(ids.get(guilty) ?? '')
    return cluster.time.nowMs < Math.min(plan.beginsMs + lastsMs, (back ?? Infinity) + aftermathMs)
  }
  while (isRunning()) await cluster.pass(intervalMs)
  const rolledBack = [...ids].flatMap(([change, id]) => {
    const atMs = cluster.rolledBack.get(id)
    return atMs === undefined ? [] : [{ change, atMs }]
  })
  return { plan, firstBadMs, rolledBack, isFrozen: cluster.frozen.size > 0 }
}

const suffix = '-errors'

/** Returns the metrics that watch the changes of a service. */
function watchedBy({ watch, services }: Plan, service: string): readonly string[] {
  const front = services[0]?.name ?? ''
  const names = { own: [service], front: [front], both: [service, front] }[watch]
  return [...new Set(names)].map((name) => `${name}${suffix}`).sort()
}

function policyOf(
  plan: Plan,
  service: string,
): { readonly name: string; readonly document: PolicyDocument } {
  const fields: Partial<Rule> = {
    bake: { for: '15m', watch: watchedBy(plan, service) },
    rollback: byDetectors,
  }
  return { name: service, document: policy(rule(service, [`/prod/${service}/**`], fields)) }
}

function documentsOf({ services, rule: counted, areDescribed }: Plan): Record<string, object> {
  const threshold = { milli: 1000, ...counted }
  const interval = `${intervalMs / 1000}s`
  const documents: Record<string, object> = {}
  for (const { name, calls } of services) {
    const metric = `${name}${suffix}`
    documents[`/sys/signals/${metric}`] = metricOf(metric, { interval, threshold })
    if (!areDescribed) continue
    documents[`/sys/services/${name}`] = {
      name,
      reads: [`/prod/${name}/**`],
      signals: [metric],
      calls: calls
        .map(({ service }) => ({ service, timeoutMs: 1000, retries: 0, milliCalls: 1000 }))
        .sort((a, b) => (a.service < b.service ? -1 : 1)),
    }
  }
  return documents
}
