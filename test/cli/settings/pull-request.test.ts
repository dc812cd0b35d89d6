// @integration
/** `countersign import --pull-request` with a real state machine and a stand-in for GitHub. */
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import path from 'node:path'
import { text as textOf } from 'node:stream/consumers'
import t from 'tap'
import { limits } from '../../../src/core/approval/index.js'
import { defaultChangeLimits } from '../../../src/core/approval/limits.js'
import { generateIdentity, openRevision } from '../../../src/client/api/index.js'
import { loneMachine, tick } from '../lone-machine.js'
import { run } from '../terminal.js'
import { tryingServices } from '../trying-services.js'

const workingDirectory = t.testdir({})
await run(['init', '--example', '--dir', 'c'], { workingDirectory })
const client = await loneMachine(path.join(workingDirectory, 'c'))
const at = (name: string) => path.join(workingDirectory, name)

const pulls = new Map<number, object>()
const statuses = new Map<string, string>()
const comments = new Map<number, string>()
const forge = {
  isRefusing: false,
  refusesReads: false,
  refusesWrites: false,
  onStatus: (): void => undefined,
}
const newest = 'c'.repeat(40)
const server = createServer((request, response) => {
  void textOf(request).then((text) => {
    const sent = JSON.parse(text || '{}') as { state: string; body: string }
    const [, kind, key = ''] =
      /(branches|statuses|pulls|issues\/comments|issues)\/(\w+)/.exec(request.url ?? '') ?? []
    const id = Number(key)
    const user = { id: 1 }
    const answer = (value: unknown) =>
      response.setHeader('content-type', 'application/json').end(JSON.stringify(value))
    const isRefused = kind === 'pulls' ? forge.refusesReads : forge.refusesWrites
    if (forge.isRefusing || isRefused) return response.writeHead(403).end('{}')
    if (kind === 'branches') return answer({ commit: { sha: newest } })
    if (kind === 'pulls') return answer(pulls.get(id))
    if (kind === 'statuses') {
      statuses.set(key, sent.state)
      forge.onStatus()
      return answer({ creator: user })
    }
    if (request.method === 'GET') {
      const isListed = comments.has(id) && !/[?&]page=(?!1\b)/.test(request.url ?? '')
      return answer(isListed ? [{ id, user, body: comments.get(id) }] : [])
    }
    comments.set(id, sent.body)
    return answer({})
  })
}).listen(0, '127.0.0.1')
await once(server, 'listening')
t.teardown(() => {
  server.close().closeAllConnections()
})

const cliInWords = (line: string, environment = {}) =>
  run([...line.split(' '), '--dir', 'c'], { workingDirectory, client, environment })
const cli = (line: string, environment = {}) => cliInWords(`${line} --json`, environment)
const changeOf = async (id: string) => (await client.getChange(id)).value
const active = async (prefix: string) =>
  Object.fromEntries(
    (await client.list(`/prod/${prefix}/`)).value.flatMap(({ path, content }) => {
      const name = path.slice(path.lastIndexOf('/') + 1)
      return content.kind === 'value' && name !== '~layout' ? [[name, content.value]] : []
    }),
  )

async function approve(id: string): Promise<void> {
  for (const person of ['bob', 'carol'])
    t.equal((await cli(`approve ${id} --as ${person} --yes`)).exit, 0)
}

interface Event {
  readonly state?: 'open' | 'merged' | 'closed'
  readonly commit?: number
  /** The forge has seen a newer event. */
  readonly isLate?: true
  readonly more?: string
  readonly author?: string
  readonly base?: string
}

let commits = 100
async function job(number: number, prefix: string, files: string, event: Event = {}) {
  const { state = 'open', commit = (commits += 1), more = '', author = 'erin' } = event
  const head = String(commit).padStart(40, 'a')
  const pull = {
    number,
    state: state === 'open' ? 'open' : 'closed',
    merged: state === 'merged',
    title: 'Raise the rate',
    head: { sha: head },
    base: { ref: event.base ?? 'main' },
    user: { login: author },
    html_url: `https://git.example/shop/config/pull/${number}`,
  }
  if (event.isLate !== true) pulls.set(number, pull)
  const ended = await runJob(prefix, files, { pull_request: pull }, {}, more)
  return { ...ended, status: statuses.get(head) }
}

