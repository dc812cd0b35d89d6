/** What approvers are told about the field `login` of a read restriction. */
import t from 'tap'
import { describe, lines } from './examples.js'

const login = { issuer: 'https://login.example.com', clientId: 'app', groups: ['dev', 'ops'] }
const restriction = { paths: ['/prod/**'], people: [], groups: [] }

const withLogin = (one?: object): object => ({ ...restriction, ...(one && { login: one }) })
const told = (before: object | undefined, after: object): readonly string[] =>
  lines(describe('/sys/readers/x', before, after)).map((one) =>
    one.replace('Read restriction x: ', ''),
  )

await t.test('each edit says who can read, and marks only what lets more people in', async (t) => {
  const bothRead = '[access] people who log in with dev or ops in the claim groups can read.'
  const decide = (provider: string): string =>
    `[access] the administrators of ${provider} decide who that is.`
  const usual = decide('https://login.example.com (client app)')
  const cases: readonly (readonly [string, object | undefined, object | undefined, ...string[]])[] =
    [
      ['a first login', undefined, login, bothRead, usual],
      [
        'one more group',
        login,
        { ...login, groups: ['dev', 'ops', 'sales'] },
        '[access] people who log in with sales in the claim groups can read.',
      ],
      [
        'fewer groups',
        login,
        { ...login, groups: ['dev'] },
        'people who log in with ops in the claim groups can no longer read.',
      ],
      [
        'one group for another',
        login,
        { ...login, groups: ['dev', 'sales'] },
        'people who log in with ops in the claim groups can no longer read.',
        '[access] people who log in with sales in the claim groups can read.',
      ],
      [
        'another issuer',
        login,
        { ...login, issuer: 'https://other.example.com' },
        'earlier logins end.',
        bothRead,
        decide('https://other.example.com (client app)'),
      ],
      [
        'another client',
        login,
        { ...login, clientId: 'wiki' },
        'earlier logins end.',
        bothRead,
        decide('https://login.example.com (client wiki)'),
      ],
      [
        'another claim',
        login,
        { ...login, groupsClaim: 'roles' },
        'earlier logins end.',
        '[access] people who log in with dev or ops in the claim roles can read.',
        usual,
      ],
      ['no login any more', login, undefined, 'a login no longer lets anybody read.'],
    ]
  for (const [name, before, after, ...expected] of cases)
    t.strictSame(told(withLogin(before), withLogin(after)), expected, name)
})

await t.test('a new restriction names its login, and weakens nothing', async (t) => {
  t.strictSame(told(undefined, withLogin(login)), [
    'is new.',
    'hides /prod/**.',
    'people who log in with dev or ops in the claim groups can read.',
    'the administrators of https://login.example.com (client app) decide who that is.',
  ])
})

await t.test('the name of a group cannot pass for two groups', async (t) => {
  const [first] = told(withLogin(), withLogin({ ...login, groups: ['dev or ops'] }))
  t.equal(
    first,
    '[access] people who log in with "dev\\u0020or\\u0020ops" in the claim groups can read.',
  )
})
