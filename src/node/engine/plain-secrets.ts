/** The leader's check of the rule field `secrets`. It runs before the log, which keeps refused proposals too. */
import { decodeBody, type NamedPolicy, type PolicyDocument } from '../../approval/index.js'
import type { Refusal } from '../../base/errors.js'
import { checkSecrets, plainWritesOf } from '../../risk/index.js'
import { payloadWord, type Verify } from '../../signing/index.js'
import type { Machine } from '../../queries/index.js'
import type { Command } from '../../state-machine/index.js'

const policiesPrefix = '/sys/policies/'

export function refusalOfSecrets(
  machine: Machine,
  command: Command,
  verify: Verify,
): Refusal | null {
  if (command.kind !== 'submit' || payloadWord(command.envelope.type) !== 'propose') return null
  const decoded = decodeBody(command.envelope, machine.featureLevel)
  if (decoded.kind === 'refused' || decoded.signed.word !== 'propose') return null
  const { body } = decoded.signed
  const found = checkSecrets(
    plainWritesOf(body, command.detached),
    () => policiesOf(machine),
    (path) => {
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
            document: content.value as unknown as PolicyDocument,
          }
        : [],
    )
}
