// @integration
/** A frozen node still accepts connections, but never answers. Every call to it must still end. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import net, { type AddressInfo } from 'node:net'
import path from 'node:path'
import t from 'tap'
import { run } from '../../cli/terminal.js'
import { repositoryRoot } from '../../support/repository.js'

await t.test('`countersign status` ends when a node hangs', async (t) => {
  const workingDirectory = t.testdir()
  await run(['init', '--example', '--dir', 'c'], { workingDirectory })
  const silent = net.createServer((socket) => socket.on('error', () => undefined))
  silent.listen(0, '127.0.0.1')
  await once(silent, 'listening')
  t.teardown(() => silent.close())
  const address = `127.0.0.1:${(silent.address() as AddressInfo).port}`
  const main = path.join(repositoryRoot, 'dist/src/cli/main.js')
  const child = spawn(
    process.execPath,
    [main, 'status', '--dir', 'c', '--address', address, '--timeout', '1s'],
    { cwd: workingDirectory, stdio: ['ignore', 'pipe', 'pipe'], timeout: 60_000 },
  )
  let said = ''
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding('utf8').on('data', (text: string) => (said += text))
  }
  const [code, metric] = (await once(child, 'close')) as [number | null, string | null]
  t.equal(metric, null, 'it ended by itself')
  t.equal(typeof code, 'number')
  t.match(said, /UNREACHABLE|NO_ANSWER|UNAVAILABLE/)
})
