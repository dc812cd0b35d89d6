// @slow
/** The table of docs/reference/processes.md#signals, on real processes. */
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { pathToFileURL } from 'node:url'
import t, { type Test } from 'tap'
import { loopbackHosts } from '../../../cluster/testing/harness/loopback.js'
import { distPath } from '../../../cluster/testing/harness/program.js'
import { run } from '../../cli/terminal.js'
import {
  startProgram,
  type StartedProgram,
  type StartOptions,
} from '../../support/started-program.js'

if (!existsSync('/proc/self/status')) t.plan(0, 'needs the /proc of Linux')

const cwd = t.testdir()
const [nodeHost = '', secondHost = '', ownHost = ''] = loopbackHosts(3)
/** This option only moves the debugger to an address of this test. It does not open it. */
const nodeOptions = [`--inspect-port=${ownHost}:0`]

function start(t: Test, line: string, options?: Partial<StartOptions>): StartedProgram {
  return startProgram(t, line.split(' '), { cwd, nodeOptions, ...options })
}

async function countersign(line: string): Promise<string> {
  const ran = await run([...line.split(' '), '--json', '--timeout=2m'], { workingDirectory: cwd })
  if (ran.exit !== 0) throw new Error(ran.stdout)
  return String(ran.json.result['changeId'])
}

async function activate(setting: string): Promise<void> {
  const id = await countersign(`propose --set=${setting} --title=Set --as=alice --yes`)
  for (const who of ['bob', 'carol']) await countersign(`approve ${id} --as=${who} --yes`)
}

/** Returns once the kernel has delivered the signal. The process handles its signals in that order. */
async function deliver({ child }: StartedProgram, signal: NodeJS.Signals): Promise<void> {
  child.kill(signal)
  const isPending = (): boolean =>
    child.exitCode === null &&
    child.signalCode === null &&
    !/^ShdPnd:\s+0+$/m.test(readFileSync(`/proc/${child.pid}/status`, 'utf8'))
  while (isPending()) await delay(5)
}

await countersign(`init --example --node=node-1=${nodeHost}`)
await countersign(`init --example --node=node-1=${secondHost} --dir=second`)
await countersign('edge certificate localhost --out=tls')
await countersign('witness init witness --name=witness.example/one')
const witnessFile = path.join(cwd, 'witness', 'witness.yaml')
writeFileSync(
  witnessFile,
  readFileSync(witnessFile, 'utf8').replace(/^listen: .*/m, `listen: ${ownHost}:7400`),
)
const plan = 'service: shop\nfiles: [{from: /prod/shop/, to: shop.env, format: env}]\n'
writeFileSync(path.join(cwd, 'plan.yaml'), `${plan}check: {name: lint, run: ['true']}\n`)
await start(t, 'node').printed('"msg":"serving"')
await activate('/prod/shop/N=1')

const harmless: readonly NodeJS.Signals[] = ['SIGUSR1', 'SIGUSR2', 'SIGPIPE', 'SIGWINCH', 'SIGCONT']
const forDaemons: readonly NodeJS.Signals[] = [...harmless, 'SIGHUP', 'SIGALRM']

interface Row {
  readonly line: string
  readonly ready: string | RegExp
  readonly survives: readonly NodeJS.Signals[]
  readonly stop: NodeJS.Signals
  readonly ending: number | string
  readonly options?: Partial<StartOptions>
}

const daemon = (line: string, ready: Row['ready'], stop: NodeJS.Signals): Row => ({
  line,
  ready,
  survives: forDaemons,
  stop,
  ending: 0,
})
const foreground = (
  line: string,
  ready: string,
  stop: NodeJS.Signals,
  ending: Row['ending'] = 0,
): Row => ({
  line,
  ready,
  survives: harmless,
  stop,
  ending,
})
const ports = `--listen=${ownHost}:0 --http=${ownHost}:0`
const tls = '--certificate=tls.pem --certificate-key=tls.key.pem'

const rows: readonly Row[] = [
  daemon('node --dir=second', '"msg":"serving"', 'SIGQUIT'),
  daemon(`edge --data=edge --http=${ownHost}:0 --json`, '"started"', 'SIGTERM'),
  daemon('witness --config=witness/witness.yaml --json', '"started"', 'SIGINT'),
  daemon(`admission ${ports} ${tls} --data=copy --json`, '"started"', 'SIGQUIT'),
  daemon('agent plan.yaml', 'shop.env', 'SIGTERM'),
  daemon('agent plan.yaml --check --as=alice', 'Running the check', 'SIGTERM'),
  daemon(
    `audit monitor http://${nodeHost}:7300/tlog --mirror=mirror --json`,
    '"ok":true',
    'SIGINT',
  ),
  {
    ...daemon(
      `gate sha256:${'a'.repeat(64)} --for=prod/shop --as=alice --yes`,
      /[Ww]ait/,
      'SIGTERM',
    ),
    ending: 130,
  },
  {
    ...daemon(
      'exec /prod/unset/ --as=alice --unit=one -- true',
      'Waiting for the first',
      'SIGTERM',
    ),
    ending: 'SIGTERM',
  },
  foreground('up --dir=second', 'Ctrl-C stops', 'SIGQUIT'),
  {
    ...foreground('start', 'Ctrl-C stops', 'SIGHUP'),
    options: {
      program: path.join(distPath, 'cluster', 'start.js'),
      variables: { COUNTERSIGN_DIR: 'second' },
    },
  },
  foreground('watch /prod/', 'watching', 'SIGHUP'),
  foreground('top --json', '"ok":true', 'SIGINT'),
  foreground('mcp --read-only', 'serving', 'SIGQUIT', 131),
]