async function runJob(prefix: string, files: string, event: object, variables: object, more = '') {
  const repository = { default_branch: 'main' }
  writeFileSync(at('event.json'), JSON.stringify({ ...event, repository }))
  writeFileSync(at('shop.env'), files)
  const call = [
    `import shop.env --below /prod/${prefix} --as agent --yes --pull-request${more}`,
    {
      GITHUB_ACTIONS: 'true',
      GITHUB_ACTOR: 'frank',
      GITHUB_SHA: String((commits += 1)).padStart(40, 'b'),
      GITHUB_SERVER_URL: 'https://git.example',
      GITHUB_REPOSITORY: 'shop/config',
      GITHUB_API_URL: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
      GITHUB_TOKEN: 'token',
      GITHUB_EVENT_NAME: 'pull_request',
      GITHUB_EVENT_PATH: at('event.json'),
      ...variables,
    },
  ] as const
  const ran = await cli(...call)
  const [change] = ran.exit === 0 ? (ran.json.result['changes'] as { changeId: string }[]) : []
  const id = ran.exit === 0 ? (change?.changeId ?? '') : String(ran.json.error.details['changeId'])
  return {
    ran,
    id,
    change,
    code: ran.exit === 0 ? 'ok' : ran.json.error.code,
  }
}

await t.test('pushes revise one change, and the merge activates it', async (t) => {
  const first = await job(1, 'a', 'RATE=5\n', { commit: 1 })
  t.match(first, { change: { state: 'OPEN', revision: 1 }, status: 'pending' })
  const { id } = first
  t.equal(
    openRevision(await changeOf(id), client.machine.status()).body.ticket,
    'https://git.example/shop/config/pull/1',
  )
  t.match(await job(1, 'a', 'RATE=6\n'), { id, change: { revision: 2 } })
  t.match(await job(1, 'a', 'RATE=5\n', { commit: 1, isLate: true }), { code: 'ok' })
  t.equal((await changeOf(id)).revision, 2, 'the late job of the first push undoes nothing')
  await approve(id)
  t.same(await active('a'), {}, 'approvals alone activate nothing')
  const same = await job(1, 'a', '# why\nRATE=6\n')
  t.match(same, { change: { state: 'APPROVED', revision: 2 }, status: 'success' })
  for (const time of ['first', 'again']) {
    t.match(
      await job(1, 'a', 'RATE=6\n', { state: 'merged' }),
      { id, change: { state: 'ACTIVE' } },
      time,
    )
  }
  t.same(await active('a'), { RATE: 6 })
})

await t.test('a merge of other files, or without approvals, activates nothing', async (t) => {
  const { id } = await job(2, 'b', 'RATE=5\n')
  t.match(await job(2, 'b', 'RATE=5\n', { state: 'merged' }), {
    code: 'NOT_APPROVED',
    status: 'pending',
  })
  await approve(id)
  t.match(await job(2, 'b', 'RATE=5\nMORE=1\n', { state: 'merged' }), { id, code: 'NOT_APPROVED' })
  t.match(comments.get(2), 'need new approvals')
  t.same(await active('b'), {})
  await approve(id)
  await job(2, 'b', 'RATE=5\nMORE=1\n', { state: 'merged' })
  t.same(await active('b'), { RATE: 5, MORE: 1 })
})

await t.test(
  'two merges keep their approvals in any order, unless they write the same path',
  async (t) => {
    const more = ' --prune'
    for (const [number, files] of [
      [3, 'A=1\n'],
      [4, 'B=1\n'],
      [5, 'A=2\n'],
    ] as const)
      await approve((await job(number, 'c', files, { more })).id)
    t.match(await job(4, 'c', 'A=1\nB=1\n', { state: 'merged', more }), { code: 'ok' })
    t.same(await active('c'), { B: 1 })
    t.match(await job(3, 'c', 'A=1\n', { state: 'merged', more }), { code: 'ok' })
    t.match(await job(5, 'c', 'A=2\nB=1\n', { state: 'merged', more }), { code: 'NOT_APPROVED' })
    t.same(await active('c'), { A: 1, B: 1 })
  },
)

await t.test('closing withdraws, and reopening proposes again', async (t) => {
  const { id } = await job(6, 'd', 'RATE=5\n')
  t.match(await job(6, 'd', '"broken', { state: 'closed' }), { id, change: { state: 'WITHDRAWN' } })
  const reopened = await job(6, 'd', 'RATE=5\n')
  t.not(reopened.id, id)
  await job(6, 'd', '', { state: 'closed', isLate: true })
  t.equal((await changeOf(reopened.id)).state, 'OPEN', 'a late closing withdraws nothing')
  await job(6, 'd', '', { state: 'closed' })
})

