// @integration
/** A cluster is created as under the chart: through the relay, with the pods' script, and with a login in its genesis. */
import { spawn } from 'node:child_process'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import t from 'tap'
import {
  logIn,
  LoginProvider,
  clientSecret,
  sessionOf,
} from '../../../cluster/testing/harness/login-provider.js'
import { loopbackHosts } from '../../../cluster/testing/harness/loopback.js'
import { distPath, programPath } from '../../../cluster/testing/harness/program.js'
import { listOf, membersOf, textOf } from '../../../src/base/unknown-json.js'
import {
  decodeInvitation,
  encodeInvitation,
  type FoundingInvitation,
} from '../../../src/client/api/invitations/index.js'
import { answerThroughRelay, newListenerIdentity } from '../../../src/tasks/provisioning/index.js'
import { repositoryRoot } from '../../support/repository.js'
import { followOutput, openHomes, wordsOf, type Started } from './homes.js'

const homes = await openHomes(t)
const [relayHost = '', podHost = '', newHost = ''] = loopbackHosts(3)
const url = `http://${relayHost}:7400/`
const page = `http://${podHost}:7300`
const provider = await LoginProvider.open([`${page}/`])
t.teardown(() => provider.stop())

const at = (who: string, name: string): string => path.join(homes.folderOf(who), name)
const type = (who: string, line: string): Started => homes.start(who, wordsOf(line))
const invitationFile = at('secret', 'invitation')
writeFileSync(at('alice', 'login.yaml'), JSON.stringify(provider.readers('engineering')))
writeFileSync(
  at('bin', 'countersign'),
  `#!/bin/sh\nexec '${process.execPath}' '${programPath}' "$@"\n`,
  { mode: 0o755 },
)

function start(program: string, words: readonly string[], env: NodeJS.ProcessEnv = {}): Started {
  const child = spawn(program, words, { env, detached: true })
  t.teardown(() => {
    // The script's own children must end too.
    if (child.pid !== undefined && child.exitCode === null) process.kill(-child.pid, 'SIGKILL')
  })
  return followOutput(child, program)
}

const inPod =
  (name: string, host: string) =>
  (...words: readonly string[]): Started =>
    start(path.join(repositoryRoot, 'cluster/pod/place-node'), words, {
      PATH: `${homes.folderOf('bin')}:/usr/bin:/bin`,
      NODE_VOLUME: homes.folderOf(name),
      INVITATION_FILE: invitationFile,
      POD_NAME: name,
      POD_HOST: host,
      LISTEN: host,
      RELAY: `${relayHost}:7400`,
    })
const placeNode = inPod('cs-0', podHost)

const init = (): Started =>
  type(
    'alice',
    `init --invite ${url} --as alice --account email:alice@example.com --login login.yaml --expect-people bob,carol --expect-nodes 1`,
  )
const first = init()
const token = await first.says(/--set invitation=(cs1\S+)\n/)
const invitation = decodeInvitation(token) as FoundingInvitation
const post = (route: string, body: string, bearer = token): Promise<Response> =>
  fetch(`${url}founding/${route}`, {
    method: 'POST',
    body,
    headers: { authorization: `Bearer ${bearer}` },
  })

await t.test('the founder waits for a relay that has her invitation', async (t) => {
  t.match(await first.says(/Waiting for the chart at (.*)\n/), 'ECONNREFUSED')
  writeFileSync(invitationFile, 'cs1other')
  await start(process.execPath, [
    path.join(distPath, 'cluster/pod/relay.js'),
    invitationFile,
    relayHost,
    '7400',
  ]).says(/Relaying/)
  await first.says(/the chart has another invitation/)
  writeFileSync(invitationFile, `${token}\n`)
  await first.says(/The chart answers/)
  await first.kill()
  t.equal((await post('take', '{}', 'cs1other')).status, 403)
  t.equal((await post('../status', '{}')).status, 404)
  t.equal((await fetch(`http://${relayHost}:7400/healthz`)).status, 200, 'a probe needs none')
})

