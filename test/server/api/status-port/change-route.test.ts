/** One change over HTTP: a short id or a list of candidates reveals nothing that is restricted. */
import t from 'tap'
import { composeReadToken } from '../../../../src/client/api/index.js'
import { createStatusServer } from '../../../../src/server/api/status-port/server.js'
import { AuditHarness } from '../../../support/state-machine/audit-harness.js'
import { json, signerOf } from '../../../support/state-machine/harness.js'
import { FakeNode } from '../../../support/fake-admin-node.js'

await t.test('a restricted change is found and shown only to its readers', async (t) => {
  const harness = new AuditHarness({}, 8)
  const closed = { paths: ['/prod/secret/**'], people: ['alice'], groups: [] }
  harness.carry({ by: 'alice', set: { '/sys/readers/secret': json(closed) }, kind: 'policy' }, [
    'bob',
    'carol',
  ])
  const [open = '', hidden = ''] = ['b634a', 'b634c'].map((digits) => digits.padEnd(32, '0'))
  harness.propose({ by: 'alice', changeId: open })
  harness.propose({ by: 'alice', changeId: hidden, set: { '/prod/secret/limit': 1 } })

  const node = Object.assign(new FakeNode(), { machine: harness.machine })
  const present = { clusterId: () => harness.clusterId, ...harness.machine.reads }
  Object.defineProperty(node, 'present', { value: present })
  const server = createStatusServer({ node, listen: '127.0.0.1:0' })
  t.teardown(() => server.close())
  const get = async (id: string, person?: string): Promise<object> => {
    const reader = person && { clusterId: harness.clusterId, person, signer: signerOf(person) }
    const headers = reader ? { 'countersign-token': composeReadToken(reader, Date.now()) } : {}
    return (await server.inject({ url: `/changes/${id}`, headers })).json<object>()
  }

  for (const [person, code] of [
    [undefined, 'TOKEN_NEEDED'],
    ['bob', 'NOT_A_READER'],
  ] as const) {
    t.match(await get(hidden, person), { error: { code } })
    t.match(await get('b634c', person), { error: { message: 'There is no change b634c.' } })
    t.match(await get('b634', person), { change: { changeId: open } })
  }
  t.match(await get('b634c', 'alice'), { change: { changeId: hidden } })
  t.match(await get('b634', 'alice'), { error: { details: { candidates: { length: 2 } } } })
})
