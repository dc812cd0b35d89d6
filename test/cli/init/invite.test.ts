// @integration
/** `init --invite` and `join` in this process, with a thief of the invitation, a cheating founder and interruptions. */
import { EventEmitter, once } from 'node:events'
import { existsSync } from 'node:fs'
import { mkdir, readdir, readFile } from 'node:fs/promises'
import path from 'node:path'
import t, { type Test } from 'tap'
import { loopbackHosts } from '../../../cluster/testing/harness/loopback.js'
import type { Genesis } from '../../../src/core/approval/index.js'
import { Roster } from '../../../src/cli/init/invite-roster.js'
import { readClusterDirectory } from '../../../src/client/api/index.js'
import {
  decodeInvitation,
  encodeInvitation,
  type FoundingInvitation,
} from '../../../src/client/api/invitations/index.js'
import type { FoundingFiles } from '../../../src/tasks/provisioning/founding/public-files.js'
import {
  foundingLimits,
  genesisKey,
  keyDocument,
  decodeArrival,
  makeKeyRequest,
  noCluster,
  listenForArrivals,
  newListenerIdentity,
  pinOf,
  waitForCluster,
  type KeyRequest,
} from '../../../src/tasks/provisioning/index.js'
import { encodeCanonical, shortCode, type Json } from '../../../src/core/signing/index.js'
import { generateSigner } from '../../../src/core/signing/key-file.js'
import { startAgent, withoutOpenSsh } from '../../core/signing/ssh/ssh-agent.js'
import { fitsOneScreen } from '../../support/screen.js'
import { run, type Ran, type TerminalOptions } from '../terminal.js'

interface Started {
  readonly ended: Promise<Ran>
  /** Waits for the pattern in the output, and returns its first group. */
  readonly says: (pattern: RegExp) => Promise<string>
}

function setup(t: Test) {
  const root = t.testdir()
  const [host = ''] = loopbackHosts(1)
  const start = async (
    home: string,
    line: string,
    more: Partial<TerminalOptions> = {},
  ): Promise<Started> => {
    const workingDirectory = path.join(root, home)
    await mkdir(workingDirectory, { recursive: true })
    const news = new EventEmitter()
    let text = ''
    const reader = (part: string): void => {
      text += part
      news.emit('text')
    }
    const ended = run(line.split(' '), {
      workingDirectory,
      environment: { HOME: workingDirectory },
      reader,
      ...more,
    })
    const says = async (pattern: RegExp): Promise<string> => {
      for (;;) {
        const found = pattern.exec(text)
        if (found !== null) return found[1] ?? ''
        const ran = await Promise.race([once(news, 'text').then(() => null), ended])
        if (ran !== null && !pattern.test(text)) throw new Error(ran.stdout + ran.stderr)
      }
    }
    return { ended, says }
  }
  const init = async (options: string, more?: Partial<TerminalOptions>) => {
    const started = await start(
      'alice',
      `init --invite ${host}:0 --as alice --node n1=${host} ${options}`.trim(),
      more,
    )
    return { ...started, token: await started.says(/join (cs1\S+)/) }
  }
  const join = async (
    home: string,
    token: string,
    person = home,
    more?: Partial<TerminalOptions>,
  ) => {
    const started = await start(home, `join ${token} --as ${person}`, more)
    return { ...started, code: await started.says(/fingerprint of \S+ +(\S+)/) }
  }
  const folderOf = (home: string): string =>
    path.join(root, home, home === 'alice' ? '.countersign' : '.config/countersign/production')
  const codesIn = async (home: string, person: string): Promise<string[]> => {
    const { genesis } = await readClusterDirectory(folderOf(home))
    return genesis.keys.filter((key) => key.person === person).map(({ keyId }) => shortCode(keyId))
  }
  return { root, host, start, init, join, folderOf, codesIn }
}

function gate<Value>(): { readonly value: Promise<Value>; readonly open: (value: Value) => void } {
  let open: (value: Value) => void = () => undefined
  const value = new Promise<Value>((resolve) => (open = resolve))
  return { value, open }
}

const expecting = '--expect-people bob,carol --expect-nodes 1'

