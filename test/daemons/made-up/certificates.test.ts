import { createPrivateKey, X509Certificate } from 'node:crypto'
import t from 'tap'
import { madeUpKey, withMadeUpKey } from '../../../src/daemons/made-up/certificates.js'

/** Made by openssl, with an extension whose identifier is 2.25.329800735698586629295641978511506172918. */
const real = `-----BEGIN CERTIFICATE-----
MIIBSTCB/KADAgECAhRl7Ip9Ng+eQ3WeuI4cmDwU9SKT1TAFBgMrZXAwDDEKMAgG
A1UEAwwBYTAeFw0yNzAxMDgyMjEzNTRaFw0yNzAyMDcyMjEzNTRaMAwxCjAIBgNV
BAMMAWEwKjAFBgMrZXADIQDXWCn9grK1D7XXEpI9eAE0NMwEmFVa65p/gzf1CTRA
ZqNwMG4wHQYDVR0OBBYEFJLWjt4p8JzJnABe+RId8t4EPR4oMB8GA1UdIwQYMBaA
FJLWjt4p8JzJnABe+RId8t4EPR4oMA8GA1UdEwEB/wQFMAMBAf8wGwYUaYPwnafr
z97gx6GnssCUjMj513YEAwwBeDAFBgMrZXADQQCrgXqWLI9lSq7Apbho8O5NE65c
PVh1LuUiC3oAoQ8iX48NRilMRQCLcU/ZslZpFv/ogAu6VmwYo20HpWakQ8QH
-----END CERTIFICATE-----
`

await t.test('a certificate keeps an identifier that is too large for a number', (t) => {
  const identifier = Buffer.from('06146983f09da7ebcfdee0c7a1a7b2c0948cc8f9d776', 'hex')
  const changed = new X509Certificate(withMadeUpKey(real))
  t.ok(changed.checkPrivateKey(createPrivateKey(madeUpKey())))
  t.ok(changed.verify(changed.publicKey))
  t.ok(changed.raw.includes(identifier))
  t.end()
})

await t.test('a damaged certificate stays as it is', (t) => {
  const damaged = real.replace(/\n.{64}\n(.{64})\n/, '\n$1\n')
  t.not(damaged, real)
  t.equal(withMadeUpKey(damaged), damaged)
  t.end()
})
