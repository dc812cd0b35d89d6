import t from 'tap'
import { identityIn } from '../../../src/client/login/identity.js'

const login = { issuer: 'https://login.example', clientId: 'c', groups: ['eng', 'corp.example'] }
const claims = {
  sub: 'Dana-1',
  email: 'Dana@Corp.example',
  email_verified: true,
  groups: ['a', 'eng'],
  iat: 7,
}
const identityWith = (more: object, other: object = {}) =>
  identityIn({ ...claims, ...more }, { ...login, ...other })

await t.test('an identity has the address in lower case, and all groups', async (t) => {
  t.has(identityWith({}), { email: 'dana@corp.example', groups: ['a', 'eng'], issuedAtMs: 7000 })
  t.match(identityWith({ hd: 'corp.example' }, { groupsClaim: 'hd' }), { groups: ['corp.example'] })
})

await t.test('an address is verified only if the provider says so', async (t) => {
  for (const [from, more, isVerified] of [
    ['Google', {}, true],
    ['Entra and Okta', { email_verified: undefined }, false],
    ['Entra with its optional claim', { email_verified: undefined, xms_edov: true }, true],
    ['Entra for a foreign domain', { email_verified: undefined, xms_edov: false }, false],
    ['Authentik', { email_verified: false }, false],
    ['one that contradicts itself', { email_verified: false, xms_edov: true }, false],
    ['one that sends a text', { email_verified: 'false' }, false],
  ] as const)
    t.equal(identityWith(more).isVerified, isVerified, from)
})

await t.test('an address admits its holder only if it is verified', async (t) => {
  const byAddress = { groupsClaim: 'email', groups: [claims.email] }
  t.ok(identityWith({}, byAddress))
  t.throws(() => identityWith({ email_verified: false }, byAddress), /has not verified/)
})

await t.test('the account follows the subject and the provider, and not the address', async (t) => {
  const { account } = identityWith({})
  t.match(account, /^login:[0-9a-f]{20}$/)
  t.equal(identityWith({ email: 'd@corp.example' }).account, account)
  t.not(identityWith({ sub: 'dana-1' }).account, account)
  t.not(identityWith({}, { issuer: 'https://other.example' }).account, account)
})

await t.test("Keycloak's full paths tell groups of one name apart", async (t) => {
  const paths = { groups: ['/engineering'] }
  t.ok(identityWith(paths, paths))
  t.throws(
    () => identityWith({ groups: ['/contractors/engineering'] }, paths),
    /in no group .* The provider names "\/contractors\/engineering"/,
  )
})

await t.test('claims that leave a doubt are refused', async (t) => {
  for (const [more, message] of [
    [{ email: undefined }, /no claim "email"/],
    [{ email: 'd\u0430na@corp.example' }, /not in plain ASCII/],
    [{ email: '\u212Aim@corp.example' }, /not in plain ASCII/],
    [{ email: 'dana@corp.example@evil.example' }, /not in plain ASCII/],
    [{ email: `${'a'.repeat(120)}@corp.example` }, /too long/],
    [{ sub: undefined }, /no claim "sub"/],
    [{ groups: undefined }, /no claim "groups".* not a direct member/],
    [{ groups: undefined, _claim_names: { groups: 'src1' } }, /in too many groups/],
    [{ groups: 'engineering' }, /in no group/],
    [{ groups: [['eng']] }, /in no group/],
    [{ groups: ['ENG'] }, /in no group/],
  ] as const)
    t.throws(() => identityIn({ ...claims, ...more }, login), { code: 'LOGIN_REFUSED', message })
  t.throws(() => identityIn(claims, { ...login, groupsClaim: 'constructor' }), /no claim/)
})
