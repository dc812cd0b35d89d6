// @slow
/** A person rolls back to a password that has been retired, on three real replicas of each kind of reader. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import t from 'tap'
import { loopbackHosts } from '../../../cluster/testing/harness/loopback.js'
import { programPath } from '../../../cluster/testing/harness/program.js'
import { openConfig } from '../../../src/client/library/index.js'
import { run } from '../../cli/terminal.js'

const workingDirectory = t.testdir()
const at = (name: string): string => path.join(workingDirectory, name)
const read = (name: string): string =>
  existsSync(at(name)) ? readFileSync(at(name), 'utf8').trim() : ''
const dir = ['--dir', at('cluster'), '--timeout=2m']

function start(...words: readonly string[]): void {
  const child = spawn(process.execPath, [programPath, ...words], {
    cwd: workingDirectory,
    stdio: ['pipe', 'ignore', 'ignore'],
  })
  const ended = once(child, 'close')
  t.teardown(async () => {
    child.stdin.end()
    child.kill('SIGKILL')
    await ended
  })
}

async function countersign(...words: readonly string[]) {
  const ran = await run([...words, ...dir, '--json'], { workingDirectory })
  if (ran.exit !== 0) throw new Error(ran.stdout)
  return ran
}

async function approve(...words: readonly string[]): Promise<string> {
  const { json } = await countersign(...words, '--as=alice', '--yes')
  const id = String(json.result['changeId'])
  for (const who of ['bob', 'carol']) await countersign('approve', id, `--as=${who}`, '--yes')
  return id
}

async function shown(id: string, text: string): Promise<string> {
  for (;;) {
    const { stdout } = await countersign('show', id)
    if (stdout.includes(text)) return stdout
    await delay(200)
  }
}

/** Each starts a replica, which writes the login that it uses into a file with its name. */
const readers: Readonly<Record<string, (replica: string) => Promise<void> | void>> = {
  exec(replica) {
    const health = ['--health=grep -qx $LOGIN exec.accepted', '--start-timeout=3s']
    start(
      'exec',
      '/prod/exec/',
      ...dir,
      '--as=alice',
      `--unit=${replica}`,
      ...health,
      '--',
      'sh',
      '-c',
      `echo $LOGIN >${replica}; read line`,
    )
  },
  agent(replica) {
    const files = [{ from: '/prod/agent/LOGIN', to: replica }]
    const health = ['grep', '-qxf', 'agent.accepted', replica]
    writeFileSync(
      at(`${replica}.json`),
      JSON.stringify({ service: 'agent', files, reload: ['true'], health, startTimeout: '3s' }),
    )
    start('agent', `${replica}.json`, ...dir, '--as=alice', `--unit=${replica}`)
  },
  async library(unit) {
    const config = await openConfig({
      cluster: at('cluster'),
      prefix: '/prod/library/',
      reader: { unit },
      report: { keyFile: at('cluster/people/alice.key.pem') },
      startWithinMs: 120_000,
      health() {
        if (!read('library.accepted').includes(read(unit))) throw new Error('login refused')
      },
    })
    t.teardown(() => config.close())
    const use = (): void => {
      writeFileSync(at(unit), config.get('LOGIN', ''))
    }
    use()
    config.on('change', use)
  },
}

await countersign('init', '--example', `--node=node-1=${loopbackHosts(1).join()}`)
start('node', '--config', at('cluster/nodes/node-1/node.json'))

for (const [kind, startReplica] of Object.entries(readers)) {
  await t.test(`${kind}: a rollback stops at the first replica that it harms`, async (t) => {
    const replicas = [1, 2, 3].map((number) => `${kind}-${number}`)
    const set = (login: string): Promise<string> =>
      approve('propose', `--set=/prod/${kind}/LOGIN=${login}`, '--title=Rotate')
    writeFileSync(at(`${kind}.accepted`), 'old\nnew\n')
    const first = await set('old')
    for (const replica of replicas) await startReplica(replica)
    await shown(first, '"applied":3')
    const rotation = await set('new')
    await shown(rotation, '"applied":3')
    writeFileSync(at(`${kind}.accepted`), 'new\n')
    const rollback = ['rollback', rotation, '--as=bob', '--yes', ...dir]
    const { stderr } = await run(rollback, { workingDirectory, isTerminal: true })
    t.match(stderr, /rollback\s+\w+\s+--undo/, 'the person hears of it from the command itself')
    const said = await shown(rotation, 'The rollback has harmed a replica')
    t.same(replicas.map(read), ['old', 'new', 'new'])

    const [, advice = ''] = /bring the change back: countersign ([^"]+)/.exec(said) ?? []
    await shown(await approve(...advice.split(' ')), '"isComplete":true')
    t.same(replicas.map(read), ['new', 'new', 'new'], 'the advised command ends the harm')
  })
}
