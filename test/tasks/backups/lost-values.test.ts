/** What `restore prepare --cache` finds in the files of replicas. */
import { writeFile } from 'node:fs/promises'
import path from 'node:path'
import t from 'tap'
import { readCaches } from '../../../src/daemons/file-agent/index.js'
import { markSealed } from '../../../src/client/api/secrets/sealed-mark.js'
import { CacheFile } from '../../../src/client/library/cache-file.js'
import { Values } from '../../../src/client/replica/index.js'
import { findLostValues, lostValueLines } from '../../../src/tasks/backups/index.js'
import { ReceiptHarness } from '../../support/state-machine/receipt-harness.js'
import { minute } from '../../support/state-machine/harness.js'

await t.test('it names the newer values of all replicas, and shows no secret', async (t) => {
  const harness = new ReceiptHarness()
  harness.tick(minute)
  harness.activated({ '/prod/db': 'old', '/prod/same': 1, '/prod/behind': 2 })
  const upTo = harness.index
  const folder = t.testdir()
  const secret = markSealed({ ciphertext: 'Y2lwaGVy', keyReference: 'shop' })
  await new CacheFile(path.join(folder, 'cache/shop'), ['/prod/'], { service: [], unit: [] }).write(
    {
      revision: upTo + 9,
      confirmedAt: 0,
      values: [
        ['/prod/db', { value: 'new\u001b[2J', revision: upTo + 9 }],
        ['/prod/same', { value: 1, revision: upTo + 1 }],
        ['/prod/behind', { value: 1, revision: upTo - 1 }],
        ['/prod/token', { value: secret, revision: upTo + 2 }],
      ],
    },
  )
  const slower = new Values(upTo + 3, [['/prod/db', { value: 'between', revision: upTo + 3 }]])
  const replicas = [...(await readCaches(folder)), slower]
  const lines = lostValueLines(findLostValues(harness.machine.reads, upTo, replicas))
  t.same(
    lines.slice(1).map((line) => line.trim()),
    [
      '/prod/db is "new\\u001b[2J", and will be "old"',
      '/prod/token is a secret, and will be unset',
    ],
  )
})

await t.test("it reads an agent's memory, and refuses what holds no values", async (t) => {
  const folder = t.testdir()
  await t.rejects(readCaches(folder), { code: 'INPUT_INVALID', message: /holds no values/ })
  const file = path.join(folder, 'plan.yaml.memory')
  const memory = { of: '', revision: 7, values: { '/prod/db': 'new' }, taken: {}, former: [] }
  await writeFile(file, JSON.stringify(memory))
  t.same((await readCaches(file))[0]?.plain(), [['/prod/db', 'new']])
  await writeFile(path.join(folder, 'config-0123456789ab.json'), 'torn\n{}')
  await t.rejects(readCaches(folder), { code: 'INPUT_INVALID', message: /json is damaged/ })
})
