// @integration
/** Clusters share 127.0.0.1, and never a port. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import net from 'node:net'
import path from 'node:path'
import { pathToFileURL } from 'node:url'
import t from 'tap'
import { localHost, reservePort, tryToReserve } from '../../../cluster/testing/harness/ports.js'
import { distPath } from '../../../cluster/testing/harness/program.js'

await t.test('a port stays with its process while nothing listens on it', async (t) => {
  const ports = pathToFileURL(path.join(distPath, 'cluster/testing/harness/ports.js')).href
  const program = `const { reservePort } = await import(${JSON.stringify(ports)})
    process.stdout.write(String(await reservePort([0, 100])))
    process.stdin.resume()`
  const owner = spawn(process.execPath, ['--input-type=module', '--eval', program])
  t.teardown(() => owner.kill())
  const port = Number(String((await once(owner.stdout, 'data'))[0]))
  t.notOk(await tryToReserve([port]))
  t.notOk(await tryToReserve([port + 100]))
  owner.stdin.end()
  t.same(await once(owner, 'close'), [0, null], 'a reservation keeps no process alive')
})

await t.test('a reserved port can be used, and is below those of connections', async (t) => {
  const port = await reservePort()
  t.ok(port < 32_768)
  const server = net.createServer()
  await once(server.listen(port, localHost), 'listening')
  await once(server.close(), 'close')
  t.notOk(await tryToReserve([port]), 'it is still reserved')
})

await t.test('a port on which another program listens is not reserved', async (t) => {
  const server = net.createServer()
  await once(server.listen(0, localHost), 'listening')
  t.teardown(() => void server.close())
  t.notOk(await tryToReserve([(server.address() as net.AddressInfo).port]))
})
