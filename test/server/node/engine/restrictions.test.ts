/** Checking a restriction reads the whole tree, so the leader does it before the log, for one of a key's proposals at a time. */
import t from 'tap'
import { timeSlices } from '../../../../src/base/time-slices.js'
import { Submissions } from '../../../../src/server/node/engine/submissions.js'
import { verifyStrict } from '../../../../src/core/signing/index.js'
import type { Command } from '../../../../src/core/state-machine/index.js'
import { authorityHarness } from '../../../support/state-machine/authority-stories.js'

await t.test('one key cannot queue many restrictions in the log at once', async (t) => {
  const signing = authorityHarness(16)
  const restriction = (by: string, name: string): Command => {
    const readers = { paths: [`/prod/${name}`], people: [by], groups: [] }
    signing.propose({ by, kind: 'policy', set: { [`/sys/readers/${name}`]: readers } })
    return signing.log.at(-1)!
  }
  const { machine } = authorityHarness(16)
  const parts = {
    options: {
      machine,
      timeSlices,
      verify: verifyStrict,
      admitForged: true,
      limits: { keyBytesPerDay: 1 },
      clock: { monotonicMs: () => 0 },
    },
    leadership: { leads: true },
    leaderWait: { untilKnown: () => Promise.resolve() },
    // This is the last step before the log.
    logClock: {
      beforeCommand: () => Promise.reject(Object.assign(new Error(), { code: 'passed' })),
    },
  }
  const { submit } = new Submissions(
    parts as unknown as ConstructorParameters<typeof Submissions>[0],
  )
  const send = (command: Command): Promise<unknown> =>
    submit(command).catch((error: unknown) => (error as { code: string }).code)
  const commands = [restriction('alice', 'a'), restriction('alice', 'b'), restriction('bob', 'c')]
  t.strictSame(await Promise.all(commands.map(send)), ['passed', 'BUSY', 'passed'])
  t.equal(await send(commands[1]!), 'passed', 'the retry passes')
})
