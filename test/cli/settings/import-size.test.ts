// @integration
/** An import is one change, and says so if it cannot be. */
import path from 'node:path'
import t from 'tap'
import {
  featureLevelMax,
  changeLimits,
  commandBytesMaxFor,
  limits,
} from '../../../src/core/approval/index.js'
import { opOf, splitImport } from '../../../src/tasks/file-sync/index.js'
import { composePropose, generateIdentity } from '../../../src/client/api/index.js'
import type { DiffView } from '../../../src/domain/queries/index.js'
import { loneMachine } from '../lone-machine.js'
import { run } from '../terminal.js'

const settings = (count: number): string =>
  Array.from({ length: count }, (_, n) => `POOL_${n}=${n}\n`).join('')
const { recipient } = await generateIdentity()
const workingDirectory = t.testdir({
  'shop.json': JSON.stringify({ name: 'shop', reads: [], calls: [], recipient }),
  'secret.env': `${settings(400)}DB_PASSWORD=hT7pQ2vLx9Rk4Zw\n`,
  'some.env': settings(112),
  'many.env': settings(400),
})

async function foundCluster() {
  const dir = ['--dir', 'c']
  await run(['init', '--example', ...dir], { workingDirectory })
  const client = await loneMachine(path.join(workingDirectory, 'c'))
  return (line: string, person = 'alice') =>
    run([...line.split(' '), '--as', person, ...dir], { workingDirectory, client })
}

await t.test('a file, its secret and its layout are one change', async (t) => {
  const cli = await foundCluster()
  const split = await cli('import many.env --below /prod/a/ --per-change 300 --dry-run')
  t.match(split.stdout, /2 separate changes[^]*Without --per-change/)
  const service = await cli(
    'propose --set-file /sys/services/shop=shop.json --title Shop --yes --json',
  )
  for (const person of ['bob', 'carol'])
    await cli(`approve ${String(service.json.result['changeId'])} --yes`, person)
  const { json } = await cli('import secret.env --below /prod/a/ --seal-secrets shop --yes --json')
  t.match(json.result, { changes: { length: 1, 0: { paths: 402 } }, separateChanges: undefined })
})

await t.test('a change holds as much as it may, and not more', async (t) => {
  const values = (count: number, bytes: number, pathBytes = 0): readonly DiffView[] =>
    Array.from({ length: count }, (_, n) => ({
      path: `/prod/${n}`.padEnd(pathBytes, 'x'),
      modRevision: Number.MAX_SAFE_INTEGER,
      after: { kind: 'value', value: 'x'.repeat(bytes) },
    }))
  const sizes = (given: readonly DiffView[], most?: number) =>
    splitImport(given, most).batches.map((batch) => {
      const { bytes, detached } = composePropose({
        clusterId: 'c'.repeat(64),
        person: 'p'.repeat(63),
        keyId: 'k'.repeat(64),
        title: 't'.repeat(limits.titleBytesMax),
        rationale: 'why',
        ops: batch.map(opOf),
        base: batch.map(({ path, modRevision }) => ({ path, modRevision })),
      })
      const beside = detached.reduce((sum, part) => sum + part.length, 0)
      t.ok(bytes.length <= changeLimits(featureLevelMax).bodyBytesMax, 'the body has room')
      t.ok(bytes.length + beside <= commandBytesMaxFor(bytes), 'the message has room')
      return batch.length
    })
  t.same(sizes(values(2000, 100, 100)), [2000])
  t.same(sizes(values(2501, 1)), [2500, 1])
  t.equal(sizes(values(2500, 100, 100)).length, 2)
  t.same(sizes(values(5, 1), 2), [2, 2, 1])
  t.same(sizes(values(5, 400_000)), [2, 2, 1], 'values beside it')
  t.equal(
    splitImport(values(1, 2_000_000)).batches.length,
    1,
    'too large for any: the nodes say so',
  )
})
