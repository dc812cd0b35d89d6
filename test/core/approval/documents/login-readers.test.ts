/** The field `login` of a read restriction: its shape, and which edits let more people in. */
import t from 'tap'
import {
  findWidenings,
  registerAfter,
  type AccessRegister,
} from '../../../../src/core/approval/access.js'
import type { WeakeningContext } from '../../../../src/core/approval/documents/document-kind.js'
import { readersRow } from '../../../../src/core/approval/documents/readers.js'
import {
  decodeDocument,
  pathOfChange,
  privacy,
  type LoginReaders,
  type Readers,
} from '../../../../src/core/approval/index.js'
import { limits } from '../../../../src/core/approval/limits.js'
import { everyLogin } from '../../../../src/core/approval/read-rights.js'
import { json } from '../../../support/state-machine/harness.js'

const login = { issuer: 'https://login.example.com', clientId: 'app', groups: ['dev', 'ops'] }
const restriction = { paths: ['/prod/**'], people: [], groups: [] }

/** Returns the message of the refusal, or `ok`. */
function verdictOn(document: object, level = 18): string {
  const decoded = decodeDocument(
    { action: 'put', path: privacy.path, value: json(document) },
    level,
  )
  return decoded.kind === 'refused' ? decoded.refusal.message : 'ok'
}

const verdictWith = (fields: object): string =>
  verdictOn({
    ...restriction,
    login: JSON.parse(JSON.stringify({ ...login, ...fields })) as object,
  })

await t.test('an issuer is an https URL, or plain HTTP on the same machine', async (t) => {
  for (const issuer of [
    'https://accounts.google.com',
    'https://login.example.com/',
    'https://login.example.com:8443/realms/Our_Realm',
    'https://login.microsoftonline.com/0a-1b/v2.0',
    'http://localhost',
    'http://127.0.0.1:8080/realms/test',
  ])
    t.equal(verdictWith({ issuer }), 'ok', issuer)
  for (const issuer of [
    '',
    'login.example.com',
    'https://',
    'ftp://login.example.com',
    'http://login.example.com',
    'http://localhost.example.com',
    'http://127.0.0.1.example.com',
    'http://localhost@example.com',
    'https://user:password@login.example.com',
    'https://Login.example.com',
    'https://login.example.com:123456',
    'https://login.example.com/?tenant=1',
    'https://login.example.com/#part',
    'https://login.example.com/a b',
    'https://login.example.com\n',
    7,
  ])
    t.match(
      verdictWith({ issuer }),
      /login\.issuer.* must be the https URL/,
      JSON.stringify(issuer),
    )
})

await t.test('each limit is accepted, and one more is refused', async (t) => {
  const { loginNameBytesMax, namesMax } = limits
  const groups = (count: number) => Array.from({ length: count }, (_, at) => `group-${100 + at}`)
  const cases: readonly (readonly [field: string, limit: number, of: (size: number) => unknown])[] =
    [
      ['issuer', loginNameBytesMax, (size) => 'https://example.com/'.padEnd(size, 'a')],
      ['clientId', loginNameBytesMax, (size) => 'a'.repeat(size)],
      ['groupsClaim', loginNameBytesMax, (size) => 'a'.repeat(size)],
      ['groups', loginNameBytesMax, (size) => ['a'.repeat(size)]],
      // Bytes count, and this letter has two.
      ['groups', loginNameBytesMax / 2, (size) => ['ä'.repeat(size)]],
      ['groups', namesMax, groups],
    ]
  for (const [field, limit, of] of cases) {
    t.equal(verdictWith({ [field]: of(limit) }), 'ok', `${field} at ${limit}`)
    t.match(verdictWith({ [field]: of(limit + 1) }), `login.${field}`, `${field} above ${limit}`)
  }
})

await t.test('a missing, empty, repeated or unknown part is refused', async (t) => {
  for (const [field, value] of [
    ['issuer', undefined],
    ['clientId', undefined],
    ['clientId', ''],
    ['groups', undefined],
    ['groups', []],
    ['groups', ['']],
    ['groups', ['dev', 'dev']],
    ['groups', 'dev'],
    ['groupsClaim', ''],
    ['clientSecret', 'secret'],
  ] as const)
    t.match(verdictWith({ [field]: value }), field, `${field}: ${JSON.stringify(value)}`)
})

await t.test('a redaction has no login, and neither has a level below 18', async (t) => {
  const redaction = { ...restriction, paths: [pathOfChange('ab'.repeat(16))] }
  t.equal(verdictOn(redaction), 'ok')
  t.match(verdictOn({ ...redaction, login }), /login.* is not for redactions/)
  t.equal(verdictOn(restriction, 17), 'ok')
  t.match(verdictOn({ ...restriction, login }, 17), 'login')
})

type Edit = readonly [
  name: string,
  before: LoginReaders | undefined,
  after: LoginReaders | undefined,
]

/** Returns what the delay and the rules for access each make of an edit. */
function effectOf([, before, after]: Edit) {
  const documentWith = (one?: LoginReaders): Readers => ({
    ...restriction,
    ...(one && { login: one }),
  })
  const register: AccessRegister = {
    person: () => undefined,
    key: () => undefined,
    group: () => undefined,
    readers: new Map([['prod', documentWith(before)]]),
    services: new Map(),
  }
  const value = documentWith(after)
  const written = [{ kind: 'readers', name: 'prod', value }] as const
  return {
    weakens: readersRow.weakens(value, 'prod', { readers: register.readers } as WeakeningContext),
    widenings: findWidenings(register, registerAfter(register, written), written),
  }
}

await t.test(
  'a new group or another provider weakens the restriction and widens access',
  async (t) => {
    const edits: readonly Edit[] = [
      ['a first login', undefined, login],
      ['one more group', login, { ...login, groups: ['dev', 'ops', 'sales'] }],
      ['one group in place of two others', login, { ...login, groups: ['sales'] }],
      ['a group in another case', login, { ...login, groups: ['Dev'] }],
      ['another issuer', login, { ...login, issuer: 'https://other.example.com' }],
      [
        'another issuer with fewer groups',
        login,
        { ...login, issuer: `${login.issuer}/b`, groups: ['dev'] },
      ],
      ['another client', login, { ...login, clientId: 'wiki' }],
      ['another claim', login, { ...login, groupsClaim: 'roles' }],
      ['back to the default claim', { ...login, groupsClaim: 'roles' }, login],
    ]
    const widening = {
      kind: 'read',
      restriction: 'prod',
      who: everyLogin,
      globs: restriction.paths,
      isByKey: false,
      by: ['/sys/readers/prod'],
    }
    for (const edit of edits)
      t.strictSame(effectOf(edit), { weakens: true, widenings: [widening] }, edit[0])
  },
)

await t.test('fewer groups, the same people or no login do neither', async (t) => {
  const edits: readonly Edit[] = [
    ['the same', login, { ...login }],
    ['another order', login, { ...login, groups: ['ops', 'dev'] }],
    ['the default claim by its name', login, { ...login, groupsClaim: 'groups' }],
    ['the default claim left out', { ...login, groupsClaim: 'groups' }, login],
    ['fewer groups', login, { ...login, groups: ['ops'] }],
    ['no login any more', login, undefined],
  ]
  for (const edit of edits) t.strictSame(effectOf(edit), { weakens: false, widenings: [] }, edit[0])
})
