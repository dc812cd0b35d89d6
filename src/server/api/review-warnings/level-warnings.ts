/** Names the documents of this cluster that begin to work differently when a change raises it to feature level 16. */
import {
  deploymentsPrefix,
  featureLevelPath,
  fileGlobsOf,
  isPath,
  predates,
  type OldFeature,
  type Op,
  type PolicyDocument,
  type SchemaDocument,
} from '../../../core/approval/index.js'
import { paced } from '../../../base/pacing.js'
import type { Steps } from '../../../base/steps.js'
import { firstFew } from '../../../base/wording.js'
import type { ConfigReads } from '../../node/ports/index.js'

type Reads = Pick<ConfigReads, 'list' | 'status'>

interface Consequence {
  readonly feature: OldFeature
  readonly folder: string
  readonly concerns: (document: unknown, reads: Reads) => boolean
  readonly text: (names: string) => string
}

const consequences: readonly Consequence[] = [
  {
    feature: 'promotedDeployments',
    folder: '/sys/policies/',
    concerns: (policy) =>
      (policy as PolicyDocument).rules.some(({ promote }) =>
        promote?.to.startsWith(deploymentsPrefix),
      ),
    text: (names) =>
      `The promotion rules in ${names} begin to hold for digests and for the images of releases. First add exceptions for plans, and for targets without staging (docs/reference/rollout-rules.md#promotion-of-deployments).`,
  },
  {
    feature: 'fileSchemas',
    folder: '/sys/schemas/',
    concerns: (schema, reads) =>
      fileGlobsOf(schema as SchemaDocument).some(
        (glob) => !isPath(glob) || reads.list(`${glob}/`, { limit: 1 }).length > 0,
      ),
    text: (names) =>
      `A schema whose path matches a folder begins to check that folder as one file. Run \`countersign schema check\` on ${names} after the raise (docs/guides/schemas.md#check-an-imported-file).`,
  },
  {
    feature: 'sameReaders',
    folder: '/sys/readers/',
    concerns: () => true,
    text: (names) =>
      `A change can no longer mix the paths that are restricted by ${names} with others, and only its readers can approve it. Check the pull-request imports, releases and followed clusters that write there (docs/operating/read-access.md#one-change-one-set-of-readers).`,
  },
]

const pageSize = 50
const namesMax = 10

export function* warnOfLevel(now: () => Reads, ops: readonly Op[]): Steps<readonly string[]> {
  const raise = ops.find(({ path }) => path === featureLevelPath)
  if (raise === undefined || !('value' in raise)) return []
  const warnings: string[] = []
  for (const consequence of consequences) {
    const { feature, text } = consequence
    const isBrought = predates(now().status(), feature) && !predates(Number(raise.value), feature)
    if (!isBrought) continue
    const paths = yield* findConcerned(now, consequence)
    if (paths.length > 0) warnings.push(text(firstFew(paths, namesMax)))
  }
  return warnings
}

function* findConcerned(
  now: () => Reads,
  { folder, concerns }: Consequence,
): Steps<readonly string[]> {
  const found: string[] = []
  for (let after: string | undefined; ;) {
    const query = { limit: pageSize, ...(after !== undefined && { after }) }
    const page = yield* paced(() => now().list(folder, query))
    if (page.length === 0) return found
    for (const { path, content } of page) {
      if (content.kind === 'value' && (yield* paced(() => concerns(content.value, now()))))
        found.push(path)
      after = path
      yield 0
    }
  }
}
