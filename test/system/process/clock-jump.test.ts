// @slow
/**
 * All clocks of a machine are three days ahead for a moment, as when its hypervisor or its time
 * server is wrong, and a node is killed and starts meanwhile. When they are right again, people go on
 * as if nothing had happened.
 */
import { writeFile } from 'node:fs/promises'
import path from 'node:path'
import t from 'tap'
import { launch } from '../../../src/tasks/provisioning/launcher/launch.js'
import { loopbackHosts } from '../../../cluster/testing/harness/loopback.js'
import { runProgram } from '../../../cluster/testing/harness/program.js'

const aheadMs = 3 * 24 * 60 * 60 * 1000
const folder = t.testdir({
  ahead: '0',
  // As setting the time does: what counts seconds is not moved.
  'clock.mjs': `
    import { readFileSync } from 'node:fs'
    const now = Date.now
    let ahead = 0
    const look = () => (ahead = Number(readFileSync(new URL('ahead', import.meta.url))))
    look()
    setInterval(look, 50).unref()
    Date.now = () => now() + ahead
  `,
})
const directory = path.join(folder, 'cluster')
const preload = `--import=${path.join(folder, 'clock.mjs')}`
const environment = { NODE_OPTIONS: `${process.env['NODE_OPTIONS'] ?? ''} ${preload}`.trim() }

async function run(...parameters: readonly string[]): Promise<string> {
  const asked = [...parameters, '--dir', directory, '--json']
  const { stdout, stderr } = await runProgram(asked, { environment })
  return stdout.includes('"ok":true') ? 'ok' : stdout + stderr
}

function propose(value: string): Promise<string> {
  const change = ['--set', `/prod/limit=${value}`, '--title', 'Another limit']
  return run('propose', '--as', 'alice', ...change, '--yes')
}

await t.test('three days ahead for a moment', async (t) => {
  const places = loopbackHosts(3).flatMap((host, at) => ['--node', `node-${at + 1}=${host}`])
  t.equal(await run('init', '--example', ...places), 'ok')
  await writeFile(path.join(folder, 'ahead'), String(aheadMs))
  const cluster = await launch({ directory, environment })
  t.teardown(() => cluster.stop())
  t.equal(await propose('1'), 'ok')
  const [node] = cluster.nodes
  await node?.kill()
  node?.start()
  await node?.ready()

  const status = cluster.file.nodes[0]?.status ?? ''
  const metrics = await (await fetch(`http://${status}/metrics`)).text()
  const heldBack = /^countersign_clock_held_back_seconds (\S+)$/m.exec(metrics)?.[1]
  t.ok(Math.abs(Number(heldBack) - aheadMs / 1000) < 60, `held back by ${String(heldBack)} s`)

  await writeFile(path.join(folder, 'ahead'), '0')
  t.equal(await propose('2'), 'ok')
  const told = /^countersign_log_time_seconds (\S+)$/m
  const after = await (await fetch(`http://${status}/metrics`)).text()
  const logTimeMs = Number(told.exec(after)?.[1]) * 1000
  t.ok(Math.abs(logTimeMs - Date.now()) < 60 * 60 * 1000, 'log time has not moved with them')
})
