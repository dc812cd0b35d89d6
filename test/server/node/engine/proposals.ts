/** Submissions without a node: the test receives the proposals and decides their outcomes. */
import { Submissions } from '../../../../src/server/node/engine/submissions.js'
import { CountersignError } from '../../../../src/base/errors.js'
import type { Event } from '../../../../src/core/raft/index.js'
import { payloadType } from '../../../../src/core/signing/index.js'
import type { Command } from '../../../../src/core/state-machine/index.js'

export const command: Command = {
  kind: 'submit',
  envelope: {
    type: payloadType('ack'),
    body: Uint8Array.of(1, 2, 3),
    signature: new Uint8Array(64).fill(4),
    keyId: 'ab'.repeat(32),
  },
  detached: [Uint8Array.of(5)],
}

export function submissionsOf(commandsInFlightMax: number): {
  readonly submissions: Submissions
  readonly proposals: Extract<Event, { kind: 'propose' }>[]
} {
  const proposals: Extract<Event, { kind: 'propose' }>[] = []
  const parts = {
    options: { limits: { commandsInFlightMax }, machine: { featureLevel: 1 } },
    hint: { notLeader: () => new CountersignError('NOT_LEADER', 'another one leads') },
    isStopping: () => false,
    push: (event: Event) => {
      if (event.kind === 'propose') proposals.push(event)
    },
  }
  // The missing parts are needed only before a command is proposed.
  const submissions = new Submissions(
    parts as unknown as ConstructorParameters<typeof Submissions>[0],
  )
  return { submissions, proposals }
}