await t.test('a push that undoes the edit withdraws the change', async (t) => {
  const { id } = await job(7, 'a', 'RATE=7\n')
  t.match(await job(7, 'a', 'RATE=6\n'), { code: 'ok', status: 'success' })
  t.equal((await changeOf(id)).state, 'WITHDRAWN')
})

await t.test('a change without revisions left is followed by a new one', async (t) => {
  const ids: string[] = []
  for (let rate = 0; rate <= defaultChangeLimits.revisionsPerChange; rate += 1)
    ids.push((await job(8, 'e', `RATE=${rate}\n`)).id)
  const changes = await Promise.all([...new Set(ids)].map(changeOf))
  t.same(
    changes.map(({ state }) => state),
    ['WITHDRAWN', 'OPEN'],
  )
})

await t.test('broken files and too many paths fail the status', async (t) => {
  t.match(await job(9, 'f', 'A="open\n'), { code: 'INPUT_INVALID', status: 'failure' })
  const many = Array.from({ length: limits.largeOpsMax + 1 }, (_, n) => `N${n}=1\n`).join('')
  t.match(await job(9, 'f', many), { code: 'TOO_LARGE', status: 'failure' })
})

await t.test('a job that cannot tell whether it is outdated changes nothing', async (t) => {
  const { id } = await job(77, 'late', 'RATE=6\n')
  const comment = comments.get(77)
  forge.refusesReads = true
  for (const event of [{}, { state: 'closed' }] as const)
    t.match(await job(77, 'late', 'RATE=5\n', { ...event, isLate: true }), {
      code: 'FORGE_REFUSED',
    })
  forge.refusesReads = false
  t.match(await changeOf(id), { state: 'OPEN', revision: 1 })
  t.equal(comments.get(77), comment)
  await job(77, 'late', '', { state: 'closed' })
})

await t.test(
  'a forge that takes no status loses no change, and the next run shows it',
  async (t) => {
    forge.refusesWrites = true
    const { id, ran, status } = await job(10, 'g', 'RATE=5\n', { commit: 2 })
    forge.refusesWrites = false
    t.equal(status, undefined)
    t.match(ran.stderr, 'does not show this result')
    t.match(await job(10, 'g', 'RATE=5\n', { commit: 2 }), {
      id,
      change: { revision: 1 },
      status: 'pending',
    })
  },
)

await t.test('--wait keeps the status current until the change is approved', async (t) => {
  const { id, code } = await job(11, 'h', 'RATE=5\n', { more: ' --wait 0' })
  t.equal(code, 'NOT_APPROVED')
  const pending = new Promise<void>((resolve) => (forge.onStatus = resolve))
  const waiting = job(11, 'h', 'RATE=5\n', { more: ' --wait 1h' })
  await pending
  await approve(id)
  t.match(await waiting, { change: { state: 'APPROVED' }, status: 'success' })
})

await t.test('the author and the pusher are named, so that they cannot approve', async (t) => {
  const { id } = await job(12, 'i', 'RATE=5\n', { author: 'Grace' })
  t.same(openRevision(await changeOf(id), client.machine.status()).body.requestedBy, [
    'github:frank',
    'github:grace',
  ])
})

await t.test('an ordinary import does not count on the change of a pull request', async (t) => {
  const { id } = await job(13, 'j', 'RATE=5\n')
  const ran = await cli('import shop.env --below /prod/j --as agent --yes --model m')
  t.match(ran.json.result, { waiting: 0, changes: [{ state: 'OPEN' }] })
  t.equal((await changeOf(id)).state, 'OPEN')
})

await t.test('running the job again does not undo a rejection', async (t) => {
  const one = [{ count: 1, group: 'operators' }]
  const propose = { groups: ['operators'], agents: 'sponsored' }
  const rule = {
    id: 'veto',
    paths: ['/prod/k/**'],
    propose,
    need: [{ count: 2, group: 'operators' }],
    veto: one,
  }
  await writeFile(at('veto.json'), JSON.stringify({ format: 1, rules: [rule] }))
  const added = await cli(
    'propose --set-file /sys/policies/veto=veto.json --title v --as alice --yes',
  )
  await approve(String(added.json.result['changeId']))
  const { id } = await job(14, 'k', 'RATE=5\n')
  t.equal((await cli(`reject ${id} --as bob --yes --reason no`)).exit, 0)
  t.equal((await changeOf(id)).state, 'REJECTED')
  t.match(await job(14, 'k', 'RATE=5\n'), { id, code: 'NOT_APPROVED', status: 'failure' })
  t.match(await job(14, 'k', 'RATE=4\n'), { change: { state: 'OPEN', revision: 1 } })
})

