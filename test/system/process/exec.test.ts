// @slow
/** `exec` with real processes and a real node. */
import { spawn } from 'node:child_process'
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import t from 'tap'
import { loopbackHosts } from '../../../cluster/testing/harness/loopback.js'
import { localHost, reservePort } from '../../../cluster/testing/harness/ports.js'
import { programPath } from '../../../cluster/testing/harness/program.js'
import { run } from '../../cli/terminal.js'

const workingDirectory = t.testdir()
const dir = ['--dir', path.join(workingDirectory, 'cluster')]

const start = (...parameters: readonly string[]) => startIn('exec "$@"', parameters)

function startIn(shell: string, parameters: readonly string[]) {
  const words = ['-c', shell, 'sh', process.execPath, programPath, ...parameters]
  const child = spawn('sh', words, { cwd: workingDirectory })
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

const onLinux = { skip: !existsSync('/usr/bin/prlimit') }
const under = (name: string, script: string, ...options: readonly string[]) => [
  'exec',
  `/prod/${name}/`,
  ...dir,
  '--timeout=2m',
  ...options,
  '--',
  'sh',
  '-c',
  script,
]

await t.test('each start has the descriptors, and no daemon of the last', onLinux, async (t) => {
  await change('--set', '/prod/tree/N=1')
  const daemon = 'exec 8>lock; flock -n 8 || exit 9; (env -i setsid sleep 600 &)'
  const script = `${daemon}; echo "run $N $((LISTEN_PID - $$))" >&5; read line`
  const ran = startIn('export LISTEN_PID=$$; exec "$@" 5>&1', under('tree', script))
  await ran.printed('run 1 0')
  await change('--set', '/prod/tree/N=2')
  await ran.printed('run 2 0')
  ran.child.stdin.write('\n')
  t.same(await ran.ended, [0, null], 'the last daemon has closed the streams too')
})

await t.test('a signal that the caller ignores is ignored', onLinux, async (t) => {
  const ran = startIn('trap "" HUP; "$@"; exit', under('tree', 'kill -HUP $$ $PPID; exit 7'))
  t.same(await ran.ended, [7, null])
})

for (const signal of ['USR1', 'WINCH'] as const) {
  await t.test(`a program that stops at SIG${signal} has not failed`, async (t) => {
    const name = signal.toLowerCase()
    const checks = path.join(workingDirectory, name)
    const first = await change(`--set=/prod/${name}/N=1`)
    // The first signal is a reload. After the second, it fails its checks while it finishes its requests.
    const script = `stop() { : >${name}; echo draining; read line; exit 0; }
      trap 'trap stop ${signal}; echo reloaded' ${signal}; echo "run $N"; while kill -0 $PPID; do sleep 0.1; done`
    writeFileSync(`${checks}.sh`, `[ ! -e ${name} ] || { echo >>${name}; exit 1; }`)
    const options = ['--as=alice', `--unit=${name}`, '--stop-timeout=5m']
    const ran = start(...under(name, script, ...options, `--health=sh ${name}.sh`))
    await reported(first, '"applied":1')
    ran.child.kill(`SIG${signal}`)
    await ran.printed('reloaded')
    const second = await change(`--set=/prod/${name}/N=2`)
    await reported(second, '"applied":1')
    ran.child.kill(`SIG${signal}`)
    await ran.printed('run 2\nreloaded')
    ran.child.kill(`SIG${signal}`)
    await ran.printed('draining')
    while (readFileSync(checks).length < 5) await delay(100)
    ran.child.stdin.write('\n')
    t.same(await ran.ended, [0, null])
    t.notMatch(ran.said.stderr, 'unhealthy')
    t.notMatch((await countersign('show', second, '--as=alice')).stdout, 'the program ended')
  })
}

await t.test('a unit waits for its first values, and again after their rollback', async (t) => {
  const ready = path.join(workingDirectory, 'ready')
  const options = ['--as=alice', '--unit=new-1', '--health=test -e ready']
  const ran = start(...under('new', 'echo "run $N"; read line', ...options))
  await ran.printed('Waiting for the first values')
  const id = await change('--set', '/prod/new/N=1')
  await ran.printed('run 1')
  await reported(id, '"applied":0')
  await reported(id, 'it is starting, and its last health check failed with exit code 1')
  writeFileSync(ready, '')
  await reported(id, '"applied":1')
  rmSync(ready)
  await reported(id, 'the health check failed with exit code 1')
  await countersign('rollback', id, '--as=bob', '--yes')
  await ran.printed('Stopping the program')
  await reported(id, '"isComplete":true')
  await change('--set', '/prod/new/N=2')
  await ran.printed('run 2')
  t.equal(ran.said.stdout, 'run 1\nrun 2\n')
})

await t.test('a first start gets the rest of its staged first values', async (t) => {
  const stages = (label: string) => [`--stage=${label}=yes:1h`, '--stage=100%:15m']
  await change('--set=/prod/two/A=1', ...stages('near'))
  await change('--set=/prod/two/B=2', ...stages('far'))
  await t.rejects(countersign('get', '/prod/two/', '--format=env'), /being rolled out/)
  const options = ['--as=alice', '--unit=two-1', '--label=near=yes']
  const ran = start(...under('two', 'echo "run $A$B"; read line', ...options))
  await ran.printed('run 1')
  t.equal(ran.said.stdout, 'run 12\n')
})

await t.test('a missing key file is named, and the program does not run without it', async (t) => {
  const ran = exec('echo run', '--as=alice', '--key=missing.pem')
  await ran.ended
  t.match(ran.said.stderr, /error .*missing\.pem/)
  t.equal(ran.said.stdout, '')
})

await t.test('a script that proposes stages is told when they protect nothing', async (t) => {
  const stages = ['--stage=10%:1m', '--stage=100%:15m', '--title=Set', '--as=alice', '--yes']
  const { json } = await countersign('propose', '--set=/prod/unread/N=1', ...stages)
  t.match(json.result['warnings'], [/^No replica/])
})

await t.test('neither a job nor a signalled program applies a change', async (t) => {
  const first = await change('--set', '/prod/job/N=1')
  const script = 'trap "" HUP; echo "run $N"; read line'
  const job = start(...under('job', script, '--as=alice', '--once'))
  const told = start(...under('job', script, '--as=alice', '--unit=told', '--on-change=HUP'))
  await Promise.all([job.printed('run 1'), reported(first, '"applied":1')])
  const id = await change('--set', '/prod/job/N=2')
  await told.printed('Sending SIGHUP')
  job.child.stdin.write('\n')
  await job.ended
  t.same(job.said, { stdout: 'run 1\n', stderr: '' })
  const { json } = await countersign('show', id, '--as=alice')
  t.match(json.result['adoption'], { units: 1, applied: 0, states: { pending: 1 } })
})

await t.test('a unit that holds a change back refuses only that one', async (t) => {
  await change('--set=/prod/held/N=1')
  const script = 'echo "run $N$M"; read line'
  const running = start(...under('held', script, '--as=alice', '--unit=held-1'))
  await running.printed('run 1')
  const bad = await change('--set=/prod/held/M=x', '--set=/prod/held/2FA=on')
  await reported(await change('--set=/prod/held/O=1'), '"applied":1')
  const { json } = await countersign('show', bad, '--as=alice')
  t.match(json.result['adoption'], { applied: 0, states: { refused: 1 } })
  await t.rejects(change('--rewrite=/prod/held/'), /Some replicas refuse change/)
  const replica = start(...under('held', 'echo "run $N$M$O"'))
  t.same(await replica.ended, [0, null])
  t.match(replica.said, { stdout: 'run 11\n', stderr: `runs without change ${bad.slice(0, 4)}` })
})

await t.test('a job does not run while a change is held back, and a service does', async (t) => {
  const both = (...options: readonly string[]): ReturnType<typeof start> =>
    start(...under('migrate', 'echo "$DB"', '/prod/common/', ...options))
  await change('--set=/prod/migrate/DB=old', '--set=/prod/common/ZONE=eu')
  t.same(await both('--once', '--cache=job-cache').ended, [0, null])
  for (const edit of ['/prod/common/DB=new', '/prod/migrate/DB=null']) {
    const bad = await change(`--set=${edit}`)
    for (const options of [['--once'], ['--once', '--cache=job-cache']]) {
      const job = both(...options)
      t.same([await job.ended, job.said.stdout], [[4, null], ''], edit)
      t.match(job.said.stderr, new RegExp(`^error VALUES_REFUSED.*show ${bad.slice(0, 8)}`, 's'))
    }
    for (const options of [[], ['--dev']]) {
      const service = both(...options)
      t.same([await service.ended, service.said.stdout], [[0, null], 'old\n'])
    }
    await countersign('rollback', bad, '--as=bob', '--yes')
    const job = both('--once')
    t.same([await job.ended, job.said], [[0, null], { stdout: 'old\n', stderr: '' }])
  }
})

await t.test('a job takes no value from its cache that it may no longer read', async (t) => {
  const job = () =>
    start(...under('report', 'echo "$OPEN $SHUT"', '--once', '--cache=report-cache'))
  await change('--set=/prod/report/OPEN=1')
  await change('--set=/prod/report/SHUT=1')
  t.same(await job().ended, [0, null])
  await change(
    '--set=/sys/readers/report={"paths":["/prod/report/SHUT"],"people":[],"groups":["operators"]}',
  )
  await change('--set=/prod/report/SHUT=2')
  const later = job()
  t.same([await later.ended, later.said.stdout], [[0, null], '1 \n'])
})

await t.test(
  'a job forgets the skipped changes of a cache only if it has current values',
  async (t) => {
    const job = (...options: readonly string[]) =>
      start(
        'exec',
        '/prod/skips/',
        ...dir,
        '--once',
        '--cache=skips-cache',
        ...options,
        '--',
        'true',
      ).ended
    await change('--set=/prod/skips/A=1')
    await job('--timeout=2m')
    const folder = path.join(workingDirectory, 'skips-cache')
    const file = path.join(
      folder,
      readdirSync(folder).find((name) => name.startsWith('config')) ?? '',
    )
    const cached = () =>
      JSON.parse(readFileSync(file, 'utf8').split('\n')[1] ?? '') as { skipped: unknown }
    const writes = [{ path: '/prod/skips/B', modRevision: 2, isCreation: true, isDeletion: false }]
    const skipped = [{ revision: 2, changeId: 'ab'.repeat(16), writes }]
    const content = JSON.stringify({ ...cached(), skipped })
    writeFileSync(file, `${createHash('sha256').update(content).digest('hex')}\n${content}`)
    t.same(await job(`--address=${localHost}:${await reservePort()}`, '--timeout=1s'), [0, null])
    t.same(cached().skipped, skipped, 'a service that goes on from this cache still lacks them')
    await job('--timeout=2m')
    t.same(cached().skipped, [])
  },
)

await t.test('behind an edge that is cut off, only a job with a cache runs', async (t) => {
  const at = async (): Promise<string> => `${localHost}:${await reservePort()}`
  const grpc = await at()
  const http = await at()
  const nowhere = await at()
  await countersign('edge', 'certificate', localHost)
  const edge = (...options: readonly string[]) =>
    start(
      'edge',
      ...dir,
      '--data=edge',
      `--http=${http}`,
      `--grpc=${grpc}`,
      '--certificate=edge.pem',
      '--certificate-key=edge.key.pem',
      ...options,
    )
  const job = async (...options: readonly string[]) => {
    const ran = start(...under('nightly', 'echo "$DB"', '--once', `--address=${grpc}`, ...options))
    return { ended: await ran.ended, ...ran.said }
  }
  await change('--set=/prod/nightly/DB=old')
  const following = edge()
  while ((await job('--cache=nightly-cache')).stdout !== 'old\n') await delay(100)
  following.child.kill('SIGTERM')
  await following.ended
  await change('--set=/prod/nightly/DB=new')
  const cutOff = edge(`--join=${nowhere}`)
  let refused = await job()
  while (!refused.stderr.includes('stale')) refused = await job()
  t.equal(refused.stdout, '')
  t.match(refused.stderr, /error UNREACHABLE: This job cannot get the current values.*--cache/s)
  t.match(await job('--cache=nightly-cache'), { ended: [0, null], stdout: 'old\n' })
  cutOff.child.kill('SIGTERM')
  await cutOff.ended
})

await t.test('a prefix without values is named, and only a job fails', async (t) => {
  for (const options of [[], ['--dev']]) {
    const ran = start(...under('migrate', 'echo "$DB"', '/prod/comon/', ...options))
    t.same([await ran.ended, ran.said.stdout], [[0, null], 'old\n'])
    t.match(ran.said.stderr, /^countersign: The program gets no values from \/prod\/comon\/\..*\n$/)
  }
  const job = start(...under('migrate', 'echo ran', '/prod/comon/', '--once'))
  t.same([await job.ended, job.said.stdout], [[6, null], ''])
  t.match(job.said.stderr, 'error UNKNOWN_PATH: This job gets no values from /prod/comon/.')
  const alone = start(...under('comon', 'echo ran', '--once'))
  t.same([await alone.ended, alone.said.stdout], [[4, null], ''], 'nor with no values at all')
})

await t.test('a new file agent holds back what its template cannot take', async (t) => {
  const at = (name: string): string => path.join(workingDirectory, name)
  writeFileSync(
    at('lb.template'),
    '{{ /prod/lb/port }}{{ each /prod/lb/peers/ }} {{ value }}{{ end }}',
  )
  writeFileSync(at('lb.yaml'), 'service: lb\nfiles: [{template: lb.template, to: lb.conf}]')
  await change('--set=/prod/lb/port=80', '--set=/prod/lb/peers/a=one')
  await change('--set=/prod/lb/peers/b=[1]')
  await change('--delete=/prod/lb/port')
  await countersign('rollback', await change('--set=/prod/lb/port=81'), '--as=bob', '--yes')
  await change('--set=/prod/lb/port=[82]')
  await change('--set=/prod/lb/peers/c=three')
  await countersign('agent', 'lb.yaml', '--once')
  t.equal(readFileSync(at('lb.conf'), 'utf8'), '80 one three')
})

await t.test('a new file agent gets the list that has since become a folder', async (t) => {
  const at = (name: string): string => path.join(workingDirectory, name)
  const template = '{{ each /prod/till/peers }}{{ value }}{{ end }} {{ /prod/till/port or 80 }}'
  writeFileSync(at('till.template'), template)
  writeFileSync(at('till.yaml'), 'service: till\nfiles: [{template: till.template, to: till.conf}]')
  await change('--set=/prod/till/peers=["a"]')
  await change('--delete=/prod/till/peers', '--set=/prod/till/peers/b=b')
  await change('--set=/prod/till/port=[1]')
  await countersign('agent', 'till.yaml', '--once', '--no-reload')
  t.equal(readFileSync(at('till.conf'), 'utf8'), 'a 80')
})

await t.test('values with which the program fails leave the cache, also after a job', async (t) => {
  await exec('true', '--once', '--cache=cache').ended
  const ran = exec('echo "$MODE"; exit 3', '--cache=cache')
  t.same([await ran.ended, ran.said.stdout], [[3, null], 'bad\n'])
  const [file = ''] = readdirSync(path.join(workingDirectory, 'cache'))
  t.notMatch(readFileSync(path.join(workingDirectory, 'cache', file), 'utf8'), '"value":"bad"')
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
