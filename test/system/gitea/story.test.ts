/** From a push to a running program, with a real Gitea and a real node. The test takes the place of the runner. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { writeFile } from 'node:fs/promises'
import path from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import t from 'tap'
import { startGitea } from '../../../cluster/testing/harness/gitea.js'
import { loopbackHosts } from '../../../cluster/testing/harness/loopback.js'
import { programPath } from '../../../cluster/testing/harness/program.js'
import { listOf, membersOf, textOf } from '../../../src/base/unknown-json.js'
import { run } from '../../cli/terminal.js'
import { makeRepository, route } from './repository.js'

t.setTimeout(600_000)
const workingDirectory = t.testdir({})
const common = ['--dir=cluster', '--timeout=2m']
const context = 'countersign /prod/payments/'
const page = 'https://countersign.example/'

/** Starts the program, and returns a function that waits until it has printed a text. */
function start(...parameters: readonly string[]): (text: string) => Promise<string> {
  const child = spawn(process.execPath, [programPath, ...parameters], { cwd: workingDirectory })
  const ended = once(child, 'close')
  t.teardown(async () => {
    child.stdin.end()
    child.kill('SIGKILL')
    await ended
  })
  let said = ''
  for (const stream of [child.stdout, child.stderr]) {
    stream.on('data', (part: Buffer) => (said += part.toString()))
  }
  return async (text) => {
    while (!said.includes(text)) {
      if (child.stdout.closed) throw new Error(`It ended before "${text}": ${said}`)
      await delay(20)
    }
    return said
  }
}

async function countersign(...words: readonly string[]) {
  const ran = await run([...words, ...common, '--json'], { workingDirectory })
  if (ran.exit !== 0) throw new Error(ran.stdout)
  return ran.json.result
}

/** Runs the pipeline's job on a checkout that has `file`. */
async function job(variables: Readonly<Record<string, string>>, file: string) {
  await writeFile(path.join(workingDirectory, 'shop.env'), file)
  const words = 'import shop.env --below /prod/payments --pull-request --as agent --yes --json'
  const environment = { ...variables, COUNTERSIGN_PAGE: page }
  const { json } = await run([...words.split(' '), ...common], { workingDirectory, environment })
  const change = json.ok ? membersOf(listOf(json.result['changes'])[0]) : {}
  return { json, change, id: textOf(change['changeId']) }
}

async function opened(branch: string, file: string) {
  const head = await repository.push(branch, 'shop.env', file, true)
  const number = await repository.open(branch, 'Change the rate')
  return { head, number, ...(await job(await repository.pullJob(number, 'opened', head), file)) }
}

async function mergedCommit(number: number): Promise<string> {
  const commit = await repository.merge(number)
  if (commit === undefined) throw new Error('The protection of the branch refuses the merge.')
  return commit
}

/** An approval that is signed before the risk report does not count. */
async function approve(id: string, ...people: readonly string[]): Promise<void> {
  for (;;) {
    const { stdout } = await run(['show', id, '--as=bob', ...common], { workingDirectory })
    if (!stdout.includes('no report yet')) break
    await delay(100)
  }
  for (const person of people) await countersign('approve', id, `--as=${person}`, '--yes')
}

await countersign('init', '--example', `--node=node-1=${loopbackHosts(1).join()}`)
const node = start('node', '--config', path.join('cluster', 'nodes', 'node-1', 'node.json'))
const gitea = await startGitea()
t.teardown(() => gitea.stop())
const repository = await makeRepository(gitea, workingDirectory, context)
await node('"msg":"serving"')

const seed = ['--set', '/prod/payments/RATE=4', '--title=Start', '--as=alice', '--yes']
await approve(textOf((await countersign('propose', ...seed))['changeId']), 'bob', 'carol')
const script = 'echo "rate $RATE."; read line'
const program = start('exec', '/prod/payments/', ...common, '--', 'sh', '-c', script)
await program('rate 4.')