await t.test('a change is revised when its secret differs, whatever the commit', async (t) => {
  const { recipient } = await generateIdentity()
  await writeFile(
    at('service.json'),
    JSON.stringify({ name: 'shop', reads: [], calls: [], recipient }),
  )
  const added = await cli(
    'propose --set-file /sys/services/shop=service.json --title s --as alice --yes',
  )
  await approve(String(added.json.result['changeId']))
  const more = ' --seal-secrets shop'
  const files = 'DB_PASSWORD=correct-horse-battery\n'
  const { id } = await job(15, 'l', 'DB_PASSWORD=green-leaves-falling\n', { more, commit: 3 })
  t.match(await job(15, 'l', files, { more, commit: 3 }), { id, change: { revision: 2 } })
  t.notMatch(comments.get(15), 'correct-horse')
  await approve(id)
  t.match(await job(15, 'l', files, { more, commit: 4 }), { id, change: { state: 'APPROVED' } })
  t.match(await job(15, 'l', files, { more, commit: 4, state: 'merged' }), {
    id,
    change: { state: 'ACTIVE', revision: 2 },
  })
})

await t.test(
  'the job fails on a secret that it cannot compare, and its comment says so',
  async (t) => {
    await writeFile(at('secret.txt'), 'green-tea-1')
    const sealed = await cli(
      'propose --seal /prod/by-hand/PASSWORD=secret.txt --for shop --title s --as alice --yes',
    )
    await approve(String(sealed.json.result['changeId']))
    const { code, status } = await job(901, 'by-hand', 'PASSWORD=green-tea-2\n', {
      more: ' --seal-secrets shop',
    })
    t.equal(code, 'EDIT_CONFLICT')
    t.match(status, /^(failure|error)$/)
    t.match(comments.get(901), /PASSWORD.*cannot be compared.*--use-file/s)
  },
)

await t.test('pull knows which file a pull request has changed', async (t) => {
  const merge = async (number: number, files: string): Promise<void> => {
    await approve((await job(number, 'two-files', files, { commit: 5 })).id)
    await job(number, 'two-files', files, { commit: 5, state: 'merged' })
  }
  await merge(902, 'A=1\n')
  await merge(903, 'A=1\nB=2\n')
  for (const name of ['shop.env', 'worker.env']) await writeFile(at(name), 'A=1\n')
  t.match((await cli('pull worker.env --below /prod/two-files/')).json.error, {
    message: 'another file',
  })
  t.same((await cli('pull shop.env --below /prod/two-files/')).json.result['pulled'], [
    '/prod/two-files/B',
  ])
  // An agent may have only ten open changes.
  for (const { changeId } of (await client.listChanges({ states: ['OPEN'] })).value) {
    await cli(`withdraw ${changeId} --as agent --yes`)
  }
})

/** A job on main that no merge has started. */
const onMain = (prefix: string, files: string, commit = newest) =>
  runJob(
    prefix,
    files,
    {},
    { GITHUB_EVENT_NAME: 'schedule', GITHUB_REF: 'refs/heads/main', GITHUB_SHA: commit },
  )
const older = 'd'.repeat(40)

async function approved(number: number, prefix: string, files: string): Promise<string> {
  const { id } = await job(number, prefix, files, { commit: number })
  await approve(id)
  return id
}

function mergeWithoutJob(number: number, more: object = {}): void {
  const merge = { state: 'closed', merged_at: new Date((commits += 1) * 1000).toISOString() }
  pulls.set(number, { ...pulls.get(number), ...merge, ...more })
}

