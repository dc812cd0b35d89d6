// @integration
/** The calls to GitHub and GitLab, against a server on loopback that answers as their API descriptions say. */
import { once } from 'node:events'
import { writeFile } from 'node:fs/promises'
import http from 'node:http'
import type { AddressInfo } from 'node:net'
import path from 'node:path'
import { text } from 'node:stream/consumers'
import t from 'tap'
import { plainReport } from '../../../../src/tasks/pull-requests/plain-report.js'
import { forgeLimits, forgeOf } from '../../../../src/tasks/pull-requests/forge/index.js'

type Reply = readonly [status: number, body: unknown, headers?: Record<string, string>]

/** The replies to each call, in order. The last one repeats. */
let replies: Record<string, Reply[]> = {}
let calls: { call: string; body: Record<string, unknown>; token: string | undefined }[] = []
let version: unknown
const server = http.createServer((request, response) => {
  void text(request).then((sent) => {
    const call = `${request.method ?? ''} ${request.url ?? ''}`.replace('per_page=100&', '')
    const body = JSON.parse(sent === '' ? '{}' : sent) as Record<string, unknown>
    calls.push({ call, body, token: request.headers.authorization })
    version = request.headers['x-github-api-version']
    const queue = replies[call] ?? []
    const [status, json, headers] = (queue.length > 1 ? queue.shift() : queue[0]) ?? [404, {}]
    response.writeHead(status, headers).end(JSON.stringify(json))
  })
})
await once(server.listen(0, '127.0.0.1'), 'listening')
t.teardown(() => {
  server.close().closeAllConnections()
})
t.beforeEach(() => {
  calls = []
})

const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
const head = 'a'.repeat(40)
const merge = 'b'.repeat(40)
const eventFile = path.join(t.testdir({}), 'event.json')
const waits: number[] = []
const pacing = {
  wait(ms: number) {
    waits.push(ms)
    return Promise.resolve()
  },
}
const onGitHub = {
  GITHUB_ACTIONS: 'true',
  GITHUB_TOKEN: 'token-of-the-job',
  GITHUB_API_URL: url,
  GITHUB_SERVER_URL: url,
  GITHUB_REPOSITORY: 'o/r',
  GITHUB_EVENT_NAME: 'push',
  GITHUB_EVENT_PATH: eventFile,
}
const onGitLab = {
  GITLAB_CI: 'true',
  GITLAB_TOKEN: 'token-of-the-job',
  CI_API_V4_URL: url,
  CI_PROJECT_URL: `${url}/o/r`,
  CI_PROJECT_ID: '3',
  CI_PIPELINE_ID: '9',
  CI_COMMIT_SHA: head,
}
const github = forgeOf(onGitHub, pacing)
const pull = {
  number: 7,
  state: 'open',
  title: '',
  head,
  base: 'main',
  author: 'erin',
  url: '',
} as const
const open = {
  number: 7,
  state: 'open',
  head: { sha: head },
  base: { ref: 'main' },
  user: { login: 'erin' },
  merge_commit_sha: merge,
}
const merged = { ...open, state: 'closed', merged_at: '2026-01-01T00:00:00Z' }
const request = {
  iid: 7,
  state: 'opened',
  sha: head,
  target_branch: 'main',
  author: { username: 'erin' },
}
const report = plainReport('pending', 'waits')
const status = `POST /repos/o/r/statuses/${head}`
const comments = '/repos/o/r/issues/7/comments'

async function firstComment(): Promise<string> {
  replies = {
    [status]: [[201, { creator: { id: 1 } }]],
    [`GET ${comments}?page=1`]: [[200, []]],
    [`POST ${comments}`]: [[201, {}]],
  }
  await github.report(pull, 'countersign', report)
  return String(calls.splice(0).at(-1)?.body['body'])
}

await t.test('the events of GitHub are told apart', async (t) => {
  replies = { [`GET /repos/o/r/commits/${merge}/pulls?page=1`]: [[200, [open, merged]]] }
  const onMain = { kind: 'branch', branch: 'main', defaultBranch: '', commit: merge }
  const mergedAt = Date.parse(merged.merged_at)
  const isMerged = { ...onMain, pull: { ...pull, state: 'merged', mergeCommit: merge, mergedAt } }
  for (const [event, expected] of [
    [{ pull_request: open }, { kind: 'pushed', pull }],
    [
      { pull_request: { ...open, state: 'closed' } },
      { kind: 'closed', pull: { ...pull, state: 'closed' } },
    ],
    [{ pull_request: merged }, { ...isMerged, commit: '', isOfClosing: true }],
    [{ ref: 'refs/heads/main', after: merge }, isMerged],
    [
      { ref: 'refs/heads/other', after: merge },
      { ...onMain, branch: 'other', pull: undefined },
    ],
    [{ ref: 'refs/tags/main', after: merge }, { kind: 'other' }],
    [{ ref: 'refs/heads/main', after: '0'.repeat(40) }, { kind: 'other' }],
  ]) {
    await writeFile(eventFile, JSON.stringify(event))
    t.strictSame(await github.event(), expected)
  }
})

