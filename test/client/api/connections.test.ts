// @integration
import tls from 'node:tls'
import t from 'tap'
import { attempt, lost as lostAt } from '../../../src/client/api/attempt.js'
import { contactOf } from '../../../src/client/replica/index.js'
import { Connections } from '../../../src/client/api/connections.js'
import { generateSigner } from '../../../src/core/signing/key-file.js'
import { silentListener } from './silent-listener.js'

await t.test(
  'the others are dialled before anybody calls there, the lost one is not',
  async (t) => {
    const lost = await silentListener(t)
    const other = await silentListener(t)
    const third = await silentListener(t)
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

await t.test(
  'an idle channel closes also after the clock has gone back, and a busy one stays',
  async (t) => {
    const { address } = await silentListener(t)
    const timers = t.capture(globalThis, 'setTimeout', setTimeout)
    const connections = new Connections({ plaintext: true })
    t.teardown(() => connections.close())
    const client = connections.to(address)
    const over = new AbortController()
    const call = attempt(client, '/a/b', Buffer.alloc(0), {
      address,
      deadlineMs: 600_000,
      signal: over.signal,
    })
    const idleTimers = timers().filter(({ args }) => args[1] === 60_000)
    const passMinute = (): void => {
      for (const { args } of idleTimers) (args[0] as () => void)()
    }
    passMinute()
    t.ok(connections.to(address) === client)
    over.abort()
    await call
    t.capture(Date, 'now', () => 0)
    passMinute()
    t.ok(connections.to(address) !== client)
  },
)

await t.test('a certificate that only misses the date is no sign of a cut-off', async (t) => {
  const reachWith = async (detail: string): Promise<boolean | undefined> => {
    const status = (): Promise<never> => Promise.reject(lostAt('node:1', detail, false).error)
    return contactOf({ status }, 1000)?.reach(new AbortController().signal)
  }
  const details = [
    'certificate has expired',
    'certificate is not yet valid',
    'self-signed',
    'ECONNREFUSED',
  ]
  t.same(await Promise.all(details.map(reachWith)), [true, true, false, false])
})

await t.test('a call that is under way outlasts the opening of a key', async (t) => {
  const { address, dialled } = await silentListener(t)
  const readAs = { clusterId: 'ab'.repeat(32), person: 'alice', signer: generateSigner() }
  const connections = new Connections({
    plaintext: true,
    readAsIfPrivate: () => Promise.resolve(readAs),
  })
  t.teardown(() => connections.close())
  const client = connections.to(address)
  const over = new AbortController()
  const options = { address, deadlineMs: 60_000, signal: over.signal }
  const call = attempt(client, '/a/b', Buffer.alloc(0), options)
  await dialled
  t.ok(await connections.identify())
  t.equal(connections.to(address), client)
  over.abort()
  t.match(await call, { error: { error: { message: /Cancelled on client/ } } })
})
