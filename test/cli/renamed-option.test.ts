/** The released spelling of a renamed option does what the shown one does. */
import { Command } from 'commander'
import t from 'tap'
import { codeOption } from '../../src/cli/changes/fingerprints.js'
import { addReaderOptions, provenOption } from '../../src/cli/shared-options.js'
import { run } from './terminal.js'

const parsed = (...words: readonly string[]): object =>
  addReaderOptions(new Command())
    .addOption(codeOption())
    .addOption(provenOption())
    .exitOverride()
    .parse(words, { from: 'user' })
    .opts()

await t.test('both spellings give the same options, also when they are mixed', async (t) => {
  const wanted = { unit: 'a', code: ['b', 'c'], proven: true }
  t.same(parsed('--replica', 'a', '--fingerprint', 'b', '--fingerprint=c', '--verified'), wanted)
  t.same(parsed('--unit=a', '--code', 'b', '--code=c', '--proven'), wanted)
  t.same(parsed('--unit', 'a', '--code', 'b', '--fingerprint', 'c', '--verified'), wanted)
})

await t.test('the old spelling is checked as strictly as the new one', async (t) => {
  const here = { workingDirectory: t.testdir() }
  t.match(await run(['get', '/a', '--unit', 'a', '--replica', 'b'], here), {
    exit: 2,
    stderr: '--replica is given twice',
  })
  t.match(await run(['get', '/a', '--unit', '--json'], here), {
    exit: 2,
    stdout: '--unit needs a value',
  })
})

await t.test('the help shows only the new spelling', async (t) => {
  const { stdout } = await run(['get', '--help'], { workingDirectory: t.testdir() })
  t.match(stdout, /--replica <name>/)
  t.match(stdout, /--verified/)
  t.notMatch(stdout, /--unit|--proven/)
})
