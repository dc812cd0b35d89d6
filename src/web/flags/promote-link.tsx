/** Offers to copy a flag into an environment that lacks it, if a rule promotes it there. */
import { findPromotionTargets } from '../../client/changes/index.js'
import type { FlagCell } from '../../server/api/status-port/index.js'
import { nodeClient } from '../node-client.js'
import { linkTo } from '../routes.js'
import { useSettled } from '../settled.js'

export function PromoteLink({
  path,
  sources,
}: {
  readonly path: string
  /** The same flag in the environments that have it. */
  readonly sources: readonly FlagCell[]
}) {
  const paths = sources.map((one) => (one.isFolder ? `${one.path}/otherwise` : one.path))
  const targets = useSettled(() => findPromotionTargets(nodeClient, paths), paths.join())
  if (targets.kind !== 'ready' || !targets.value.some((to) => path.startsWith(to))) return null
  const from = sources.every(({ isFolder }) => isFolder) ? `${path}/` : path
  return <a href={linkTo(['promote'], { from })}>Promote it to here</a>
}
