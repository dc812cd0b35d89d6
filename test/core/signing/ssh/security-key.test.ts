// @integration
/** `sk-` keys through an ssh-agent. */
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import t from 'tap'
import { readCounter } from '../../../../src/core/signing/assertion.js'
import { decodePersonKey, verifyStrict } from '../../../../src/core/signing/index.js'
import { agentSigner, listAgentKeys } from '../../../../src/core/signing/ssh/index.js'
import { securityKeyTypes, startSecurityKeyAgent } from './security-key-agent.js'
import { withoutOpenSsh } from './ssh-agent.js'

const message = new TextEncoder().encode('exactly these bytes')

async function signerAt(socket: string) {
  const [key] = await listAgentKeys({ socket })
  return agentSigner({ socket }, key!)
}

for (const type of securityKeyTypes) {
  await t.test(
    `real OpenSSH takes the test agent for one of ${type}`,
    withoutOpenSsh,
    async (t) => {
      const { socket, publicKeyFile } = await startSecurityKeyAgent(t, type)
      const env = { PATH: process.env['PATH'], SSH_AUTH_SOCK: socket }
      await t.resolves(promisify(execFile)('ssh-add', ['-T', publicKeyFile], { env }))
    },
  )

  await t.test(`a key of type ${type} signs in the form that nodes take`, async (t) => {
    const agent = await startSecurityKeyAgent(t, type, 'ssh:work')
    const signer = (await signerAt(agent.socket))!
    t.match(signer.description, { authenticator: { rpId: 'ssh:work', deviceBound: 'yes' } })
    const key = decodePersonKey(signer.description!)
    t.match(key, { keyId: signer.keyId })
    // Half of those of ECDSA come with a high s.
    for (let counter = 1; counter <= 12; counter++) {
      const signature = await signer.sign(message)
      t.ok(key.kind === 'ok' && verifyStrict(key.publicKey, message, signature))
      t.equal(readCounter(signature), counter)
    }
    agent.flags = 0
    await t.rejects(Promise.resolve(signer.sign(message)), {
      code: 'SSH_AGENT',
      message: /it was made without a touch/,
    })
  })
}

await t.test('a key for a web site cannot sign as an ssh key', async (t) => {
  const { socket } = await startSecurityKeyAgent(t, securityKeyTypes[0], 'example.com')
  t.equal(await signerAt(socket), null)
})
