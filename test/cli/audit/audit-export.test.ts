// @slow
/** A cluster's log written into files for other systems, gone on with, and checked. */
import { appendFile, readFile, writeFile } from 'node:fs/promises'
import path from 'node:path'
import t, { type Test } from 'tap'
import { AuditHarness, quorum } from '../../support/state-machine/audit-harness.js'
import { minute } from '../../support/state-machine/harness.js'
import { StaticLog } from '../static-log.js'
import { run } from '../terminal.js'

const harness = new AuditHarness()
harness.tick(minute)
while (harness.leaves.length < 300) harness.carry({ by: 'alice', set: { '/prod/a': 1 } }, quorum)
const small = { size: harness.leaves.length, note: noteNow() }
while (harness.leaves.length < 600) harness.carry({ by: 'alice', set: { '/prod/a': 1 } }, quorum)
const large = { size: harness.leaves.length, note: noteNow() }
const leaves = harness.leaves.map(({ bytes }) => bytes)

function noteNow(): string {
  return new TextDecoder().decode(harness.checkpointCommand().note)
}

async function served(t: Test, checkpoint: string) {
  const workingDirectory = t.testdir()
  const log = new StaticLog(leaves)
  log.checkpoint = checkpoint
  const url = await log.listen()
  t.teardown(() => log.close())
  const exporting = (...argv: readonly string[]) =>
    run(['audit', 'export', ...argv], { workingDirectory })
  return { log, url, exporting, file: path.join(workingDirectory, 'out') }
}

await t.test(
  'an export goes on where it ended, and is what one of all leaves would be',
  async (t) => {
    const { log, url, exporting, file } = await served(t, small.note)
    const first = await exporting(url, '--out', 'out', '--json')
    t.match(first.json.result, { from: '0', size: String(small.size) })
    t.match(await exporting(url, '--out', 'out', '--json'), { exit: 0 }, 'nothing is new')
    log.checkpoint = large.note
    await appendFile(file, '{"index":300,"leafHa')
    const second = await exporting(url, '--out', 'out', '--json')
    t.match(second.json.result, { from: String(small.size), size: String(large.size) })
    const whole = await exporting(url)
    t.equal(whole.exit, 0, whole.stderr)
    t.ok((await readFile(file, 'utf8')) === whole.stdout, 'the same bytes')
    t.equal(whole.stdout.trimEnd().split('\n').length, large.size)
    const tail = await exporting(url, '--from', '599')
    t.ok(whole.stdout.endsWith(tail.stdout) && tail.stdout.startsWith('{"index":599,'))
  },
)

await t.test('a file is checked by itself, and against the log', async (t) => {
  const { log, url, exporting, file } = await served(t, small.note)
  const last = small.size - 1
  const first = await exporting(url, '--out', 'out')
  const again = await exporting(url, '--out', 'out')
  t.match(first.stdout, new RegExp(`^leaves 0 to ${last} of `), 'the range that --check names')
  t.match(again.stdout, /^no new leaves of /)
  const text = await readFile(file, 'utf8')
  t.match((await exporting('--check', 'out', '--json')).json.result, { first: 0, last })
  t.equal((await exporting(url, '--check', 'out')).exit, 0)
  const lines = text.trimEnd().split('\n')
  await writeFile(file, lines.toSpliced(7, 1).join('\n'))
  const gap = await exporting('--check', 'out')
  t.equal(gap.exit, 9)
  t.match(gap.stderr, /EXPORT_ALTERED.*line 8: leaf 8 comes directly after leaf 6/s)

  const other = new StaticLog(leaves.with(5, leaves[6] as Uint8Array))
  const otherUrl = await other.listen()
  t.teardown(() => other.close())
  other.checkpoint = small.note
  await writeFile(file, text)
  const against = await exporting(otherUrl, '--check', 'out')
  t.match(against.stderr, 'CHECKPOINT_INVALID', 'entries that do not give the signed root')
  log.checkpoint = large.note
  t.equal((await exporting(url, '--check', 'out')).exit, 0, 'the log has grown since')
})

await t.test('what cannot be exported is said', async (t) => {
  const { url, exporting, file } = await served(t, small.note)
  t.match(await exporting(), { exit: 2, stderr: /Add the address of a log/ })
  t.match(await exporting(url, '--from', 'x'), { exit: 2, stderr: /is not an index/ })
  t.match(await exporting(url, '--from', '9999'), {
    exit: 2,
    stderr: /Cannot export from leaf 9999/,
  })
  t.match(await exporting(url, '--json'), { exit: 2, stdout: /Add --out/ })
  await writeFile(file, 'my diary\n')
  t.match(await exporting(url, '--out', 'out'), {
    exit: 2,
    stderr: /does not end with a line of this export format/,
  })
  t.equal(await readFile(file, 'utf8'), 'my diary\n', 'and is left alone')
  t.match(await exporting('--check', 'none'), { exit: 2, stderr: /INPUT_INVALID/ })
})
