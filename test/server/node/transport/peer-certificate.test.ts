import { mock } from 'node:test'
import t from 'tap'
import { dayMs } from '../../../../src/base/certificates.js'
import { PeerCertificate } from '../../../../src/server/node/transport/probe.js'

const minute = 60_000

/** Of a peer whose certificate ends tomorrow: how often was it looked at, a minute after the first look? */
async function looksAfter(between: (certificate: PeerCertificate) => void): Promise<number> {
  mock.timers.enable({ apis: ['setTimeout'] })
  try {
    let looks = 0
    const certificate = new PeerCertificate(() => {
      looks += 1
      return Promise.resolve({ fingerprint: 'a', endsAtMs: Date.now() + dayMs } as never)
    })
    const looked = certificate.refresh()
    between(certificate)
    await looked
    mock.timers.tick(minute)
    certificate.stop()
    return looks
  } finally {
    mock.timers.reset()
  }
}

await t.test('a certificate that ends soon is looked at again, until nobody asks', async (t) => {
  t.equal(await looksAfter(() => undefined), 2)
  const stopped = await looksAfter((certificate) => {
    certificate.stop()
  })
  t.equal(stopped, 1, 'also when the first look was still under way')
})
