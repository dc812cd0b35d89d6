/** `propose --all-clusters`: uses a switch in each of the user's clusters. */
import { badInput, failure, usage } from '../../base/failures.js'
import { composeRoutine, isChoice } from '../../client/changes/index.js'
import { asDryRunEnd, reportDryRun } from '../dry-run.js'
import { reportEachCluster } from '../each-cluster.js'
import { hasCluster, knownClusters } from '../known-clusters.js'
import type { Session } from '../session.js'
import { escapeLine } from '../terminal-text.js'
import { readRequest, type ChangeOptions } from './change-options.js'
import { proposeChange } from './propose-change.js'
import { ratingAuthor } from './rating-author.js'
import { thenWait, type WaitOptions } from './wait.js'

export async function switchEverywhere(
  session: Session,
  options: ChangeOptions & WaitOptions,
): Promise<void> {
  const single = (['dir', 'cluster', 'address', 'via'] as const).find(
    (name) => session.options[name] !== undefined,
  )
  if (single !== undefined) throw usage(`Use --all-clusters or --${single}, not both.`)
  const clusters = knownClusters(session.environment)
  if (clusters.length === 0) {
    throw badInput(
      'Your list of clusters is empty.',
      'Leave out --all-clusters, or see docs/reference/cli.md#finding-the-cluster.',
    )
  }
  const { directory, listed } = session.found()
  if (listed === undefined && hasCluster(directory))
    session.output.warn(
      `${escapeLine(directory)} is not in your list of clusters, and is left out.`,
    )
  await reportEachCluster(session, clusters, (own) =>
    useSwitch(own, options).catch((thrown: unknown) => {
      reportDryRun(own.output, asDryRunEnd(thrown))
    }),
  )
}

async function useSwitch(session: Session, options: ChangeOptions & WaitOptions): Promise<void> {
  const author = await ratingAuthor(session)
  const client = await session.client()
  const request = await readRequest(options, session)
  await thenWait(session, options, (signing) =>
    proposeChange(signing, async () => {
      const composed = await composeRoutine(client, request, author)
      if (isChoice(composed.use)) return composed
      // A change that waits for approvals must not count as a switch that is set.
      throw failure(
        'NOT_COVERED',
        ['No switch lets you set these values alone.', ...composed.remarks].join('\n'),
        'Nothing was changed here. See the switches: countersign allow',
      )
    }),
  )
}
