/** `import --pull-request`: decides from the pipeline's event what happens to the change, and tells the forge. */
import { usage } from '../../base/failures.js'
import { forgeOf } from '../../workflows/pull-requests/forge/index.js'
import { sourceOf } from '../../sync/index.js'
import type { ChangeView } from '../../queries/index.js'
import { shortCode } from '../../signing/index.js'
import { createLog } from '../output.js'
import type { Session } from '../session.js'
import { doneLines } from './import-report.js'
import type { ImportOptions } from './import-task.js'
import { placingOf } from './placing-options.js'
import { activateMerged } from './pull-request-branch.js'
import { closed, pushed, queued, type Pipeline } from './pull-request-job.js'
import { PullRequestStatus } from './pull-request-status.js'
import { trialsForLog } from '../present/trials.js'

export async function importPullRequest(
  session: Session,
  place: string,
  options: ImportOptions,
): Promise<void> {
  if (options.dryRun === true) {
    throw usage('--dry-run and --pull-request do not go together.', 'Leave out one of them.')
  }
  const { below } = placingOf(options)
  const log = createLog(session.environment)
  const note = (text: string): void => {
    log.note(text)
  }
  const forge = forgeOf(session.environment.variables, { note })
  const event = await forge.event()
  if (event.kind === 'other') {
    finish(session, 'other', [], 'nothing to do: this job belongs to no pull request')
    return
  }
  const readPipeline = async (): Promise<Pipeline> => {
    const source = sourceOf(place, session.resolve(place))
    const origin = { ...(await session.author()), below, source, repository: forge.repository }
    const endMs = performance.now() + (options.wait ?? 0)
    return { session, forge, place, options, origin, log, endMs }
  }
  if (event.kind === 'branch') {
    const changes = await activateMerged(await readPipeline(), event)
    const kind = event.pull === undefined && changes.length === 0 ? 'other' : 'merged'
    finish(session, kind, changes, 'nothing to do: no merged change waits')
    return
  }
  const { kind, pull } = event
  const head = event.kind === 'queued' ? event.commit : pull.head
  const status = new PullRequestStatus(session, forge, { ...pull, head }, below)
  const { change, text } = await status.reporting(async () => {
    const pipeline = await readPipeline()
    const origin = { ...pipeline.origin, number: pull.number }
    return { pushed, queued, closed }[kind]({ ...pipeline, origin, pull, status })
  })
  finish(session, kind, change === undefined ? [] : [change], text)
}

function finish({ output }: Session, event: string, views: readonly ChangeView[], text = ''): void {
  const changes = views.map((change) => {
    const { changeId, state, revision, paths, contentDigest } = change
    return {
      changeId,
      state,
      revision,
      paths: paths.length,
      contentDigest,
      shortCode: shortCode(contentDigest),
      ...(change.trials && { trials: trialsForLog(change) }),
    }
  })
  output.result({ event, changes }, () =>
    changes.length === 0 ? [text] : doneLines({ changes, withdrawn: [] }),
  )
}