await t.test('at a terminal, the founder removes a thief who took a name first', async (t) => {
  const { init, join, folderOf, codesIn, root } = setup(t)
  const everybody = gate<string>()
  const wrong = gate<string>()
  const late = gate<string>()
  const shown = gate<null>()
  const confirm = (): Promise<string> => {
    shown.open(null)
    return late.value
  }
  const questions = ['', '', '', '/staging/**', '', '', '', '', '']
  const alice = await init('', {
    answers: [...questions, () => everybody.value, 'yes', () => wrong.value, confirm],
  })
  const thief = await join('thief', alice.token, 'bob')
  await alice.says(new RegExp(thief.code))
  const bob = await join('bob', alice.token)
  const carol = await join('carol', alice.token)
  for (const { code } of [bob, carol]) await alice.says(new RegExp(code))
  everybody.open('')
  wrong.open(thief.code.toLowerCase())
  t.match((await thief.ended).stderr, /CALLER_REFUSED.*was removed/)
  await shown.value
  const eve = await join('eve', alice.token)
  await alice.says(new RegExp(eve.code))
  late.open('yes')

  const ran = await alice.ended
  t.equal(ran.exit, 0, ran.stderr)
  t.match(ran.stderr, `Several keys claim to be bob: ${thief.code}, ${bob.code}`)
  t.match((await eve.ended).stderr, /created without eve/, 'only the list that was shown counts')
  t.same(await codesIn('bob', 'bob'), [bob.code])
  const { clusterId, genesis } = await readClusterDirectory(folderOf('alice'))
  t.equal(genesis.readers, 'members', 'it suggests a private cluster')
  for (const one of [bob, carol]) {
    const { stdout, stderr } = await one.ended
    t.ok(fitsOneScreen(`${stdout}${stderr}`.trimEnd().split('\n')), stdout)
    t.match(stdout, new RegExp(`people +alice, bob, carol\n.*\n.*${shortCode(clusterId)}`))
  }
  t.ok(existsSync(path.join(folderOf('bob'), 'people/bob.key.pem')))
  t.same(await readdir(path.join(folderOf('alice'), 'people')), ['.gitignore', 'alice.key.pem'])
  t.notOk(existsSync(path.join(root, 'alice/.countersign.founding')))
})

await t.test(
  'without a terminal, a second key for a name stops it until a code is named',
  async (t) => {
    const { init, join, folderOf, codesIn, root, start } = setup(t)
    const first = await init(expecting)
    const ownKey = await readFile(path.join(root, 'alice/.countersign.founding/alice.key.pem'))
    for (const [person, why] of [
      ['eve', /eve is not expected/],
      ['alice', /name alice is taken/],
    ] as const) {
      t.match((await (await join('eve', first.token, person)).ended).stderr, why)
    }
    const thief = await join('thief', first.token, 'bob')
    const bob = await join('bob', first.token)
    t.match(await first.ended, {
      exit: 2,
      stderr: /Several keys claim to be bob.*Nothing was created/,
    })
    t.notOk(existsSync(folderOf('alice')))

    const second = await init(`--expect-people bob=${bob.code},carol --expect-nodes 1`)
    t.equal(second.token, first.token)
    t.match((await thief.ended).stderr, /bob is expected with another fingerprint/)
    const carol = await join('carol', second.token)
    for (const { ended } of [second, bob, carol]) t.match(await ended, { exit: 0 })
    t.same(await codesIn('carol', 'bob'), [bob.code])
    t.same(await readFile(path.join(folderOf('alice'), 'people/alice.key.pem')), ownKey)
    const again = await start('bob', `join ${first.token} --as bob`)
    t.match(await again.ended, { exit: 0, stdout: /bob is in the cluster/ }, 'the founder is gone')
  },
)

await t.test(
  'a joiner who was away gets the files from a later run, with the same key',
  async (t) => {
    const { init, join, start, host, codesIn } = setup(t)
    const leave = new AbortController()
    const stop = new AbortController()
    const alice = await init(expecting, { interrupt: stop.signal })
    const bob = await join('bob', alice.token, 'bob', { interrupt: leave.signal })
    await alice.says(new RegExp(bob.code))
    leave.abort()
    t.match(await bob.ended, { exit: 130 })
    t.match(await (await join('carol', alice.token)).ended, { exit: 0 })
    t.match((await (await join('other', alice.token, 'bob')).ended).stderr, /another key for bob/)
    stop.abort()
    t.match(await alice.ended, { exit: 130, stderr: /The cluster exists, but .* yet: bob\./ })

    const resumed = await start('alice', `init --invite ${host}:0`)
    await resumed.says(/Listening/)
    const back = await join('bob', alice.token)
    for (const { ended } of [back, resumed]) t.match(await ended, { exit: 0 })
    t.same(await codesIn('bob', 'bob'), [bob.code])
  },
)

