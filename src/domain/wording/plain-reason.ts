/** Rewords for display the messages of `audit/` that are recorded in the audit log, and so can never change. */
import { plainWords } from './plain-words.js'

const rewordings: readonly (readonly [recorded: string | RegExp, plain: string])[] = [
  // Checkpoints and proofs.
  ['a checkpoint ends in a newline', 'the checkpoint does not end in a newline'],
  ['the origin of a checkpoint is not one', 'the checkpoint has no valid origin line'],
  ['a checkpoint has a size line', 'the checkpoint has no size line'],
  ['is no decimal below 2^64', 'is not a decimal number below 2^64'],
  ['is no 32 bytes in base64', 'is not 32 bytes in base64'],
  ['is no hash of 32 bytes in base64', 'is not a 32-byte hash in base64'],
  ['is not strict base64 of bytes', 'is empty or not strict base64'],
  ['the policy knows no log', 'the trust policy does not list the log'],
  [
    /the path does not lead from the leaf as (entry \d+ of \d+) to the root/,
    'the proof does not match the leaf as $1',
  ],
  // Leaves.
  ['is missing or has another form', 'is missing or malformed'],
  ['its number is not below that of its entry', 'its field k is not less than its field n'],
  ['it says that something else happened:', 'it is not an activation, its type is'],
  ['it had no room for what it would say', 'its body was too large and was replaced by a hash'],
  ['its body has not the form of an activation', 'its body is not a valid activation'],
  // The JSON of a receipt.
  [/\bis no (object|index of a leaf)\b/, 'is not an $1'],
  [/\bis no (leaf|text|list)\b/, 'is not a $1'],
  ['holds no hashes', 'is not a list of 32-byte hashes'],
  ['has a field ', 'has an unknown field '],
]

/** A refusal of the state machine at the end of a finding, or in the brackets after an event of a replay. */
const quotedRefusal =
  /(?<=does not count: |the restore document: ).+$|(?<= \([A-Z_]+: ).+?\.(?=\))/g

/** Rewords the reason why a file or a leaf was refused. The result is a clause without a full stop. */
export function plainReason(why: string): string {
  const shown = plainWords(why.replace(quotedRefusal, (refusal) => plainWords(refusal)))
  return rewordings
    .reduce((text, [recorded, plain]) => text.replace(recorded, plain), shown)
    .replace(/\.$/, '')
}
