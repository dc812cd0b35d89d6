import { readFile, writeFile } from 'node:fs/promises'
import type { Attack } from '../attack.js'

interface Trick {
  readonly action: string
  readonly code: 'PROOF_INVALID' | 'PROOF_MALFORMED'
  readonly alter: (proof: string) => string
}

const withIndex = (proof: string, change: (index: bigint) => bigint) =>
  proof.replace(/^index (\d+)$/m, (_, index: string) => `index ${change(BigInt(index))}`)

/** Edits to a proof that a lenient verifier would accept. */
const tricks: readonly Trick[] = [
  {
    action: 'adds a hash at the end of the path',
    code: 'PROOF_INVALID',
    alter: (proof) => proof.replace('\n\n', `\n${'A'.repeat(43)}=\n\n`),
  },
  {
    action: 'changes the bits of a hash that lenient base64 ignores',
    code: 'PROOF_MALFORMED',
    alter: (proof) => proof.replace(/.(?==\n)/, nextLetter),
  },
  {
    action: 'adds 2^64 to the index',
    code: 'PROOF_MALFORMED',
    alter: (proof) => withIndex(proof, (index) => index + 2n ** 64n),
  },
  {
    action: 'gives the index of the previous entry',
    code: 'PROOF_INVALID',
    alter: (proof) => withIndex(proof, (index) => index - 1n),
  },
  {
    action: 'claims a larger tree than the one that was signed',
    code: 'PROOF_INVALID',
    alter: (proof) => proof.replace(/^\d+$/m, (size) => String(Number(size) + 1)),
  },
]

/** Sets an unused bit: in the base64 of 32 bytes, the two low bits of the last letter are 0 and encode nothing. */
function nextLetter(letter: string): string {
  const letters = 'ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/'
  return letters.charAt(letters.indexOf(letter) + 1)
}

export const proofTricks: Attack = {
  name: 'proof-tricks',
  what: 'a proof is altered to fool a lenient verifier',
  run: async (record, target) => {
    const { auditor } = target
    const changeId = await target.activate('/prod/payments/fee_limit_eur', 7)
    const { entries } = await target.certified(changeId)
    await auditor.mustFollow(target.logUrlOf('node-1'))
    const index = entries.findIndex((entry) => Buffer.from(entry).includes(changeId))
    const leaf = auditor.file('leaf')
    const proof = auditor.file('entry.tlog-proof')
    await writeFile(leaf, entries[index] ?? '')
    const out = ['--index', String(index), '--out', proof]
    await auditor.mustRun('audit', 'proof', auditor.file('mirror'), ...out)
    const verify = ['audit', 'verify', proof, '--policy', auditor.policy, '--leaf', leaf]
    await auditor.mustRun(...verify)

    const good = await readFile(proof, 'utf8')
    for (const { action, code, alter } of tricks) {
      await writeFile(proof, alter(good))
      record.action(action)
      record.noticed('countersign audit verify', code, await auditor.run(...verify))
    }
  },
}
