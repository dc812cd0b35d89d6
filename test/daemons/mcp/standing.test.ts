// @integration
/** An AI agent uses a standing approval only if that names it, and sees which values will end. */
import path from 'node:path'
import { Readable } from 'node:stream'
import t from 'tap'
import { tick } from '../../cli/lone-machine.js'
import { Shop } from '../../cli/settings/two-copies.js'
import { approvalOf, listed } from '../../support/choices.js'

const shop = await Shop.open(t.testdir({}))
await tick(shop.client, path.join(shop.folder, 'c'))
const level = '/prod/payments/level'
await shop.change(`--set ${level}=info`)

type Answer = Readonly<Record<string, unknown>>

async function call(name: string, given: object = {}): Promise<Answer> {
  const meta = {
    'io.modelcontextprotocol/protocolVersion': '2026-07-28',
    'io.modelcontextprotocol/clientCapabilities': {},
  }
  const params = { _meta: meta, name, arguments: given }
  const input = Readable.from([
    Buffer.from(`${JSON.stringify({ id: 1, method: 'tools/call', params })}\n`),
  ])
  const { stdout } = await shop.cli('mcp --as agent --model test', { input })
  return (JSON.parse(stdout) as { result: { structuredContent: Answer } }).result.structuredContent
}

function allow(...people: string[]): Promise<string> {
  const document = { ...approvalOf(Date.now(), [listed(level, 'debug')]), people, lasts: '2h' }
  return shop.change(`--set /sys/standing/debug=${JSON.stringify(document)}`)
}

const debug = { title: 'Debug', reason: 'To find a fault', set: { [level]: 'debug' }, lasts: '1h' }
const propose = (more: object = {}) =>
  call('propose_change', { ...debug, prompt: 'Find it', ...more })

await t.test("its sponsor's standing approval is not its own", async (t) => {
  await allow('alice')
  t.notOk((await call('who_am_i'))['standingApprovals'])
  t.match(await propose(), { state: 'OPEN', standingApproval: undefined, temporary: String })
  t.match(JSON.stringify(await propose({ lasts: 'soon' })), 'lasts is not a duration')
})

await t.test('a named agent chooses alone, extends, and ends', async (t) => {
  await allow('agent')
  t.match(await call('who_am_i'), {
    standingApprovals: [{ name: 'debug', allows: level, state: 'in-force' }],
  })
  t.match(await propose({ set: { [level]: 'trace' } }), { state: 'OPEN' })
  t.match(await call('preview_change', debug), { verdict: 'at once', standingApproval: 'debug' })
  t.match(await propose(), { state: 'ACTIVE', standingApproval: 'debug' })
  const { change, error } = await propose({ lasts: '2h' })
  t.same(error, undefined)
  t.match(await call('read_configuration', { path: level }), {
    entries: [{ value: 'debug', temporary: 'which ends' }],
  })
  t.match(await call('withdraw_change', { change }), { state: 'ENDED' })
  t.match(await call('explain_change', { change }), { next: 'no incident' })
  t.match(await call('read_history', { path: level }), {
    writes: [{ value: 'info', isEnd: true }, { standingApproval: 'debug' }],
  })
  t.match(await call('check_receipt', { change }), {
    standingApproval: { name: 'debug' },
    ended: String,
    takenBack: undefined,
  })
})
