// @slow
/** In a private cluster with stages, a dead node is replaced, and a standby added, each with one command on each side and one round of approvals. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFile, stat, writeFile } from 'node:fs/promises'
import path from 'node:path'
import t from 'tap'
import { loopbackHosts } from '../../../cluster/testing/harness/loopback.js'
import { ProcessCluster } from '../../../cluster/testing/harness/process-cluster.js'
import { programPath, withoutOwnClusters } from '../../../cluster/testing/harness/program.js'
import { startServer } from '../../../cluster/testing/harness/server-process.js'
import { run, type Ran, type TerminalOptions } from '../../cli/terminal.js'
import { receiver, secret } from '../../server/node/notifications/receiver.js'

const home = t.testdir()
const hook = await receiver((_, response) => response.writeHead(204).end())
const stage = await ProcessCluster.open({
  initOptions: () => Promise.resolve(['--example', '--private', '--stages']),
  readAs: 'alice',
  environment: { COUNTERSIGN_SCRUB_EVERY_HOURS: '48' },
  async prepare(directory) {
    for (const id of ['node-1', 'node-2', 'node-3']) {
      const file = path.join(directory, 'nodes', id, 'node.json')
      await writeFile(path.join(path.dirname(file), id), `whsec_${secret.toString('base64')}`)
      const more = {
        webhooks: [{ url: hook.url, secretFile: id }],
        ...(id === 'node-1' && { http: { config: 'open' } }),
      }
      const before = JSON.parse(await readFile(file, 'utf8')) as object
      await writeFile(file, JSON.stringify({ ...before, ...more }))
    }
  },
})
const ends: (() => Promise<unknown>)[] = []
t.teardown(async () => {
  for (const end of ends) await end()
  await stage.close()
  hook.close()
})

const as = (person: string, words: string, more: Partial<TerminalOptions> = {}): Promise<Ran> =>
  run(`${words} --as ${person} --dir ${stage.directory} --timeout 30s`.split(' '), {
    workingDirectory: home,
    environment: { HOME: home },
    ...more,
  })

/** Runs Alice's command, the line that it prints for the new machine, and its last `approve` twice. Returns the changes. */
async function carryOut(command: string): Promise<readonly string[]> {
  const [host = ''] = loopbackHosts(1)
  let hasJoined = false
  const reader = (text: string): void => {
    const line = /^countersign (join .*)HOST$/m.exec(text)?.[1]
    if (line === undefined || hasJoined) return
    hasJoined = true
    const env = { ...process.env, ...withoutOwnClusters }
    const words = [programPath, ...`${line}${host}`.split(' ')]
    const node = spawn(process.execPath, words, { cwd: home, env, stdio: 'ignore' })
    const ended = once(node, 'exit')
    ends.push(() => (node.kill('SIGKILL'), ended))
  }
  const { stderr } = await as('alice', `${command} --yes`, { reader })
  const ids = /in one step:\s+countersign approve((?:\s+\w{8})+)/.exec(stderr)?.[1]
  if (ids === undefined) throw new Error(stderr)
  const changes = ids.trim().split(/\s+/)
  for (const person of ['bob', 'carol']) await as(person, `approve ${changes.join(' ')} --yes`)
  return changes
}

/** It ignores other troubles, because a busy machine makes nodes unhealthy. */
const statusWith = (pattern: RegExp): Promise<Ran> =>
  stage.until(
    `a status with ${pattern.source}`,
    () => as('alice', 'status'),
    ({ stdout }) => pattern.test(stdout) && !/detector of|analyser of|webhooks/.test(stdout),
  )

await t.test('the new node has the keys and the notifications of the old one', async (t) => {
  const old = stage.cluster.node('node-3')
  const edge = await startServer<{ readonly url: string }>([
    'edge',
    `--dir=${stage.directory}`,
    '--as=alice',
    '--http=127.0.0.1:0',
  ])
  t.teardown(() => edge.kill('SIGKILL'))
  await old.kill()
  const [replacement, ...companions] = await carryOut('node replace node-3 --with node-4')
  t.equal(companions.length, 2)
  for (const id of companions)
    t.match((await as('bob', `show ${id}`)).stdout, new RegExp(`depends on +${replacement}`))
  const { stdout } = await statusWith(
    /3 of 3 nodes[^]*\nCan lose 1 more node .*, and 1 and still roll/,
  )
  t.notMatch(stdout, /node-3|Keys of removed nodes/)
  t.notMatch((await as('alice', 'status --json')).stdout, 'token=1', 'no URL of a webhook')

  const file = path.join(home, 'node-4', 'node.json')
  const written = JSON.parse(await readFile(file, 'utf8')) as Record<string, unknown>
  t.match(written['webhooks'], [{ url: hook.url }])
  t.equal(written['http'], undefined, 'one node alone decides nothing')
  t.equal(written['scrub'], undefined, 'a variable is not copied')
  t.equal(written['inherit'], undefined, 'it happens once')
  t.equal((await stat(file)).mode & 0o077, 0)

  const transfer = `transfer --to node-4 --config ${file}`
  await stage.until(
    'node-4 to lead',
    () => as('alice', transfer),
    ({ exit }) => exit === 0,
  )
  await stage.carry('After the replacement', { '/prod/after': 1 })
  const headers = { authorization: `Bearer ${(await as('bob', 'token')).stdout.trim()}` }
  await stage.until(
    'the edge to follow the new leader',
    async () => (await fetch(`${edge.url}/config/prod/after`, { headers })).text(),
    (text) => text.trim() === '1',
  )
  const told = await stage.until(
    'the notification',
    () => Promise.resolve(hook.received.find(({ body }) => body.text.includes('After the'))),
    (found) => found !== undefined,
  )
  t.ok(told?.isSigned)
})

await t.test('the first standby brings its detector and the autopilot', async (t) => {
  t.equal((await carryOut('node add node-5 --learner')).length, 3)
  await statusWith(/\nnode-5 .* learner .* yes/)
  t.match((await as('bob', 'autopilot show')).stdout, /autopilot: on[^]*silent for 30m: node-5\n/)
})
