// @integration
/** What docs/reference/receipts.md shows of mirrors, run against the log of that page. */
import t from 'tap'
import { readRepositoryFile } from '../../support/repository.js'
import { readFile } from 'node:fs/promises'
import path from 'node:path'
import { utf8 } from '../../support/example-log.js'
import { StaticLog } from '../static-log.js'
import { run } from '../terminal.js'

const page = readRepositoryFile('docs/reference/receipts.md')
const block = (start: string): string =>
  page.slice(page.indexOf(`\n${start}`) + 1).split('```', 1)[0] ?? ''

await t.test('the commands on a mirror give what stands there', async (t) => {
  const proof = block('c2sp.org/tlog-proof@v1')
  const workingDirectory = t.testdir({ policy: block('log example.com') })
  const log = new StaticLog(Array.from({ length: 5 }, (_, i) => utf8(`entry ${i}`)))
  log.checkpoint = proof.slice(proof.indexOf('\n\n') + 2)
  const url = await log.listen()
  t.teardown(() => log.close())
  const commands = block('$ countersign audit monitor').split(/^\$ /m).slice(1)
  t.equal(commands.length, 4)
  for (const shown of commands) {
    const [command = '', ...said] = shown.trimEnd().split('\n')
    const argv = command.replace('https://log.example.com', url).split(' ').slice(1)
    const ran = await run(argv, { workingDirectory })
    t.equal(ran.exit, 0, ran.stderr)
    const stdout = ran.stdout.replace(url, 'https://log.example.com')
    t.same(stdout.trimEnd().split('\n'), said, command)
  }
  const written = await readFile(path.join(workingDirectory, 'entry-2.tlog-proof'), 'utf8')
  t.equal(written, proof, 'the proof is that of the page')
})
