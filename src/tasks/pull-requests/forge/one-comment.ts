/** Keeps one comment on a pull request. Anybody can copy its marker, so its author must match too. */
import { createHash } from 'node:crypto'
import { membersOf, textOf } from '../../../base/unknown-json.js'
import { hasStatus, type ForgeApi } from './api.js'

export interface CommentRoutes {
  /** Lists the comments, and takes a new one. */
  readonly all: string
  /** The id of a comment follows this. */
  readonly one: string
  readonly edit: 'PATCH' | 'PUT'
  readonly authorField: 'user' | 'author'
}

interface Comment {
  readonly context: string
  readonly text: string
  /** The account of the token, as the API describes it. */
  readonly author: unknown
}

export async function keepComment(
  api: ForgeApi,
  { all, one, edit, authorField }: CommentRoutes,
  { context, text, author }: Comment,
): Promise<void> {
  const authorId = membersOf(author)['id']
  if (typeof authorId !== 'number') throw api.unexpected('the account of the token')
  const marker = `<!-- countersign ${createHash('sha256').update(context).digest('hex').slice(0, 16)} -->`
  const body = `${marker}\n\n${text}`
  // A new comment may have arrived although its answer was lost, so each attempt looks first.
  await api.retrying(async () => {
    const [kept, ...doubles] = (await api.list(all))
      .map(membersOf)
      .filter((each) => membersOf(each[authorField])['id'] === authorId)
      .filter((each) => textOf(each['body']).startsWith(marker))
      .map((each) => ({ id: Number(each['id']), body: textOf(each['body']) }))
      .sort((a, b) => a.id - b.id)
    if (kept === undefined) await api.once('POST', all, { body })
    else if (kept.body !== body) await api.once(edit, `${one}/${kept.id}`, { body })
    // Two jobs that run at once can each add a comment, and each remove the second.
    for (const { id } of doubles) {
      await api.once('DELETE', `${one}/${id}`).catch((thrown: unknown) => {
        if (!hasStatus(thrown, 404)) throw thrown
      })
    }
  })
}