for (const { line, ready, survives, stop, ending, options } of rows) {
  await t.test(`${line}: it survives ${survives.join(', ')}, and ${stop} stops it`, async (t) => {
    const program = start(t, line, options)
    await program.printed(ready)
    for (const signal of survives) await deliver(program, signal)
    t.same([program.child.exitCode, program.child.signalCode], [null, null])
    await deliver(program, stop)
    // Its listeners for the stop are being removed now.
    program.child.kill('SIGUSR1')
    t.equal(await program.ended, ending, program.output())
    t.notMatch(program.output(), /Debugger|terminal was closed/)
  })
}

await t.test('a daemon still follows changes after the signals that it survives', async (t) => {
  rmSync(path.join(cwd, 'shop.env'))
  const agent = start(t, 'agent plan.yaml')
  await agent.printed('shop.env')
  for (const signal of forDaemons) await deliver(agent, signal)
  await activate('/prod/shop/N=2')
  const isWritten = (): boolean => readFileSync(path.join(cwd, 'shop.env'), 'utf8').includes('N=2')
  while (agent.child.exitCode === null && !isWritten()) await delay(20)
  t.ok(isWritten(), agent.output())
})

await t.test('exec passes each signal on to its program, and ends like it', async (t) => {
  const names = ['HUP', 'USR1', 'USR2', 'ALRM', 'WINCH', 'INT', 'QUIT']
  const script = `for (const name of ${JSON.stringify(names)}) process.on('SIG' + name, console.log)
    process.stdin.resume(); console.log('up')`
  const words = ['exec', '/prod/shop/', '--', process.execPath, '-e', script]
  const program = startProgram(t, words, { cwd, nodeOptions })
  await program.printed('up')
  for (const name of names) {
    program.child.kill(`SIG${name}` as NodeJS.Signals)
    await program.printed(`SIG${name}`)
  }
  program.child.kill('SIGTERM')
  t.equal(await program.ended, 'SIGTERM')
  t.notMatch(program.output(), 'Debugger')
})

const withScript = { skip: !existsSync('/usr/bin/script') }

await t.test('in a terminal, SIGHUP stops a node and other daemons', withScript, async (t) => {
  const shell = 'exec script -qec "echo pid \\$\\$.; exec $*" /dev/null'
  for (const [line, ready, last] of [
    ['node --dir=second', 'serving', 'its terminal was closed'],
    [`edge --data=edge --http=${ownHost}:0 --json`, '"started"', '"stopped"'],
  ] as const) {
    const program = start(t, line, { shell })
    await program.printed(ready)
    process.kill(Number(/pid (\d+)\./.exec(program.output())?.[1]), 'SIGHUP')
    t.equal(await program.ended, 0)
    t.match(program.output(), last)
  }
})

await t.test('a debugger that SIGUSR1 has opened during the start of Node is closed', async (t) => {
  const early = `const { url } = require('node:inspector')
    process.kill(process.pid, 'SIGUSR1')
    while (url() === undefined);
    setInterval(() => url() === undefined && console.error('it is closed'), 20).unref()`
  writeFileSync(path.join(cwd, 'early.cjs'), early)
  const program = start(t, 'watch /prod/', { nodeOptions: [...nodeOptions, '-r', './early.cjs'] })
  await program.printed('it is closed')
  t.match(program.output(), 'Debugger listening')
})

await t.test('the libraries install no listener in their host', async (t) => {
  const entry = (name: string): string => pathToFileURL(path.join(distPath, 'bundle', name)).href
  const host = `const before = process.eventNames()
    await import('${entry('client.js')}')
    const { openConfig } = await import('${entry('consumer.js')}')
    const config = await openConfig({ cluster: '.countersign', prefix: '/prod/shop/' })
    console.log(JSON.stringify(process.eventNames().filter((name) => !before.includes(name))))
    await config.close()`
  writeFileSync(path.join(cwd, 'host.mjs'), host)
  const program = start(t, '', { program: 'host.mjs' })
  t.equal(await program.ended, 0, program.output())
  t.notMatch(program.output(), /SIG|uncaught|unhandled|exit/i)
})
