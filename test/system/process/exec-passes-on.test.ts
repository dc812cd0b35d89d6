// @slow
/** A program under `exec` gets the signals, variables and arguments that it would get without it. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import t, { type Test } from 'tap'
import { loopbackHosts } from '../../../cluster/testing/harness/loopback.js'
import { readParents } from '../../../src/daemons/exec/processes.js'
import { run } from '../../cli/terminal.js'
import { startProgram } from '../../support/started-program.js'

if (!existsSync('/proc/self/status')) t.plan(0, 'needs the /proc of Linux')

const cwd = t.testdir({
  'listen.cjs': `for (const name of ['TERM', 'INT', 'QUIT', 'HUP', 'WINCH']) process.on('SIG' + name, () => console.log('got ' + name))
    process.on('SIGALRM', () => setImmediate(process.exit))
    setTimeout(process.exit, 120_000)
    console.log('up')`,
  'plan.yaml':
    'service: shop\nfiles: [{from: /prod/shop/, to: shop.json}]\nreload: [cp, /proc/self/environ, reloaded]',
})

async function activate(...edits: readonly string[]): Promise<void> {
  const as = (who: string, ...words: readonly string[]) =>
    run([...words, `--as=${who}`, '--yes', '--json', '--timeout=2m'], { workingDirectory: cwd })
  const { json } = await as('alice', 'propose', '--title=Set', ...edits)
  for (const who of ['bob', 'carol']) await as(who, 'approve', String(json.result['changeId']))
}

await run(['init', '--example', `--node=one=${loopbackHosts(1).join()}`], { workingDirectory: cwd })
await startProgram(t, ['node'], { cwd }).printed('"msg":"serving"')
await activate('--set=/prod/shop/N=1')

async function listen(
  t: Test,
  before: readonly string[] = ['--'],
  shell = 'echo pid $$.; exec setsid "$@"',
) {
  const words = ['exec', '/prod/shop/', ...before, process.execPath, 'listen.cjs']
  const program = startProgram(t, words, { cwd, shell })
  await program.printed('up')
  const pid = Number(/pid (\d+)\./.exec(program.output())?.[1])
  return {
    ...program,
    pid,
    /** Signals are passed on in their order, so any repeated one arrives before this last one. */
    async finish(): Promise<string> {
      process.kill(pid, 'SIGALRM')
      await program.ended
      return (program.output().match(/(?<=got )\w+/g) ?? []).join(' ')
    },
  }
}

/** As systemd does it: the main process first, and then every other one, whatever its process group. */
function signalAll(main: number, signal: string): void {
  const all = new Set([main])
  const parents = readParents()
  for (const one of all) for (const [pid, parent] of parents) if (parent === one) all.add(pid)
  for (const pid of all) process.kill(pid, signal)
}

const senders: Readonly<Record<string, (pid: number, signal: string) => void>> = {
  'exec alone': (pid, signal) => process.kill(pid, signal),
  'its process group': (pid, signal) => process.kill(-pid, signal),
  'every process': signalAll,
}

for (const [target, send] of Object.entries(senders)) {
  await t.test(`a metric to ${target} arrives once, also in another group`, async (t) => {
    for (const before of [['--'], ['--', 'setsid']]) {
      const program = await listen(t, before)
      for (const name of ['HUP', 'WINCH', 'TERM']) {
        send(program.pid, `SIG${name}`)
        await program.printed(`got ${name}`)
      }
      t.equal(await program.finish(), 'HUP WINCH TERM')
    }
  })
}

await t.test('a server that outlives its start script is not asked again', async (t) => {
  const program = await listen(t, ['--stop-timeout=1s', '--', 'sh', '-c', '"$@"; exit', 'sh'])
  signalAll(program.pid, 'SIGTERM')
  await program.ended
  t.same(program.output().match(/got \w+/g), ['got TERM'])
})

