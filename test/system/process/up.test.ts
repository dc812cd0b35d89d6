/** `countersign up`: several nodes in one terminal, stopped by Ctrl-C, and all data there again. */
import { spawn } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import path from 'node:path'
import t from 'tap'
import { programPath, runProgram } from '../../../cluster/testing/harness/program.js'
import { AddressPool } from '../../../cluster/testing/harness/address-pool.js'

const directory = path.join(t.testdir(), 'cluster')
const places = await new AddressPool().nodeOptions(3)
const pidFileOf = (id: string): string => path.join(directory, 'logs', `${id}.pid`)

interface Terminal {
  /** Resolves when this text has been printed. */
  printed(text: string): Promise<void>
  readonly output: () => string
  readonly ended: Promise<number | null>
  interrupt(): void
}

function up(...parameters: readonly string[]): Terminal {
  const child = spawn(process.execPath, [programPath, 'up', '--dir', directory, ...parameters], {
    stdio: ['ignore', 'pipe', 'pipe'],
  })
  let output = ''
  const waiting = new Set<() => void>()
  const hear = (part: Buffer) => {
    output += part.toString('utf8')
    for (const look of waiting) look()
  }
  child.stdout.on('data', hear)
  child.stderr.on('data', hear)
  const ended = new Promise<number | null>((resolve) => child.once('close', resolve))
  t.teardown(() => child.kill('SIGTERM') && ended)
  return {
    ended,
    output: () => output,
    interrupt: () => child.kill('SIGINT'),
    async printed(text) {
      const heard = new Promise<void>((resolve) => {
        const look = () => {
          if (output.includes(text)) resolve()
        }
        waiting.add(look)
        look()
      })
      const died = ended.then((code) => {
        throw new Error(`up ended with ${code ?? 'a metric'}: ${output}`)
      })
      await Promise.race([heard, died])
    },
  }
}

async function countersign(...parameters: readonly string[]): Promise<Record<string, unknown>> {
  const run = await runProgram([...parameters, '--dir', directory, '--json', '--yes'])
  if (run.code !== 0) throw new Error(run.stdout + run.stderr)
  return (JSON.parse(run.stdout) as { readonly result: Record<string, unknown> }).result
}

const setting = '/prod/payments/timeout_ms'

await t.test('the nodes serve, Ctrl-C stops them, and starting again finds all data', async (t) => {
  const made = await runProgram(['init', '--example', '--dir', directory, ...places])
  t.equal(made.code, 0, 'init succeeds')

  const first = up()
  await first.printed('Ctrl-C stops the nodes.')
  for (const place of places) {
    t.match(
      first.output(),
      `http://127.0.0.1:${place.split(':').at(-1) ?? ''}/`,
      'the page is named',
    )
  }
  t.match(first.output(), /node-\d .*leader$/m, 'the leader is named')

  const { changeId } = await countersign(
    'propose',
    '--as',
    'alice',
    '--set',
    `${setting}=2500`,
    '--title',
    'Raise it',
  )
  await countersign('approve', String(changeId), '--as', 'bob')
  const decided = await countersign('approve', String(changeId), '--as', 'carol')
  t.equal(decided['state'], 'ACTIVE')

  process.kill(Number(readFileSync(pidFileOf('node-1'), 'utf8')), 'SIGKILL')
  await first.printed('node-1 exited unexpectedly (SIGKILL).')
  await first.printed('countersign node --config ')
  t.notOk(existsSync(pidFileOf('node-1')), 'no file names a process that has ended')
  const others = await countersign('get', setting)
  t.equal((others['entry'] as { content: { value: number } }).content.value, 2500, 'others serve')

  const rival = up()
  t.equal(await rival.ended, 2, 'a second start of a running cluster fails')
  t.match(rival.output(), /error CONFIG_INVALID: .* Is this cluster running already\?/)

  t.ok(existsSync(pidFileOf('node-2')))
  first.interrupt()
  t.equal(await first.ended, 0, first.output().slice(-300))
  t.notOk(existsSync(pidFileOf('node-2')))

  const second = up('--json')
  await second.printed('"event":"started"')
  t.match(await countersign('get', setting), { entry: { content: { value: 2500 } } })
  second.interrupt()
  t.equal(await second.ended, 0, 'stopped cleanly again')
  const lines = second.output().trimEnd().split('\n')
  t.match(
    lines.map((line) => JSON.parse(line) as unknown),
    [
      { ok: true, command: 'up', result: { event: 'started', nodes: [{ id: 'node-1' }, {}, {}] } },
      { ok: true, command: 'up', result: { event: 'stopped' } },
    ],
    'with --json a line at the start and one at the end',
  )
})

await t.test('Ctrl-C while the nodes are still starting stops them as well', async (t) => {
  // One of three nodes never finds a leader, so it never gets ready.
  const alone = up('node-1')
  await alone.printed('Starting the nodes')
  alone.interrupt()
  t.equal(await alone.ended, 130, 'it ended by itself')
  t.match(alone.output(), 'Stopped before the cluster was ready.')
})
