import path from 'node:path'
import { decodePolicy, isId, type PolicyDocument } from '../../core/approval/index.js'
import { formText } from '../../base/refusals/approval-texts.js'
import { fieldWithFault } from '../../base/refusals/read-texts.js'
import { schemaFaults } from '../../domain/governance/index.js'
import type { CountersignError, Refusal } from '../../base/errors.js'
import { plainWords } from '../../domain/wording/index.js'
import type { Json } from '../../core/signing/index.js'
import { badInput, failure, usage } from '../../base/failures.js'
import { parseDocumentText, policyAsSigned, readTextFile } from '../../domain/formats/index.js'
import { originsIn, type PolicyOrigin } from './printed-policy.js'

interface PolicyFile {
  readonly document: Json
  /** Set if `policy show` printed the file. */
  readonly origin: PolicyOrigin | undefined
}

/** Reads a policy in the form that is signed, without checking it. The file is read once, because it may be a pipe. */
export async function readPolicyFile(at: string): Promise<PolicyFile> {
  const text = await readTextFile(at)
  const [origin, ...others] = originsIn(text)
  if (others.length > 0 && /^---$/m.test(text)) {
    throw badInput(
      `${at} holds ${others.length + 1} policies.`,
      'Use one file for each: countersign policy show NAME > NAME.yaml',
    )
  }
  return { document: policyAsSigned(parseDocumentText(text, at)), origin }
}

/** Reads a hand-written policy from the path `at`. `file` names it in messages. */
export async function readPolicy(
  at: string,
  file: string,
): Promise<PolicyFile & { readonly policy: PolicyDocument }> {
  const { document, origin } = await readPolicyFile(at)
  // The schema reports all format errors at once, but the decoder decides whether the policy is valid.
  const faults = schemaFaults(document)
  const decoded = decodePolicy(document)
  if (decoded.kind === 'refused') throw refusedPolicy(file, decoded.refusal, faults)
  if (faults.length > 0) throw badInput(`${file}: ${faults.join('; ')}`)
  return { document, origin, policy: decoded.policy }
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
    fieldWithFault(formText.notObject, refusal.message) === ''
      ? 'the file is empty, or is not a mapping with `format` and `rules`'
      : plainWords(refusal.message)
  return failure(
    refusal.code,
    `${file}: ${why}`,
    'Correct this field. docs/reference/policy-fields.md lists all fields.',
    { ...refusal.details, ...(faults.length > 1 && { faults }) },
  )
}
