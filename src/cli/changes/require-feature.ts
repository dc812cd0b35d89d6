import {
  featureLevelMax,
  featureLevelPath,
  features,
  hasFeature,
  type Feature,
} from '../../core/approval/index.js'
import { failure } from '../../base/failures.js'
import type { CountersignClient } from '../../client/api/index.js'

/** Throws FEATURE_LEVEL with the command that raises the level. `what` begins the sentence. */
export async function requireFeature(
  client: CountersignClient,
  feature: Feature,
  what: string,
): Promise<void> {
  const needed = features[feature]
  // The status has the level, because a cluster may have been founded at a higher one than its document says.
  const { featureLevel: level } = await client.status()
  if (hasFeature(level, feature)) return
  throw failure(
    'FEATURE_LEVEL',
    `${what} needs feature level ${needed}, and the cluster is at level ${level}.`,
    `Upgrade all nodes, and raise it: countersign propose --set ${featureLevelPath}=${featureLevelMax} --title "Raise the feature level"`,
    { needed, level },
  )
}
