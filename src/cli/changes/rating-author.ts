import { previewingAuthor, type Author } from '../../client/changes/index.js'
import { accessOf } from '../access.js'
import type { Session } from '../session.js'

export function ratingAuthor(session: Session): Promise<Author> {
  return previewingAuthor(accessOf(session), touchNotice(session))
}

export function touchNotice({ output }: Session): (purpose: string) => void {
  return (purpose) => {
    output.note(`Touch your key to ${purpose}. Nothing is proposed yet.`)
  }
}
