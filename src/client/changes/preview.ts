import { limits, type Tier } from '../../core/approval/index.js'
import { readReport } from '../../domain/risk/index.js'
import type { AsyncSigner, Json } from '../../core/signing/index.js'
import {
  signAsync,
  type Composed,
  type CountersignClient,
  type Preview,
  type Read,
} from '../api/index.js'
import { isSameWritten, type ShownDiff } from '../../domain/differences/index.js'
import { timelyResult } from '../../domain/changes/index.js'
import { CountersignError } from '../../base/errors.js'
import { badInput } from '../../base/failures.js'

export function tierIn(json: Json): Tier | undefined {
  return readReport(json)?.tier
}

/** Refuses a change that changes nothing, so that approvers are not asked to review it. */
export function refuseUnchanged(diff: readonly ShownDiff[]): void {
  const unchanged = unchangedPaths(diff)
  if (unchanged.length === diff.length && unchanged.length > 0) {
    const why = diff.find(({ unverified }) => unverified !== undefined)?.unverified
    const doubt = why === undefined ? '' : ` That is the word of one node: ${why}.`
    throw badInput(
      'Every path already has this value.',
      `There is nothing to propose.${doubt} To write values again for their readers, use \`countersign propose --rewrite PREFIX\`.`,
    )
  }
}

/** Refuses a change that the nodes would accept, and that would expire before it can become active. */
export function refuseUntimely(preview: Preview | undefined, isUnattended: boolean): void {
  if (preview?.result.kind !== 'accepted') return
  const result = timelyResult(preview, isUnattended)
  if (result.kind === 'accepted') return
  // An error prints all its details, and only the advice is for people.
  const details = { next: result.refusal.details?.['next'] }
  throw CountersignError.fromRefusal({ ...result.refusal, details })
}

export async function previewMessage(
  client: CountersignClient,
  message: Composed<{ readonly keyId: string }>,
  signer: AsyncSigner,
): Promise<Preview> {
  return (await askPreview(client, message, signer)).value
}

/** The risk analysis of thousands of values takes seconds, and may have to wait for another one. */
const largePreviewMs = 60_000

/** Asks the nodes how they would answer a message, using a signature that is valid only for a preview. */
export async function askPreview(
  client: CountersignClient,
  message: Composed<{ readonly keyId: string }>,
  signer: AsyncSigner,
): Promise<Read<Preview>> {
  const isLarge = message.bytes.length > limits.bodyBytesMax
  const signed = await signAsync(message, signer, { forPreview: true })
  return client.preview(signed, isLarge ? { deadlineMs: largePreviewMs } : {})
}

export function unchangedPaths(diff: readonly ShownDiff[]): string[] {
  return diff
    .filter(({ before, after }) => after !== undefined && isSameWritten(before, after))
    .map(({ path }) => path)
}
