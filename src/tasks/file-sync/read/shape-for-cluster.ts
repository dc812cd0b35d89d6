/** Shapes settings, and asks the cluster whether their lists may get sealed parts. */
import { ruleMatches } from '../../../core/approval/index.js'
import type { SealTarget } from '../../../client/api/index.js'
import { readPolicies, type ClusterReads } from '../../../client/api/internal.js'
import { readReadership } from '../../../client/changes/index.js'
import type { Setting } from './setting.js'
import { shapeSettings, type Shaping, type StoredSetting } from './shape-settings.js'
import { fieldPathOf } from '../../../domain/formats/index.js'

export interface ClusterShaping extends Omit<Shaping, 'maySplit'> {
  readonly sealFor: () => Promise<readonly SealTarget[]>
}

export async function shapeForCluster(
  client: ClusterReads,
  settings: readonly Setting[],
  entries: readonly StoredSetting[],
  options: ClusterShaping,
): Promise<readonly Setting[]> {
  const lists: string[] = []
  const wanted = shapeSettings(settings, entries, {
    ...options,
    maySplit: (list) => lists.push(list) > 0,
  })
  if (lists.length === 0) return wanted
  const [governed, readership, services] = await Promise.all([
    readPolicies(client),
    readReadership(client),
    options.sealFor(),
  ])
  const rules = governed.policies().flatMap(({ document }) => document.rules)
  // A rule or a restriction that names only the list gives nobody the right to write or read beneath it.
  const goesWith = (list: string, part: string): boolean =>
    readership.of(part).key === readership.of(list).key &&
    rules.every((rule) => !ruleMatches(rule, list) || ruleMatches(rule, part))
  // Any proposer can learn whether a path exists, so a digest in it would confirm a guess at a restricted item.
  const hidesItem = (part: string): boolean =>
    fieldPathOf(part) === part || readership.of(part).lists.length === 0
  return shapeSettings(settings, entries, {
    ...options,
    maySplit: (list, parts, isAsked) =>
      (isAsked || services.length > 0) &&
      parts.every((part) => goesWith(list, part) && hidesItem(part)),
  })
}