await t.test('the own comment is found on a later page, and its double is removed', async (t) => {
  const body = await firstComment()
  const link = `<${url}/elsewhere>; rel="next"`
  replies[`GET ${comments}?page=1`] = [[200, [{ id: 1, user: { id: 2 }, body }], { link }]]
  replies[`GET ${comments}?page=2`] = [[200, [2, 3].map((id) => ({ id, user: { id: 1 }, body }))]]
  replies['PATCH /repos/o/r/issues/comments/2'] = [[200, {}]]
  await github.report(pull, 'countersign', plainReport('success', 'approved'))
  t.same(calls[0]?.body, { state: 'success', context: 'countersign', description: 'approved' })
  t.same(
    calls.slice(3).map(({ call }) => call),
    ['PATCH /repos/o/r/issues/comments/2', 'DELETE /repos/o/r/issues/comments/3'],
  )
})

await t.test('a comment whose answer was lost is not added again', async (t) => {
  const body = await firstComment()
  replies[`POST ${comments}`] = [[502, {}]]
  replies[`GET ${comments}?page=1`] = [
    [200, []],
    [200, [{ id: 1, user: { id: 1 }, body }]],
  ]
  await github.report(pull, 'countersign', report)
  t.equal(calls.filter(({ call }) => call === `POST ${comments}`).length, 1)
})

await t.test('a failure says what to do, follows no redirect and hides the token', async (t) => {
  const again = forgeLimits.attemptsMax
  const cases: [Reply, Record<string, unknown>, number][] = [
    [[307, {}, { location: `${url}/elsewhere` }], { details: { next: /no redirect/ } }, 1],
    [
      [403, { message: 'not token-of-the-job' }],
      { message: /"not \(token\)"/, details: { next: /statuses: write/ } },
      1,
    ],
    [[403, {}, { 'retry-after': '1' }], { code: 'FORGE_UNAVAILABLE' }, again],
    [[503, {}], { code: 'FORGE_UNAVAILABLE' }, again],
    [[200, { number: 7, head: { sha: '../x' } }], { message: /not answer with a pull request/ }, 1],
  ]
  for (const [reply, error, count] of cases) {
    replies = { 'GET /repos/o/r/pulls/7': [reply] }
    t.match(await github.pullRequest(7).catch((thrown: unknown) => thrown), error)
    t.same(
      calls.splice(0).map(({ token }) => token),
      Array(count).fill('Bearer token-of-the-job'),
    )
  }
})

await t.test('a call names the version, and waits as long as a rate limit asks', async (t) => {
  const date = new Date(1_000_000).toUTCString()
  const usedUp = { date, 'x-ratelimit-remaining': '0', 'x-ratelimit-reset': '1300' }
  const cases: [Reply, number][] = [
    [[403, {}, { 'retry-after': '120' }], 2],
    [[503, {}, { date, 'retry-after': new Date(1_180_000).toUTCString() }], 3],
    [[429, {}, { date, 'ratelimit-remaining': '0', 'ratelimit-reset': '1240' }], 4],
    [[403, {}, usedUp], 5],
    [[200, open, usedUp], 5],
    [[403, { message: 'You have exceeded a secondary rate limit.' }], 1],
  ]
  for (const [reply, minutes] of cases) {
    replies = { 'GET /repos/o/r/pulls/7': [reply, [200, open]] }
    const forge = forgeOf(onGitHub, pacing)
    await forge.pullRequest(7)
    await forge.pullRequest(7)
    t.equal(Math.round((waits.splice(0).at(-1) ?? 0) / 60_000), minutes)
  }
  t.equal(version, '2022-11-28')
})

await t.test('during a rate limit that is too long to wait for, no call is made', async (t) => {
  replies = { 'GET /repos/o/r/pulls/7': [[429, {}, { 'retry-after': '3000' }]] }
  const forge = forgeOf(onGitHub, pacing)
  for (const number of [7, 8])
    await t.rejects(forge.pullRequest(number), { code: 'FORGE_UNAVAILABLE', message: /rate limit/ })
  t.equal(calls.length, 1)
})