await t.test('a key cannot return with other accounts', async (t) => {
  const { init, start } = setup(t)
  const leave = new AbortController()
  const stop = new AbortController()
  const alice = await init(expecting, { interrupt: stop.signal })
  const line = `join ${alice.token} --as bob --account`
  const first = await start('bob', `${line} email:other@example.com`, { interrupt: leave.signal })
  await alice.says(/ bob /)
  leave.abort()
  await first.ended
  const second = await start('bob', `${line} email:bob@example.com`)
  t.match((await second.ended).stderr, /joined with other accounts: email:other@example.com/)
  stop.abort()
  await alice.ended
})

await t.test('an invitation ends by itself, and is not used again', async (t) => {
  const { init, join } = setup(t)
  const wallMs = Date.now()
  const first = await init(`${expecting} --timeout 1s`, { wallMs })
  t.match((await first.ended).stderr, /EXPIRED.*Still missing: bob, carol/)
  t.match((await (await join('bob', first.token)).ended).stderr, /UNREACHABLE.*may have ended/s)
  const stop = new AbortController()
  const second = await init(expecting, { wallMs: wallMs + 1000, interrupt: stop.signal })
  t.match((await (await join('bob', first.token)).ended).stderr, /did not make this invitation/)

  const invitation = decodeInvitation(second.token) as FoundingInvitation
  const guessed = encodeInvitation({ ...invitation, secret: new Uint8Array(16) })
  t.match((await (await join('bob', guessed)).ended).stderr, /not the current invitation/)
  const how = { signal: stop.signal, onContact: () => undefined }
  await t.rejects(
    waitForCluster(invitation, { person: 'x'.repeat(foundingLimits.requestBytesMax) }, how),
    /at most 16384 bytes/,
  )
  await t.rejects(
    waitForCluster(invitation, { node: { format: 1 } }, how),
    /not the request of a node/,
  )
  stop.abort()
  t.notMatch((await second.ended).stdout, / bob /)
})

await t.test('a joiner saves nothing from a founder who cheats', async (t) => {
  const { start, join, root, host, folderOf } = setup(t)
  await (
    await start('example', 'init --example')
  ).ended
  const { genesis, ca, nodes } = await readClusterDirectory(path.join(root, 'example/.countersign'))
  const withKeys = (...own: Genesis['keys']): string => {
    const keys = [...genesis.keys.filter(({ person }) => person !== 'bob'), ...own]
    keys.sort((a, b) => (a.keyId < b.keyId ? -1 : 1))
    return Buffer.from(encodeCanonical({ ...genesis, keys } as unknown as Json)).toString()
  }
  const other = genesisKey('bob', generateSigner(), ['approve', 'propose'])
  const elsewhere = nodes.map((node) => ({ ...node, client: '127.0.0.2:1' }))
  const cheats: readonly (readonly [
    (own: Genesis['keys'][number]) => Partial<FoundingFiles>,
    RegExp,
  ])[] = [
    [() => ({ genesis: withKeys(other) }), /another key for bob/],
    [(own) => ({ genesis: withKeys(own, other) }), /another key for bob/],
    [
      (own) => ({ genesis: withKeys({ ...own, uses: ['approve'] }) }),
      /describes the key of bob differently/,
    ],
    [(own) => ({ genesis: withKeys(own), nodes: elsewhere }), /not those of the nodes in genesis/],
    [(own) => ({ genesis: withKeys(own), ca: ca + ca }), /exactly one CA/],
    [(own) => ({ genesis: withKeys(own) }), /not those of --account, but github:bob/],
  ]
  const identity = await newListenerIdentity(Date.now())
  for (const [cheat, refusal] of cheats) {
    const listener = await listenForArrivals({
      host,
      port: 0,
      identity,
      done: () => Promise.resolve(),
      answer({ request }) {
        const { proof: _proof, ...own } = keyDocument(request as KeyRequest)
        return Promise.resolve({
          state: 'created',
          files: { genesis: '', ca, nodes, ...cheat(own) },
        })
      },
    })
    const token = encodeInvitation({
      kind: 'founding',
      address: `${host}:${listener.port}`,
      pin: pinOf(identity.certificate),
      secret: Buffer.from(identity.secret, 'hex'),
    })
    t.match(await (await join('bob', token)).ended, { exit: 2, stderr: refusal })
    await listener.close()
  }
  t.same(await readdir(path.dirname(folderOf('bob'))), ['.joining'])
})

