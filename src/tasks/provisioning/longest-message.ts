/**
 * With Ed25519 an ssh-agent passes the whole message to the key, and smart cards refuse long ones: some above 255
 * bytes, others above 1024. Such a key could sign its short request and then never approve, so it is tried first.
 */
import { limits, type KeyUse } from '../../core/approval/index.js'
import { CountersignError } from '../../base/errors.js'
import { pae, payloadType, previewBytes, type AsyncSigner } from '../../core/signing/index.js'

/** No node accepts this type, so the signature authorises nothing. */
const probeType = 'application/vnd.countersign.probe'

/** More than any decision, comment or read token has. A comment that names the longest path comes closest. */
const decisionBytes = 1536

/** Throws SSH_AGENT if the agent does not sign the longest message that these uses need. */
export async function requireLongestMessage(
  signer: AsyncSigner,
  uses: readonly KeyUse[],
): Promise<void> {
  // A key in this process has no limit, and a security key is given only a hash.
  if (signer.mayAskOwner !== true || signer.description !== undefined) return
  const onlyApproves = uses.every((use) => use === 'approve')
  const longest = previewBytes(pae(payloadType('propose'), new Uint8Array(limits.bodyBytesMax)))
  const bytes = onlyApproves ? decisionBytes : longest.length
  if (await signs(signer, bytes)) return
  const canApprove =
    !onlyApproves && uses.includes('approve') && (await signs(signer, decisionBytes))
  const other = canApprove
    ? 'It can sign approvals: register it for those alone with `countersign key new --from-ssh --uses approve`. To propose, use'
    : 'Use'
  throw new CountersignError(
    'SSH_AGENT',
    `The ssh-agent signed a short message with this key, but not a test message of ${bytes} bytes. Smart cards, as behind gpg-agent, have such a limit. No request was made.`,
    {
      details: {
        next: `${other} a key file, a passkey, or a key from \`ssh-keygen -t ed25519-sk\`. If you declined a question of the agent, run the command again.`,
      },
    },
  )
}

async function signs(signer: AsyncSigner, bytes: number): Promise<boolean> {
  const filler = Buffer.alloc(bytes - pae(probeType, new Uint8Array()).length, '.')
  try {
    await signer.sign(pae(probeType, filler))
    return true
  } catch (thrown) {
    if (thrown instanceof CountersignError && thrown.code === 'SSH_AGENT') return false
    throw thrown
  }
}
