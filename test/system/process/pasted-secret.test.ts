// @integration
/** The prompt for a secret in a real terminal, with another question after it. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readFileSync } from 'node:fs'
import path from 'node:path'
import t from 'tap'

const ask = new URL('../../../src/cli/ask.js', import.meta.url).href
const cwd = t.testdir({
  'ask.mjs': `
    import { writeFileSync } from 'node:fs'
    import { askOnTerminal, askSecretOnTerminal } from ${JSON.stringify(ask)}
    const answers = [await askSecretOnTerminal('Secret: ', 20000), await askOnTerminal('Sign? ', false)]
    writeFileSync('answers.json', JSON.stringify(answers))`,
})
const skip = !existsSync('/usr/bin/script') && 'needs script (apt-get install bsdutils)'
const key = `-----BEGIN KEY-----\n${'Qü'.repeat(3000)}\nyes\n-----END KEY-----`

for (const [name, paste] of [
  ['with', `\u001b[200~${key.replaceAll('\n', '\r\n')}\u001b[201~\r`],
  ['without', `${key.replaceAll('\n', '\r')}\u0004`],
] as const) {
  await t.test(`a key arrives whole and unseen ${name} bracketed paste`, { skip }, async (t) => {
    const child = spawn('script', ['-qec', `'${process.execPath}' ask.mjs`, '/dev/null'], { cwd })
    t.teardown(() => child.kill())
    const steps = new Map([
      ['Secret: ', paste.slice(0, 40)],
      ['Ctrl-D', paste.slice(40)],
      ['Sign? ', 'no\r'],
    ])
    let screen = ''
    child.stdout.on('data', (chunk) => {
      screen += String(chunk)
      for (const [cue, keys] of steps)
        if (screen.includes(cue) && steps.delete(cue)) child.stdin.write(keys)
    })
    await once(child, 'close')
    t.same(JSON.parse(readFileSync(path.join(cwd, 'answers.json'), 'utf8')), [key, 'no'])
    t.notMatch(screen, /KEY|Qü|yes/)
  })
}
