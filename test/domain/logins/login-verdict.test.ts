import t from 'tap'
import type { Op, ProposeBody } from '../../../src/core/approval/index.js'
import type { Json } from '../../../src/core/signing/index.js'
import { confirmedVerdict, loginKeyIn } from '../../../src/domain/logins/index.js'

const clusterId = 'c'.repeat(64)
const keyId = 'a'.repeat(64)
const put = (path: string, value: Json): Op => ({ action: 'put', path: `/sys/${path}`, value })
const person = (id: string, more: object = {}): Op =>
  put(`people/${id}`, {
    id,
    kind: 'human',
    accounts: ['email:dana@corp.example', 'login:1'],
    ...more,
  })
const key = (owner: string, id = keyId): Op => put(`keys/${id}`, { keyId: id, person: owner })
const group = put('groups/operators', { members: ['dana'] })

function bodyOf(ops: readonly Op[], modRevision = 0): ProposeBody {
  return {
    clusterId,
    ops,
    base: ops.map(({ path }) => ({ path, modRevision })),
  } as unknown as ProposeBody
}

const usual = bodyOf([group, key('dana'), person('dana')])
const asked = { clusterId, person: 'dana', keyId }

await t.test('a login stands only for one new human with one key', async (t) => {
  t.strictSame(loginKeyIn(usual), asked)
  for (const [name, body] of Object.entries({
    'an existing person': bodyOf(usual.ops, 7),
    'a key alone': bodyOf([key('dana')]),
    'two keys alone': bodyOf([key('dana'), key('dana', 'b'.repeat(64))]),
    'two people alone': bodyOf([person('dana'), person('eve')]),
    'a second key': bodyOf([...usual.ops, key('dana', 'b'.repeat(64))]),
    'a second person': bodyOf([...usual.ops, person('eve')]),
    'the key of another': bodyOf([person('dana'), key('bob')]),
    'an agent': bodyOf([person('dana', { kind: 'agent' }), key('dana')]),
  }))
    t.equal(loginKeyIn(body), undefined, name)
})

await t.test('the key is confirmed only if its holder gets the address, alone', async (t) => {
  const confirmed = {
    issuer: 'https://login.example',
    email: 'dana@corp.example',
    isVerified: true,
    account: 'login:1',
    owners: [],
    unlinked: [],
    day: '2026-03-09',
  }
  t.match(confirmedVerdict(usual, asked, confirmed), { keyId, text: /confirms that dana@corp/ })
  t.notMatch(confirmedVerdict(usual, asked, confirmed).text, 'second vote')
  const unverified = confirmedVerdict(usual, asked, { ...confirmed, isVerified: false })
  t.match(unverified, {
    keyId: undefined,
    text: /has not verified .* compared the key's fingerprint/,
  })
  const other = confirmedVerdict(usual, asked, { ...confirmed, account: 'login:2' })
  t.match(other, { keyId: undefined, text: /would not get the account login:2/ })
  const twice = confirmedVerdict(usual, asked, { ...confirmed, owners: ['bob'] })
  t.match(twice, { keyId: undefined, text: /belongs to bob, who would count twice/ })
  const unlinked = bodyOf([person('dana', { accounts: [] }), key('dana')])
  t.match(confirmedVerdict(unlinked, asked, confirmed), { keyId: undefined, text: /would not get/ })
})
