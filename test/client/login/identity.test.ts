import t from 'tap'
import { identityIn } from '../../../src/client/login/identity.js'

const login = { issuer: 'https://login.example', clientId: 'c', groups: ['eng', 'corp.example'] }
const claims = { email: 'Dana@Corp.example', email_verified: true, groups: ['a', 'eng'], iat: 7 }

await t.test('an identity has the address in lower case, and all groups', async (t) => {
  const identity = { email: 'dana@corp.example', groups: ['a', 'eng'], issuedAtMs: 7000 }
  t.strictSame(identityIn(claims, login), identity)
  t.strictSame(
    identityIn({ ...claims, email_verified: undefined }, login),
    identity,
    'as from Entra',
  )
  t.match(identityIn({ ...claims, hd: 'corp.example' }, { ...login, groupsClaim: 'hd' }), {
    groups: ['corp.example'],
  })
})

await t.test('claims that leave a doubt are refused', async (t) => {
  for (const [more, message] of [
    [{ email: undefined }, /no claim "email"/],
    [{ email: 'd\u0430na@corp.example' }, /not in plain ASCII/],
    [{ email: '\u212Aim@corp.example' }, /not in plain ASCII/],
    [{ email: 'dana@corp.example@evil.example' }, /not in plain ASCII/],
    [{ email: `${'a'.repeat(120)}@corp.example` }, /too long/],
    [{ email_verified: false }, /has not verified/],
    [{ email_verified: 'false' }, /has not verified/],
    [{ groups: undefined }, /no claim "groups"/],
    [{ groups: 'engineering' }, /in no group/],
    [{ groups: [['eng']] }, /in no group/],
    [{ groups: ['ENG'] }, /in no group/],
  ] as const)
    t.throws(() => identityIn({ ...claims, ...more }, login), { code: 'LOGIN_REFUSED', message })
  t.throws(() => identityIn(claims, { ...login, groupsClaim: 'constructor' }), /no claim/)
})
