// @integration
/** What is said about the open changes of a key, before and after it is revoked. */
import path from 'node:path'
import { Readable } from 'node:stream'
import t from 'tap'
import { loneMachine, tick } from '../lone-machine.js'
import { run, type Ran } from '../terminal.js'

const workingDirectory = t.testdir()
await run(['init', '--example'], { workingDirectory })
const folder = path.join(workingDirectory, '.countersign')
const client = await loneMachine(folder)

const cs = (line: string): Promise<Ran> => run(line.split(' '), { workingDirectory, client })

async function proposed(line: string): Promise<string> {
  const { ok, result, error } = (await cs(`${line} --yes --json`)).json
  if (!ok) throw new Error(`${line}: ${error.message}`)
  return String(result['changeId'])
}

async function carry(line: string): Promise<void> {
  const changeId = await proposed(`${line} --as alice`)
  for (const by of ['bob', 'carol']) await cs(`approve ${changeId} --as ${by} --yes`)
  await tick(client, folder)
}

async function leftBehind(line: string): Promise<unknown> {
  return (await cs(`${line} --as alice --yes --json`)).json.result['leftBehind']
}

const stolen = String((await cs('key new dave --json')).json.result['keyId'])
await carry('person add dave --group operators')
await cs('key ack --as dave --yes')
const changeId = await proposed('propose --as dave --title Harmless --set /prod/a=1')
const short = changeId.slice(0, 8)
const other = await proposed('propose --as alice --title Honest --set /prod/b=1')
const second = '--as dave --key second.key.pem'

await t.test('ending a key lists its open changes, and what ends each', async (t) => {
  const { stderr } = await cs('key revoke dave --as alice --yes')
  t.match(stderr, `${short}  OPEN  Harmless\n    To end it: countersign person suspend dave`)
  t.match(stderr, 'To give dave a new key: countersign invite dave')
  t.notMatch(stderr, 'Honest')
  const changes = [{ changeId, title: 'Harmless', state: 'OPEN', command: null }]
  for (const word of ['suspend', 'remove']) {
    t.same(await leftBehind(`person ${word} dave`), { changes, invitations: [] }, word)
  }
  t.same(await leftBehind('person rename dave David'), { changes: [], invitations: [] })
  const rule = { id: 'veto', paths: ['/prod/**'], veto: [{ count: 1, group: 'operators' }] }
  await carry(
    `propose --title Veto --set /sys/policies/veto=${JSON.stringify({ format: 1, rules: [rule] })}`,
  )
  t.match(await leftBehind('key revoke dave'), {
    changes: [{ command: `countersign reject ${short}` }],
  })
})

await t.test(
  'an owner with another key can withdraw, and its changes are not listed',
  async (t) => {
    await cs('key new dave --out second.key.pem')
    await carry('key add dave --key-file second.key-request.json')
    await cs(`key ack ${second} --yes`)
    await proposed(`propose ${second} --title Own --set /prod/c=1`)
    await proposed(`revise ${changeId} ${second} --set /prod/d=1`)
    const command = `countersign withdraw ${short} --as dave`
    t.match(await leftBehind(`key revoke ${stolen}`), { changes: { length: 1, 0: { command } } })
  },
)

await t.test('reviewers are told, also if the key signed only an earlier revision', async (t) => {
  const warning = 'a key of dave that is now revoked'
  t.notMatch((await cs(`show ${changeId}`)).stdout, warning)
  await carry(`key revoke ${stolen}`)
  t.match((await cs(`show ${changeId}`)).stdout, warning)
  t.match((await cs(`approve ${changeId} --as bob --yes`)).stderr, warning)
  t.notMatch((await cs(`show ${other}`)).stdout, warning)

  const _meta = {
    'io.modelcontextprotocol/protocolVersion': '2026-07-28',
    'io.modelcontextprotocol/clientCapabilities': {},
  }
  const params = { _meta, name: 'explain_change', arguments: { change: changeId } }
  const input = Readable.from([
    Buffer.from(`${JSON.stringify({ id: 1, method: 'tools/call', params })}\n`),
  ])
  t.match(
    (await run(['mcp', '--as', 'agent'], { workingDirectory, client, input })).stdout,
    warning,
  )

  await proposed(`withdraw ${short} ${second}`)
  t.notMatch((await cs(`show ${changeId}`)).stdout, warning, 'nobody reviews it any more')
})
