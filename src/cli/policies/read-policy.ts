import path from 'node:path'
import { decodePolicy, isId, type PolicyDocument } from '../../approval/index.js'
import { schemaFaults } from '../../describe/index.js'
import { CountersignError, type Refusal } from '../../base/errors.js'
import { plainWords } from '../../client/review/index.js'
import type { Json } from '../../signing/index.js'
import { badInput, usage } from '../../base/failures.js'
import { readDocument, policyAsSigned } from '../../formats/index.js'

/** Reads a hand-written policy from the path `at`. `file` names it in messages. */
export async function readPolicy(
  at: string,
  file: string,
): Promise<{ readonly document: Json; readonly policy: PolicyDocument }> {
  const document = policyAsSigned(await readDocument(at))
  // The schema reports all format errors at once, but the decoder decides whether the policy is valid.
  const faults = schemaFaults(document)
  const decoded = decodePolicy(document)
  if (decoded.kind === 'refused') throw refusedPolicy(file, decoded.refusal, faults)
  if (faults.length > 0) throw badInput(`${file}: ${faults.join('; ')}`)
  return { document, policy: decoded.policy }
}

/**
 * Derives a policy's name from its file name. A name such as `prod (1).yaml` is refused, because it would create a
 * second policy beside `prod`. `instead` tells the user how to give a name.
 */
export function policyNameOf(file: string, instead: string): string {
  return policyName(path.basename(file).replace(/\.(ya?ml|json)$/i, ''), instead)
}

/** Accepts `prod` or `/sys/policies/prod`. */
export function policyName(text: string, instead: string): string {
  const name = text.replace(/^\/sys\/policies\//, '')
  if (isId(name)) return name
  throw usage(`"${name}" is not a valid policy name. Use a-z, 0-9 and "-".`, instead)
}

function refusedPolicy(
  file: string,
  refusal: Refusal,
  faults: readonly string[],
): CountersignError {
  const why =
    refusal.message === ' must be an object'
      ? 'the file is empty, or is not a mapping with `format` and `rules`'
      : plainWords(refusal.message)
  return new CountersignError(refusal.code, `${file}: ${why}`, {
    details: {
      ...refusal.details,
      ...(faults.length > 1 && { faults }),
      next: 'Correct this field. docs/policies.md lists all fields.',
    },
  })
}
