/** The page's port and its certificate, and requests to a node that is behind another. */
import { once } from 'node:events'
import { readFile } from 'node:fs/promises'
import path from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { connect } from 'node:tls'
import t from 'tap'
import { reservePort } from '../../../../cluster/testing/harness/ports.js'
import { createStatusServer, startStatus } from '../../../../src/server/api/status-port/server.js'
import { run } from '../../../cli/terminal.js'
import { FakeNode } from '../../../support/fake-admin-node.js'

const workingDirectory = t.testdir()
await run(['init', '--example'], { workingDirectory })

async function certificateOf(node: string) {
  const read = (name: string): Promise<string> =>
    readFile(path.join(workingDirectory, '.countersign/nodes', node, name), 'utf8')
  return { cert: await read('certificate.pem'), key: await read('certificate.key.pem') }
}

async function namesAt(port: number | undefined): Promise<string> {
  const socket = connect({ host: '127.0.0.1', port, rejectUnauthorized: false })
  await once(socket, 'secureConnect')
  const { subjectaltname = '' } = socket.getPeerCertificate()
  socket.destroy()
  return subjectaltname
}

const first = await certificateOf('node-1')
const second = await certificateOf('node-2')
const listen = '127.0.0.1:0'

await t.test('a new certificate is taken once its key is there too', async (t) => {
  let files = first
  const problems: string[] = []
  const page = {
    listen,
    tls: () => Promise.resolve(files),
    reloadEveryMs: 5,
    notReloaded: (why: string) => void problems.push(why),
  }
  const status = await startStatus({ node: new FakeNode(), listen, page })
  t.teardown(() => status.close())
  files = { ...first, cert: second.cert }
  while (problems.length === 0) await delay(5)
  t.match(await namesAt(status.pagePort), 'node-1.node')
  files = second
  while (!(await namesAt(status.pagePort)).includes('node-2.node')) await delay(5)
  t.match(problems, { length: 1, 0: /not a certificate and its key/ })
})

await t.test('a node does not start with a certificate that does not fit its key', async (t) => {
  const page = { listen, tls: () => Promise.resolve({ ...first, key: second.key }) }
  await t.rejects(startStatus({ node: new FakeNode(), listen, page }), { code: 'CONFIG_INVALID' })
})

await t.test("no probe is answered while the page's port is still closed", async (t) => {
  const address = `127.0.0.1:${await reservePort()}`
  const probe = (): Promise<boolean> =>
    fetch(`http://${address}/healthz`).then(
      ({ ok }) => ok,
      () => false,
    )
  const tls = async () => {
    t.equal(await probe(), false)
    return first
  }
  const status = await startStatus({ node: new FakeNode(), listen: address, page: { listen, tls } })
  t.teardown(() => status.close())
  t.equal(await probe(), true)
})

await t.test(
  'a request waits for the index that the page has heard of, but not for ever',
  async (t) => {
    const node = new FakeNode()
    let applied = 4
    t.capture(node.present, 'revision', () => applied)
    const server = createStatusServer({ node, listen })
    t.teardown(() => server.close())
    const servedAt: number[] = []
    server.addHook('preHandler', (_request, _reply, done) => {
      servedAt.push(applied)
      done()
    })
    const ask = (index: number) =>
      server.inject({ url: '/healthz', headers: { 'countersign-index': String(index) } })
    const onApplied = node.onApplied.bind(node)
    node.onApplied = (listener) => {
      setImmediate(() => {
        applied += 1
        node.applied([])
      })
      return onApplied(listener)
    }
    for (const index of [4, 5, 99]) await ask(index)
    t.strictSame(servedAt, [4, 5, 6])
  },
)
