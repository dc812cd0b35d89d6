import t from 'tap'
import { inheritedStandIns } from '../../../../src/daemons/trial/stand-ins/index.js'

await t.test('values that are clearly no secrets stay', async (t) => {
  const plain = {
    PATH: '/usr/bin:/opt/Shop/bin',
    PWD: '/srv/Shop',
    PORT: '8080',
    NODE_ENV: 'production',
    LC_ALL: 'C.UTF-8',
    TOKEN_TTL: '30m',
    TLS_KEY_FILE: '/etc/shop/tls.key',
    CART_URL: 'http://cart:8080',
    JAVA_OPTS: '-Xmx2g',
  }
  t.same(inheritedStandIns(plain), plain)
})

await t.test('no secret stays, whatever its name', async (t) => {
  const secrets = {
    PGPASSWORD: 'hunter2',
    MYSQL_PWD: 'hunter2',
    STRIPE: 'hunter2',
    PIN: '9876',
    AWS_SECRET: '/hunter2',
    DB: 'postgres://ann:a/b@hunter2@db:5432/shop',
    SQL: 'jdbc:mysql://db/shop?password=a@hunter2',
    CHAT: 'https://chat.example/hunter2',
    HOOK_URL: 'https://hunter2.example',
    JAVA_OPTS: '-Xmx2g -Dpw=hunter2 --pin=9876 --user hunter2',
  }
  const standIns = inheritedStandIns(secrets)
  t.same(Object.keys(standIns), Object.keys(secrets))
  t.notMatch(JSON.stringify(standIns), /hunter2|9876/)
  t.match(standIns['DB'], /^postgres:\/\/\w+:\w+@db:5432\//)
})

await t.test('what leads to Countersign, an agent or the supervisor is dropped', async (t) => {
  t.same(inheritedStandIns({ COUNTERSIGN_KEY: '/k', SSH_AUTH_SOCK: '/a', NOTIFY_SOCKET: '/n' }), {})
})
