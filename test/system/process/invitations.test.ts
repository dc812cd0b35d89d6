// @slow
/** People, programs, a second key and a node join a cluster of real nodes, each from a home folder of their own. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import path from 'node:path'
import t from 'tap'
import { loopbackHosts } from '../../../cluster/testing/harness/loopback.js'
import { ProcessCluster } from '../../../cluster/testing/harness/process-cluster.js'
import { programPath, withoutOwnClusters } from '../../../cluster/testing/harness/program.js'
import { readClusterDirectory } from '../../../src/client/api/index.js'
import {
  decodeInvitation,
  encodeInvitation,
  signRequest,
  type MemberInvitation,
  type ReaderInvitation,
} from '../../../src/client/api/invitations/index.js'
import { makeKeyRequest } from '../../../src/tasks/provisioning/index.js'
import { generateSigner } from '../../../src/core/signing/key-file.js'
import { run, type Ran, type TerminalOptions } from '../../cli/terminal.js'

const homes = t.testdir()
const stage = await ProcessCluster.open()
t.teardown(() => stage.close())
const { clusterId, nodes } = await readClusterDirectory(stage.directory)

function at(home: string, words: string, more: Partial<TerminalOptions> = {}): Promise<Ran> {
  const workingDirectory = path.join(homes, home)
  mkdirSync(workingDirectory, { recursive: true })
  return run(words.split(' '), {
    workingDirectory,
    environment: { HOME: workingDirectory },
    ...more,
  })
}

const as = (person: string, words: string, more: Partial<TerminalOptions> = {}): Promise<Ran> =>
  at('members', `${words} --as ${person} --dir ${stage.directory}`, more)

/** Starts a command, and returns once it has printed something that matches. */
async function started(
  start: (more: Partial<TerminalOptions>) => Promise<Ran>,
  pattern: RegExp,
): Promise<{ readonly printed: string; readonly ended: Promise<Ran> }> {
  let reader: (text: string) => void = () => undefined
  const printed = new Promise<string>((resolve) => {
    reader = (text) => {
      const found = pattern.exec(text)?.[0]
      if (found !== undefined) resolve(found)
    }
  })
  const ended = start({ reader })
  const failed = async (): Promise<string> => `It ended early: ${(await ended).stderr}`
  return { printed: await Promise.race([printed, failed()]), ended }
}

const tokenForm = /cs1[\w-]+/
const codeForm = /(\w{4}-){3}\w{4}/

async function invite(words: string): Promise<string> {
  return String((await as('alice', `invite ${words} --json`)).json.result['invitation'])
}

async function approve({ stdout }: Ran): Promise<void> {
  for (const [, changeId = ''] of stdout.matchAll(/^change (\w+)/gm)) {
    for (const by of ['bob', 'carol']) await as(by, `approve ${changeId} --yes`)
  }
}

/** Without --timeout, a node that takes two seconds to list its requests counts as silent. */
const patiently = '--yes --timeout 30s'

async function inInbox(pattern: RegExp): Promise<void> {
  const inbox = () => as('bob', 'inbox')
  await stage.until('the request in the inbox', inbox, ({ stdout }) => pattern.test(stdout))
}

await t.test('a person joins with one command on each side', async (t) => {
  const inviting = await started(
    (more) => as('alice', 'invite erin --group operators', { ...more, answers: ['y'] }),
    tokenForm,
  )
  const joining = await started((more) => at('erin', `join ${inviting.printed}`, more), codeForm)
  const invited = await inviting.ended
  t.match(invited.stderr, `Ask erin whether \`join\` showed the fingerprint ${joining.printed}`)
  const [, changeId = ''] = /^change (\w+)/m.exec(invited.stdout) ?? []
  t.match((await as('bob', `show ${changeId}`)).stdout, joining.printed, 'approvers see the code')
  t.same((await as('bob', 'inbox --json')).json.result['requests'], [], 'it is proposed')
  await approve(invited)
  t.match(await joining.ended, { exit: 0, stdout: 'erin is in the cluster' })
  const proposed = await at('erin', 'propose --set /prod/erin=1 --title First --yes --json')
  t.match(proposed.json, { ok: true, result: { state: 'OPEN' } }, 'without --dir or --as')
  t.match(await at('erin', `join ${inviting.printed}`), { exit: 0 }, 'a second run changes nothing')
})

