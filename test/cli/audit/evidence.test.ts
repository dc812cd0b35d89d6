// @integration
/** Evidence for an auditor: what it lists, and that the auditor notices every way of making it say something else. */
import { cp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { parse } from 'csv-parse/sync'
import t, { type Test } from 'tap'
import { appendLeaf, emptyFrontier, leafHash } from '../../../src/core/audit/index.js'
import type { ErrorCode } from '../../../src/base/error-table.js'
import { CountersignError } from '../../../src/base/errors.js'
import type { CountersignClient } from '../../../src/client/api/index.js'
import {
  detachedDigest,
  encodeCanonical,
  encodeDetached,
  toBase64,
} from '../../../src/core/signing/index.js'
import { auditedDays, noteOf, period, ticket } from '../../support/state-machine/audited-days.js'
import { day, hour, json, minute, nodeAt } from '../../support/state-machine/harness.js'
import { quorum, ReceiptHarness } from '../../support/state-machine/receipt-harness.js'
import { StaticLog } from '../static-log.js'
import { run } from '../terminal.js'
import { RoutineScene, routineHarness } from '../../support/state-machine/routine-scene.js'

type Rows = readonly Readonly<Record<string, string>>[]

async function office(t: Test, harness: ReceiptHarness) {
  const { clusterId, genesis, restores } = harness
  const genesisFile = Buffer.from(encodeCanonical(json(genesis)))
  const nodes = [{ id: 'node-1', client: '127.0.0.1:1', status: '127.0.0.1:2' }]
  const cluster = { format: 1, clusterId, name: genesis.name, ca: 'ca.pem', nodes, restores }
  const workingDirectory = t.testdir({
    'genesis.json': genesisFile,
    policy: harness.trustPolicy(),
    '.countersign': {
      'cluster.json': JSON.stringify(cluster),
      'genesis.json': genesisFile,
      'ca.pem': '',
    },
  })
  const log = new StaticLog(harness.leaves.map(({ bytes }) => bytes))
  log.checkpoint = noteOf(harness)
  for (const part of harness.leaves.flatMap(({ parts }) => parts))
    log.parts.set(detachedDigest(part), part)
  const url = await log.listen()
  t.teardown(() => log.close())
  const restricted = new Set<string>()
  // The harness stores its log on demand, so it makes one receipt at a time.
  let queue: Promise<unknown> = Promise.resolve()
  const receipt = (changeId: string): Promise<unknown> =>
    restricted.has(changeId)
      ? Promise.reject(new CountersignError('NOT_A_READER', 'Not allowed.'))
      : (queue = queue.then(() => harness.receiptBytes(changeId)))
  const access = { paths: [] as string[], answer: 'NOT_A_READER' as ErrorCode, reads: 0 }
  const list = () =>
    Promise.resolve({ value: [{ content: { kind: 'value', value: { paths: access.paths } } }] })
  const get = (path: string): Promise<never> => {
    access.reads += 1
    return Promise.reject(new CountersignError(access.answer, `Not ${path}.`))
  }
  const listChanges = (query: { readonly prefix: string }) =>
    Promise.resolve({ value: harness.machine.reads.changes({ ...query, limit: 100 }) })
  const client = {
    receipt,
    list,
    get,
    listChanges,
    close: () => undefined,
  } as unknown as CountersignClient
  const at = (...names: string[]): string => path.join(workingDirectory, ...names)
  const listing = (folder: string, ...argv: string[]) =>
    run(['audit', 'export', url, '--evidence', folder, ...argv], { workingDirectory, client })
  return {
    log,
    restricted,
    access,
    at,
    client,
    listing,
    exporting: (folder: string, ...argv: string[]) => listing(folder, '--with-proof', ...argv),
    /** The auditor has no cluster folder and no client. */
    verifying: (...argv: string[]) =>
      run(['audit', 'verify', '--dir', 'none', ...argv], { workingDirectory }),
    rowsIn: async (folder: string, file = 'changes.csv'): Promise<Rows> =>
      parse(await readFile(at(folder, file)), { bom: true, columns: true }),
  }
}

const trust = ['--genesis', 'genesis.json']
const asked = ['--since', period.since, '--until', period.until, '--prefix', '/prod']
const { harness, ids, midway } = auditedDays()

await t.test('the changes of a period', async (t) => {
  const { exporting, verifying, rowsIn, at, log, restricted } = await office(t, harness)
  const made = await exporting('q', ...asked)
  t.equal(made.exit, 0, made.stderr)
  t.match(made.stdout, /cannot show what went around Countersign/)
  const rows = await rowsIn('q')
  t.has((await rowsIn('q', 'differences.csv')).slice(0, 3), [
    { before: "'(not in this list)", after: "'1500" },
    { before: "'1500", after: "'2500" },
    { event: 'rollback', before: "'2500", after: "'1500" },
  ])
  t.strictSame(
    rows.map(({ event, kind }) => `${event} ${kind}`),
    [
      'change config',
      'change config',
      'rollback ',
      'change emergency',
      'change config',
      'change rollback',
      'change emergency',
    ],
  )
  const [early, hostile, rollback, ratified, undone, undoing, lapsed] = rows
  t.has(early, {
    change: `change/${ids.early}`,
    author: 'alice',
    approvers: 'bob, carol',
    ticket,
    difference: 'timeout_ms -> 1500',
    emergency: 'no',
    receipt: 'included',
    proposed_at: '2026-01-06T00:02:00Z',
    approved_at: '2026-01-07T00:03:00Z',
    effective_at: '2026-01-07T00:03:00Z',
    rolled_back_at: '',
  })
  t.match(early, { rules: /^\S+\/prod$/ })
  t.has(hostile, {
    title: `'=HYPERLINK("x");'@SUM(1) <img src=x> Größe`,
    difference: 'timeout_ms 1500 -> 2500',
    rolled_back_by: 'alice',
  })
  t.has(rollback, { change: `change/${ids.hostile}`, requested_by: 'alice' })
  t.has(ratified, { emergency: 'yes', approvers: 'bob', ratified_by: 'carol, dave' })
  t.has(undone, { rolled_back_in: undoing?.['change'], rolled_back_by: 'bob, carol' })
  t.has(undoing, { rolls_back: `change/${ids.undone}` })
  t.match(lapsed, { ratification: 'not ratified in time', rolled_back_at: /^2026-01-10/ })
  t.match(await readFile(at('q', 'changes.csv'), 'utf8'), /^\uFEFF"change",.*"\r\n/)
  const report = await readFile(at('q', 'report.html'), 'utf8')
  t.match(report, /cannot show what went around Countersign/)
  t.notMatch(report, /<img|<script/)
  const proof = (await readFile(at('q', 'proof.jsonl'), 'utf8')).trimEnd().split('\n')
  t.notMatch(proof.join('\n'), 'Before the period')

  for (const by of [trust, ['--policy', 'policy']]) {
    t.match(await verifying('q', ...by, ...asked), { exit: 0, stdout: /^valid {2}q\n/ })
  }
  const command = /<code>countersign audit verify FOLDER (.*?)</.exec(report)?.[1] ?? ''
  t.equal((await verifying('q/changes.csv', ...command.split(' '))).exit, 0, 'as the report says')
  await writeFile(at('one.json'), proof.at(-1) ?? '')
  t.equal((await verifying('one.json', ...trust)).exit, 0, 'a line is a receipt of its own')

  let copies = 0
  const altered = async (file: string, edit: (lines: string[]) => string[]) => {
    const folder = `copy-${++copies}`
    await cp(at('q'), at(folder), { recursive: true })
    const lines = (await readFile(at(folder, file), 'utf8')).trimEnd().split('\n')
    await writeFile(at(folder, file), `${edit(lines).join('\n')}\n`)
    return verifying(folder, ...trust)
  }
  const replacing = (from: string, to: string) => (lines: string[]) =>
    lines.map((line) => line.replace(from, to))
  const withHead = (fields: object) => (lines: string[]) =>
    lines.with(0, JSON.stringify({ ...(JSON.parse(lines[0]!) as object), ...fields }))
  const { first } = JSON.parse(proof[0]!) as { first: number }
  const leaf = Number(early?.['leaf'])
  const line = 1 + leaf - first
  const frontier = log.entries
    .slice(0, leaf + 1)
    .map(leafHash)
    .reduce(appendLeaf, emptyFrontier)
  const lateStart = withHead({ first: leaf + 1, before: frontier.hashes.map(toBase64) })
  const cases: readonly (readonly [string, string, (lines: string[]) => string[], RegExp])[] = [
    ['a dropped row', 'changes.csv', (all) => all.toSpliced(2, 1), /line 3 of changes.csv/],
    ['a dropped last row', 'changes.csv', (all) => all.slice(0, -1), /line 8 of changes.csv/],
    ['an added row', 'changes.csv', (all) => [...all, all[1]!], /line 9 of changes.csv/],
    ['an edited row', 'changes.csv', replacing('bob, carol', 'bob, dave'), /line 2 of changes/],
    ['an edited value', 'differences.csv', replacing('2500', '2400'), /of differences/],
    ['an edited report', 'report.html', replacing('not ratified in time', 'ratified'), /of report/],
    ['a dropped leaf', 'proof.jsonl', (all) => all.toSpliced(line, 1), /signed root/],
    ['an added leaf', 'proof.jsonl', (all) => all.toSpliced(line, 0, all[line]!), /signed root/],
    ['an edited leaf', 'proof.jsonl', replacing('"bob"', '"eve"'), /signed root/],
    ['a cut file', 'proof.jsonl', (all) => all.slice(0, line), /signed root/],
    ['a dropped receipt', 'proof.jsonl', (all) => all.slice(0, -1), /receipt was dropped/],
    ['an added receipt', 'proof.jsonl', (all) => [...all, all.at(-1)!], /more receipts/],
    ['another receipt', 'proof.jsonl', (all) => all.with(-1, all.at(-2)!), /something else/],
    [
      'another rule',
      'proof.jsonl',
      (all) => all.with(-1, all.at(-1)!.replace('"policy":"break-glass"', '"policy":"other"')),
      /rules in the receipt/,
    ],
    [
      'a late start',
      'proof.jsonl',
      (all) => lateStart(all.toSpliced(1, line)),
      /older than the period/,
    ],
    ['a longer period', 'proof.jsonl', withHead({ since: 0 }), /older than the period/],
  ]
  for (const [name, file, edit, stderr] of cases) {
    t.match(await altered(file, edit), { exit: 9, stderr }, name)
  }
  t.equal((await altered('proof.jsonl', withHead({ version: '0.0.1' }))).exit, 0, 'another build')
  await writeFile(at(`copy-${copies}`, 'changes.csv'), 'worded differently')
  t.match(await verifying(`copy-${copies}`, ...trust), { exit: 10, stderr: /version 0\.0\.1/ })
  const withheld = await altered('proof.jsonl', (all) => all.with(-1, 'null'))
  t.equal(withheld.exit, 9, 'a withheld receipt')
  t.equal((await altered('proof.jsonl', (all) => all.slice(1))).exit, 3, 'no head')
  t.equal((await altered('changes.csv', replacing('\r', ''))).exit, 0, 'other line ends')

  await exporting(
    'short',
    '--since',
    '2026-01-08',
    '--until',
    '2026-01-08T12:00Z',
    '--prefix',
    '/prod/cache',
  )
  t.equal((await rowsIn('short')).length, 1)
  t.match(await verifying('short', ...trust, ...asked), {
    exit: 9,
    stderr: /begins only at 2026-01-08.*ends at 2026-01-08 12.*covers only \/prod\/cache\//,
  })
  await exporting('none', '--since', period.since, '--prefix', '/pro')
  t.match(await verifying('none', ...trust, '--until', '2100-01-01'), {
    exit: 9,
    stderr: /exported before the period had ended[^]*next: The list is genuine, but covers less/,
  })
  t.match(await verifying('none', ...trust, '--json'), { exit: 0, json: { result: { rows: 0 } } })
  const other = new ReceiptHarness({ genesis: { name: 'other' } })
  await writeFile(at('other.json'), encodeCanonical(json(other.genesis)))
  t.match(await verifying('q', '--genesis', 'other.json'), { exit: 9, stderr: /another cluster/ })

  restricted.add(ids.early)
  t.match(await exporting('partial', ...asked), { exit: 10, stderr: /Rows without a receipt: 1/ })
  t.has((await rowsIn('partial'))[0], { approvers: 'bob, carol', title: '', receipt: 'missing' })
  t.equal((await verifying('partial', ...trust)).exit, 10)
  restricted.clear()

  t.match(await exporting('q', ...asked), { exit: 2, stderr: /already has changes.csv/ })
  t.match(await exporting('x', '--since', '2027-01-01'), { exit: 2, stderr: /after the log ends/ })
  t.match(await exporting('x', ...asked, '--format', 'cef'), { exit: 2 })

  log.checkpoint = midway.note
  t.match(await exporting('old', ...asked), {
    exit: 0,
    stdout: /Listed so far under/,
    stderr: /does not reach 2026-01-09/,
  })
  t.match(await verifying('old', ...trust, ...asked), { exit: 9, stderr: /ends at 2026-01-07/ })
  const old = (await readFile(at('old', 'proof.jsonl'), 'utf8')).split('\n')
  await writeFile(
    at('old', 'proof.jsonl'),
    withHead({ until: Date.UTC(2026, 0, 9) })(old).join('\n'),
  )
  t.match(await verifying('old', ...trust), { exit: 9, stderr: /before the end of the period/ })

  log.entries = log.entries.with(leaf, log.entries[leaf - 1]!)
  t.match(await exporting('lied', ...asked), { exit: 9, stderr: /signed root/ })
  t.strictSame(await readdir(at('lied')), [], 'a node that hides a change gets no list out')
})

await t.test('evidence holds nothing from outside the period and the prefix', async (t) => {
  const rollback = { plan: 'inverse', by: [{ count: 1, group: 'operators' }] } as const
  const harness = new ReceiptHarness({ prod: { bake: { for: '15m' }, rollback } }, 14)
  harness.tick(minute)
  harness.activated({ '/prod/till/a': 'outside-earlier', '/prod/outside/a': 'outside-restored' })
  harness.tick(minute)
  harness.tick(day)
  const both = harness.activated({ '/prod/till/b': 'inside', '/prod/outside/a': 'outside-beside' })
  harness.askRollback('alice', both)
  harness.activated({ '/prod/outside/b': 'outside-alone' })
  harness.propose({ by: 'alice', set: { '/prod/till/c': 'outside-proposed' } })
  harness.tick(day)
  harness.activated({ '/prod/till/d': 'outside-later' })
  const { listing, exporting, verifying, rowsIn, at } = await office(t, harness)
  const scope = ['--since', '2026-01-06', '--until', '2026-01-06', '--prefix', '/prod/till']
  t.match(await listing('q', ...scope), { exit: 0, stdout: /--with-proof[^]*Complete under/ })
  const files = ['changes.csv', 'differences.csv', 'report.html']
  t.strictSame((await readdir(at('q'))).sort(), files)
  t.match(await rowsIn('q', 'differences.csv'), [{ after: /inside/ }, { before: /inside/ }])
  t.match(await verifying('q', ...trust), { exit: 10, stderr: /no proof.jsonl.*\n.*--with-proof/ })

  t.match(await exporting('proven', ...scope), { exit: 0, stdout: /values of all paths/ })
  t.equal((await verifying('proven', ...trust, ...scope)).exit, 0)
  t.strictSame(await rowsIn('proven'), await rowsIn('q'))
  for (const folder of ['q', 'proven'])
    for (const file of files)
      t.notMatch(await readFile(at(folder, file), 'utf8'), /outside[-/]/, file)
})

await t.test('a standing approval shows only what it allows under the prefix', async (t) => {
  const harness = routineHarness()
  const choices = [
    [
      { path: '/shop/a', values: [2] },
      { path: '/shop/b', values: ['elsewhere'] },
    ],
  ]
  new RoutineScene(harness, 'shop').allow({ choices })
  harness.certify()
  const { listing, at } = await office(t, harness)
  const reportOf = async (name: string, prefix: string): Promise<string> => {
    await listing(name, '--since', '2026-01-05', '--prefix', prefix)
    return /<li><b>shop.*/.exec(await readFile(at(name, 'report.html'), 'utf8'))?.[0] ?? ''
  }
  t.match(await reportOf('all', '/shop'), 'elsewhere')
  t.match(await reportOf('one', '/shop/a'), /^(?!.*elsewhere).*\/shop\/a/)
})

await t.test('a row has the reason that was signed for it', async (t) => {
  const rollback = { plan: 'inverse', by: [{ count: 1, group: 'operators' }] } as const
  const harness = new ReceiptHarness({ prod: { bake: { for: '15m' }, rollback } }, 14)
  const partOf = (text: string) => encodeDetached(text, '00'.repeat(16))
  const because = (text: string) => ({
    rationaleDigest: partOf(text).digest,
    detached: [partOf(text).bytes],
  })
  harness.tick(minute)
  const { changeId } = harness.propose({ by: 'alice', set: { '/prod/a': 1 }, ...because('Early') })
  harness.certify()
  harness.tick(day)
  for (const by of quorum) harness.approve(by, changeId)
  const { digest, bytes } = partOf('It broke')
  harness.apply({
    ...harness.actionCommand('rollback', 'bob', changeId, { commentDigest: digest }),
    detached: [bytes],
  })
  harness.activated({ '/prod/b': 1 }, because('=1\n<img>'))
  harness.activated({ '/prod/c': 1 }, because('x'.repeat(70_000)))
  harness.activated({ '/prod/d': 1 })
  const { exporting, verifying, rowsIn, at } = await office(t, harness)
  await exporting('q', '--since', '2026-01-06')
  t.strictSame(
    (await rowsIn('q')).map(({ reason }) => reason),
    ['Early', 'bob: It broke', "'=1 <img>", "'(signed, but not in the proof)", ''],
  )
  t.match(await readFile(at('q', 'report.html'), 'utf8'), '=1 &#60;img')
  t.equal((await verifying('q', ...trust)).exit, 0)

  const edit = async (file: string, from: string | RegExp, to: string): Promise<void> => {
    await writeFile(at('q', file), (await readFile(at('q', file), 'utf8')).replace(from, to))
  }
  await edit('proof.jsonl', toBase64(bytes), toBase64(partOf('A drill').bytes))
  for (const file of ['changes.csv', 'report.html']) await edit(file, 'It broke', 'A drill')
  t.equal((await verifying('q', ...trust)).exit, 9, 'a reason that is replaced in all three files')

  await edit('proof.jsonl', /,"reasons":\[.*?\]/, '')
  await edit('changes.csv', /,"[^"]*"\r/g, '\r')
  await edit('report.html', /<small>Reason<.*?<br>/g, '')
  t.equal((await verifying('q', ...trust)).exit, 0, 'evidence of a build without reasons')
})

await t.test('only a reader of all its paths gets the proof', async (t) => {
  const harness = new ReceiptHarness()
  harness.tick(minute)
  harness.activated({ '/prod/a': 1 })
  for (const n of [1, 2]) harness.propose({ by: 'alice', set: { [`/prod/hidden/${n}`]: 1 } })
  harness.activated({ '/prod/a': 2 })
  const { exporting, access, at } = await office(t, harness)
  const scope = ['--since', '2026-01-05', '--prefix', '/prod/a']
  access.paths = ['/prod/elsewhere/**']
  t.equal((await exporting('untouched', ...scope)).exit, 0, 'no change has a restricted path')
  access.paths = ['/prod/hidden/**']
  const { stderr } = await exporting('refused', ...scope)
  t.match(stderr, /NOT_A_READER: The export needs restricted values.*\n.*--as/)
  t.notMatch(stderr, 'hidden')
  t.strictSame(await readdir(at('refused')), [])
  Object.assign(access, { answer: 'UNKNOWN_PATH', reads: 0 })
  t.equal((await exporting('reader', ...scope)).exit, 0)
  t.equal(access.reads, 1)
})

await t.test('another node takes over if one stops answering', async (t) => {
  const { at, log, rowsIn, client } = await office(t, harness)
  const silent = new StaticLog(log.entries)
  silent.checkpoint = log.checkpoint
  silent.instead = (name) => name !== 'checkpoint'
  const other = new StaticLog(log.entries)
  other.checkpoint = log.checkpoint
  t.teardown(() => Promise.all([silent.close(), other.close()]))
  const hosts = [new URL(await silent.listen()).host, new URL(await other.listen()).host]
  const nodes = hosts.map((status, n) => ({ id: `node-${n + 1}`, client: '127.0.0.1:1', status }))
  const file = at('.countersign', 'cluster.json')
  const cluster = JSON.parse(await readFile(file, 'utf8')) as object
  await writeFile(file, JSON.stringify({ ...cluster, nodes }))
  const argv = ['audit', 'export', '--evidence', 'q', ...asked]
  t.equal((await run(argv, { workingDirectory: at(), client })).exit, 0)
  t.equal((await rowsIn('q')).length, 7)
})

await t.test('removed leaves matter only if the period needs them', async (t) => {
  const harness = new ReceiptHarness()
  harness.tick(minute)
  while (harness.leaves.length < 270) harness.activated({ '/prod/a': 1 })
  harness.tick(day)
  harness.activated({ '/prod/a': 2 })
  const { exporting, log, rowsIn } = await office(t, harness)
  log.instead = (name, response) => {
    if (name !== 'tile/entries/000') return false
    response.writeHead(404).end(JSON.stringify({ error: { details: { entriesFrom: 256 } } }))
    return true
  }
  t.equal((await exporting('new', '--since', '2026-01-06')).exit, 0)
  t.equal((await rowsIn('new')).length, 1)
  t.match(await exporting('all', '--since', '2026-01-05'), { stderr: /Use a mirror/ })
})

await t.test('a clock that was set back hides no change', async (t) => {
  const harness = new ReceiptHarness({}, 9)
  harness.tick(minute)
  const past = harness.now
  harness.tick(day)
  harness.activated({ '/prod/a': 1 })
  harness.carry({ by: 'alice', set: { '/sys/cluster/clock': past } }, quorum)
  harness.activated({ '/prod/b': 1 }, { notAfter: past + hour })
  const { exporting, rowsIn } = await office(t, harness)
  const made = await exporting('q', '--since', '2026-01-06', '--prefix', '/prod')
  t.match(made, { exit: 0, stdout: /clock was set back/ })
  t.match(await rowsIn('q'), [{ paths: '/prod/a' }, { paths: '/prod/b', effective_at: /01-05/ }])
})

await t.test('genesis leads to new nodes, also for a period without a change', async (t) => {
  const harness = new ReceiptHarness()
  harness.tick(minute)
  for (const n of [4, 5]) {
    const node = json(nodeAt(`node-${n}`, 7100 + n))
    harness.carry({ by: 'alice', set: { [`/sys/nodes/node-${n}`]: node } }, quorum)
    harness.majority = ['node-1', 'node-2', 'node-4']
    harness.certify()
  }
  harness.majority = ['node-5', 'node-4', 'node-1']
  harness.tick(day)
  const { exporting, verifying } = await office(t, harness)
  t.match(await exporting('q', '--since', '2026-01-06'), { exit: 0, stdout: /Changes: 0/ })
  t.equal((await verifying('q', ...trust)).exit, 0)
})

await t.test('after a restore, the list says where its log begins', async (t) => {
  const harness = new ReceiptHarness({}, 11)
  harness.tick(minute)
  harness.activated({ '/prod/a': 1 })
  harness.tick(day)
  harness.restore()
  harness.tick(minute)
  harness.activated({ '/prod/b': 1 })
  const { exporting, verifying, rowsIn } = await office(t, harness)
  const made = await exporting('q', '--since', '2026-01-05')
  t.match(made, { exit: 0, stdout: /This log begins at 2026-01-0.*restore/ })
  t.equal((await rowsIn('q')).length, 1)
  const named = [...trust, '--restore', harness.restores[0]!]
  t.equal((await verifying('q', ...trust)).exit, 10, 'the restore must be named')
  t.equal((await verifying('q', ...named)).exit, 0)
  t.match(await verifying('q', ...named, '--since', '2026-01-05'), {
    exit: 9,
    stderr: /begins only/,
  })
})

await t.test('standing approvals from before the period, their uses, and ends', async (t) => {
  const harness = routineHarness()
  const shop = new RoutineScene(harness, 'shop')
  const idle = new RoutineScene(harness, 'idle')
  idle.allow()
  shop.allow({ perDay: 7 })
  shop.allow()
  const approval = shop.last
  harness.certify()
  harness.tick(2 * day)
  const since = ['--since', new Date(harness.now).toISOString().slice(0, 10)]
  shop.use({ a: 2 }, { lasts: '1h' })
  shop.after(hour)
  shop.use({ a: 3 }, { lasts: '1h' })
  harness.withdraw('dev', shop.last)
  harness.certify()
  const { exporting, verifying, rowsIn, at } = await office(t, harness)
  const made = await exporting('q', ...since)
  t.equal(made.exit, 0, made.stderr)
  t.match(made.stdout, /Under a standing approval: 2\. Temporary: 2\..* Rolled back: 0\./)
  const use = { event: 'change', standing_change: approval, standing_approvers: 'bob, carol' }
  t.match(await rowsIn('q'), [
    { ...use, rolled_back_at: /^$/, ended_at: /Z$/, ended_by: /^$/ },
    { event: 'end', difference: /a\W+2\W+1$/ },
    { ...use, ended_by: 'dev', difference: /a\W+1\W+3$/ },
    { event: 'end', requested_by: 'dev' },
  ])
  const listedIn = async (folder: string) =>
    (await readFile(at(folder, 'report.html'), 'utf8')).match(/(?<=<li><b>)\w+/g)
  t.strictSame(await listedIn('q'), ['idle', 'shop'], 'also an unused one, but no replaced one')
  await exporting('shop', ...since, '--prefix', '/shop')
  t.strictSame(await listedIn('shop'), ['shop'])
  t.equal((await verifying('q', ...trust)).exit, 0)

  const [first = '', ...rest] = (await readFile(at('q', 'proof.jsonl'), 'utf8')).split('\n')
  const head = JSON.parse(first) as { readonly standing: readonly string[] }
  for (const standing of [[], head.standing.map((line) => line.replaceAll('"carol"', '"dave"'))]) {
    await writeFile(
      at('q', 'proof.jsonl'),
      [JSON.stringify({ ...head, standing }), ...rest].join('\n'),
    )
    t.match(await verifying('q', ...trust), { exit: 9, stderr: /a standing approval/ })
  }
})

await t.test('exporter and auditor are told what the list leaves out', async (t) => {
  const harness = new ReceiptHarness({ prod: { paths: ['/prod/**', '/deployments/**'] } })
  harness.tick(minute)
  harness.activated({ '/prod/a': 1, '/prod/b': 1, '/prod/c': 1, '/prod/d': 1 })
  harness.activated({ '/prod/a': 2 })
  harness.activated({
    [`/deployments/prod/shop/sha256-${'a'.repeat(64)}`]: {
      artifact: 'shop',
      target: 'prod/shop',
      digest: `sha256:${'a'.repeat(64)}`,
    },
  })
  const { exporting, verifying, at } = await office(t, harness)
  const since = ['--since', '2026-01-05']
  const told = {
    exit: 0,
    stdout:
      /leaves out 1 write of deployments.*--prefix \/deployments\/.*\n.*difference in 1 row\./,
  }
  t.match(await exporting('q', ...since, '--prefix', '/prod/'), told)
  t.match(await verifying('q', ...trust), told)
  t.has(await verifying('q', ...trust, '--json'), {
    json: { result: { omitted: { deployments: 1, differences: 1 } } },
  })
  const report = await readFile(at('q', 'report.html'), 'utf8')
  t.notMatch(report, /leaves out|sums up/, 'released builds must derive the same report')
  const { stdout } = await exporting('d', ...since, '--prefix', '/deployments/')
  t.match(stdout, 'Changes: 1.')
  t.notMatch(stdout, /leaves out|sums up/)
})

await t.test('an auditor gets every value whole', async (t) => {
  const harness = new ReceiptHarness()
  const long = 'A line.\n'.repeat(400)
  harness.tick(minute)
  harness.activated({ '/prod/a': 1, '/prod/b': 2, '/prod/c': -3, '/prod/d': long })
  harness.activated({ '/prod/a': null, '/prod/d': 'a\u202Eb' })
  const { exporting, verifying, rowsIn, at } = await office(t, harness)
  await exporting('q', '--since', '2026-01-05', '--prefix', '/prod/')
  t.match((await rowsIn('q', 'differences.csv')).slice(2), [
    { path: '/prod/c', before: "'(not set)", after: "'-3" },
    { path: '/prod/d', after: JSON.stringify(long) },
    { path: '/prod/a', before: "'1", after: "'(not set)" },
    { path: '/prod/d', before: JSON.stringify(long), after: /a\\u202eb/i },
  ])
  t.match(await verifying('q', ...trust), { exit: 0, stdout: 'differences.csv is exactly' })
  await rm(at('q', 'differences.csv'))
  t.match(await verifying('q', ...trust), { exit: 0, stdout: 'has no differences.csv' })
})