await t.test('a stop during a restart sends no second SIGTERM', async (t) => {
  const program = await listen(t, ['--stop-timeout=1h', '--'])
  await activate('--set=/prod/shop/N=2')
  await program.printed('got TERM')
  program.child.kill('SIGTERM')
  program.child.kill('SIGWINCH')
  await program.printed('got WINCH')
  t.equal(await program.finish(), 'TERM WINCH')
})

const withScript = {
  skip: !existsSync('/usr/bin/script') && 'needs script (apt-get install bsdutils)',
}

await t.test('in a terminal, keys and signals to exec alone arrive once', withScript, async (t) => {
  const shell = 'exec script -qec "echo pid \\$\\$.; exec $*" /dev/null'
  const signalled = await listen(t, ['--'], shell)
  for (const name of ['WINCH', 'INT', 'QUIT']) {
    process.kill(signalled.pid, `SIG${name}`)
    await signalled.printed(`got ${name}`)
  }
  t.equal(await signalled.finish(), 'WINCH INT QUIT')
  const typed = await listen(t, ['--'], shell)
  typed.child.stdin.write('\x03')
  await typed.printed('got INT')
  t.equal(await typed.finish(), 'INT')
})

const odd = String.raw`env -i PATH="$PATH" 'a.b-c=$x "y' IFS=, 7=n "$(printf 'L=\351\\c\n.')" "$(printf '\377=1')" "$(printf 'N=\376')"`
const inherited = [
  `PATH=${process.env['PATH'] ?? ''}`,
  'a.b-c=$x "y',
  'IFS=,',
  '7=n',
  'L=\xe9\\c\n.',
  '\xff=1',
]
const entriesIn = (name: string): readonly string[] =>
  readFileSync(path.join(cwd, name), 'latin1').split('\0').slice(0, -1)

await t.test('variables and arguments arrive byte for byte, also under nohup', async (t) => {
  const script =
    'cat /proc/$$/environ >got; printf "%s\\0" "$@" >words; until [ -s checked ]; do sleep 0.1; done'
  writeFileSync(path.join(cwd, 'a=b'), `#!/bin/sh\n${script}`, { mode: 0o755 })
  const health = '--health=cat /proc/self/environ >checked'
  for (const runner of ['', 'nohup']) {
    writeFileSync(path.join(cwd, 'checked'), '')
    const shell = String.raw`exec ${odd} ${runner} "$@" "$(printf '\376')" '' "$(printf '\377')" ${runner && '0>/dev/null'}`
    const program = startProgram(t, ['exec', '/prod/shop/', health, '--', './a=b'], { cwd, shell })
    t.equal(await program.ended, 0, program.output())
    t.same(entriesIn('got').toSorted(), [...inherited, 'N=2'].sort())
    t.same(entriesIn('words'), ['\xfe', '', '\xff'])
    const lacked = inherited.filter((entry) => !entriesIn('checked').includes(entry))
    t.same(lacked, ['IFS=,'], 'the shell of a health command sets only its own variables')
  }
})

await t.test('the reload command of a file agent gets them too', async (t) => {
  await startProgram(t, ['agent', 'plan.yaml', '--once'], { cwd, shell: `exec ${odd} "$@"` }).ended
  t.same(entriesIn('reloaded').toSorted(), [...inherited, 'N=\xfe'].sort())
})

await t.test('a change that the system has no room for is held back', async (t) => {
  await activate(`--set=/prod/shop/LONG=${'x'.repeat(60_000)}`)
  const variables = Object.fromEntries(
    Array.from({ length: 12 }, (_, at) => [`V${at}`, 'v'.repeat(100_000)]),
  )
  const words = ['exec', '/prod/shop/', '--', 'sh', '-c', 'echo "has ${#LONG} ${#V11}"']
  const small = startProgram(t, words, { cwd, variables, shell: 'ulimit -s 4880; exec "$@"' })
  t.equal(await small.ended, 0)
  t.match(small.output(), /raise `ulimit -s`[^]*has 0 100000/)
  const raised = startProgram(t, words, { cwd, variables, shell: 'ulimit -s 8192; exec "$@"' })
  t.same([await raised.ended, raised.output()], [0, 'has 60000 100000\n'])
})
