// @integration
import t from 'tap'
import { limits } from '../../../src/core/approval/index.js'
import { CountersignError } from '../../../src/base/errors.js'
import { sharingTeam } from '../sharing-team.js'
import { run } from '../terminal.js'

const { cs, carry, client, set, addServices, documentAt, approveAll } = await sharingTeam(t)
const workingDirectory = t.testdirName
await addServices(['shop', 'till'])
await addServices(['wide'], '/prod/shared/')
await set({ '/sys/services/wide': { ...(await documentAt('/sys/services/wide')), reads: [] } })
await set({ '/prod/shop/HOST': 'a', '/prod/shared/HOST': 'a', '/prod/other/host': 'b' })
const many = (count: number): string =>
  Array.from({ length: count }, (_, at) => `--reads /prod/p${at}/`).join(' ')

await t.test('what is unclear or cannot work is refused, and nothing is proposed', async (t) => {
  for (const [line, text] of [
    ['shop --reads /staging/shop/', 'such as shop-staging'],
    ['shop --reads /prod/shop/', 'is taken'],
    ['bob --reads /prod/shared/', 'is taken'],
    ['shop --reads /prod/shared/ --for 1h', 'leave out --for'],
    ['shop --reads /prod/', 'overlap'],
    ['new --reads /prod/new/ --reads /prod/new/db', 'overlap'],
    ['shop --reads /prod/other/', '/prod/shop/HOST and /prod/other/host clash'],
    ['new --reads /prod/shop/ --reads /prod/other/', 'clash'],
    [`shop ${many(limits.reportReadsMax)}`, 'at most 32'],
    ['wide --reads /prod/x/ --reads /prod/y/', 'does not know which'],
    ['wide --reads /prod/shared/', 'does not know which'],
  ] as const) {
    const { stderr } = await cs(`invite ${line}`)
    t.match(stderr, text, line)
    t.match(stderr, 'INPUT_INVALID')
  }
  const words = 'invite shop --reads /prod/shared/ --as alice --json'.split(' ')
  t.equal((await run(words, { workingDirectory, client })).json.error.code, 'INPUT_INVALID')
  t.equal(await approveAll(), 0)
})

await t.test('one change adds a prefix, and is proposed only once', async (t) => {
  await carry('propose --title S --seal /prod/shop/TOKEN=secret --seal /prod/shared/TOKEN=secret')
  const { recipient } = await documentAt('/sys/services/shop')
  const line = 'invite shop --reads /prod/shared'
  const { stderr } = await cs(line)
  t.match(stderr, '/prod/shop/TOKEN and /prod/shared/TOKEN are sealed')
  t.match(stderr, /shared\/TOKEN \(sealed for wide\).*sealed reseal --for shop/)
  t.match(stderr, 'reads /prod/shop and /prod/shared. From its next start')
  t.match(stderr, 'from: [/prod/shop/, /prod/shared/]')
  t.match((await cs(line, '--json')).json.result, { state: 'OPEN', unchanged: true })
  t.equal(await approveAll(), 1)
  t.match((await cs(line, '--json')).json.result, { state: 'ACTIVE', unchanged: true })
  t.same((await documentAt('/sys/people/shop'))['scope'], ['/prod/shared/**', '/prod/shop/**'])
  await carry('invite shop --reads /prod/a/')
  const reads = ['/prod/shop', '/prod/shared', '/prod/a']
  t.same(await documentAt('/sys/services/shop'), { name: 'shop', calls: [], reads, recipient })
})

await t.test('a wider scope gets defaults once they are named', async (t) => {
  await carry('invite wide --reads /prod/wide/ --reads /prod/shared/')
  t.same((await documentAt('/sys/services/wide'))['reads'], ['/prod/wide', '/prod/shared'])
})

await t.test('a folder of the same name is added beside its own, up to the limit', async (t) => {
  await carry(
    `invite till --reads /prod/till/ --reads /all/till/ ${many(limits.reportReadsMax - 2)}`,
  )
  t.match((await documentAt('/sys/services/till'))['reads'], { length: limits.reportReadsMax })
})

await t.test('a person who may not read a prefix can still propose it', async (t) => {
  const list = client.list.bind(client)
  client.list = (prefix, how) =>
    prefix === '/prod/vault/'
      ? Promise.reject(new CountersignError('NOT_A_READER', 'Restricted.'))
      : list(prefix, how)
  await cs('invite shop --reads /prod/vault/ --no-wait')
  t.equal(await approveAll(), 1)
})

await t.test('a secret and a plain value of one name may be copies', async (t) => {
  await addServices(['kiosk'])
  await carry('propose --title S --seal /prod/kiosk/PIN=secret --set /prod/plain/PIN=x')
  const { exit, stderr } = await cs('invite kiosk --reads /prod/plain/')
  t.equal(exit, 0, stderr)
  t.match(stderr, /kiosk\/PIN and \/prod\/plain\/PIN have one name/)
})