await t.test('a pull request is approved and merged, and the program has its value', async (t) => {
  const { number, id, head: first } = await opened('rate', 'RATE=5\n')
  t.equal(await repository.status(first), 'pending')
  t.equal(await repository.merge(number), undefined, 'the protected branch refuses the merge')

  const head = await repository.push('rate', 'shop.env', 'RATE=6\n', false)
  const pushed = async () => job(await repository.pullJob(number, 'synchronized', head), 'RATE=6\n')
  t.match((await pushed()).change, { changeId: id, revision: 2 })
  await approve(id, 'bob')
  const { change } = await pushed()
  t.equal(await repository.status(head), 'pending')
  const [comment = ''] = await repository.comments(number)
  t.match(comment, /^- +4\n\+ +6$/m)
  t.match(comment, /\*\*Risk: (no findings|notes only|medium|high)\*\*/)
  t.match(comment, /can approve: .*carol/)
  t.match(comment, `${page}#/changes/${id}`)
  t.match(comment, `fingerprint \`${textOf(change['shortCode'])}\``)

  await approve(id, 'carol')
  t.match((await pushed()).change, { state: 'APPROVED', revision: 2 })
  t.equal(await repository.status(head), 'success')

  const squashed = await mergedCommit(number)
  const merged = await job(await repository.pushJob(squashed), 'RATE=6\n')
  t.match(merged.change, { changeId: id, state: 'ACTIVE', revision: 2 })
  t.notMatch(await program('rate 6.'), 'rate 5.')
  const comments = await repository.comments(number)
  t.equal(comments.length, 1)
  t.match(comments[0], 'Countersign: active')
})

await t.test('three merges in a row are all active, whichever job is cancelled', async (t) => {
  const names = ['A', 'B', 'C']
  const approved = async (branch: string, file: string) => {
    const pull = await opened(branch, file)
    await approve(pull.id, 'bob', 'carol')
    await job(await repository.pullJob(pull.number, 'opened', pull.head), file)
    return pull
  }
  // Git merges edits only if other lines lie between them.
  const first = `${names.map((name) => `${name}=10\n\n# after ${name}\n\n`).join('')}RATE=6\n`
  await job(
    await repository.pushJob(await mergedCommit((await approved('names', first)).number)),
    first,
  )
  for (const cancelled of [0, 1, 2]) {
    const before = await repository.read('shop.env', 'main')
    const pulls = []
    for (const name of names) {
      const file = before.replace(`${name}=${10 + cancelled}`, `${name}=${11 + cancelled}`)
      pulls.push(await approved(`${name}-${cancelled}`, file))
    }
    const commits: string[] = []
    const beganMs = performance.now()
    for (const { number } of pulls) commits.push(await mergedCommit(number))
    t.comment(`Gitea took ${Math.round(performance.now() - beganMs)} ms for the three merges`)
    for (const commit of commits.toSpliced(cancelled, 1)) {
      // The example pipeline checks out the newest files of the branch.
      const { json } = await job(
        await repository.pushJob(commit),
        await repository.read('shop.env', 'main'),
      )
      t.match(json, { ok: true })
    }
    for (const { number } of pulls)
      t.match(await repository.comments(number), [/Countersign: active[^]*revision 1,/])
    for (const name of names) {
      const { stdout } = await run(['get', `/prod/payments/${name}`, ...common], {
        workingDirectory,
      })
      t.equal(Number(stdout), 11 + cancelled)
    }
  }
})

await t.test('closing a pull request withdraws its change', async (t) => {
  const { number, id, head } = await opened('closed', 'RATE=7\n')
  await repository.call('PATCH', `${route}/pulls/${number}`, { state: 'closed' })
  const { change } = await job(await repository.pullJob(number, 'closed', head), 'RATE=7\n')
  t.match(change, { changeId: id, state: 'WITHDRAWN' })
  t.equal(await repository.status(head), 'failure')
})

await t.test(
  'a status that was set by hand lets the merge pass, and activates nothing',
  async (t) => {
    const { number, head } = await opened('forged', 'RATE=8\n')
    await repository.call('POST', `${route}/statuses/${head}`, { state: 'success', context })
    const squashed = await mergedCommit(number)
    const { json } = await job(await repository.pushJob(squashed), 'RATE=8\n')
    t.equal(json.error.code, 'NOT_APPROVED')
    const { stdout } = await run(['get', '/prod/payments/RATE', ...common], { workingDirectory })
    t.equal(stdout.trim(), '6')
  },
)
