import t from 'tap'
import type {
  Forge,
  PipelineEvent,
  PullRequest,
  Report,
} from '../../../src/tasks/pull-requests/forge/forge.js'
import {
  runPullRequestJob,
  type JobDialog,
  type JobResult,
} from '../../../src/tasks/pull-requests/index.js'
import { quietReporter, source, taskOf } from '../file-sync/import-task.js'
import { openTeam, unexpected } from '../team.js'

const { access, approve, valuesIn, openIds } = await openTeam(t)
const below = '/prod/shop/'
const head = 'a'.repeat(40)
const repository = 'https://forge.example/shop'
const pulls = new Map<number, PullRequest>()
const reports: Report[] = []

const dialog: JobDialog = {
  ...quietReporter,
  log: unexpected,
  logWarning: unexpected,
  onPlan: () => undefined,
  warnOfStoredSecrets: () => Promise.resolve(),
  confirmProposal: () => Promise.resolve(),
  confirmAction: () => Promise.resolve(),
  describe: ({ change }) => ({ state: 'pending', summary: change.state, comment: '' }),
  beginWait: () => ({
    signal: new AbortController().signal,
    seen: unexpected,
    done: () => undefined,
  }),
}

/** Runs the job that starts when the pull request reaches this state. */
function runJob(
  number: number,
  state: PullRequest['state'],
  text: string,
  more: Partial<JobDialog> = {},
): Promise<JobResult> {
  const pull = {
    number,
    state,
    head,
    title: 'Edit',
    base: 'main',
    author: 'dave',
    url: `${repository}/${number}`,
  }
  pulls.set(number, pull)
  const event: PipelineEvent =
    state === 'merged'
      ? { kind: 'branch', branch: 'main', defaultBranch: 'main', commit: head, pull }
      : { kind: state === 'open' ? 'pushed' : 'closed', pull }
  const forge: Forge = {
    name: 'GitHub',
    repository,
    event: () => Promise.resolve(event),
    pullRequest: (asked) => Promise.resolve(pulls.get(asked) ?? unexpected(asked)),
    mergedBy: unexpected,
    headOf: () => Promise.resolve(head),
    report(_pull, _context, report) {
      reports.push(report)
      return Promise.resolve()
    },
  }
  const readTask = () => taskOf(access, t.testdirName, below, text)
  return runPullRequestJob(access, { ...dialog, ...more }, { forge, below, source, readTask })
}

await t.test('a push proposes, and only the merge activates the approved change', async (t) => {
  const { changes } = await runJob(1, 'open', 'HOST=first\n')
  t.match(changes, [{ state: 'OPEN', title: '#1 Edit' }])
  await approve(changes)
  t.same(await valuesIn(below), {})
  t.equal((await runJob(1, 'merged', 'HOST=first\n')).event, 'merged')
  t.same(await valuesIn(below), { HOST: 'first' })
  t.equal(reports.at(-1)?.summary, 'ACTIVE')
})

await t.test('closing the pull request withdraws its change', async (t) => {
  await runJob(2, 'open', 'HOST=second\n')
  t.match(await runJob(2, 'closed', ''), { event: 'closed', changes: [{ state: 'WITHDRAWN' }] })
})

await t.test('without consent nothing is proposed, and the forge shows a failure', async (t) => {
  const confirmProposal = () => Promise.reject(new Error('Declined.'))
  await t.rejects(runJob(3, 'open', 'HOST=third\n', { confirmProposal }), /Declined/)
  t.same(await openIds(), [])
  t.equal(reports.at(-1)?.state, 'failure')
})
