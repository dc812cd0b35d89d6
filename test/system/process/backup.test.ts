// @slow
/** Backups of a real cluster, taken by processes that are killed in between. */
import { spawn } from 'node:child_process'
import { appendFile, readdir, rm } from 'node:fs/promises'
import path from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import t from 'tap'
import { programPath, runProgram } from '../../../cluster/testing/harness/program.js'
import { ProcessCluster } from '../../../cluster/testing/harness/process-cluster.js'

const rounds = 5

await t.test(
  'a backup goes on where it was killed, and is judged without the cluster',
  async (t) => {
    const stage = await ProcessCluster.open()
    t.teardown(() => stage.close())
    const backup = path.join(t.testdir(), 'backup')
    for (let round = 0; round < rounds; round++) {
      await stage.carry(`Round ${round}`, { [`/prod/round-${round}`]: 'x'.repeat(20_000) })
      const child = spawn(
        process.execPath,
        [programPath, 'backup', backup, '--dir', stage.directory],
        { stdio: 'ignore' },
      )
      const ended = new Promise((resolve) => child.once('exit', resolve))
      // From before its first write to after its last one.
      await delay(150 + 100 * round)
      child.kill('SIGKILL')
      await ended
    }
    const first = await stage.countersign('backup', backup)
    t.ok(first.ok, JSON.stringify(first))
    const again = await stage.countersign('backup', backup)
    const { size, from } = again.ok ? again.result : {}
    t.ok(Number(size) - Number(from) < 5, 'the second one fetches next to nothing')

    await stage.cluster.stop()
    const verified = await runProgram(['backup', 'verify', backup, '--json'])
    t.equal(verified.code, 0, verified.stdout)
    t.match(JSON.parse(verified.stdout), {
      ok: true,
      result: { changesByState: { ACTIVE: rounds }, nodes: ['node-1', 'node-2', 'node-3'] },
    })

    const bundles = path.join(backup, 'log', 'tile', 'entries', '000.p')
    const widest = Math.max(...(await readdir(bundles)).map(Number))
    await appendFile(path.join(bundles, String(widest)), 'x')
    const damaged = await runProgram(['backup', 'verify', backup, '--json'])
    t.match(JSON.parse(damaged.stdout), { ok: false, error: { code: 'TILES_DAMAGED' } })
    const advice = async (): Promise<string> =>
      (await runProgram(['backup', 'verify', backup])).stderr.replace(/\s+/g, ' ')
    const ofDamaged = await advice()
    t.match(ofDamaged, 'back up into a new one')
    // A first run that fails leaves the cluster's files, and no checkpoint.
    await rm(path.join(backup, 'log', 'checkpoint'))
    const ofFailed = await advice()
    t.match(ofFailed, /holds no complete backup.*Run `countersign backup`/)
    t.notMatch(ofDamaged + ofFailed, 'mirror')
  },
)
