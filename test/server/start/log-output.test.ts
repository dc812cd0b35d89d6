// @integration
/** A node outlives its log: a full disk, a reader that stands still, a reader that is gone. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, existsSync, openSync } from 'node:fs'
import t from 'tap'
import { isNews, LogOutput, linesTo } from '../../../src/server/start/log-output.js'

await t.test('what is lost is counted, and said once there is room again', (t) => {
  const lines: string[] = []
  let isFull = false
  const output = new LogOutput(
    {
      write: (line) => {
        if (!isFull) lines.push(line)
        return !isFull
      },
      close: () => Promise.resolve(),
    },
    (lost) => `${lost} lost\n`,
  )
  output.write('a\n')
  isFull = true
  output.write('b\n')
  output.write('c\n')
  isFull = false
  output.write('d\n')
  isFull = true
  output.write('e\n')
  isFull = false
  output.write('f\n')
  t.same(lines, ['a\n', '2 lost\n', 'd\n', '1 lost\n', 'f\n'])
  t.equal(output.lost, 3)
  t.end()
})

await t.test('a full disk', { skip: !existsSync('/dev/full') && 'no /dev/full' }, (t) => {
  const fd = openSync('/dev/full', 'w')
  const output = new LogOutput(linesTo(fd), String)
  output.write('a\n')
  output.write('b\n')
  t.equal(output.lost, 2)
  closeSync(fd)
  t.end()
})

/** Writes far more than a pipe holds, and says on stderr how many lines it lost. */
const program = `
  import { LogOutput, linesTo } from ${JSON.stringify(new URL('../../../src/server/start/log-output.js', import.meta.url).href)}
  const output = new LogOutput(linesTo(1), (lost) => lost + ' lost\\n')
  const line = 'x'.repeat(1023) + '\\n'
  for (let i = 0; i < 4000; i += 1) {
    output.write(line)
    if (i % 100 === 0) await new Promise((resolve) => setImmediate(resolve))
  }
  await output.close()
  process.stderr.write(String(output.lost))
`

for (const reader of ['stands still', 'is gone'] as const) {
  await t.test(`a reader that ${reader}`, async (t) => {
    const child = spawn(process.execPath, ['--input-type=module', '--eval', program], {
      stdio: ['ignore', 'pipe', 'pipe'],
    })
    if (reader === 'is gone') child.stdout.destroy()
    let lost = ''
    child.stderr.setEncoding('utf8').on('data', (text: string) => (lost += text))
    await once(child.stderr, 'end')
    t.ok(Number(lost) > 2000, `${lost} lines lost, and the process went on`)
    child.stdout.resume()
    t.same(await once(child, 'exit'), [0, null])
  })
}

await t.test('a person who watches a joined node sees its start, its end and all problems', (t) => {
  const shows = (level: string, msg: string): boolean => isNews(JSON.stringify({ level, msg }))
  for (const level of ['warn', 'error', 'fatal']) t.ok(shows(level, 'anything'), level)
  for (const msg of ['serving', 'stopping']) t.ok(shows('info', msg), msg)
  t.notOk(shows('info', 'a change is active'))
  t.end()
})