await t.test('mistakes in options are named before a key is made', async (t) => {
  const { start, root, host } = setup(t)
  const invite = `--invite ${host} --as alice`
  for (const [options, message] of [
    [invite, /must know whom to wait for/],
    [`${invite} --expect-people 2 --expect-nodes 3`, /Too few people/],
    [`${invite} --expect-people bob,bob --expect-nodes 3`, /does not say who is expected/],
    [`${invite} --expect-people bob=12,carol --expect-nodes 3`, /does not say who is expected/],
    [`${invite} --expect-people 4 --expect-nodes 10`, /at most 9/],
    [`${invite} ${expecting} --timeout 25h`, /at most 24h/],
    [`${invite} ${expecting} --pipelines --path /**`, /would not let a pipeline propose/],
    [`${invite} --example`, /does not go with/],
    ['--invite 0.0.0.0', /not an address that others can connect to/],
    ['--expect-nodes 3', /need --invite/],
  ] as const) {
    t.match(
      await (
        await start('alice', `init ${options}`)
      ).ended,
      { exit: 2, stderr: message },
      options,
    )
  }
  t.same(await readdir(path.join(root, 'alice')), [])
})

await t.test('the list of requests is bounded, and more than expected is a conflict', async (t) => {
  const roster = new Roster({ founders: [], places: [] }, { person: 3 }, [])
  const arrive = async (person: string, signer = generateSigner()) => {
    const request = await makeKeyRequest(
      { clusterId: noCluster, person, nowMs: Date.now() },
      signer,
      ['approve', 'propose'],
    )
    return roster.admit(decodeArrival({ person: request } as unknown as Json))
  }
  const first = generateSigner()
  t.same([await arrive('p0', first), await arrive('p0', first)], ['new', 'known'])
  t.same(await arrive('twin', first), { reason: 'This key has joined as p0.' })
  t.match(await arrive('analyser'), { reason: /reserved/ })
  for (let n = 1; n < foundingLimits.arrivalsMax; n++) await arrive(`p${n}`)
  t.equal(roster.arrivals.length, foundingLimits.arrivalsMax)
  t.same(await arrive('late'), { reason: 'There are 64 requests already.' })
  t.match(roster.conflict(), /More than 3 people/)
})

await t.test(
  "the ssh-agent's key is offered once, and no key file is made",
  withoutOpenSsh,
  async (t) => {
    const { init, join, root, folderOf, codesIn } = setup(t)
    const agent = await startAgent(t)
    await agent.add(await agent.keygen('bob@laptop'))
    const environment = { HOME: path.join(root, 'bob'), SSH_AUTH_SOCK: agent.socket }
    const alice = await init(expecting)
    const first = await join('bob', alice.token, 'bob', {
      environment,
      answers: [''],
      isInterrupted: true,
    })
    t.match(await first.ended, { exit: 130, asked: [/Use the key .*bob@laptop/] })
    const others = [
      await join('bob', alice.token, 'bob', { environment }),
      await join('carol', alice.token),
    ]
    for (const { ended } of [alice, ...others]) t.match(await ended, { exit: 0 })
    t.same(await codesIn('bob', 'bob'), [first.code])
    t.notOk(existsSync(path.join(folderOf('bob'), 'people/bob.key.pem')))
  },
)

await t.test('without a terminal, it first says whose place a thief can take', async (t) => {
  const { start, host } = setup(t)
  const code = '0000-0000-0000-0000'
  const stopped = async (home: string, options: string): Promise<Ran> => {
    const line = `init --invite ${host}:0 --as alice --expect-people bob=${code},${options}`
    return (await start(home, line, { isInterrupted: true })).ended
  }
  const warning = 'a thief of the invitation can take the place of carol, any node.'
  t.match((await stopped('a', 'carol --expect-nodes 1')).stderr, warning)
  const [event = ''] = (await stopped('b', 'carol --expect-nodes 1 --json')).stdout.split('\n')
  t.match(JSON.parse(event), { result: { event: 'invited', warning } })
  const coded = await stopped('c', `carol=${code} --expect-nodes n1=${code}`)
  t.match(coded.stdout, 'Listening')
  t.notMatch(coded.stderr, 'thief')
})
