// @slow
/** The clock of the leader is set wrong while people work, and set right again. */
import { readFile, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { pathToFileURL } from 'node:url'
import t from 'tap'
import { ProcessCluster } from '../../../cluster/testing/harness/process-cluster.js'

/** Puts the wall clock of the process that loads it forward by what stands in the file. */
const shiftedClock = (file: string): string => `
  import { readFileSync } from 'node:fs'
  const now = Date.now
  let ahead = 0
  setInterval(() => (ahead = Number(readFileSync(${JSON.stringify(file)}, 'utf8'))), 50).unref()
  Date.now = () => now() + ahead
`

await t.test('a wrong clock of the leader is no hindrance, and is spoken of', async (t) => {
  const stage = await ProcessCluster.open()
  t.teardown(() => stage.close())
  const clockFile = path.join(stage.directory, 'ahead')
  const set = (ms: number) => writeFile(clockFile, String(ms))
  const loaded = path.join(stage.directory, 'clock.mjs')
  await set(0)
  await writeFile(loaded, shiftedClock(clockFile))
  const node = stage.cluster.node('node-2')
  await node.stop()
  node.start({ NODE_OPTIONS: `--import=${pathToFileURL(loaded).href}` })
  await node.ready()
  await stage.settled()
  t.match(await stage.countersign('transfer', '--to', 'node-2'), { ok: true })

  const problem = async () => (await stage.client.status()).clockProblem
  let count = 0
  const propose = (): Promise<unknown> => {
    count += 1
    const path = `/prod/a${count}=1`
    return stage.countersign('propose', '--as', 'alice', '--set', path, '--title', 'Try it')
  }
  for (const [ms, said] of [
    [6 * 60_000, /^The clock of node-2 is 6 minutes ahead of the others\. Correct it/],
    [-3 * 3_600_000, /^The clock of node-2 is 3 hours behind the others\. Correct it/],
  ] as const) {
    await set(ms)
    t.match(await propose(), { ok: true }, 'before anybody can know')
    await stage.until('the alarm', problem, (text) => said.test(text ?? ''))
    t.match(await propose(), { ok: true })
  }
  // The log speaks of it only when it has lasted some rounds.
  const log = () => readFile(path.join(stage.directory, 'logs', 'node-1.log'), 'utf8')
  await stage.until('a word in its log', log, (text) => text.includes('clocks of the nodes differ'))
  await set(0)
  await stage.until('the end of the alarm', problem, (text) => text === null)
  t.match(await propose(), { ok: true })
})
