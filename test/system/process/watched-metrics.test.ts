// @slow
/** What an operator does to processes, and what the system limits. */
import { spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import path from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import t, { type Test } from 'tap'
import { loopbackHosts } from '../../../cluster/testing/harness/loopback.js'
import { programPath, runProgram } from '../../../cluster/testing/harness/program.js'
import { errorTable } from '../../../src/base/error-table.js'

interface Started {
  readonly child: ChildProcess
  readonly ended: Promise<readonly [code: number | null, signal: string | null]>
  readonly output: () => string
  /** Resolves when it has printed this. */
  readonly printed: (text: string) => Promise<void>
}

/** `filesMax`: as a shell sets it, for good. */
function start(t: Test, parameters: readonly string[], filesMax?: number): Started {
  const program = [process.execPath, programPath, ...parameters]
  const limit = filesMax === undefined ? '' : `ulimit -n ${filesMax}; `
  const child = spawn('sh', ['-c', `${limit}exec "$@"`, 'sh', ...program], { stdio: 'pipe' })
  const ended = once(child, 'exit') as Promise<[number | null, string | null]>
  t.teardown(async () => {
    child.kill('SIGKILL')
    await ended
  })
  let output = ''
  const hear = (part: Buffer): void => {
    output += part.toString('utf8')
  }
  child.stdout.on('data', hear)
  child.stderr.on('data', hear)
  return {
    child,
    ended,
    output: () => output,
    printed: async (text) => {
      while (!output.includes(text)) {
        if (child.exitCode !== null) throw new Error(`it ended before "${text}": ${output}`)
        await delay(20)
      }
    },
  }
}

async function found(t: Test, nodes: number): Promise<string> {
  const directory = path.join(t.testdir(), 'cluster')
  const places = loopbackHosts(nodes).map((host, at) => `--node=node-${at + 1}=${host}`)
  const made = await runProgram(['init', '--example', '--dir', directory, ...places])
  t.equal(made.code, 0, made.stderr)
  return directory
}

const nodeOf = (directory: string): string[] => [
  'node',
  '--config',
  path.join(directory, 'nodes', 'node-1', 'node.json'),
]

await t.test('SIGHUP does not end a node, and a second one says who has its data', async (t) => {
  const directory = await found(t, 1)
  const node = start(t, nodeOf(directory))
  await node.printed('"msg":"serving"')
  node.child.kill('SIGHUP')
  await node.printed('SIGHUP: still running')

  const second = await runProgram([...nodeOf(directory), '--json'])
  t.equal(second.code, errorTable.STORE_LOCKED.exit)
  const { error } = JSON.parse(second.stdout) as { error: { details: object } }
  const pid = process.platform === 'linux' ? { pid: node.child.pid } : {}
  const runbook = 'docs/operating/runbook.md#the-data-directory-is-locked'
  t.match(error, { code: 'STORE_LOCKED', details: { ...pid, runbook } })

  node.child.kill('SIGTERM')
  t.same(await node.ended, [0, null])
})

await t.test('a node that waits for others to repair its log ends at once', async (t) => {
  const directory = await found(t, 3)
  const up = start(t, ['up', '--dir', directory])
  await up.printed('Ctrl-C stops the nodes.')
  up.child.kill('SIGINT')
  t.same(await up.ended, [0, null])
  await rm(path.join(directory, 'nodes', 'node-1', 'data', 'raft'), { recursive: true })
  const node = start(t, nodeOf(directory))
  await node.printed('no peer has the missing entries yet')
  node.child.kill('SIGTERM')
  t.same(await node.ended, [0, null])
  t.match(node.output(), 'stopped during startup')
})

await t.test('a node says at its start when it may open too few files', async (t) => {
  const directory = await found(t, 1)
  const refused = start(t, nodeOf(directory), 64)
  t.same(await refused.ended, [errorTable.FILE_LIMIT.exit, null])
  t.match(
    refused.output(),
    /FILE_LIMIT: The limit on open files is 64\. This process needs at least \d+/,
  )

  const tight = start(t, nodeOf(directory), 200)
  await tight.printed('"msg":"serving"')
  t.match(tight.output(), 'the open file limit is low: fewer clients can connect')
  tight.child.kill('SIGTERM')
  t.same(await tight.ended, [0, null])
})

await t.test('nodes end with the `up` that started them, however it ends', async (t) => {
  const directory = await found(t, 1)
  const log = () => readFileSync(path.join(directory, 'logs', 'node-1.log'), 'utf8')
  const up = ['up', '--dir', directory]

  const killed = start(t, up)
  await killed.printed('Ctrl-C stops the nodes.')
  killed.child.kill('SIGKILL')
  await killed.ended
  while (!log().includes('"msg":"node stopped"')) await delay(20)
  t.match(log(), '"signal":"its parent process has exited"')

  const hungUp = start(t, up)
  await hungUp.printed('Ctrl-C stops the nodes.')
  // The terminal is gone: nothing can be printed any more.
  hungUp.child.stdout?.destroy()
  hungUp.child.stderr?.destroy()
  hungUp.child.kill('SIGHUP')
  t.same(await hungUp.ended, [0, null])
  t.match(log(), /"signal":"SIGTERM".*\n(.*\n)*.*"msg":"node stopped"/)
})
