// @integration
/** New connections get a renewed certificate, and open streams are not affected. */
import { connect } from 'node:tls'
import t from 'tap'
import { summaryOf, type CertificateIdentity } from '../../../../src/base/certificates.js'
import { createPeers, type PeersOptions } from '../../../../src/server/node/transport/index.js'
import { group, newAuthority, Recorder, tlsOf } from './nodes.js'

/** As the files of a node are followed. */
class Renewable implements CertificateIdentity {
  readonly #listeners = new Set<() => void>()
  ca: string
  certificate: string
  key: string

  constructor({ ca, certificate, key }: CertificateIdentity) {
    this.ca = ca
    this.certificate = certificate
    this.key = key
  }

  readonly onRenewed = (listener: () => void): (() => void) => {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  renew(identity: CertificateIdentity): void {
    Object.assign(this, identity)
    for (const listener of this.#listeners) listener()
  }
}

async function shownAt(options: PeersOptions): Promise<string> {
  const [host = '', port] = options.listen.split(':')
  const { ca, certificate: cert, key } = options.tls
  const own = { ca, cert, key, rejectUnauthorized: false, ALPNProtocols: ['h2'] }
  return new Promise((resolve, reject) => {
    const socket = connect({ host, port: Number(port), ...own }, () => {
      const shown = socket.getPeerX509Certificate()
      socket.destroy()
      resolve(shown === undefined ? '' : summaryOf(shown).fingerprint)
    })
    socket.once('error', reject)
  })
}

await t.test('new connections have the new certificate', async (t) => {
  const [first, second] = await group(2)
  if (first === undefined || second === undefined) throw new Error('two were asked for')
  const tls = new Renewable(first.tls)
  const seen = [new Recorder(), new Recorder()] as const
  const peers = [createPeers({ ...first, tls }), createPeers(second)] as const
  t.teardown(() => Promise.all(peers.map((each) => each.stop())))
  await Promise.all([peers[0].start(seen[0]), peers[1].start(seen[1])])
  await seen[0].until(() => seen[0].count('connected node-2') === 1)
  await seen[1].until(() => seen[1].count('connected node-1') === 1)
  const before = await shownAt(first)
  t.equal(peers[1].links()[0]?.certificate?.fingerprint, before, 'a peer knows what it has seen')

  tls.renew(await tlsOf(await newAuthority('another'), 'node-1'))
  t.not(await shownAt(first), before)
  t.match([peers[0].links(), peers[1].links()], [[{ connected: true }], [{ connected: true }]])
  t.equal(seen[0].count('disconnected node-2'), 0)
})
