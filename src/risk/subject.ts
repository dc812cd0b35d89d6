/**
 * What is analysed: a change before it goes live, beside the configuration that it would change, the
 * changes that are open with it, and those that were made before. Plain data, passed in by the caller,
 * so that the same subject always gives the same findings.
 */
import type { ApprovalGap } from '../approval/index.js'
import { canonicalText, compareCodeUnits, type Json } from '../signing/index.js'

/** One path that a change writes. */
export interface Edit {
  readonly path: string
  /** Undefined: the path has no value. */
  readonly before: Json | undefined
  /** Undefined: the change deletes it. */
  readonly after: Json | undefined
}

/** The configuration without the change. */
export interface ConfigurationView {
  /** Undefined when the path has no value. */
  valueAt(path: string): Json | undefined
  /** Everything below a path that ends with `/`, in the order of the paths. */
  under(prefix: string): Iterable<readonly [path: string, value: Json]>
}

/** Another change that is not active yet. */
export interface OpenChange {
  readonly changeId: string
  readonly title: string
  readonly edits: readonly Edit[]
  /** Changes that must be active before it. */
  readonly dependsOn: readonly string[]
}

/** A change that is active and still watched: what it did may show at any moment. */
export interface BakingChange {
  readonly changeId: string
  readonly title: string
  /** What it was the last to write. */
  readonly paths: readonly string[]
  /** Log time, milliseconds since 1970; absent before the first Tick after its activation. */
  readonly until?: number
}

/** How a change ended that was active. `open`: nobody can tell yet. */
export type Outcome = 'quiet' | 'rolled-back' | 'blamed' | 'open'

export interface PastChange {
  readonly changeId: string
  readonly author: string
  /** Log time, milliseconds since 1970. */
  readonly activatedAt: number
  readonly edits: readonly Edit[]
  /** Changes that had to be active before it. */
  readonly dependsOn?: readonly string[]
  readonly outcome: Outcome
  /** It wrote more than `edits`, which are only those at the paths of the subject. */
  readonly isExcerpt?: true
}

/** What a change of people, keys or policies does to later approvals. */
interface Approvals {
  readonly gaps: readonly ApprovalGap[]
  /** Of genesis: `24h`. */
  readonly coolOff: string
}

/** What a change names for its own rollback. */
export interface Plan {
  /** `before` is the current value, as in the edits of the change. */
  readonly edits: readonly Edit[]
  /** Paths at which it writes a sealed value. Absent: none. */
  readonly sealed?: readonly string[]
  /** The approvals of the change and its plan together. */
  readonly approvals?: Approvals
}

export interface Subject extends OpenChange {
  /** Paths at which it writes a sealed value. They have no edit. Absent: none. */
  readonly sealed?: readonly string[]
  /** Absent: a rollback restores the current values, or there is none. */
  readonly plan?: Plan
  readonly author: string
  /** Log time, milliseconds since 1970. */
  readonly now: number
  readonly configuration: ConfigurationView
  readonly open: readonly OpenChange[]
  /** Absent: none. */
  readonly baking?: readonly BakingChange[]
  /** Services that watch one of its paths now, as far as it is known. Absent: none. */
  readonly consumers?: readonly string[]
  /** Absent for a change of anything else. */
  readonly approvals?: Approvals
  /** In the order of their activation. */
  readonly history: readonly PastChange[]
}

export const severities = ['low', 'medium', 'high'] as const
export type Severity = (typeof severities)[number]

/** What an analysis says about a change, in words that an approver can act on. */
export interface Finding {
  /** Stable, `family.name` as docs/risk.md lists it: `security.tls-off`. */
  readonly ruleId: string
  readonly severity: Severity
  /** Of the configuration; absent when it is about the change as a whole. */
  readonly path?: string
  /** What was found, with the values or numbers that show it. Never a secret itself. */
  readonly message: string
  /** What to do about it. */
  readonly advice: string
}

/** Whether two values of the configuration are equal, whatever the order of their members. */
export function isSame(one: Json | undefined, other: Json | undefined): boolean {
  if (one === other || !isComposed(one) || !isComposed(other)) return one === other
  return canonicalText(one) === canonicalText(other)
}

function isComposed(value: Json | undefined): value is Json {
  return typeof value === 'object' && value !== null
}

/** A configuration of these values. Nobody may alter the map afterwards. */
export function configurationOf(values: ReadonlyMap<string, Json>): ConfigurationView {
  let sorted: readonly string[] | undefined
  return {
    valueAt: (path) => values.get(path),
    *under(prefix) {
      const paths = (sorted ??= [...values.keys()].sort(compareCodeUnits))
      for (let at = firstAtOrAfter(paths, prefix); paths[at]?.startsWith(prefix) === true; at++) {
        const path = paths[at] as string
        yield [path, values.get(path) as Json]
      }
    },
  }
}

function firstAtOrAfter(paths: readonly string[], prefix: string): number {
  let low = 0
  let high = paths.length
  while (low < high) {
    const middle = (low + high) >>> 1
    if ((paths[middle] as string) < prefix) low = middle + 1
    else high = middle
  }
  return low
}

/** The configuration once these changes are active. They write different paths, so any order will do. */
export function afterChanges(
  before: ConfigurationView,
  changes: Iterable<Pick<OpenChange, 'edits'>>,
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
