// @integration
import t from 'tap'
import { exampleTeam } from '../example-team.js'

await t.test('a rollback shows the warnings of the node before it is signed', async (t) => {
  const { cs, carry, client } = await exampleTeam(t)
  const changeId = await carry('propose --title Copy --set /prod/shared/MAIL=mx')
  const getChange = client.getChange.bind(client)
  client.getChange = async (...asked) => {
    const answer = await getChange(...asked)
    return { ...answer, value: { ...answer.value, warnings: ['It would lose MAIL.'] } }
  }
  t.match((await cs(`rollback ${changeId}`)).stderr, /warning: It would lose MAIL[^]*you sign as/)
})
