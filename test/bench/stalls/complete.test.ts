// @integration
/** The benchmark of stalls has a row for everything that a node does. */
import { readdirSync } from 'node:fs'
import path from 'node:path'
import t from 'tap'
import { order } from '../../../src/server/start/stop-order.js'
import { repositoryRoot } from '../../support/repository.js'
import { routes, rpcs } from '../node-surface.js'
import { notMeasured, rows } from './rows.js'

/** Lists the jobs that a node starts and the folders of src/server/node/, except those that do no work themselves. */
function jobs(): readonly string[] {
  const folders = readdirSync(path.join(repositoryRoot, 'src/server/node'), { withFileTypes: true })
    .filter((entry) => entry.isDirectory())
    .map(({ name }) => name)
  return [...order, ...folders].filter((name) => !['ports', 'config', 'client'].includes(name))
}

await t.test('every RPC, route and job has a row, or a reason why not', async (t) => {
  const done = new Set([...rpcs(), ...(await routes()), ...jobs()])
  const covered = new Set(rows.flatMap(({ covers }) => covers))
  const excused = Object.keys(notMeasured)
  t.strictSame(
    [...done].filter((name) => !covered.has(name) && !excused.includes(name)),
    [],
    'add a row to a list in test/bench/stalls/',
  )
  t.strictSame(
    [...covered, ...excused].filter((name) => !done.has(name)),
    [],
    'nothing is listed that a node does not do',
  )
})
