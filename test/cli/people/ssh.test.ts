// @integration
/** Somebody joins and works with the ssh key that they have, and no key file of ours. */
import { readdir, readFile, writeFile } from 'node:fs/promises'
import path from 'node:path'
import t from 'tap'
import { CountersignError } from '../../../src/base/errors.js'
import { startAgent, withoutOpenSsh } from '../../core/signing/ssh/ssh-agent.js'
import { loneMachine, tick } from '../lone-machine.js'
import { run, type Ran, type TerminalOptions } from '../terminal.js'

await t.test('with an ssh key', withoutOpenSsh, async (t) => {
  const workingDirectory = t.testdir()
  const directory = path.join(workingDirectory, 'c')
  await run(['init', '--example', '--dir', 'c'], { workingDirectory })
  const client = await loneMachine(directory)
  const agent = await startAgent(t)
  const environment = { SSH_AUTH_SOCK: agent.socket }
  const cs = (line: string, more: Partial<TerminalOptions> = {}): Promise<Ran> =>
    run([...line.split(' '), '--dir', 'c'], { workingDirectory, client, environment, ...more })
  const json = async (line: string, more?: Partial<TerminalOptions>) =>
    (await cs(`${line} --json --yes`, more)).json
  const proposed = async (line: string) => String((await json(line)).result['changeId'])
  const carry = async (line: string): Promise<void> => {
    const id = await proposed(`${line} --as alice`)
    for (const person of ['bob', 'carol']) await json(`approve ${id} --as ${person}`)
    await tick(client, directory)
  }
  let paths = 0
  const propose = (): string => `propose --title T --set /prod/ssh/n${paths++}=1`
  const file = await agent.keygen('erin@laptop')

  await t.test('an agent without a key that fits says what it has', async (t) => {
    const said = async (line: string, more?: Partial<TerminalOptions>) =>
      (await cs(`key new erin --from-ssh${line}`, more)).stderr
    t.match(await said('', { environment: {} }), /SSH_AGENT.*SSH_AUTH_SOCK is not set/)
    t.match(await said(''), 'has no keys')
    await agent.add(await agent.keygen('old', '-t', 'ecdsa'))
    t.match(await said(''), /ecdsa.*must be Ed25519/)
    await agent.add(file, await agent.keygen('private'))
    t.match(await said(''), /2 keys that fit.*erin@laptop.*private[^]*--from-ssh SHA256:/)
    t.match(await said(' work'), /no key "work"[^]*erin@laptop/)
    t.match(await said(' --encrypt'), 'writes no key file')
  })

  await t.test('the request is all that is written, and lets her in', async (t) => {
    const { stdout } = await cs('key new erin --from-ssh erin@laptop')
    t.match(stdout, /private key +ssh:SHA256:/)
    const written = await readdir(path.join(directory, 'people'))
    t.same(
      written.filter((name) => name.startsWith('erin')),
      ['erin.key-request.json'],
    )
    await carry('person add erin --group operators')
    t.match(await json('key ack --as erin'), { ok: true })
  })

  await t.test('a colleague cannot register her public key alone', async (t) => {
    const { stderr } = await cs(
      `person add fay --as alice --group operators --key-file ${file}.pub`,
    )
    t.match(stderr, /public key alone[^]*key new fay --from-ssh/)
  })

  await t.test('her key is found, or named in any usual way', async (t) => {
    const fingerprint = /SHA256:\S+(?= erin)/.exec(await agent.add('-l'))?.[0] ?? ''
    const names = [
      'ssh:',
      'ssh:erin@laptop',
      `ssh:${fingerprint}`,
      `ssh:${file}.pub`,
      `${file}.pub`,
      file,
    ]
    const keys = names.flatMap((name) => [` --key ${name}`, ` --key ${name} --as erin`])
    for (const how of ['', ' --as erin', ...keys]) {
      const { value } = await client.getChange(await proposed(propose() + how))
      t.equal(value.author, 'erin', how)
    }
    t.match((await cs(`${propose()} --yes`)).stderr, /Signing as erin, with SHA256:/)
    t.match(
      await json(`${propose()} --as frank`),
      { error: { code: 'KEY_FILE' } },
      'not for others',
    )
  })

  await t.test('after an outage her key is looked for again', async (t) => {
    let outages = 2
    const get: typeof client.get = (path, options) =>
      path.startsWith('/sys/keys/') && outages-- > 0
        ? Promise.reject(new CountersignError('UNREACHABLE', 'No node answers.'))
        : client.get(path, options)
    const line = `gate sha256:${'ab'.repeat(32)} --for prod/a --as erin --wait 0 --yes`
    const { stderr } = await cs(line, { client: { ...client, get } })
    t.match(stderr, /reading without a key[^]*Proposed change/)
  })

  await t.test('her file works without an agent, also under a passphrase', async (t) => {
    const alone = { environment: {} }
    t.match(await json(`${propose()} --as erin --key ${file}`, alone), { ok: true })
    const locked = await agent.keygen('locked', '-N', 'secret')
    const asked = await cs(`key new fay --from-ssh ${locked}`, { ...alone, answers: ['secret'] })
    t.match(asked, { exit: 0, asked: [/Passphrase of/] })
    t.notMatch(
      (await readdir(path.dirname(locked))).join(),
      'request',
      'nothing is written to ~/.ssh',
    )
  })

  await t.test('an agent that asks does so once for a decision, and may refuse', async (t) => {
    await agent.add('-c', file)
    const id = await proposed(`${propose()} --as alice`)
    await agent.owner('exit 1')
    const refused = await cs(`approve ${id} --as erin --yes`)
    t.match(refused, { exit: 4, stderr: /SSH_AGENT: The ssh-agent refused to sign/ })
    await writeFile(`${file}.asked`, '')
    await agent.owner(`echo once >>'${file}.asked'`)
    t.match(await cs(`approve ${id} --as erin`, { answers: ['y'] }), { exit: 0 })
    t.equal(await readFile(`${file}.asked`, 'utf8'), 'once\n')
    t.match((await client.getChange(id)).value.decisions, [{ person: 'erin', counts: true }])
  })

  await t.test('where reading is restricted, the agent proves who reads', async (t) => {
    const readers = { paths: ['/prod/secret/**'], people: ['erin'], groups: [] }
    await writeFile(`${file}.asked`, '')
    await cs('get /sys/people/erin --as erin')
    t.equal(await readFile(`${file}.asked`, 'utf8'), '', 'not before')
    await carry(`propose --title R --set /sys/readers/secret=${JSON.stringify(readers)}`)
    await cs('get /sys/people/erin --as erin')
    t.equal(await readFile(`${file}.asked`, 'utf8'), 'once\n')
  })
})
