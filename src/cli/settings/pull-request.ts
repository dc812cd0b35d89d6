/** `import --pull-request`: starts the job of a pull request, and prints its log and its result. */
import { isAccount } from '../../core/approval/index.js'
import { usage } from '../../base/failures.js'
import { spellAccount } from '../../tasks/provisioning/index.js'
import { forgeOf, type PullRequest } from '../../tasks/pull-requests/forge/index.js'
import { sourceOf } from '../../tasks/file-sync/index.js'
import { shortCode } from '../../core/signing/index.js'
import {
  runPullRequestJob,
  type JobDialog,
  type JobResult,
} from '../../tasks/pull-requests/index.js'
import { accessOf } from '../access.js'
import { ciRunOf } from '../deployments/ci-run.js'
import { DeploymentProgress } from '../deployments/progress.js'
import { createLog } from '../output.js'
import { signatoryLines, proposalQuestion } from '../present/review.js'
import type { Session } from '../session.js'
import { escapeLine } from '../terminal-text.js'
import { doneLines, importReporter, planLines, reportOf, promptedOf } from './import-report.js'
import { readTask, type ImportOptions } from './import-task.js'
import { placingOf } from './placing-options.js'
import { trialsForLog } from '../present/trials.js'
import { changeReport } from './pull-request-report.js'
import { warnOfStoredSecrets } from './stored-secrets.js'

export async function importPullRequest(
  session: Session,
  place: string,
  options: ImportOptions,
): Promise<void> {
  if (options.dryRun === true) {
    throw usage('--dry-run and --pull-request do not go together.', 'Leave out one of them.')
  }
  const { below } = placingOf(options)
  const dialog = jobDialog(session)
  const forge = forgeOf(session.environment.variables, { note: dialog.log })
  const result = await runPullRequestJob(accessOf(session), dialog, {
    forge,
    below,
    source: sourceOf(place, session.resolve(place)),
    title: options.title,
    waitMs: options.wait,
    readTask(pull, defaults) {
      const requestedBy = [
        ...(options.requestedBy ?? []),
        ...(pull ? accountOfAuthor(session, pull) : []),
      ]
      return readTask(session, place, { ...defaults, ...options, requestedBy })
    },
  })
  finish(session, result)
}

/** The author's account is in the same system as that of the person who started the job. */
function accountOfAuthor({ environment }: Session, { author }: PullRequest): readonly string[] {
  const [system] = ciRunOf(environment.variables).accounts[0]?.split(':') ?? []
  return system === undefined ? [] : [spellAccount(`${system}:${author}`)].filter(isAccount)
}

function jobDialog(session: Session): JobDialog {
  const { output, environment } = session
  // The log is printed even with `--json`.
  const log = createLog(session)
  const page = environment.variables['COUNTERSIGN_PAGE'] ?? ''
  return {
    ...importReporter(session),
    log(line) {
      log.note(line)
    },
    logWarning: log.warn,
    onPlan(plan) {
      output.note(planLines(plan, output.detail))
    },
    warnOfStoredSecrets: ({ entries }, request) => warnOfStoredSecrets(session, entries, request),
    async confirmProposal(task, ready, change) {
      const { name } = await session.cluster()
      const { sheet } = await reportOf(session, task, ready, { changes: [], withdrawn: [] })
      const { body } = change.message
      output.note(sheet(output.remarkStyle), '', signatoryLines(body, name), '')
      await session.confirm(proposalQuestion([promptedOf(change)], body.revision))
    },
    confirmAction: (action, title) =>
      session.confirm(`${action === 'activate' ? 'Activate' : 'Withdraw'} "${escapeLine(title)}"?`),
    describe: (found, notes, inFiles) =>
      changeReport(found, { notes, inFiles, ...(page !== '' && { page }) }),
    beginWait() {
      const progress = new DeploymentProgress(log, () => environment.wallMs())
      const { stop, done } = session.abortOnInterrupt()
      return {
        signal: stop.signal,
        seen(change) {
          progress.seen(change)
        },
        done,
      }
    },
  }
}

function finish({ output }: Session, { event, changes: views, text }: JobResult): void {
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
