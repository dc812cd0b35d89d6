/** The leader's check of the rule field `secrets`. It runs before the log, which keeps refused proposals too. */
import { asDocument, type NamedPolicy, type ProposeBody } from '../../../core/approval/index.js'
import type { Refusal } from '../../../base/errors.js'
import { atOnce, type Steps } from '../../../base/steps.js'
import {
  checkSecrets,
  isSuspect,
  plainWritesOf,
  type PlainWrite,
} from '../../../domain/risk/index.js'
import type { Verify } from '../../../core/signing/index.js'
import type { Machine } from '../../../domain/queries/index.js'
import { decodePart, type Command } from '../../../core/state-machine/index.js'

const policiesPrefix = '/sys/policies/'

/** A proposal, and those of its values that look like secrets. */
export interface Suspects {
  readonly body: ProposeBody
  readonly writes: readonly PlainWrite[]
}

/** This is the slow part of the check, and reads no values of the state. Returns null unless the command is a proposal. */
export function* findSuspects(
  machine: Pick<Machine, 'proposalIn'>,
  command: Command,
): Steps<Suspects | null> {
  const body = machine.proposalIn(command)
  if (command.kind !== 'submit' || body === null) return null
  const writes: PlainWrite[] = []
  for (const write of plainWritesOf(body, command.detached, (part) => decodePart(part).decoded)) {
    yield 0
    if (isSuspect(write)) writes.push(write)
  }
  return { body, writes }
}

export function refusalOfSecrets(
  machine: Machine,
  command: Command,
  verify: Verify,
  suspects: Suspects | null = atOnce(findSuspects(machine, command)),
): Refusal | null {
  if (suspects === null) return null
  const { body, writes } = suspects
  const found = checkSecrets(
    writes,
    () => policiesOf(machine),
    (path) => {
      // A secret that is active already passes, which would confirm a guess at it.
      if (!machine.reads.filterFor(body.person).sees(path)) return undefined
      const content = machine.reads.get(path)?.content
      return content !== undefined && 'value' in content ? content.value : undefined
    },
  )
  if (found === null || body.target === undefined) return found
  // A rollback that the state machine accepts only restores what the log has already.
  const refused = machine.dryRun(command, verify)
  return refused ?? (body.rollback === undefined ? null : found)
}

function policiesOf({ reads }: Machine): readonly NamedPolicy[] {
  return reads
    .list(policiesPrefix, { limit: Number.MAX_SAFE_INTEGER })
    .flatMap(({ path, content }) =>
      content.kind === 'value'
        ? {
            name: path.slice(policiesPrefix.length),
            document: asDocument('policy', content.value),
          }
        : [],
    )
}
