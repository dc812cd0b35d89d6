// @slow
/** `exec` with real processes and a real node. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import path from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import t from 'tap'
import { loopbackHosts } from '../../../cluster/harness/loopback.js'
import { programPath } from '../../../cluster/harness/program.js'
import { run } from '../../cli/terminal.js'

const workingDirectory = t.testdir()
const dir = ['--dir', path.join(workingDirectory, 'cluster')]

function start(...parameters: readonly string[]) {
  const child = spawn(process.execPath, [programPath, ...parameters], { cwd: workingDirectory })
  const ended = once(child, 'close')
  t.teardown(async () => {
    child.stdin.end()
    child.kill('SIGKILL')
    await ended
  })
  const said = { stdout: '', stderr: '' }
  child.stdout.on('data', (part: Buffer) => (said.stdout += part.toString()))
  child.stderr.on('data', (part: Buffer) => (said.stderr += part.toString()))
  const printed = async (text: string): Promise<void> => {
    while (!(said.stdout + said.stderr).includes(text)) {
      if (child.stdout.closed) throw new Error(`it ended before "${text}": ${said.stderr}`)
      await delay(20)
    }
  }
  return { child, ended, said, printed }
}

async function countersign(...words: readonly string[]) {
  const ran = await run([...words, ...dir, '--json', '--timeout=2m'], { workingDirectory })
  if (ran.exit !== 0) throw new Error(ran.stdout)
  return ran
}

async function change(...edit: readonly string[]): Promise<string> {
  const { json } = await countersign('propose', ...edit, '--title=Set', '--as=alice', '--yes')
  const id = String(json.result['changeId'])
  for (const who of ['bob', 'carol']) await countersign('approve', id, `--as=${who}`, '--yes')
  return id
}

async function reported(id: string, text: string): Promise<void> {
  while (!(await countersign('show', id, '--as=alice')).stdout.includes(text)) await delay(100)
}

const exec = (script: string, ...options: readonly string[]) =>
  start('exec', '/prod/app/', ...dir, '--timeout=2m', ...options, '--', 'sh', '-c', script)

await countersign('init', '--example', `--node=node-1=${loopbackHosts(1).join()}`)
const node = start('node', '--config', path.join('cluster', 'nodes', 'node-1', 'node.json'))
await node.printed('"msg":"serving"')
await change('--set', '/prod/app/MODE=one')

await t.test('the streams and the ending are those of the program', async (t) => {
  const ran = exec('read line; echo "$MODE $line"; exit 41', '--cache=cache')
  ran.child.stdin.write('typed\n')
  t.same(await ran.ended, [41, null])
  t.same(ran.said, { stdout: 'one typed\n', stderr: '' })
  const waiting = exec('echo up; read line')
  await waiting.printed('up')
  waiting.child.kill('SIGTERM')
  t.same(await waiting.ended, [null, 'SIGTERM'])
})

await t.test('a change restarts or signals, a bad one is refused, a death is told', async (t) => {
  const script = 'trap "" TERM; echo "$MODE"; [ "$MODE" != bad ] || exit 3; read line'
  const restarted = exec(script, '--as=alice', '--unit=app-1', '--stop-timeout=1s')
  const signalled = exec('echo "$MODE"; read line', '--on-change=SIGUSR2')
  await Promise.all([restarted.printed('one'), signalled.printed('one')])
  await change('--set', '/prod/app/MODE=two')
  await restarted.printed('two')
  t.same(await signalled.ended, [null, 'SIGUSR2'])

  await reported(await change('--set', '/prod/app/LD_AUDIT=none'), '--allow LD_AUDIT')
  await change('--delete', '/prod/app/LD_AUDIT')
  const bad = await change('--set', '/prod/app/MODE=bad')
  t.same(await restarted.ended, [3, null])
  t.equal(restarted.said.stdout, 'one\ntwo\nbad\n', 'the same environment restarts nothing')
  await reported(bad, 'the program ended with exit code 3')
})

await t.test('it starts from its cache while the cluster is down', async (t) => {
  node.child.kill('SIGKILL')
  await node.ended
  const ran = exec('echo "$MODE"', '--cache=cache')
  t.same(await ran.ended, [0, null])
  t.equal(ran.said.stdout, 'one\n')
  t.match(ran.said.stderr, 'Cannot follow the cluster')
})

await t.test('the options of the program are never taken for ours', async (t) => {
  const ran = await run(['exec', '/prod/app/', 'env', '--', '--json'], { workingDirectory })
  t.match(ran, { exit: 2, stdout: /^$/, stderr: 'must come after --' })
})