await t.test('one job activates all merged changes in order, and names the rest', async (t) => {
  const ids = [await approved(20, 'm', 'A=1\n'), await approved(21, 'm', 'B=1\n')]
  const { id } = await job(22, 'm', 'C=1\n')
  for (const number of [22, 21, 20]) mergeWithoutJob(number)
  t.match((await onMain('m', 'A=1\nB=1\nC=1\n')).ran.json.error, {
    code: 'NOT_APPROVED',
    details: { changeId: id, left: [{ pullRequest: 22 }] },
  })
  t.same(await active('m'), { A: 1, B: 1 })
  const [second, first] = await Promise.all(ids.map(changeOf))
  t.ok(Number(first?.activatedIndex) < Number(second?.activatedIndex))
  await approve(id)
  t.match(await onMain('m', 'A=1\nB=1\nC=1\n'), { code: 'ok', id })
  t.same((await onMain('m', 'A=1\nB=1\nC=1\n')).ran.json.result, { event: 'other', changes: [] })
})

await t.test(
  'a job with older files fails, and keeps the approvals of a later merge',
  async (t) => {
    await approved(23, 'n', 'A=1\n')
    const id = await approved(24, 'n', 'B=1\n')
    mergeWithoutJob(24)
    t.match(await job(23, 'n', 'A=1\n', { state: 'merged' }), { code: 'NOT_APPROVED', id })
    t.same(await active('n'), { A: 1 })
    const both = await Promise.all([onMain('n', 'A=1\nB=1\n'), onMain('n', 'A=1\nB=1\n')])
    t.match(both, [{ code: 'ok' }, { code: 'ok' }], 'two jobs at once')
    t.match(await changeOf(id), { state: 'ACTIVE', revision: 1 })
  },
)

await t.test('a change that was merged with other content needs new approvals', async (t) => {
  const id = await approved(25, 'o', 'A=1\n')
  await approved(26, 'o', 'B=1\n')
  mergeWithoutJob(25, { head: { sha: older } })
  t.match(await job(26, 'o', 'A=2\nB=1\n', { state: 'merged', commit: 26 }), {
    code: 'NOT_APPROVED',
    id,
  })
  t.match(await onMain('o', 'A=1\nB=1\nMORE=1\n'), { code: 'NOT_APPROVED', id })
  t.same(await active('o'), { B: 1 })
  await approve(id)
  t.match(await onMain('o', 'A=1\nB=1\nMORE=1\n'), { change: { state: 'ACTIVE', revision: 2 } })
})

await t.test('what is left of a stale change is proposed again', async (t) => {
  const stale = await approved(27, 'p', 'A=1\nB=1\n')
  await approved(28, 'p', 'A=2\n')
  for (const number of [27, 28]) mergeWithoutJob(number)
  t.match(await onMain('p', 'A=2\nB=1\n', older), { code: 'NOT_APPROVED', id: stale })
  await approve((await onMain('p', 'A=2\nB=1\n')).id)
  t.match(await onMain('p', 'A=2\nB=1\n'), { code: 'ok' })
  t.same(await active('p'), { A: 2, B: 1 })
})

await t.test('a change that includes an earlier merge keeps its approvals', async (t) => {
  await approved(29, 'q', 'A=1\n')
  const id = await approved(30, 'q', 'A=1\nB=1\n')
  for (const number of [29, 30]) mergeWithoutJob(number)
  t.match(await onMain('q', 'A=1\nB=1\n'), { code: 'ok', id })
})

await t.test(
  'a merge into another branch activates nothing, until the prefix follows it',
  async (t) => {
    const id = await approved(31, 'r', 'A=1\n')
    const elsewhere = { state: 'merged', base: 'other' } as const
    t.match(await job(31, 'r', 'A=1\n', elsewhere), { code: 'USAGE' })
    t.match(await onMain('r', 'A=1\n'), { code: 'ok' })
    t.same(await active('r'), {})
    await cli(`activate ${id} --as bob --yes`)
    await approved(32, 'r', 'A=2\n')
    t.match(await job(32, 'r', 'A=2\n', elsewhere), { change: { state: 'ACTIVE' } })
  },
)

