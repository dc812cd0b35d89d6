// @integration
/** Tunnels between real client ports: where they lead, whom the caller believes, and what bounds them. */
import { once } from 'node:events'
import http from 'node:http'
import net from 'node:net'
import t, { type Test } from 'tap'
import { splitAddress } from '../../../../src/base/address.js'
import {
  headOf,
  openTunnel,
  readHead,
  tunnelOpened,
  tunnelRefused,
} from '../../../../src/base/tunnel.js'
import { tunnelledLog } from '../../../../src/tasks/verify-log/index.js'
import { connect } from '../../../../src/client/api/index.js'
import {
  authorityPem,
  issueNodeCertificate,
  makeAuthority,
} from '../../../../src/tasks/provisioning/index.js'
import { CallGate } from '../../../../src/server/api/grpc/handlers.js'
import {
  defaultLimits,
  logInTunnel,
  startApi,
  type ApiLimits,
} from '../../../../src/server/api/grpc/index.js'
import { loopbackHosts } from '../../../../cluster/testing/harness/loopback.js'
import { listening } from '../../../support/balancer.js'
import { grpcHarness } from '../../../support/grpc-harness.js'

const authority = await makeAuthority('tunnels', { wallMs: Date.now() })
const { certificate: ca } = await authorityPem(authority)

/** The third node has no `tunnel`. The status port of each only says what it was asked. */
async function openPorts(t: Test, limits: Partial<ApiLimits> = {}) {
  const { cluster } = await grpcHarness(t)
  const echo = http.createServer(({ url, headers }, response) =>
    response.end(JSON.stringify({ url, ...headers })),
  )
  const status = await listening(t, (socket) => echo.emit('connection', socket))
  const members = loopbackHosts(3).map((host) => `${host}:7200`)
  for (const [n, node] of cluster.nodes.entries()) {
    const own = members[n] ?? ''
    const pair = await issueNodeCertificate(authority, {
      id: `node-${n + 1}`,
      names: [splitAddress(own).host],
    })
    const tls = { certificate: pair.certificate, key: pair.privateKey }
    const tunnel = {
      own,
      members: () => members,
      serveLog: logInTunnel(tls, () => `http://${status}`),
    }
    const api = await startApi({ node, listen: own, tls, limits, ...(n < 2 && { tunnel }) })
    t.teardown(() => api.stop())
  }
  const [first = '', second = '', third = ''] = members
  return { members, first, second, third }
}

async function certifiedAt(via: string | undefined, address: string): Promise<unknown> {
  let id: unknown
  const client = connect({ addresses: [address], via, ca, nodeCertified: (one) => (id = one) })
  await client.status(address).finally(() => {
    client.close()
  })
  return id
}

const fetchLog = (via: string, address: string, path: string, method = 'GET'): Promise<Response> =>
  tunnelledLog(
    via,
    address,
    () => ca,
  )(`http://${address}${path}`, {
    method,
    headers: { authorization: 'Bearer mine' },
    signal: new AbortController().signal,
  })

await t.test('each node answers with its own certificate', async (t) => {
  const { first, second } = await openPorts(t)
  t.equal(await certifiedAt(first, first), 'node-1')
  t.equal(await certifiedAt(first, second), 'node-2')
  t.equal(await certifiedAt(undefined, first), 'node-1', 'also without a tunnel')
})

await t.test('a tunnel that ends at the wrong node is refused by the caller', async (t) => {
  const { first, second } = await openPorts(t)
  const wrong = await listening(t, (socket) => {
    void readHead(socket).then(async (head) => {
      const onward = await openTunnel(first, {
        address: first,
        isForLog: head.join().includes('tlog'),
      }).catch(() => undefined)
      // A last attempt of the client can come when the node has stopped.
      if (onward === undefined) {
        socket.destroy()
        return
      }
      socket.write(headOf(tunnelOpened))
      socket.pipe(onward).pipe(socket)
    })
  })
  await t.rejects(certifiedAt(wrong, second), { code: 'CERTIFICATE_MISFIT' })
  await t.rejects(fetchLog(wrong, second, '/tlog/checkpoint'), {
    cause: { code: 'ERR_TLS_CERT_ALTNAME_INVALID' },
  })
})

await t.test('a tunnel leads only to a member that offers tunnels, in one step', async (t) => {
  const { members, first, second, third } = await openPorts(t)
  let dialled = 0
  const other = await listening(t, (socket) => {
    dialled += 1
    socket.write(headOf('HTTP/1.1 200 OK'))
  })
  await t.rejects(openTunnel(first, { address: other }), /reaches no member/)
  t.equal(dialled, 0)
  members.push(other)
  await t.rejects(
    openTunnel(first, { address: other }),
    /reaches no member/,
    'a member advertises another server',
  )
  await t.rejects(openTunnel(first, { address: third }), /reaches no member/)
  await t.rejects(openTunnel(third, { address: first }), /opens no tunnel/)
  await t.rejects(openTunnel(first, { address: second, isRelayed: true }), /reaches no member/)
  for (const text of [headOf('COPY / HTTP/1.1'), 'C'.repeat(5000)]) {
    const socket = net.connect(splitAddress(first))
    socket.write(text)
    t.same(await readHead(socket), [tunnelRefused])
    socket.destroy()
  }
})

await t.test('of the status port, a tunnel offers only the audit log', async (t) => {
  const { first, second } = await openPorts(t)
  const url = '/tlog/tile/entries/000.p/7'
  t.match(await (await fetchLog(first, second, url)).json(), {
    url,
    authorization: 'Bearer mine',
    via: String,
  })
  for (const path of ['/status', '/tlog/..%2fstatus', '/tlog'])
    t.equal((await fetchLog(first, second, path)).status, 404, path)
  t.equal((await fetchLog(first, second, url, 'POST')).status, 404)
})

await t.test('tunnels leave room for direct callers', async (t) => {
  const { first, second } = await openPorts(t, { tunnelsMax: 1, firstCallMs: 600_000 })
  const held = await openTunnel(first, { address: second })
  await t.rejects(openTunnel(first, { address: second }))
  t.equal(await certifiedAt(undefined, first), 'node-1')
  await once(held.resume().end(), 'close')
  const client = connect({ addresses: [second], via: first, ca })
  t.teardown(() => {
    client.close()
  })
  t.match(await client.status(), { nodeId: 'node-2' }, 'a closed tunnel frees its place')
})

await t.test('noise in a tunnel does not block the node that relays it', (t) => {
  const limits = { ...defaultLimits, noisePerAddress: { burst: 1, perSecond: 1 } }
  const gate = new CallGate(
    limits,
    () => 0,
    (peer) => peer !== '127.0.0.2:3',
  )
  gate.chargeNoise('127.0.0.2:1', 'BAD_SIGNATURE')
  t.throws(
    () => {
      gate.admit('127.0.0.2:2')
    },
    { code: 'RATE_LIMITED' },
  )
  t.doesNotThrow(() => {
    gate.admit('127.0.0.2:3')
  })
  t.end()
})