await t.test('on GitLab, a merge train is a queue, and a schedule has its branch', async (t) => {
  replies = {
    'GET /projects/3/merge_requests/7': [[200, request]],
    'GET /projects/3/repository/branches/a%2Fb': [[200, { commit: { id: merge } }]],
  }
  const train = { CI_MERGE_REQUEST_IID: '7', CI_MERGE_REQUEST_EVENT_TYPE: 'merge_train' }
  t.strictSame(await forgeOf({ ...onGitLab, ...train }).event(), {
    kind: 'queued',
    pull,
    commit: head,
  })
  const scheduled = forgeOf({ ...onGitLab, CI_COMMIT_BRANCH: 'a/b' })
  t.match(await scheduled.event(), { kind: 'branch', branch: 'a/b', commit: head })
  t.equal(await scheduled.headOf('a/b'), merge)
})

await t.test('a list without an end is given up', async (t) => {
  await firstComment()
  for (let page = 1; page <= forgeLimits.pagesMax; page += 1) {
    replies[`GET ${comments}?page=${page}`] = [[200, [], { link: 'rel="next"' }]]
  }
  await t.rejects(github.report(pull, 'countersign', report), { message: /more than 100 pages/ })
})

await t.test('on GitLab, a merge is found by its commit, however it was made', async (t) => {
  const push = { CI_PIPELINE_SOURCE: 'push', CI_COMMIT_BRANCH: 'main' }
  for (const [made, commit, kind] of [
    [{ merge_commit_sha: merge }, merge, 'merged'],
    [{ squash_commit_sha: merge }, merge, 'merged'],
    [{}, head, 'merged'],
    [{ merge_commit_sha: merge }, head, 'other'],
    [{ state: 'opened' }, head, 'other'],
  ] as const) {
    const call = `GET /projects/3/repository/commits/${commit}/merge_requests?page=1`
    replies = { [call]: [[200, [{ ...request, state: 'merged', ...made }]]] }
    const event = await forgeOf({ ...onGitLab, ...push, CI_COMMIT_SHA: commit }).event()
    t.equal(event.kind === 'branch' && (event.pull?.state ?? 'other'), kind)
  }
})

await t.test("on GitLab, the status joins the job's pipeline, and may stay pending", async (t) => {
  const notes = '/projects/3/merge_requests/7/notes'
  replies = {
    'GET /projects/3/merge_requests/7': [[200, { ...request, sha: merge }]],
    [`POST /projects/3/statuses/${head}`]: [
      [400, { message: 'Cannot transition status via :enqueue from :pending' }],
    ],
    'GET /user': [[200, { id: 1 }]],
    [`GET ${notes}?page=1`]: [[200, []]],
    [`POST ${notes}`]: [[201, {}]],
  }
  const gitlab = forgeOf({ ...onGitLab, CI_MERGE_REQUEST_IID: '7' })
  t.strictSame(await gitlab.event(), { kind: 'pushed', pull })
  await gitlab.report(pull, 'countersign', report)
  t.same(calls[1]?.body, {
    state: 'pending',
    name: 'countersign',
    description: 'waits',
    pipeline_id: 9,
  })
  t.equal(calls.at(-1)?.call, `POST ${notes}`)
})

await t.test('missing and wrong variables are named', (t) => {
  t.throws(() => forgeOf({}), /not a job of/)
  t.throws(() => forgeOf({ ...onGitLab, GITLAB_TOKEN: '' }), /GITLAB_TOKEN is not set/)
  t.throws(() => forgeOf({ ...onGitHub, GITHUB_TOKEN: 'a\nb' }), /does not hold a token/)
  t.throws(() => forgeOf({ ...onGitHub, GITHUB_REPOSITORY: '../x' }), /GITHUB_REPOSITORY/)
  t.end()
})

await t.test('no text leaves its code block or exceeds a limit', (t) => {
  const hostile = ['```', '   ````', 'a\r```', '/merge', 'a\n/approve', '>>>']
  const long = Array<string>(500).fill('é'.repeat(2000))
  const { comment, summary } = plainReport('failure', '😀'.repeat(200), [...hostile, ...long])
  t.same(comment.match(/^ {0,3}[`/>].*/gm), ['```text', '```'])
  t.ok(Buffer.byteLength(comment) <= forgeLimits.commentBytesMax)
  t.match(comment, /and \d+ more lines/)
  t.equal(summary, `${'?'.repeat(forgeLimits.summaryCharactersMax - 1)}…`)
  t.end()
})