await t.test('the commit of a merge queue is green only with approved content', async (t) => {
  const inQueue = async (number: number, files: string) => {
    const commit = String((commits += 1)).padStart(40, 'e')
    const group = {
      head_sha: commit,
      head_ref: `refs/heads/gh-readonly-queue/main/pr-${number}-${older}`,
    }
    const { code } = await runJob(
      's',
      files,
      { merge_group: group },
      { GITHUB_EVENT_NAME: 'merge_group' },
    )
    return [code, statuses.get(commit)]
  }
  await approved(33, 's', 'A=1\n')
  const { id } = await job(34, 's', 'B=1\n')
  t.same(await inQueue(34, 'A=1\nB=1\n'), ['NOT_APPROVED', 'failure'])
  await approve(id)
  t.same(await inQueue(34, 'A=1\nB=2\n'), ['NOT_APPROVED', 'failure'])
  t.same(await inQueue(34, 'A=1\nB=1\n'), ['ok', 'success'])
  pulls.set(35, { ...pulls.get(34), number: 35 })
  t.same(await inQueue(35, 'A=1\nB=1\n'), ['ok', 'success'], 'one that changes no value')
  t.same(await inQueue(35, 'A=1\nC=1\n'), ['NOT_APPROVED', 'failure'])
  t.same(await active('s'), {})
  for (const number of [33, 34]) mergeWithoutJob(number)
  await onMain('s', 'A=1\nB=1\n')
  t.same(await active('s'), { A: 1, B: 1 })
})

await t.test('a silent forge, a freeze and an expired change each fail the job', async (t) => {
  const id = await approved(36, 't', 'A=1\n')
  mergeWithoutJob(36)
  forge.isRefusing = true
  t.match(await onMain('t', 'A=1\n'), { code: 'FORGE_REFUSED', id })
  forge.isRefusing = false
  const freeze = await cli('freeze add /prod/t/ --for 1h --reason sale --as alice --yes')
  await approve(String(freeze.json.result['changeId']))
  await tick(client, at('c'))
  t.match((await onMain('t', 'A=1\n')).ran.json.error, {
    code: 'FROZEN',
    message: /Pull request 36/,
  })
  await tick(client, at('c'), Number((await changeOf(id)).useDeadline) + 1)
  t.match((await onMain('t', 'A=1\n', older)).ran.json.error, {
    details: { changeId: id, state: 'EXPIRED' },
  })
  t.same(await active('t'), {})
})

await t.test('two pull requests that add settings keep their approvals', async (t) => {
  const file = (one: string, other: string): string => `C=1\n${one}B=1\n${other}A=1\n`
  const merge = (number: number, text: string) =>
    job(number, 'added', text, { state: 'merged', commit: 9000 + number })
  const push = (number: number, text: string) =>
    job(number, 'added', text, { commit: 9000 + number })
  await approve((await push(900, file('', ''))).id)
  await merge(900, file('', ''))
  await approve((await push(901, file('X=1\n', ''))).id)
  const { id } = await push(902, file('', 'Y=1\n'))
  await approve(id)
  await merge(901, file('X=1\n', ''))
  const both = file('X=1\n', 'Y=1\n')
  for (const text of [file('', 'Y=1\n'), both]) {
    await push(902, text)
    t.match(await changeOf(id), { state: 'APPROVED', revision: 1 })
  }
  await merge(902, both)
  t.equal((await changeOf(id)).state, 'ACTIVE')
  t.equal((await cli('drift shop.env --below /prod/added/')).exit, 0)
})

await t.test('the job waits for a trial, and puts its verdict above the difference', async (t) => {
  const services = await tryingServices(client, workingDirectory, { tried: '/prod/tried/**' })
  services.answerNext('tried', 'fail', 'tried does not start with this.\nerror: no such port')
  const { id, change, code, status } = await job(900, 'tried', 'PORT=x\n')
  t.same([code, status], ['ok', 'pending'])
  t.match(change, { trials: [{ state: 'failed' }] })
  t.match(comments.get(900), /Trial of tried failed.*no such port.*Difference.*push again/s)
  t.notMatch(comments.get(900), 'countersign approve')
  services.answerNext('tried', 'pass', 'tried starts with this.')
  t.equal((await job(900, 'tried', 'PORT=80\n')).id, id)
  t.match(comments.get(900), /Trial of tried passed.*countersign approve/s)
})

await t.test('paths with different readers get the advice of one job for each', async (t) => {
  const readers = JSON.stringify({
    paths: ['/prod/two/B'],
    people: ['agent', 'alice', 'bob', 'carol'],
    groups: [],
  })
  const { json } = await cli(
    `propose --title Hide --set /sys/readers/two=${readers} --as alice --yes`,
  )
  await approve(String(json.result['changeId']))
  const { ran } = await job(90, 'two', 'A=1\nB=2\n')
  t.match(ran.json.error, { code: 'TOO_LARGE', details: { next: /a job of its own/ } })
})
