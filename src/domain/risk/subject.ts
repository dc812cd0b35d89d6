/**
 * The input of an analysis: a change that is not active yet, the current configuration, the other open changes, and
 * past changes. It is plain data from the caller, so the same subject always gives the same findings.
 */
import type { Genesis, ProposeBody } from '../../core/approval/index.js'
import { partitionPoint } from '../../base/binary-search.js'
import { canonicalText, compareCodeUnits, type Json } from '../../core/signing/index.js'
import type { ApprovalGap } from '../governance/index.js'
import type { LayoutSurroundings } from '../layouts/index.js'
import type { Sentence } from '../wording/index.js'

export interface RiskEdit {
  readonly path: string
  /** Undefined if the path has no value. */
  readonly before: Json | undefined
  /** Undefined if the change deletes the path. */
  readonly after: Json | undefined
}

/** Such a change has nothing to analyse. */
export const hasOnlySecrets = ({ ops, rollback }: Pick<ProposeBody, 'ops' | 'rollback'>): boolean =>
  [...ops, ...(rollback?.ops ?? [])].every((op) => 'sealed' in op)

/** The configuration without the change. */
export interface ConfigurationView {
  valueAt(path: string): Json | undefined
  /** Yields all values under a prefix that ends with `/`, sorted by path. */
  under(prefix: string): Iterable<readonly [path: string, value: Json]>
}

export interface OpenRiskChange {
  readonly changeId: string
  readonly title: string
  readonly edits: readonly RiskEdit[]
  /** The changes that must be active before this one. */
  readonly dependsOn: readonly string[]
}

/** An active change that is still in its bake time, during which its metrics are watched. */
export interface BakingChange {
  readonly changeId: string
  readonly title: string
  /** The paths that this change was the last to write. */
  readonly paths: readonly string[]
  /** The end of the bake, by the log's clock. Absent until that clock first advances after the activation. */
  readonly until?: number
  /** Set if later changes to its paths wait only for its stages. */
  readonly overlap?: 'allow'
}

/** The outcome of an activated change. `open` means that it is not known yet. */
export type PastOutcome = 'quiet' | 'rolled-back' | 'blamed' | 'open'

export interface PastChange {
  readonly changeId: string
  readonly author: string
  /** Log time, in milliseconds since the Unix epoch. */
  readonly activatedAt: number
  readonly edits: readonly RiskEdit[]
  /** The changes that had to be active before this one. */
  readonly dependsOn?: readonly string[]
  readonly outcome: PastOutcome
  /** Set if `edits` has only the edits at the subject's paths, and the change wrote more. */
  readonly isExcerpt?: true
}

/** The effect of a change to people, keys or policies on later approvals. */
interface Approvals {
  readonly gaps: readonly ApprovalGap[]
  /** The cool-off period from the genesis, such as `24h`. */
  readonly coolOff: string
  readonly defaults?: Genesis['defaults']
  /** The vetoes and rollbacks that a change of people, keys or groups weakens. */
  readonly lostPowers?: readonly Sentence[]
}

/** The values that a change specifies for its own rollback. */
export interface RiskPlan {
  /** `before` is the current value, as in the edits of the change. */
  readonly edits: readonly RiskEdit[]
  readonly sealed?: readonly string[]
  /** The combined effect of the change and its plan on later approvals. */
  readonly approvals?: Approvals
}

/** The ops of one possible use of a standing approval. */
export type TriedChoice = readonly {
  readonly action: 'put'
  readonly path: string
  readonly value: Json
}[]

export interface TriedChoices {
  readonly tried: readonly TriedChoice[]
  /** The paths of the choices that have more combinations than were tried. */
  readonly untried: readonly string[]
}

/** A part of the input that was left out to bound its size, or because not every reader of the report may see it. */
export type InputLimit =
  | 'history'
  | 'folder'
  | 'environment'
  | 'large-values'
  | 'documents'
  | 'restricted'

