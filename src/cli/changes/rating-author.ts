import type { ProposeBody, Tier } from '../../approval/index.js'
import { previewMessage, tierIn, type Author } from '../../client/changes/index.js'
import type { Composed } from '../../client/index.js'
import { canonicalText, type Json } from '../../signing/index.js'
import type { Session } from '../session.js'

/** Returns an author who asks the nodes for the risk tier of a proposal, if its stages depend on it. */
export async function ratingAuthor(session: Session): Promise<Author> {
  const { signer } = await session.signer()
  // A change is composed again after the prompt, and a hardware key should not need another touch for that.
  const tiers = new Map<string, Tier | undefined>()
  async function rate(message: Composed<ProposeBody>): Promise<Tier | undefined> {
    const key = canonicalText(message.body.base as unknown as Json)
    if (tiers.has(key)) return tiers.get(key)
    if (signer.description !== undefined) {
      session.output.note('Touch your key to have the risk rated. Nothing is proposed yet.')
    }
    const preview = await previewMessage(await session.client(), message, signer)
    tiers.set(key, tierIn(preview?.risk ?? null))
    return tiers.get(key)
  }
  return { ...(await session.author()), rate }
}
