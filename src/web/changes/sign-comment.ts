/** Signs a comment on the revision that its writer has read, and never the same comment twice. */
import { CountersignError } from '../../base/errors.js'
import { composeComment } from '../../client/api/in-browser.js'
import { verifiedComment } from '../../domain/changes/index.js'
import type { Signatory } from '../../domain/review/index.js'
import type { Settled } from '../http.js'
import { send, type PageSigner } from '../keys/signer.js'
import { settle, valueIn } from '../settled.js'
import { readOpened, type OpenedChange } from './open-answer.js'
import { checkTexts } from './secret-texts.js'

interface Comment {
  readonly shown: OpenedChange
  readonly signer: PageSigner
  /** The signer and the expiry, as the person was shown them. */
  readonly signatory: Signatory
  readonly text: string
  readonly path: string | undefined
  /** True after a failure. The comment may have been recorded, and only the answer lost. */
  readonly isRetry: boolean
}

export function signComment(comment: Comment): Promise<Settled<void>> {
  const { shown, signer, signatory, text, path, isRetry } = comment
  const failure = checkTexts({ comment: text })
  if (failure !== null) return Promise.resolve({ kind: 'failed', failure })
  return settle(async () => {
    const asked = { changeId: shown.change.changeId, clusterId: signer.clusterId }
    const { change, opened } = valueIn(await readOpened(asked, signer.person))
    const last = change.comments?.findLast(({ person }) => person === signer.person)
    if (isRetry && last !== undefined && last.path === path && verifiedComment(last) === text)
      return
    if (opened.contentDigest !== shown.opened.contentDigest) {
      throw new CountersignError(
        'INPUT_INVALID',
        `Nothing was signed. Revision ${change.revision} arrived while you were writing. Review it first. Your text is kept.`,
      )
    }
    const about = { change, comment: text, ...(path !== undefined && { path }) }
    valueIn(await send(composeComment({ ...signatory, ...about }), signer))
  })
}