export interface Subject extends OpenRiskChange {
  /** The paths at which the change writes a sealed value, if any. They are not in `edits`. */
  readonly sealed?: readonly string[]
  /** They are among the first values of the service that they are sealed for, and no rule depends on the tier. */
  readonly sealsFirstValues?: true
  /** Absent if a rollback would restore the current values, or if there is no rollback. */
  readonly plan?: RiskPlan
  /** Set for a standing approval. `configuration` has the current values of its paths, except the `restricted` ones. */
  readonly choices?: TriedChoices & { readonly restricted: readonly string[] }
  readonly author: string
  /** Log time, in milliseconds since the Unix epoch. */
  readonly now: number
  readonly configuration: ConfigurationView
  /** The layouts over the change, and the settings that they may move. Absent if there is no layout. */
  readonly around?: LayoutSurroundings
  readonly open: readonly OpenRiskChange[]
  readonly baking?: readonly BakingChange[]
  /** The services that are known to be watching one of the change's paths. */
  readonly consumers?: readonly string[]
  /** What the node has found by delivering the change and its rollback plan to the services that it reaches. */
  readonly undeliverable?: readonly Finding[]
  /** Present only for a change to people, keys or policies. */
  readonly approvals?: Approvals
  /** The metrics that can get the change rolled back. */
  readonly signals?: readonly string[]
  /** The checks that must pass before the change takes effect. */
  readonly checks?: readonly string[]
  /** The schemas that may check a folder around its paths as one file. */
  readonly fileSchemas?: readonly { readonly name: string; readonly globs: readonly string[] }[]
  /** The number of stages in which it goes out. */
  readonly stages?: number
  /** Set if the reports of units can get the change rolled back. */
  readonly unitReports?: true
  /** Set if a rule demands more of a change at a higher tier. */
  readonly isTierCounted?: true
  /** Set if a rule depends on the tier, and the author may not read the values that the change replaces. */
  readonly isBlind?: true
  readonly limits?: readonly InputLimit[]
  /** In order of activation. */
  readonly history: readonly PastChange[]
}

export const severities = ['low', 'medium', 'high'] as const
export type Severity = (typeof severities)[number]

/** One result of an analysis, worded so that an approver can act on it. */
export interface Finding {
  /** A stable id of the form `family.name`, such as `security.tls-off`. docs/reference/findings.md explains them. */
  readonly ruleId: string
  readonly severity: Severity
  /** The configuration path. Absent if the finding concerns the whole change. */
  readonly path?: string
  /** The problem, with the values or numbers that show it. It never contains a secret. */
  readonly message: string
  readonly advice: string
}

/** Compares two values, ignoring the order of object members. */
export function isSame(one: Json | undefined, other: Json | undefined): boolean {
  if (one === other || !isComposed(one) || !isComposed(other)) return one === other
  return canonicalText(one) === canonicalText(other)
}

function isComposed(value: Json | undefined): value is Json {
  return typeof value === 'object' && value !== null
}

/** The map must not be modified afterwards. */
export function configurationOf(values: ReadonlyMap<string, Json>): ConfigurationView {
  let sorted: readonly string[] | undefined
  return {
    valueAt: (path) => values.get(path),
    *under(prefix) {
      const paths = (sorted ??= [...values.keys()].sort(compareCodeUnits))
      const first = partitionPoint(paths, (path) => path < prefix)
      for (let at = first; paths[at]?.startsWith(prefix) === true; at++) {
        const path = paths[at] as string
        yield [path, values.get(path) as Json]
      }
    },
  }
}

/** Returns the configuration after these changes. They write disjoint paths, so their order is irrelevant. */
export function afterChanges(
  before: ConfigurationView,
  changes: Iterable<Pick<OpenRiskChange, 'edits'>>,
): ConfigurationView {
  const written = new Map<string, Json | undefined>()
  for (const { edits } of changes) for (const { path, after } of edits) written.set(path, after)
  return {
    valueAt: (path) => (written.has(path) ? written.get(path) : before.valueAt(path)),
    *under(prefix) {
      const added = [...written]
        .filter(([path, value]) => value !== undefined && path.startsWith(prefix))
        .sort(([a], [b]) => compareCodeUnits(a, b)) as [string, Json][]
      let next = 0
      for (const [path, value] of before.under(prefix)) {
        while (next < added.length && (added[next]?.[0] ?? '') < path) {
          yield added[next++] as [string, Json]
        }
        if (!written.has(path)) yield [path, value]
      }
      yield* added.slice(next)
    },
  }
}
