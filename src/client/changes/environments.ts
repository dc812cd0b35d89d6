/** Compares the values under two prefixes. */
import { isLayoutPath, usualPromotionOf, type Path, type Rule } from '../../core/approval/index.js'
import { badInput } from '../../base/failures.js'
import type { DiffView, EntryView } from '../../domain/queries/index.js'
import type { CountersignClient } from '../api/index.js'
import type { readPolicies } from '../api/internal.js'
import { isSameWritten } from '../../domain/differences/index.js'

/** Two prefixes that end with a slash, or two paths. */
export interface PromotionEnvironments {
  readonly from: string
  readonly to: string
}

export interface EnvironmentComparison {
  /** By path under `to`, sorted. `before` is the value there, and `after` the one under `from`. */
  readonly differences: readonly DiffView[]
  readonly same: number
  /** Paths under `to` that have a sealed value on both sides. Ciphertexts say nothing about what they hold. */
  readonly sealed: readonly Path[]
  /** The entries under `from`, by their path under `to`. */
  readonly sources: ReadonlyMap<Path, EntryView>
  readonly revision: number
}

/** Compares the latest writes, even those that are still being rolled out. */
export async function compareEnvironments(
  client: Pick<CountersignClient, 'list'>,
  { from, to }: PromotionEnvironments,
): Promise<EnvironmentComparison> {
  const [there, here] = await Promise.all([
    client.list(from, { reader: 'tree' }),
    client.list(to, { reader: 'tree' }),
  ])
  const sources = new Map(there.value.map((entry) => [to + entry.path.slice(from.length), entry]))
  const targets = new Map(here.value.map((entry) => [entry.path, entry]))
  const paths = [...new Set([...targets.keys(), ...sources.keys()])].sort()
  const differences: DiffView[] = []
  const sealed: Path[] = []
  for (const path of paths) {
    const { content: before, modRevision = 0 } = targets.get(path) ?? {}
    const after = sources.get(path)?.content
    if (before?.kind === 'sealed' && after?.kind === 'sealed') sealed.push(path)
    else if (!isSameWritten(before, after)) {
      differences.push({ path, modRevision, ...(before && { before }), ...(after && { after }) })
    }
  }
  // A layout is promoted with its values, but is not counted as one.
  const others = new Set([...differences.map(({ path }) => path), ...sealed])
  const same = paths.filter((path) => !others.has(path) && !isLayoutPath(path)).length
  return { differences, same, sealed, sources, revision: Math.min(there.revision, here.revision) }
}

type Policies = Awaited<ReturnType<typeof readPolicies>>

export function withUsualPromotion(governed: Policies): Policies {
  const rule = usualPromotionOf(governed.policies().flatMap(({ document }) => document.rules))
  if (rule === undefined) return governed
  return {
    policies: () => [
      ...governed.policies(),
      { name: 'usual', document: { format: 1, rules: [rule] } },
    ],
  }
}

/** Finds both sides of a path or prefix, by the rules with `promote`. It may be given on either side. */
export function environmentsOf(governed: Policies, place: string): PromotionEnvironments {
  const pairs = withUsualPromotion(governed)
    .policies()
    .flatMap(({ document }) => document.rules.flatMap(promotionIn))
  const sideOf = (side: keyof PromotionEnvironments): PromotionEnvironments[] =>
    pairs
      .filter((pair) => place.startsWith(pair[side]))
      .map((pair) => {
        const rest = place.slice(pair[side].length)
        return { from: pair.from + rest, to: pair.to + rest }
      })
  // In a chain of environments the middle one is both, and then means the target.
  const [first, ...others] = sideOf('to').length > 0 ? sideOf('to') : sideOf('from')
  if (first === undefined) {
    const known = [...new Set(pairs.map(({ from, to }) => `${from} to ${to}`))]
    throw badInput(
      `No rule promotes values to or from ${place}.`,
      known.length === 0
        ? 'Add `promote` to a rule: docs/guides/rollouts.md#require-promotion.'
        : `Rules promote from ${known.join(', ')}. A prefix ends with a slash.`,
    )
  }
  const other = others.find(({ from, to }) => from !== first.from || to !== first.to)
  if (other === undefined) return first
  throw badInput(
    `Rules promote ${first.from} to ${first.to}, and also ${other.from} to ${other.to}.`,
    first.to === other.to
      ? 'Set the values with --set.'
      : 'Name the path or prefix that is to change.',
  )
}

function promotionIn({ promote }: Rule): readonly PromotionEnvironments[] {
  return promote === undefined ? [] : [promote]
}
