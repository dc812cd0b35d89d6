/** A preview is signed too, so `onTouch` is told before a hardware key waits for its owner. */
import type { ProposeBody } from '../../core/approval/index.js'
import type { Preview, Composed } from '../api/index.js'
import { asJson, canonicalText } from '../../core/signing/index.js'
import type { AuthorAccess } from './author-access.js'
import type { Author } from './change-request.js'
import { previewMessage, tierIn } from './preview.js'

/** Returns an author who asks the nodes for a preview of a proposal, if its stages or its standing approval depend on the answer. */
export async function previewingAuthor(
  access: AuthorAccess,
  onTouch: (purpose: string) => void,
): Promise<Author> {
  const { signer } = await access.signer()
  // A change is composed again after the prompt, and a hardware key should not need another touch for that.
  const previews = new Map<string, Preview>()
  async function ask(message: Composed<ProposeBody>, purpose: string): Promise<Preview> {
    const { base, standing = '', stages = [] } = message.body
    const key = canonicalText(asJson([purpose, base, standing, stages]))
    const known = previews.get(key)
    if (known !== undefined) return known
    if (signer.description !== undefined) onTouch(purpose)
    const preview = await previewMessage(await access.client(), message, signer)
    previews.set(key, preview)
    return preview
  }
  return {
    ...(await access.author()),
    rate: async (draft) => tierIn((await ask(draft, 'have the risk rated')).risk),
    previewUse: (draft) => ask(draft, 'ask whether you may make this change'),
    isAccepted: async (draft) =>
      (await ask(draft, 'ask whether it needs stages')).result.kind === 'accepted',
  }
}
