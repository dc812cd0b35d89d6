import t from 'tap'
import {
  isAskedByMember,
  signSettingsQuestion,
} from '../../../../src/server/node/membership/settings-question.js'
import { signerOf, StateMachineHarness } from '../../../support/state-machine/harness.js'

await t.test('only the approved key of a member gets the settings', async (t) => {
  const question = { clusterId: 'ab'.repeat(32), to: 'node-1' }
  const { nodes } = new StateMachineHarness().machine.membership()
  const member = nodes.find(({ id }) => id === 'node-3')
  const signature = signSettingsQuestion(question, signerOf('node-3 node'))
  t.ok(isAskedByMember(question, signature, member))
  t.notOk(isAskedByMember(question, signature, undefined))
  t.notOk(isAskedByMember({ ...question, to: 'node-2' }, signature, member))
  t.notOk(isAskedByMember(question, signSettingsQuestion(question, signerOf('other')), member))
  t.notOk(isAskedByMember(question, new Uint8Array(), member))
})
