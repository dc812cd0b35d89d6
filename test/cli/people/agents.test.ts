// @integration
/** The agents that people have: named in ssh's configuration, with certificates, or in front of a smart card. */
import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { connect, createServer } from 'node:net'
import path from 'node:path'
import { promisify } from 'node:util'
import t, { type Test } from 'tap'
import { agentSockets } from '../../../src/cli/people/agent-sockets.js'
import { startAgent, withoutOpenSsh } from '../../core/signing/ssh/ssh-agent.js'
import { run } from '../terminal.js'

await t.test('the agents are those of the variable, the configuration and Windows', (t) => {
  const HOME = t.testdir({
    '.ssh': {
      config: [
        '# IdentityAgent /comment',
        'Include config.d/*.conf missing config',
        'Host *',
        '\tIdentityAgent "~/Group Containers/agent.sock" # 1Password',
        '  identityagent=${RUN}/gpg',
        ...['none', 'SSH_AUTH_SOCK', '/by/%h', '$UNSET', '/usual'].map(
          (each) => `IdentityAgent ${each}`,
        ),
      ].join('\r\n'),
      'config.d': { 'a.conf': 'IdentityAgent %d/a\\ b', 'a.old': 'IdentityAgent /old' },
    },
  })
  t.strictSame(agentSockets({ HOME, RUN: '/run', SSH_AUTH_SOCK: '/usual' }, 'darwin'), [
    '/usual',
    `${HOME}/a b`,
    `${HOME}/Group Containers/agent.sock`,
    '/run/gpg',
  ])
  t.strictSame(agentSockets({ HOME, SSH_AUTH_SOCK: '' }, 'win32'), [])
  t.strictSame(agentSockets({}, 'win32'), ['\\\\.\\pipe\\openssh-ssh-agent'])
  t.end()
})

/** Passes requests on to an agent, and refuses long ones as a smart card does. */
async function cardBefore(t: Test, agent: string, bytesMax: number): Promise<string> {
  const server = createServer((client) => {
    client.on('error', () => undefined)
    client.once('data', (request: Buffer) => {
      if (request.readUInt32BE() > bytesMax) {
        client.end(Buffer.of(0, 0, 0, 1, 5))
        return
      }
      const onward = connect(agent)
      onward.write(request)
      client.pipe(onward).pipe(client)
    })
  })
  const socket = `${agent}-${bytesMax}`
  await once(server.listen(socket), 'listening')
  t.teardown(() => void server.close())
  return socket
}

await t.test('a key is registered', withoutOpenSsh, async (t) => {
  const workingDirectory = t.testdir()
  const agent = await startAgent(t)
  const file = await agent.keygen('erin@desk')
  await agent.add(file, await agent.keygen('other'))
  const line = (await readFile(`${file}.pub`, 'utf8')).trim()
  const keyNew = (words: readonly string[], environment: Record<string, string> = {}) =>
    run(['key', 'new', ...words], {
      workingDirectory,
      environment: { SSH_AUTH_SOCK: agent.socket, ...environment },
    })
  const keyIdOf = async (named: string, environment?: Record<string, string>): Promise<unknown> =>
    (await keyNew(['erin', `--from-ssh=${named}`, '--json'], environment)).json.result['keyId']
  const keyId = await keyIdOf('erin@desk')
  t.match(keyId, /^[0-9a-f]{64}$/)

  await t.test('by its public key, as it is pasted', async (t) => {
    const base64 = line.split(' ')[1]!
    const wrapped = `${base64.slice(0, 40)}\r\n${base64.slice(40)}`
    for (const pasted of [
      `${line}\n`,
      `"${line}"`,
      base64,
      `from="10.0.0.1",no-pty ssh-ed25519 ${base64} another comment`,
      `ssh-ed25519 ${wrapped} erin`,
      `---- BEGIN SSH2 PUBLIC KEY ----\nComment: "erin"\n${wrapped}\n---- END SSH2 PUBLIC KEY ----`,
    ]) {
      t.equal(await keyIdOf(pasted), keyId, pasted)
    }
    t.match((await keyNew(['erin', '--from-ssh', line.slice(0, 52)])).stderr, 'cut off')
    const { stderr } = await keyNew(['erin', `--from-ssh=${await readFile(file, 'utf8')}`])
    t.match(stderr, 'This is a private key')
    t.notMatch(stderr, 'BEGIN')
  })

  await t.test('as the first of several public keys that the agent can sign with', async (t) => {
    const absent = await agent.keygen('gone')
    const unfit = await agent.keygen('p256', '-t', 'ecdsa')
    await agent.add(unfit)
    const others = await Promise.all([absent, unfit].map((each) => readFile(`${each}.pub`, 'utf8')))
    const list = path.join(workingDirectory, 'authorized_keys')
    await writeFile(list, [...others, line].join(''))
    for (const named of [list, await readFile(list, 'utf8')]) t.equal(await keyIdOf(named), keyId)
    t.match(
      (await keyNew(['erin', '--from-ssh', list])).stderr,
      /Of 3 public keys, using SHA256:\S+ \(erin@desk\)/,
    )
    t.match((await keyNew(['erin', '--from-ssh', others.join('')])).stderr, 'has no key SHA256:')
  })

  await t.test('from the agent that IdentityAgent names, if the usual one lacks it', async (t) => {
    const HOME = t.testdir()
    await mkdir(path.join(HOME, '.ssh'))
    await writeFile(path.join(HOME, '.ssh/config'), `Host *\n IdentityAgent ${agent.socket}\n`)
    for (const SSH_AUTH_SOCK of [(await startAgent(t)).socket, `${agent.socket}-gone`]) {
      t.equal(await keyIdOf('erin@desk', { HOME, SSH_AUTH_SOCK }), keyId)
    }
  })

  await t.test('only for what its smart card can sign', async (t) => {
    const withCard = async (bytesMax: number) => {
      const SSH_AUTH_SOCK = await cardBefore(t, agent.socket, bytesMax)
      return (...more: string[]) => keyNew(['fay', '--from-ssh', line, ...more], { SSH_AUTH_SOCK })
    }
    const small = await withCard(512)
    const large = await withCard(2048)
    t.match((await small()).stderr, /not a test message of 41\d{3} bytes[^]*Use a key file/)
    t.match((await small('--uses', 'approve')).stderr, 'not a test message of 1536 bytes')
    t.match((await large()).stderr, '--uses approve')
    t.notOk(existsSync(path.join(workingDirectory, 'fay.key-request.json')))
    t.equal((await large('--uses', 'approve')).exit, 0)
  })

  await t.test('from an agent that holds it with a certificate, or only so', async (t) => {
    const authority = await agent.keygen('authority')
    await promisify(execFile)('ssh-keygen', ['-q', '-s', authority, '-I', 'erin', `${file}.pub`])
    await agent.add(file)
    t.equal(await keyIdOf('erin@desk'), keyId, 'it is one key')
    await agent.add('-d', '-k', file)
    t.match(await agent.add('-l'), /ED25519-CERT/)
    t.notMatch(await agent.add('-l'), /erin@desk \(ED25519\)/)
    for (const named of ['erin@desk', line, `${file}-cert.pub`])
      t.equal(await keyIdOf(named), keyId)
    t.match((await keyNew(['erin', '--from-ssh', line])).stderr, 'makes a new key each time')
  })
})
