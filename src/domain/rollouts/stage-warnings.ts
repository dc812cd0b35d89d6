/** Says where the stages of a change protect less than they seem to, on the replicas that read its paths now. */
import type { Stage } from '../../core/approval/index.js'
import { filterInSteps } from '../../base/lists-in-steps.js'
import type { Steps } from '../../base/steps.js'
import { hasLabels } from './known-replica.js'
import type { KnownReplica } from './types.js'

export interface StagePlan {
  readonly stages: readonly Stage[]
  /** What a stage needs in order to pass, besides its time. */
  readonly evidence: 'reports' | 'signals' | 'none'
}

export function* findStageWarnings(
  { stages, evidence }: StagePlan,
  readers: readonly KnownReplica[],
): Steps<readonly string[]> {
  const [first] = readers
  if (first === undefined) return withoutReplicas[evidence]
  const [shared] = yield* filterInSteps(readers, ({ processes = 1 }) => processes > 1)
  const signalled = yield* filterInSteps(readers, (replica) => replica.isOnlySignalled === true)
  const isSingle = readers.every(({ unit }) => unit === first.unit)
  const warnings: string[] = []
  for (const [at, stage] of stages.entries()) {
    if (!('labels' in stage)) continue
    const having = yield* filterInSteps(readers, (replica) => hasLabels(replica, stage.labels))
    const labels = stage.labels.map(({ name, value }) => `${name}=${value}`).join(' and ')
    if (having.length === 0) {
      warnings.push(
        `No known replica has ${labels}, so stage ${at + 1} tries the change on nobody.`,
      )
    } else if (having.length === readers.length && !isSingle) {
      warnings.push(`Every known replica has ${labels}, so stage ${at + 1} reaches all of them.`)
    }
  }
  if (shared !== undefined) {
    warnings.push(
      `${shared.processes ?? 1} processes report under one name, ${nameOf(shared)}, so a stage reaches all of them at once. Give each its own --replica.`,
    )
  } else if (isSingle) {
    warnings.push(
      `${nameOf(first)} is the only known replica, so the stage that reaches it reaches the whole service.`,
    )
  }
  if (signalled.length > 0) {
    warnings.push(
      `A stage cannot try the change on ${someOf(signalled)}: exec only sends a signal, which changes no environment. Use --on-change restart.`,
    )
  }
  return warnings
}

const withoutReplicas: Readonly<Record<StagePlan['evidence'], readonly string[]>> = {
  reports: [
    'No replica that reads these paths reports with a key that counts, so the stages will wait until one does.',
  ],
  signals: [],
  none: [
    'No replica is known to read these paths and no metric is watched, so the stages pass on their time alone.',
  ],
}

/** A replica chooses its name, so it is quoted and cannot pass for our words. */
const nameOf = ({ unit }: KnownReplica): string => JSON.stringify(unit)

export function someOf(replicas: readonly KnownReplica[]): string {
  const more = replicas.length > 1 ? [`${replicas.length - 1} more`] : []
  return [...replicas.slice(0, 1).map(nameOf), ...more].join(' and ')
}
