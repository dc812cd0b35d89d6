// @integration
import tls from 'node:tls'
import t from 'tap'
import { Connections } from '../../../src/client/api/connections.js'
import { silentListener } from './silent-listener.js'

await t.test(
  'the others are dialled before anybody calls there, the lost one is not',
  async (t) => {
    const [lost, other, third] = [
      await silentListener(t),
      await silentListener(t),
      await silentListener(t),
    ]
    const connections = new Connections({ plaintext: true })
    t.teardown(() => {
      connections.close()
    })
    let isLostDialled = false
    void lost.dialled.then(() => {
      isLostDialled = true
    })
    connections.warmOthers([lost.address, other.address, third.address], lost.address)
    await Promise.all([other.dialled, third.dialled])
    t.equal(isLostDialled, false)
  },
)

await t.test('an address that may not be dialled hinders nobody', async (t) => {
  const other = await silentListener(t)
  const connections = new Connections({ plaintext: true })
  t.teardown(() => {
    connections.close()
  })
  connections.warmOthers(['10.0.0.1:7200', other.address], '127.0.0.1:1')
  await other.dialled
  t.throws(() => connections.to('10.0.0.1:7200'), { code: 'INPUT_INVALID' })
  connections.close()
  t.doesNotThrow(() => {
    connections.warmOthers([other.address], '127.0.0.1:1')
  }, 'nor does a client that was closed')
})

await t.test('dialling again needs a new TLS context only for another host or CA', (t) => {
  const contexts = t.capture(tls, 'createSecureContext', tls.createSecureContext)
  const [oldCa = '', newCa = ''] = tls.rootCertificates
  let ca = oldCa
  const connections = new Connections({ ca: () => ca })
  const contextsFor = (address: string): number => {
    connections.drop(address, connections.to(address))
    return contexts().length
  }
  t.same(['127.0.0.1:1', '127.0.0.1:1', '127.0.0.2:1'].map(contextsFor), [1, 0, 1])
  ca = newCa
  t.equal(contextsFor('127.0.0.1:1'), 1)
  t.end()
})
