import { deploymentsPrefix } from '../../core/approval/index.js'
import { shortId } from '../../base/short-id.js'
import {
  isSame,
  type BakingChange,
  type Finding,
  type OpenRiskChange,
  type Subject,
} from './subject.js'
import { utcText } from './utc-text.js'

/** Reports conflicts with other open changes, in any order of activation. */
export function findConflicts(
  subject: Pick<
    Subject,
    'changeId' | 'title' | 'edits' | 'dependsOn' | 'configuration' | 'open' | 'baking'
  >,
): readonly Finding[] {
  const others = subject.open.filter(({ changeId }) => changeId !== subject.changeId)
  return [
    ...staleEdits(subject),
    ...waitsForItself(subject, others),
    ...overlappingPaths(subject, others).map((overlap) => overlapFinding(subject, overlap)),
    ...bakesBeside(subject),
  ]
}

function staleEdits({
  edits,
  configuration,
}: Pick<Subject, 'edits' | 'configuration'>): readonly Finding[] {
  return edits
    .filter(({ path, before }) => !isSame(before, configuration.valueAt(path)))
    .map(({ path }) => ({
      ruleId: 'conflict.stale-base',
      severity: 'high',
      path,
      message: 'somebody changed this value first',
      advice: 'Run `countersign revise` to base the change on the current value.',
    }))
}

/** Returns the first cycle that the change depends on, in dependency order. */
function cycleFrom(
  change: OpenRiskChange,
  others: readonly OpenRiskChange[],
): readonly OpenRiskChange[] | null {
  const unvisited = new Map(others.map((other) => [other.changeId, other]))
  const follow = (way: readonly OpenRiskChange[]): readonly OpenRiskChange[] | null => {
    for (const id of way.at(-1)?.dependsOn ?? []) {
      const at = way.findIndex(({ changeId }) => changeId === id)
      if (at >= 0) return way.slice(at)
      const next = unvisited.get(id)
      unvisited.delete(id)
      const cycle = next === undefined ? null : follow([...way, next])
      if (cycle !== null) return cycle
    }
    return null
  }
  return follow([change])
}

function waitsForItself(
  change: OpenRiskChange,
  others: readonly OpenRiskChange[],
): readonly Finding[] {
  const cycle = cycleFrom(change, others)
  if (cycle === null) return []
  const names = [...cycle, ...cycle.slice(0, 1)].map(nameOf)
  return [
    {
      ruleId: 'conflict.dependency-cycle',
      severity: 'high',
      message: `it can never become active, because these changes depend on each other: ${names.join(' -> ')}`,
      advice: 'Remove `dependsOn` from one of them, or merge them into one change.',
    },
  ]
}

function overlapFinding(change: OpenRiskChange, { other, same, nested }: Overlap): Finding {
  const [path] = same.length > 0 ? same : nested
  const place = path === undefined ? {} : { path }
  if (same.length === 0) {
    return {
      ruleId: 'conflict.nested-path',
      severity: 'low',
      ...place,
      message: `${nameOf(other)} writes a parent or child of this path${andMore(nested)}`,
      advice:
        'Review both changes together. A service that reads the parent path may expect the child in it.',
    }
  }
  const waits = change.dependsOn.includes(other.changeId)
  // A withdrawal can fail the job that waits for that deployment.
  const choice = path?.startsWith(deploymentsPrefix)
    ? 'Approve only one of the two. If both deploy the same, the job that waits goes on with either.'
    : 'Withdraw one of the two, or revise the second once the first is active.'
  return {
    ruleId: 'conflict.same-path',
    severity: waits ? 'high' : 'medium',
    ...place,
    message: waits
      ? `this change depends on ${nameOf(other)}, which writes the same path${andMore(same)} and will make it stale`
      : `${nameOf(other)} writes the same path${andMore(same)}: the first to become active makes the other stale`,
    advice: waits ? 'Revise this change once the other one is active.' : choice,
  }
}

function nameOf({ changeId, title }: OpenRiskChange): string {
  return `${shortId(changeId)} (${title})`
}

function andMore(paths: readonly string[]): string {
  return paths.length > 1 ? ` (and ${paths.length - 1} more)` : ''
}

interface Writer {
  readonly edits: readonly { readonly path: string }[]
}

interface Overlap<Other extends Writer = OpenRiskChange> {
  readonly other: Other
  readonly same: readonly string[]
  /** The paths of this change that are a parent or child of a path of the other. */
  readonly nested: readonly string[]
}

/** Finds the changes whose paths overlap with this one's, in one pass over their paths. */
function overlappingPaths<Other extends Writer>(
  change: Writer,
  others: Iterable<Other>,
): readonly Overlap<Other>[] {
  const own = new Set(change.edits.map(({ path }) => path))
  /** Maps each ancestor of this change's paths to the first such path under it. */
  const above = new Map<string, string>()
  for (const path of own) {
    for (const parent of parentsOf(path)) if (!above.has(parent)) above.set(parent, path)
  }
  const overlaps: Overlap<Other>[] = []
  for (const other of others) {
    const same = new Set<string>()
    const nested = new Set<string>()
    for (const { path } of other.edits) {
      if (own.has(path)) same.add(path)
      const below = above.get(path)
      if (below !== undefined) nested.add(below)
      for (const parent of parentsOf(path)) if (own.has(parent)) nested.add(parent)
    }
    if (same.size + nested.size > 0) overlaps.push({ other, same: [...same], nested: [...nested] })
  }
  return overlaps
}

function* parentsOf(path: string): Iterable<string> {
  for (let at = path.lastIndexOf('/'); at > 0; at = path.lastIndexOf('/', at - 1)) {
    yield path.slice(0, at)
  }
}

/**
 * Reports changes still under watch (baking) whose paths this one writes. Neither could then be
 * blamed for an incident, and an overwritten change cannot be rolled back.
 */
function bakesBeside(subject: Pick<Subject, 'edits' | 'baking'>): readonly Finding[] {
  const { baking = [] } = subject
  if (baking.length === 0) return []
  const written = baking.map((change) => ({
    change,
    edits: change.paths.map((path) => ({ path })),
  }))
  const overlaps = new Map(
    overlappingPaths(subject, written).map(({ other, same, nested }) => [
      other.change,
      { same, nested },
    ]),
  )
  return baking.flatMap((change): readonly Finding[] => {
    const { same: [same] = [], nested: [nested] = [] } = overlaps.get(change) ?? {}
    if (same !== undefined) {
      const advice =
        change.overlap === 'allow'
          ? 'This change waits only for the stages of that one, and then ends its pre-approved rollback.'
          : 'This change waits for the end of that bake, unless it is an emergency.'
      return [bakeFinding(change, same, 'wrote this path', advice)]
    }
    if (nested === undefined) return []
    return [bakeFinding(change, nested, 'wrote a parent or child of this path', wait)]
  })
}

const wait =
  'Wait for the end of that bake. Otherwise it is hard to tell which change caused a problem.'

function bakeFinding(
  { changeId, title, until }: BakingChange,
  path: string,
  what: string,
  advice: string,
): Finding {
  const end = until === undefined ? 'has just started baking' : `is baking until ${utcText(until)}`
  return {
    ruleId: 'conflict.bake',
    severity: 'low',
    path,
    message: `${shortId(changeId)} (${title}) ${what} and ${end}`,
    advice,
  }
}