await t.test('a second key joins, also if join is stopped in between', async (t) => {
  const token = await invite('bob')
  const stopped = await at('bob', `join ${token}`, { isInterrupted: true })
  t.match(stopped.stderr, 'Run the same command again')
  const inbox = await as('alice', 'changes --waiting')
  t.match(inbox.stdout, /bob asks for another key.*\n.*\n {2}countersign key add bob/)
  await approve(await as('alice', 'key add bob --yes'))
  t.match(await at('bob', `join ${token}`), { exit: 0, stderr: 'Acknowledging' })
})

await t.test('a stolen invitation is a conflict that only the short code settles', async (t) => {
  const token = await invite('frank --group operators')
  // The thief comes first, through the page of one node.
  const holder = { clusterId, person: 'frank', nowMs: Date.now() }
  const key = await makeKeyRequest(holder, generateSigner(), ['approve', 'propose'])
  const body = JSON.stringify(signRequest(decodeInvitation(token) as MemberInvitation, { key }))
  const [first = '', second = ''] = nodes.map(({ status }) => `http://${status}/join-requests`)
  const headers = { 'content-type': 'application/json' }
  t.same(await (await fetch(first, { method: 'POST', headers, body })).json(), { rivals: [] })
  const listed = async (): Promise<string> => (await fetch(`${second}?person=bob`)).text()
  await stage.until('the request on another node', listed, (text) => text.includes(key.keyId))

  const joining = await started((more) => at('frank', `join ${token}`, more), codeForm)
  t.match((await as('bob', 'inbox')).stdout, 'Conflict')
  const { error } = (await as('alice', 'person add frank --yes --json')).json
  t.match(error, { code: 'INPUT_INVALID', message: '2 different requests claim to be from frank' })
  const unknown = await as('alice', 'person add frank --yes --fingerprint 0000-0000-0000-0000')
  t.match(unknown.stderr, 'No request for frank has the fingerprint')
  const added = await as(
    'alice',
    `person add frank --yes --fingerprint ${joining.printed.toLowerCase()}`,
  )
  t.match(added.stderr, 'Add frank (human) to operators')
  await approve(added)
  t.match(await joining.ended, { exit: 0, stderr: 'this invitation was also used' })
  t.match(await at('thief', `join ${token}`), {
    exit: 2,
    stderr:
      /was added with another key than yours\. Your key, with the fingerprint \S+, is not registered/,
  })
})

