import path from 'node:path'
import { decodePolicy, isId, schemaFaults, type PolicyDocument } from '../../approval/index.js'
import { CountersignError, type Refusal } from '../../base/errors.js'
import { plainWords } from '../../client/review/index.js'
import type { Json } from '../../signing/index.js'
import { badInput, usage } from '../../base/failures.js'
import { windowsInUtc } from './policy-windows.js'
import { readDocument } from './read-document.js'

/** A policy out of a file that somebody wrote; `file` is what messages call it. */
export async function readPolicy(
  at: string,
  file: string,
): Promise<{ readonly document: Json; readonly policy: PolicyDocument }> {
  const document = windowsInUtc(await readDocument(at))
  // The schema names every fault of form at once; the decoder is the one that counts.
  const faults = schemaFaults(document)
  const decoded = decodePolicy(document)
  if (decoded.kind === 'refused') throw refusedPolicy(file, decoded.refusal, faults)
  if (faults.length > 0) throw badInput(`${file}: ${faults.join('; ')}`)
  return { document, policy: decoded.policy }
}

/**
 * A policy is called as its file, unless somebody says otherwise (`instead`: how). A download that is called
 * `prod (1).yaml` would be one more policy beside `prod`.
 */
export function policyNameOf(file: string, instead: string): string {
  return policyName(path.basename(file).replace(/\.(ya?ml|json)$/i, ''), instead)
}

/** `prod`, also where it is written with its path. */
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
  return new CountersignError(refusal.code, `${file}: ${plainWords(refusal.message)}`, {
    details: {
      ...refusal.details,
      ...(faults.length > 1 && { faults }),
      next: 'Correct this field. docs/policies.md lists all fields.',
    },
  })
}
