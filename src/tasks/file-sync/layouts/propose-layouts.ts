/** Plans the layouts of an import with regard to the open changes, and to the environment that it is promoted from. */
import {
  folderOfLayout,
  isLayoutPath,
  isPositionPath,
  openStates,
  type Layouts,
} from '../../../core/approval/index.js'
import { ignoring } from '../../../base/failures.js'
import { shortId } from '../../../base/short-id.js'
import { layoutsIn } from '../../../domain/layouts/index.js'
import type { Json } from '../../../core/signing/index.js'
import type { ClusterReads } from '../../../client/api/internal.js'
import { writesIn } from '../plan/change-ids.js'
import { isOfPullRequest, type EarlierChange } from '../plan/earlier-imports.js'
import { planLayouts, type Comparing, type LayoutPlan } from './plan-layouts.js'
import { plainOf } from '../read/read-settings.js'

/** `own` are the author's open changes under the prefix, newest first. */
export async function proposeLayouts(
  client: ClusterReads,
  below: string,
  own: readonly EarlierChange[],
  comparing: Comparing,
): Promise<LayoutPlan> {
  const paths = new Set(comparing.differences.map(({ path }) => path))
  const isRepeated = ({ written }: EarlierChange): boolean =>
    [...written.keys()].every((path) => isLayoutPath(path) || paths.has(path))
  const positions = own
    .filter(isRepeated)
    .flatMap(({ opened }) => writesIn(opened).filter(({ path }) => isPositionPath(path)))
    .reverse()
  const plan = planLayouts({
    ...comparing,
    waiting: layoutsIn(new Map(positions.map(({ path, after }) => [path, plainOf(after) ?? null]))),
    promoted: await readPromoted(client, below, comparing),
  })
  if (plan.differences.length === 0) return plan
  // An import deals with its author's changes itself, apart from those of other pull requests.
  const known = own
    .filter((one) => !isOfPullRequest(one) || isRepeated(one))
    .map(({ change }) => change.changeId)
  const layouts = new Set(plan.differences.map(({ path }) => path))
  const { value: open } = await client.listChanges({ states: openStates, prefix: below })
  const warnings = open.flatMap(({ changeId, paths: written }) => {
    const path = written.find((one) => layouts.has(one))
    return path === undefined || known.includes(changeId) ? [] : staleLine(changeId, path)
  })
  return { ...plan, remarks: [...warnings, ...plan.remarks] }
}

const staleLine = (changeId: string, path: string): string =>
  `warning: change ${shortId(changeId)} also writes the layout of ${folderOfLayout(path)}/. When one of the two becomes active, the other goes stale and loses its approvals. To avoid that, import after that change has closed.`

/** Returns the layouts of the sources, by the paths that they are promoted to. */
async function readPromoted(
  client: ClusterReads,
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
      .catch(ignoring('TOKEN_NEEDED'))
    for (const { path, content } of listed?.value ?? [])
      values.set(to + path.slice(from.length), plainOf(content) ?? null)
  }
  return layoutsIn(values)
}
