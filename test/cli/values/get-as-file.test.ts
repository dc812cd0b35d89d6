// @integration
/** `get --format` prints a prefix or a value as a file. */
import t from 'tap'
import { readAtOneRevision } from '../../../src/cli/values/get-as-file.js'
import { canonicalText, type Json } from '../../../src/core/signing/index.js'
import type { EntryView } from '../../../src/domain/queries/views.js'
import { grpcHarness } from '../../support/grpc-harness.js'
import { minute } from '../../support/state-machine/harness.js'
import { ReceiptHarness } from '../../support/state-machine/receipt-harness.js'
import { run } from '../terminal.js'

await t.test('a prefix is nested, and a text is exact', async (t) => {
  const harness = new ReceiptHarness()
  harness.tick(minute)
  harness.activated({ '/prod/app/db/port': 5432, '/prod/acl': 'a\r\n\u001bb\n', '/prod/word': 'a' })
  const on = await grpcHarness(t, { harness, size: 1 })
  const cluster = {
    format: 1,
    clusterId: harness.clusterId,
    name: 'example',
    ca: 'ca.pem',
    nodes: on.addresses.map((client, i) => ({ id: `node-${i + 1}`, client, status: '' })),
  }
  const workingDirectory = t.testdir({
    '.countersign': {
      'cluster.json': JSON.stringify(cluster),
      'genesis.json': canonicalText(harness.genesis as unknown as Json),
      'ca.pem': '',
    },
  })
  const cs = (line: string) => run(line.split(' '), { workingDirectory, plaintext: true })

  for (const [line, stdout] of [
    ['get /prod/app/ --format toml', '[db]\nport = 5432\n'],
    ['get /prod/app --format env --local', 'db_port=5432\n'],
    ['get /prod/acl --format text', 'a\r\n\u001bb\n'],
    ['get /prod/acl --raw', 'a\r\n\u001bb\n'],
    ['get /prod/word --format text', 'a'],
    ['get /prod/word --raw', 'a\n'],
  ] as const) {
    t.hasStrict(await cs(line), { exit: 0, stdout }, line)
  }
  for (const [line, code] of [
    ['get /prod/ap/ --format json', 'UNKNOWN_PATH'],
    ['get /prod/app/ --format text', 'INPUT_INVALID'],
    ['get /prod/word --identity file', 'USAGE'],
    ['get /prod/app/ --format json --name a', 'USAGE'],
  ] as const) {
    t.match(await cs(`${line} --json`), { json: { error: { code } } }, line)
  }
})

await t.test('a list is read again until two reads agree', async (t) => {
  const listing = (revisions: number[]): Parameters<typeof readAtOneRevision>[0] => ({
    list: (path) => {
      const revision = path === '/a/' ? revisions.shift() : undefined
      const value = revision === undefined ? [] : [{ path: '/a/b', modRevision: revision }]
      return Promise.resolve({ value: value as EntryView[], revision: revision ?? 0 } as never)
    },
  })
  t.match(await readAtOneRevision(listing([1, 2, 2]), '/a/', {}), { revision: 2 })
  await t.rejects(readAtOneRevision(listing([1, 2, 3, 4, 5, 6]), '/a/', {}), {
    code: 'BUSY',
  })
})
