/** A node keeps the stages of first values, and of paths without a service, that running replicas read. */
import t from 'tap'
import { atOnce } from '../../../../src/base/steps.js'
import type { KnownReplica } from '../../../../src/domain/rollouts/index.js'
import { SkippedStagesCheck } from '../../../../src/server/api/replicas/skipped-stages.js'
import { withCheck } from '../../../../src/server/api/replicas/submit-checks.js'
import type { Command } from '../../../../src/core/state-machine/index.js'
import { listed, replica } from '../../../domain/rollouts/fleet.js'
import { AuditHarness } from '../../../support/state-machine/audit-harness.js'
import { minute, type StateMachineHarness } from '../../../support/state-machine/harness.js'
import {
  approvers,
  stages,
  withRollouts,
} from '../../../support/state-machine/required-rollouts.js'
import { joiningShop } from '../../../support/state-machine/scoped-services.js'
import { staged, usualHarness } from '../../../support/state-machine/usual-environments.js'

const first = { by: 'alice', set: { '/prod/shop/a': 1 } }

function nodeWith(replicas: readonly KnownReplica[], rules = withRollouts()) {
  const harness = new AuditHarness(rules, 16)
  harness.tick(minute)
  harness.carry(joiningShop(harness), approvers)
  return nodeOf(harness, replicas)
}

function nodeOf(harness: StateMachineHarness, replicas: readonly KnownReplica[]) {
  const check = new SkippedStagesCheck(
    { units: () => listed(replicas), hasUnits: () => replicas.length > 0 },
    harness.machine.reads,
  )
  const submitted: Command[] = []
  const node = withCheck(
    {
      submit: (command) =>
        Promise.resolve({ kind: 'accepted', index: submitted.push(command), repeated: false }),
    },
    check,
  )
  const send = (command: Command = harness.proposeCommand(first)) => node.submit(command)
  return { harness, check, submitted, send }
}

const refused = { refusal: { code: 'STAGES_REQUIRED', details: { stages } } }
const accepted = { kind: 'accepted' }

await t.test('only a unit that runs and reads them keeps their stages', async (t) => {
  const own = { reads: ['/prod/shop/'] }
  const rows: readonly (readonly [Partial<KnownReplica>, object])[] = [
    [{}, refused],
    [own, refused],
    [{ presence: 'unreporting', revision: 0 }, refused],
    [{ ...own, presence: 'unreporting', revision: 0 }, accepted],
    [{ ...own, revision: 0 }, accepted],
    [{ ...own, isWaiting: true }, accepted],
    [{ presence: 'left' }, accepted],
    [{ reads: ['/prod/web/'] }, accepted],
  ]
  for (const [fields, expected] of rows)
    t.match(await nodeWith([replica('one', fields)]).send(), expected, JSON.stringify(fields))
  t.match(await nodeWith([replica('one')], withRollouts({})).send(), accepted, 'no rule has stages')
})

await t.test('a running unit keeps the stages of a path that no service reads', async (t) => {
  const unread = { by: 'alice', set: { '/live/mail/a': 1 } }
  const mail = { person: 'reporter', reads: ['/live/mail/'] }
  const rows: readonly (readonly [Partial<KnownReplica>, object])[] = [
    [mail, refused],
    [{ ...mail, presence: 'unreporting', revision: 0 }, refused],
    [{ ...mail, presence: 'left' }, accepted],
    [{ ...mail, reads: ['/live/web/'] }, accepted],
  ]
  for (const [fields, expected] of rows) {
    const { harness, send } = nodeOf(usualHarness(staged), [replica('one', fields)])
    t.match(await send(harness.proposeCommand(unread)), expected, JSON.stringify(fields))
  }

  const replicas: KnownReplica[] = []
  const { harness, check } = nodeOf(usualHarness(staged), replicas)
  const { command, changeId } = harness.propose(unread)
  const warnings = () => atOnce(check.warningsAbout(command, harness.change(changeId)))
  t.same(warnings(), [])
  replicas.push(replica('one', mail))
  t.match(warnings(), [/running replicas read them/], 'one that starts later brings a warning')
})

await t.test('a unit that starts later brings a warning, and refuses no retry', async (t) => {
  const replicas: KnownReplica[] = []
  const { harness, check, send } = nodeWith(replicas)
  const { command, changeId } = harness.propose(first)
  const warnings = () => atOnce(check.warningsAbout(command, harness.change(changeId)))
  t.same(warnings(), [])
  replicas.push(replica('one'))
  t.match(warnings(), [/running replicas read them/])
  t.match(await send(command), accepted)
  t.match(await send(harness.proposeCommand({ ...first, stages })), accepted)
})

await t.test('a second open change gets stages, so that both can take effect', async (t) => {
  const { harness, send } = nodeWith([])
  harness.propose(first)
  t.match(await send(harness.proposeCommand({ by: 'bob', set: { '/prod/shop/b': 1 } })), refused)
  t.match(await send(), accepted, 'but not one that takes the place of the first')
})

await t.test('no later message of a stream overtakes one that is being checked', async (t) => {
  const { harness, send, submitted } = nodeWith([])
  const commands = [first, { by: 'bob', set: { '/staging/a': 1 } }].map((one) =>
    harness.proposeCommand(one),
  )
  await Promise.all(commands.map((one) => send(one)))
  t.same(submitted, commands)
})
