// @integration
/** People register the security keys of their ssh-agents, and a policy asks for them. */
import { readFile, writeFile } from 'node:fs/promises'
import path from 'node:path'
import t, { type Test } from 'tap'
import { genesisFileText } from '../../../src/cli/init/genesis-document.js'
import { readFounder, defaults } from '../../../src/cli/init/settings.js'
import {
  securityKeyTypes,
  startSecurityKeyAgent,
} from '../../core/signing/ssh/security-key-agent.js'
import { loneMachine, tick } from '../lone-machine.js'
import { run, type TerminalOptions } from '../terminal.js'
import { lowerLevel } from '../../support/older-cluster.js'

const people = ['alice', 'bob', 'carol'] as const
type Name = (typeof people)[number]

async function agentsOf(t: Test) {
  const [ed25519, ecdsa] = securityKeyTypes
  return {
    alice: await startSecurityKeyAgent(t, ed25519),
    bob: await startSecurityKeyAgent(t, ed25519),
    carol: await startSecurityKeyAgent(t, ecdsa),
  }
}

async function office(t: Test, featureLevel?: number) {
  const workingDirectory = t.testdir()
  const directory = path.join(workingDirectory, 'c')
  await run(['init', '--example', '--dir', 'c'], { workingDirectory })
  if (featureLevel !== undefined) await lowerLevel(directory, featureLevel)
  const client = await loneMachine(directory)
  const agents = await agentsOf(t)
  const as = (person: Name, line: string, more: Partial<TerminalOptions> = {}) =>
    run([...line.split(' '), '--as', person, '--dir', 'c'], {
      workingDirectory,
      client,
      ...more,
      environment: { SSH_AUTH_SOCK: agents[person].socket },
    })
  const proposed = async (line: string): Promise<string> =>
    String((await as('alice', `${line} --json --yes`)).json.result['changeId'])
  const carry = async (line: string): Promise<void> => {
    const id = await proposed(line)
    for (const person of ['bob', 'carol'] as const) await as(person, `approve ${id} --yes`)
    await tick(client, directory)
  }
  return { client, agents, as, proposed, carry }
}

const vault = (): string => {
  const need = [{ count: 2, group: 'operators' }]
  const rule = { id: 'vault', paths: ['/vault/**'], propose: { groups: ['operators'] }, need }
  const policy = { format: 1, rules: [{ ...rule, keys: 'device-bound' }] }
  return `propose --title Vault --set /sys/policies/vault=${JSON.stringify(policy)}`
}

await t.test('with security keys', async (t) => {
  const { client, agents, as, proposed, carry } = await office(t)

  await t.test('the policy cannot ask for them before enough people have one', async (t) => {
    t.match((await as('alice', `${vault()} --yes`)).stderr, /needs device-bound keys. Too few/)
  })

  await t.test('a key is registered like any other, and its approvers see its kind', async (t) => {
    for (const person of people) {
      await as(person, 'key new --from-ssh')
      await carry(`key add ${person}`)
      t.match(await as(person, 'key ack --key ssh: --yes'), { exit: 0 })
    }
    t.match((await as('bob', 'people')).stdout, /\(approve, propose; security key, device-bound\)/)
    await carry(vault())
  })

  await t.test('a key file does not count there, and the refusal says what does', async (t) => {
    const id = await proposed('propose --title T --set /vault/a=1')
    t.match((await as('bob', `show ${id}`)).stdout, /device-bound keys/)
    const refused = await as('bob', `approve ${id} --yes`)
    t.match(refused, { exit: 5, stderr: /KEY_NOT_DEVICE_BOUND[^]*--key ssh:/ })
    for (const person of ['bob', 'carol'] as const) {
      const { counter } = agents[person]
      t.match(await as(person, `approve ${id} --key ssh:`, { answers: ['y'] }), { exit: 0 })
      t.equal(agents[person].counter - counter, 1, 'one touch')
    }
    t.equal((await client.getChange(id)).value.state, 'ACTIVE')
  })

  await t.test(
    'a proposal takes a touch for its preview only when somebody reads it',
    async (t) => {
      const touches = async (line: string, more?: Partial<TerminalOptions>): Promise<number> => {
        const { counter } = agents.bob
        t.match(await as('bob', `propose --title T --key ssh: ${line}`, more), { exit: 0 })
        return agents.bob.counter - counter
      }
      t.equal(await touches('--set /prod/a=1', { answers: ['y'] }), 2)
      t.equal(await touches('--set /prod/b=1 --yes'), 1)
    },
  )

  await t.test('a counter that went back is refused with what to do', async (t) => {
    agents.bob.counter = 1
    const refused = await as('bob', 'propose --title T --set /prod/c=1 --key ssh: --yes')
    t.match(refused, { exit: 5, stderr: /KEY_COUNTER[^]*may have been copied/ })
  })
})

await t.test('below feature level 10 the refusal names the level', async (t) => {
  const { as } = await office(t, 9)
  await as('bob', 'key new --from-ssh')
  for (const line of ['key add bob', vault()]) {
    const { stderr } = await as('alice', `${line} --yes`)
    t.match(stderr, /level 9 is too low[^]*\/sys\/cluster\/featureLevel=19/)
  }
})

await t.test('a cluster is founded with the requests of security keys', async (t) => {
  const workingDirectory = t.testdir()
  const agents = await agentsOf(t)
  for (const person of people) {
    const environment = { SSH_AUTH_SOCK: agents[person].socket }
    await run(['key', 'new', person, '--from-ssh'], { workingDirectory, environment })
  }
  const keyIds = async (file: string): Promise<string[]> =>
    (await readFile(path.join(workingDirectory, file), 'utf8')).match(/(?<="keyId": ?")\w+/g) ?? []
  const requested = await Promise.all(people.map((person) => keyIds(`${person}.key-request.json`)))
  const files = people.map((person) => path.join(workingDirectory, `${person}.key-request.json`))
  const founders = await Promise.all(files.map((file) => readFounder(file, file)))
  const draft = genesisFileText({ ...defaults, places: [], founders })
  await writeFile(path.join(workingDirectory, 'founding.yaml'), draft)
  const line = 'init --dir c --genesis-file founding.yaml --node a=127.0.0.1 --yes'
  const ran = await run(line.split(' '), { workingDirectory })
  t.equal(ran.exit, 0, ran.stderr)
  const founded = await keyIds('c/genesis.json')
  t.ok(requested.flat().every((keyId) => founded.includes(keyId)))
})