await t.test('a pipeline joins in its repository, and is told what to store', async (t) => {
  const terms = '--kind agent --sponsor alice --scope /prod/ci/** --quota-open 2 --quota-per-day 9'
  const line = `join ${await invite(`ci ${terms}`)} --dir deploy/countersign`
  // At a terminal too, a program's key gets no passphrase unless one is asked for.
  const joining = await started((more) => at('repo', line, { ...more, answers: [] }), codeForm)
  await inInbox(/ci asks to join \(.*alice.*scope \/prod\/ci/)
  t.match(
    (await as('bob', `person add ci --kind service ${patiently}`)).stderr,
    'with the kind agent',
  )
  await approve(await as('alice', `person add ci ${patiently}`))
  const key = 'deploy/countersign/people/ci.key.pem'
  t.match(await joining.ended, { exit: 0, stderr: `${key} as the CI secret PIPELINE_KEY` })
  t.match((await joining.ended).stderr, 'countersign mcp --as ci --dir deploy/countersign')
  t.match((await stage.client.get('/sys/people/ci')).value.content, {
    value: {
      kind: 'agent',
      sponsor: 'alice',
      scope: ['/prod/ci/**'],
      quota: { open: 2, perDay: 9 },
    },
  })
  // A key is `waiting` until the first Tick after its registration.
  const whoami = () => at('repo', 'whoami --dir deploy/countersign --json')
  const known = await stage.until('a Tick', whoami, ({ stdout }) => !stdout.includes('"waiting"'))
  t.match(known.json.result, {
    person: 'ci',
    key: { uses: { length: 1, 0: 'propose' }, state: 'active' },
  })
  t.equal(readFileSync(path.join(homes, 'repo', key, '../.gitignore'), 'utf8'), '*\n')
  // The user's folder has only what commands have learned about the nodes.
  const own = readdirSync(path.join(homes, 'repo', '.config', 'countersign'))
  t.strictSame(own, ['.nodes'], 'the folder is not listed')
})

await t.test('invite warns of an agent that no rule lets propose', async (t) => {
  const invited = (scope: string): Promise<Ran> =>
    as('alice', `invite idle --kind agent --sponsor alice --scope ${scope}`)
  t.match(await invited('/elsewhere/**'), { exit: 0, stderr: 'no rule lets idle propose' })
  t.notMatch((await invited('/**')).stderr, 'no rule lets')
})

await t.test(
  'a service joins for sealed values, and keeps opening them with a new key',
  async (t) => {
    const inviting = await started(
      (more) => as('alice', `invite shop --sealed ${patiently}`, more),
      tokenForm,
    )
    const joining = await started((more) => at('shop', `join ${inviting.printed}`, more), codeForm)
    const invited = await inviting.ended
    const [, changeId = ''] = /^change (\w+)/m.exec(invited.stdout) ?? []
    t.match((await as('bob', `show ${changeId}`)).stdout, joining.printed, 'approvers see the code')
    await approve(invited)
    const [identity = ''] = /\S+shop\.identity/.exec((await joining.ended).stdout) ?? []
    t.equal(statSync(identity).mode & 0o777, 0o600)
    t.match(
      (await at('thief', `join ${inviting.printed}`)).stderr,
      'has got another key than yours',
    )
    writeFileSync(path.join(homes, 'members', 'token.txt'), 'hunter2')
    await approve(
      await as('alice', 'propose --seal /prod/token=token.txt --for shop --title A --yes'),
    )
    const named = '--identity .config/countersign/'
    for (const words of [
      'sealed open /prod/token',
      'sealed open /prod/token --identity shop.identity',
      'exec /prod/ -- true',
    ]) {
      const { stderr } = await at('shop', words)
      t.match(stderr, named, words)
      t.notMatch(stderr, 'Roll the change back')
    }

    const token = await invite('shop --sealed')
    const again = await started((more) => at('shop', `join ${token}`, more), codeForm)
    t.not(again.printed, joining.printed)
    await inInbox(/countersign sealed key shop --fingerprint FINGERPRINT/)
    await approve(await as('alice', `sealed key shop --fingerprint ${again.printed} ${patiently}`))
    t.equal((await again.ended).exit, 0)
    t.match((await at('shop', `sealed open /prod/token --identity ${identity}`)).stdout, 'hunter2')
  },
)

await t.test('a machine that only reads gets the public files, and nothing else', async (t) => {
  const token = await invite('--read-only')
  t.match(await at('reader', `join ${token} --as eve`), { exit: 2, stderr: 'only fetches' })
  const { result } = (await at('reader', `join <${token.replace(/.{70}(?=\w)/g, '$& ')}>. --json`))
    .json
  t.same(readdirSync(String(result['folder'])), ['ca.pem', 'cluster.json', 'genesis.json'])
  t.equal((await at('reader', 'get /sys/people/alice --verified')).exit, 0)
  const other = encodeInvitation({
    ...(decodeInvitation(token) as ReaderInvitation),
    clusterId: 'f'.repeat(64),
  })
  t.match((await at('misled', `join ${other} --json`)).json.error, { code: 'WRONG_CLUSTER' })
})

await t.test('a machine whose nodes have all moved gets back as the error says', async (t) => {
  const line = `join ${await invite('--read-only')}`
  const { result } = (await at('lost', `${line} --json`)).json
  const file = path.join(String(result['folder']), 'cluster.json')
  const [gone = ''] = loopbackHosts(1)
  writeFileSync(file, readFileSync(file, 'utf8').replace(/127(\.\d+){3}/g, gone))
  t.match(await at('lost', 'list / --timeout 1s'), {
    exit: 8,
    stderr: /check the addresses.*delete cluster\.json and join/,
  })
  rmSync(file)
  t.equal((await at('lost', line)).exit, 0)
  t.equal((await at('lost', 'get /sys/people/alice --verified')).exit, 0)
})

await t.test('a line that mail has wrapped before a dash is not taken for options', async (t) => {
  const real = decodeInvitation(await invite('--read-only')) as ReaderInvitation
  // One of three such pins is aligned so that base64url writes it as dashes.
  const pins = ['0001', '0002', '0003'].map((end) => 'fbefbe'.repeat(10) + end)
  const token = encodeInvitation({ ...real, caPins: [...real.caPins, ...pins] })
  for (const cut of [token.search(/-{20}/), token.search(/(?<=-{20})-[^-]/)]) {
    t.equal(token[cut], '-')
    const ran = await at('wrapped', `join ${token.slice(0, cut)} ${token.slice(cut)} --json`)
    t.match(ran.json, { ok: true, result: { clusterId } })
  }
  t.match((await at('wrapped', `join ${token} --encript`)).stderr, "Unknown option '--encript'")
})

await t.test('joining a second cluster says that commands must now name one', async (t) => {
  const line = `join ${await invite('--read-only')}`
  const other = await ProcessCluster.open()
  t.teardown(() => other.close())
  const first = await at('members', `invite --read-only --json --dir ${other.directory}`)
  await at('two', `join ${String(first.json.result['invitation'])}`)
  t.match((await at('two', line)).stderr, /you now have 2 clusters.*--cluster/)
  t.notMatch((await at('two', line)).stderr, 'you now have')
  t.notMatch((await at('one', line)).stderr, 'you now have')
})

await t.test('files that do not match the invitation are not saved', async (t) => {
  const real = decodeInvitation(await invite('gina')) as MemberInvitation
  const other = 'f'.repeat(64)
  const cases = {
    'its CA is not': { ...real, caPins: [other] },
    'its genesis is not': { ...real, terms: { ...real.terms, clusterId: other } },
  }
  for (const [message, invitation] of Object.entries(cases)) {
    const { error } = (await at('gina', `join ${encodeInvitation(invitation)} --json`)).json
    t.match(error, { code: 'WRONG_CLUSTER', message })
  }
  t.notOk(existsSync(path.join(homes, 'gina', '.config')))
  const raised = encodeInvitation({ ...real, terms: { ...real.terms, groups: ['operators'] } })
  t.match((await at('gina', `join ${raised} --json`)).json.error, { code: 'BAD_SIGNATURE' })
})

await t.test('invite refuses what could not be proposed', async (t) => {
  const cases = {
    'bob --group operators': 'already exists',
    'hal --group operator': 'There is no group operator',
    'hal --for 8d': '1s to 7d',
    '--node node-1': 'already a member',
    'hal --kind agent': 'needs a sponsor',
    'hal --kind agent --sponsor nobody': 'not an active human',
    'hal --kind agent --sponsor alice --scope prod': 'scope',
    'hal --kind service --uses approve': 'can only be for',
    'hal --sponsor alice': 'Add --kind agent',
    'hal --sealed --group operators': 'signs nothing',
    'bob --sealed': 'bob is a person',
    'hal --read-only': 'adds nobody',
    'hal --node node-9': 'one person or one node',
  }
  for (const [words, stderr] of Object.entries(cases)) {
    t.match(await as('alice', `invite ${words}`), { exit: 2, stderr })
  }
})

await t.test('a withdrawal ends the waiting on both sides', async (t) => {
  const inviting = await started((more) => as('alice', 'invite wanda --yes', more), tokenForm)
  const token = await invite('wanda --group operators')
  const joining = await started((more) => at('wanda', `join ${token}`, more), codeForm)
  t.match((await as('agent', 'invite wanda --withdraw')).stderr, 'agent may not propose')
  t.match(await as('bob', 'invite wanda --withdraw --sealed'), {
    exit: 2,
    stderr: 'no other option',
  })
  t.match((await as('bob', 'invite wando --withdraw')).stderr, 'knows of an invitation for wando')
  const { result } = (await as('bob', `invite wanda --withdraw --json ${patiently}`)).json
  t.same(result, { event: 'withdrawn', id: 'wanda', count: 2, missed: [] })
  for (const { ended } of [inviting, joining]) t.match((await ended).stderr, 'was withdrawn')
  t.match((await as('alice', 'person add wanda --yes')).stderr, 'request of wanda is missing')
  t.match(await as('bob', 'invite wanda --withdraw'), { exit: 0, stdout: 'already withdrawn' })
})

await t.test('a withdrawal survives restarts, and reaches a node that was down', async (t) => {
  const token = await invite('xenia')
  await stage.cluster.node('node-3').stop()
  await stage.leader()
  t.match(await as('alice', 'invite xenia --withdraw'), { exit: 0, stderr: 'not confirmed by' })
  const all = nodes.map(({ id }) => stage.cluster.node(id))
  await Promise.all(all.slice(0, 2).map((node) => node.stop()))
  for (const node of all) node.start()
  await Promise.all(all.map((node) => node.ready()))
  for (const { client } of nodes) {
    const records = () => stage.client.mailbox.records(client, { id: 'xenia' }).catch(() => [])
    await stage.until('the withdrawal', records, (found) => found.join().includes('withdrawal'))
  }
  t.match((await at('xenia', `join ${token}`)).stderr, 'The invitation was withdrawn.')
})

await t.test('revoking a key lists its invitations, and ends them', async (t) => {
  const { invitation } = (await at('erin', 'invite yves --json')).json.result
  await at('erin', 'invite zora --json')
  const joining = await started((more) => at('yves', `join ${String(invitation)}`, more), codeForm)
  const revoking = await as('alice', `key revoke erin ${patiently}`)
  for (const id of ['yves', 'zora']) t.match(revoking.stderr, `countersign invite ${id} --withdraw`)
  await approve(revoking)
  t.match((await joining.ended).stderr, 'The key of erin that signed it cannot invite now.')
  t.match((await as('alice', 'person add yves --yes')).stderr, 'request of yves is missing')
})

await t.test('a node joins, and its analyser and detector with it', async (t) => {
  await at('refused', `join ${await invite('--read-only')}`)
  const inviting = await started((more) => as('alice', 'invite --node own --yes', more), tokenForm)
  const [host = ''] = loopbackHosts(1)
  const words = ['join', inviting.printed, '--node', `own=${host}`]
  const env = { ...process.env, ...withoutOwnClusters }
  const node = spawn(process.execPath, [programPath, ...words], {
    cwd: homes,
    env,
    stdio: 'ignore',
  })
  const ended = once(node, 'exit')
  try {
    const invited = await inviting.ended
    t.match(invited, { exit: 0, stderr: 'Add the analyser and the detector of own' })
    await approve(invited)
    const ask = () => fetch(`http://${host}:7300/readyz`).catch(() => null)
    await stage.until('the node to be ready', ask, (answer) => answer?.ok === true)
    t.match((await as('bob', 'node list --json')).json.result, {
      nodes: [{}, {}, {}, { id: 'own', answers: true }],
    })
    // The reader's cluster.json has only the first three.
    const asked = () => at('reader', 'status --json --timeout 30s')
    await stage.until('the reader to ask the node', asked, ({ stdout }) =>
      stdout.includes(`${host}:7200`),
    )
    const refused = await at('refused', 'get /prod/not-there')
    t.match(refused.stderr, /^error UNKNOWN_PATH/)
    t.match(refused.stderr, /They are now: .*own/, 'a refused command learns of the node too')
    const { stdout } = await as('bob', 'people')
    for (const service of ['analyser-own', 'detector-own']) t.match(stdout, service)
  } finally {
    node.kill('SIGKILL')
    await ended
  }
})
