/** Plans the layouts of an import with regard to the open changes, and to the environment that it is promoted from. */
import {
  folderOfLayout,
  isLayoutPath,
  isPositionPath,
  openStates,
  type Layouts,
} from '../../approval/index.js'
import { ignoring } from '../../base/failures.js'
import { shortId } from '../../base/short-id.js'
import { layoutsIn } from '../../describe/index.js'
import type { ChangeSummary } from '../../queries/index.js'
import type { Json } from '../../signing/index.js'
import { openRevision, type CountersignClient } from '../index.js'
import { writesIn } from './change-ids.js'
import { readInheritedLayout } from './inherited-layout.js'
import { planLayouts, type Comparing, type LayoutPlan } from './plan-layouts.js'
import { plainOf } from './read-settings.js'

interface Importing {
  readonly origin: { readonly below: string }
  readonly author: { readonly clusterId: string; readonly person: string }
}

export async function proposeLayouts(
  client: CountersignClient,
  { origin: { below }, author }: Importing,
  comparing: Comparing,
): Promise<LayoutPlan> {
  const { value: open } = await client.listChanges({ states: openStates, prefix: below })
  const written = new Set(comparing.differences.map(({ path }) => path))
  // These are this import's own from an earlier run. A pipeline also has the changes of other pull requests.
  const earlier = open.filter(
    ({ author: by, paths }) =>
      by === author.person && paths.every((path) => isLayoutPath(path) || written.has(path)),
  )
  const plan = planLayouts({
    ...comparing,
    inherited: await readInheritedLayout(client, below),
    waiting: await readPositions(client, author, earlier),
    promoted: await readPromoted(client, below, comparing),
  })
  const layouts = new Set(plan.differences.map(({ path }) => path))
  const warnings = open
    .filter((change) => !earlier.includes(change))
    .flatMap(({ changeId, paths }) => {
      const path = paths.find((one) => layouts.has(one))
      return path === undefined
        ? []
        : `warning: change ${shortId(changeId)} also writes the layout of ${folderOfLayout(path)}/. When one of the two becomes active, the other goes stale and loses its approvals. To avoid that, import after that change has closed.`
    })
  return { ...plan, remarks: [...warnings, ...plan.remarks] }
}

async function readPositions(
  client: CountersignClient,
  { clusterId, person }: Importing['author'],
  changes: readonly ChangeSummary[],
): Promise<Layouts> {
  const values = new Map<string, Json>()
  for (const { changeId } of changes.filter(({ paths }) => paths.some(isPositionPath))) {
    const { value: change } = await client.getChange(changeId, { asker: person })
    for (const { path, after } of writesIn(openRevision(change, { clusterId })))
      if (isPositionPath(path) && !values.has(path)) values.set(path, plainOf(after) ?? null)
  }
  return layoutsIn(values)
}

/** Returns the layouts of the sources, by the paths that they are promoted to. */
async function readPromoted(
  client: CountersignClient,
  below: string,
  { governed }: Comparing,
): Promise<Layouts> {
  const values = new Map<string, Json>()
  for (const { promote } of governed.policies().flatMap(({ document }) => document.rules)) {
    if (promote === undefined) continue
    const { from, to } = promote
    if (!below.startsWith(to) && !to.startsWith(below)) continue
    const listed = await client
      .list(from + below.slice(to.length), { reader: 'tree' })
      .catch(ignoring('NOT_A_READER'))
    for (const { path, content } of listed?.value ?? [])
      values.set(to + path.slice(from.length), plainOf(content) ?? null)
  }
  return layoutsIn(values)
}
