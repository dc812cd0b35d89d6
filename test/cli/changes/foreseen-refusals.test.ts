// @integration
/** A proposal that the nodes would refuse is not signed, so nothing of it gets into the log. */
import t from 'tap'
import { sharingTeam } from '../sharing-team.js'

const team = await sharingTeam(t)
const { cs, typed, client } = team
await team.addServices(['shop', 'till'])
const index = (): number => client.machine.status().appliedIndex
const mixed = 'propose --set /prod/shop/a=1 --set /prod/open/a=1 --title Both'
await team.carry('propose --private')

await t.test('at a terminal, with --yes and with --json', async (t) => {
  const before = index()
  for (const ran of [await typed(mixed, ['y']), await cs(mixed), await cs(`${mixed} --json`)]) {
    t.match(ran.stderr + ran.stdout, 'READERS_DIFFER')
    t.notMatch(ran.stderr, 'you sign as')
    t.same(ran.asked, [])
  }
  t.equal(index(), before)
})

await t.test('the first of two changes is not signed if the second would be refused', async (t) => {
  const before = index()
  const ran = await cs('propose --set /prod/open/a=1 --title Both --then /nowhere/')
  t.match(ran.stderr, /the second change would be refused[^]*AUTHOR_NOT_ALLOWED/)
  t.equal(index(), before)
})

await t.test('nor is a flag if its switch would be refused', async (t) => {
  const before = index()
  const refusal = { code: 'TICKET_REQUIRED', message: 'It needs a ticket.' } as const
  const preview = client.preview.bind(client)
  t.teardown(() => Object.assign(client, { preview }))
  client.preview = async (message) => {
    const { value, revision } = await preview(message)
    const isSwitch = Buffer.from(message.envelope.body).includes('/sys/standing/')
    return {
      revision,
      value: isSwitch ? { ...value, result: { kind: 'refused', refusal } } : value,
    }
  }
  const ran = await cs('propose --set /prod/shop/flags/x=true --title X --allow operators')
  t.match(
    ran.stderr,
    /Nothing was signed, because "Add the .*" would be refused[^]*TICKET_REQUIRED/,
  )
  t.equal(index(), before)
})