await t.test('somebody with the invitation cannot answer in her place', async (t) => {
  const thief = answerThroughRelay({
    invitation,
    identity: await newListenerIdentity(Date.now()),
    answer: () => Promise.resolve({ state: 'refused', reason: 'Use my cluster.' }),
    done: () => Promise.resolve(),
    onContact: () => undefined,
  })
  const { text } = await type('bob', `join ${token} --as bob`).ended
  await thief.close()
  t.match(text, 'CERTIFICATE_MISFIT')
  t.notMatch(text, 'my cluster')
})

await t.test('an answer of hers fits only its own call', async (t) => {
  const carol = type('carol', `join ${token} --as carol`)
  let taken: unknown
  while (taken === undefined) [taken] = listOf(await (await post('take', '{}')).json())
  const alice = init()
  await alice.says(/The chart answers/)
  const replayed = await (await post('call', '{}')).text()
  t.match(replayed, 'another version')
  await alice.kill()
  await post(`answer/${textOf(membersOf(taken)['id'])}`, replayed)
  t.match((await carol.ended).text, 'CERTIFICATE_MISFIT')
})

await t.test('people and a pod join, and the login works without a change', async (t) => {
  const alice = init()
  t.equal(await alice.says(/--set invitation=(cs1\S+)\n/), encodeInvitation(invitation))
  const pod = placeNode('found')
  const people = ['bob', 'carol'].map((who) => type(who, `join ${token} --as ${who}`))
  for (const { ended } of [alice, pod, ...people]) t.match(await ended, { code: 0 })
  const code = await pod.says(/fingerprint of cs-0 +(\S+)/)
  t.match((await alice.ended).text, new RegExp(`cs-0=.*${code}[^]*email:alice@example.com`))
  for (const { ended } of people)
    t.match(
      (await ended).text,
      /people who log in with "?engineering[^]*the administrators of http/,
    )
  t.same(readdirSync(homes.folderOf('cs-0')), ['current'])
  t.match(await placeNode('request', 'other').ended, { code: 2, text: 'has a node already' })

  writeFileSync(at('secret', 'login'), clientSecret)
  const node = homes.start('cs-0', wordsOf('node --config current/node.json'), {
    COUNTERSIGN_ACCESS_LOGIN_SECRET_FILE: at('secret', 'login'),
    COUNTERSIGN_ADVERTISE_PAGE: `${page}/`,
  })
  await node.says(/"serving"/)
  t.match(
    (await type('alice', 'get /sys/readers/private --timeout 60s').ended).text,
    provider.issuer,
  )
  const answer = await logIn(provider, { node: page, page: `${page}/` }, 'erin@example.com')
  t.equal(answer.status, 200, await answer.text())
  t.not(sessionOf(answer), '')
})

await t.test('a new pod joins the private cluster once that is approved', async (t) => {
  const invited = await type('alice', 'invite --node node-4 --no-wait').says(/join (cs1\S+) /)
  const pod = inPod('cs-1', newHost)('join', 'node-4', invited)
  await pod.says(/fingerprint of node-4/)
  const id = await type('alice', 'node add node-4 --learner --yes --timeout 60s').says(
    /^change (\w+)[^]*Another change/m,
  )
  for (const who of ['bob', 'carol'])
    t.match(await type(who, `approve ${id} --yes --timeout 60s`).ended, { code: 0 })
  t.match(await pod.ended, { code: 0, text: 'node-4 is in the cluster' })
  const { members } = JSON.parse(readFileSync(at('cs-1', 'current/node.json'), 'utf8')) as {
    members: unknown
  }
  t.match(members, [{ id: 'cs-0' }, { id: 'node-4' }])
})

await t.test('wrong options are refused before anybody is invited', async (t) => {
  writeFileSync(
    at('eve', 'login.yaml'),
    'issuer: https://login.example.com\nclientId: a\ngroups: [b]\nclientSecret: c',
  )
  for (const [options, message] of [
    ['--invite http://countersign.example.com', 'Plain http is only for localhost'],
    ['--invite https://example.com/countersign', 'without a path'],
    [`--invite ${url} --listen 0.0.0.0`, 'listens nowhere'],
    [`--invite ${url} --login login.yaml`, 'and no secret'],
  ] as const) {
    const { code, text } = await type(
      'eve',
      `init ${options} --as eve --expect-people 4 --expect-nodes 3`,
    ).ended
    t.match({ code, text }, { code: 2, text: message })
  }
})
