import { definedFields } from '../base/defined-fields.js'
import { shortId } from '../base/short-id.js'
import { Dependencies, jointBreak, type Invariant } from './joint-breaks.js'
import {
  isSame,
  type BakingChange,
  type Finding,
  type OpenChange,
  type Subject,
} from './subject.js'
import { utcText } from './utc-text.js'

/**
 * Reports conflicts with other open changes, in any order of activation. An invariant, which constrains several values,
 * is reported here only if this change breaks it in combination with others.
 */
export function findConflicts(
  subject: Pick<
    Subject,
    'changeId' | 'title' | 'edits' | 'dependsOn' | 'configuration' | 'open' | 'baking'
  >,
  invariants: readonly Invariant[] = [],
): readonly Finding[] {
  const others = subject.open.filter(({ changeId }) => changeId !== subject.changeId)
  const dependencies = new Dependencies([subject, ...others])
  return [
    ...staleEdits(subject),
    ...waitsForItself(subject, dependencies),
    ...overlappingPaths(subject, others).map((overlap) => overlapFinding(subject, overlap)),
    ...breaksTogether(subject, others, dependencies, invariants),
    ...bakesBeside(subject, invariants),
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

function waitsForItself(change: OpenChange, dependencies: Dependencies): readonly Finding[] {
  const cycle = dependencies.cycleFrom(change)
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

function overlapFinding(change: OpenChange, { other, same, nested }: Overlap): Finding {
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
  return {
    ruleId: 'conflict.same-path',
    severity: waits ? 'high' : 'medium',
    ...place,
    message: waits
      ? `this change depends on ${nameOf(other)}, which writes the same path${andMore(same)} and will make it stale`
      : `${nameOf(other)} writes the same path${andMore(same)}: the first to become active makes the other stale`,
    advice: waits
      ? 'Revise this change once the other one is active.'
      : 'Withdraw one of the two, or revise the second once the first is active.',
  }
}

function breaksTogether(
  subject: Pick<Subject, 'changeId' | 'title' | 'edits' | 'dependsOn' | 'configuration'>,
  open: readonly OpenChange[],
  dependencies: Dependencies,
  invariants: readonly Invariant[],
): readonly Finding[] {
  const own = new Set(subject.edits.map(({ path }) => path))
  const concerned = invariants.filter(({ reads }) => reads.some((path) => own.has(path)))
  if (concerned.length === 0) return []
  const read = new Set(concerned.flatMap(({ reads }) => reads))
  const others = new Map<string, OpenChange[]>()
  for (const change of open) {
    for (const { path } of change.edits) {
      if (!read.has(path)) continue
      const writers = others.get(path)
      if (writers === undefined) others.set(path, [change])
      else writers.push(change)
    }
  }
  const { configuration } = subject
  return concerned.flatMap((invariant) => {
    const active = jointBreak(invariant, subject, { configuration, others, dependencies })
    if (active === null) return []
    const path = invariant.reads.find((read) => own.has(read))
    return [
      {
        ruleId: 'conflict.joint-invariant',
        severity: 'high',
        ...definedFields({ path }),
        message: `together with ${[...active].map(nameOf).join(', ')}, this change breaks a constraint: ${invariant.sentence}`,
        advice:
          'Choose values that work with both changes, or revise this change once the other is active.',
      },
    ]
  })
}

function nameOf({ changeId, title }: OpenChange): string {
  return `${shortId(changeId)} (${title})`
}

function andMore(paths: readonly string[]): string {
  return paths.length > 1 ? ` (and ${paths.length - 1} more)` : ''
}

interface Writer {
  readonly edits: readonly { readonly path: string }[]
}

interface Overlap<Other extends Writer = OpenChange> {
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
 * Reports changes still under watch (baking) whose paths, or related values, this one writes. Neither could then be
 * blamed for an incident, and an overwritten change cannot be rolled back.
 */
function bakesBeside(
  subject: Pick<Subject, 'edits' | 'baking'>,
  invariants: readonly Invariant[],
): readonly Finding[] {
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
  const own = new Set(subject.edits.map(({ path }) => path))
  return baking.flatMap((change): readonly Finding[] => {
    const { same: [same] = [], nested: [nested] = [] } = overlaps.get(change) ?? {}
    if (same !== undefined) {
      const advice =
        change.overlap === 'allow'
          ? 'This change waits only for the stages of that one, and then ends its pre-approved rollback.'
          : 'This change waits for the end of that bake, unless it is an emergency.'
      return [bakeFinding(change, same, 'wrote this path', advice)]
    }
    if (nested !== undefined)
      return [bakeFinding(change, nested, 'wrote a parent or child of this path', wait)]
    const relation = invariants.find(
      ({ reads }) =>
        reads.some((path) => own.has(path)) && reads.some((path) => change.paths.includes(path)),
    )
    const path = relation?.reads.find((read) => own.has(read))
    if (relation === undefined || path === undefined) return []
    return [bakeFinding(change, path, `wrote a related value (${relation.sentence})`, wait)]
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
