/** The calls to a forge, against a real Gitea. */
import t from 'tap'
import { startGitea } from '../../../cluster/testing/harness/gitea.js'
import { plainReport } from '../../../src/tasks/pull-requests/plain-report.js'
import { forgeOf } from '../../../src/tasks/pull-requests/forge/index.js'
import { makeRepository, route } from './repository.js'

t.setTimeout(600_000)
const gitea = await startGitea()
t.teardown(() => gitea.stop())
const repository = await makeRepository(gitea, t.testdir({}), 'countersign')
const head = await repository.push('rate', 'shop.env', 'RATE=5\n', true)
const number = await repository.open('rate', 'Raise the rate')
const variables = await repository.pullJob(number, 'opened', head)
const forge = forgeOf(variables)
const pull = await forge.pullRequest(number)

await t.test('the event names the pull request', async (t) => {
  t.match(await forge.event(), { kind: 'pushed', pull: { number, head, author: 'erin' } })
  t.equal(await forge.mergedBy(head), undefined)
})

await t.test('a pending status holds back the merge', async (t) => {
  await forge.report(pull, 'countersign', plainReport('pending', 'waits'))
  t.equal(await repository.status(head), 'pending')
  t.equal(await repository.merge(number), undefined)
})

await t.test("the comment is edited, and users' text in it stays text", async (t) => {
  const [first = ''] = await repository.comments(number)
  await repository.call('POST', `${route}/issues/${number}/comments`, { body: first })
  const notes = ['```', '@erin #1 <img src=x> [a](https://example.com)', '~~~\n```\n# large']
  await forge.report(pull, 'countersign', plainReport('success', 'approved', notes))
  const [text = '', ...others] = await repository.comments(number)
  t.same(others, [first])
  const body = { text, mode: 'comment', context: 'erin/config' }
  const html = String(await repository.call('POST', '/markup', body))
  t.match(html, '@erin #1 &lt;img')
  t.notMatch(html.replace(/^[^]*?<\/h3>/, ''), /<a |<img|<h1/)
})

await t.test('the commit of a squash leads to its pull request', async (t) => {
  const mergeCommit = (await repository.merge(number)) ?? ''
  t.not(mergeCommit, head)
  const event = await forgeOf(await repository.pushJob(mergeCommit)).event()
  t.match(event, { kind: 'branch', pull: { number, head, mergeCommit } })
  t.equal(await forge.headOf('main'), mergeCommit)
})

await t.test('a wrong token is told which rights it needs', async (t) => {
  await t.rejects(forgeOf({ ...variables, GITEA_TOKEN: 'f'.repeat(40) }).pullRequest(number), {
    code: 'FORGE_REFUSED',
    details: { next: /write:repository/ },
  })
})
