/** Reads a change and composes a comment on its current revision, for the command line and MCP. */
import { limits } from '../../core/approval/index.js'
import { badInput } from '../../base/failures.js'
import { definedFields } from '../../base/defined-fields.js'
import { firstFew } from '../../base/wording.js'
import { composeComment, type CountersignClient } from '../api/index.js'
import type { Author } from './change-request.js'
import { isDrillFolder, refuseProductionChange } from './drill.js'
import { readChange, type OpenChange } from './read-change.js'
import type { ClusterAccess } from './verified-diff.js'

interface CommentRequest {
  /** An id, or a prefix of one. */
  readonly change: string
  readonly text: string
  readonly path?: string
}

const pathsNamedMax = 5

/** Refuses what the nodes would refuse, because their refusal would stay in the audit log. */
export async function prepareComment(
  access: ClusterAccess,
  client: CountersignClient,
  author: Author,
  { change, text, path }: CommentRequest,
): Promise<{ readonly found: OpenChange; readonly message: ReturnType<typeof composeComment> }> {
  if (text.trim() === '') throw badInput('The comment is empty.', 'Write what you want to say.')
  const bytes = Buffer.byteLength(text)
  if (bytes > limits.commentBytesMax) {
    throw badInput(
      `The comment has ${bytes} bytes, and the limit is ${limits.commentBytesMax}.`,
      'Shorten it, or link to the longer text.',
    )
  }
  const cluster = await access.cluster()
  const found = await readChange(access, client, change, { asker: author.person, showsDiff: false })
  const { body, contentDigest } = found.opened
  if (isDrillFolder(cluster)) refuseProductionChange(body)
  const paths = body.ops.map((op) => op.path)
  if (path !== undefined && !paths.includes(path)) {
    throw badInput(
      `The change does not write ${path}.`,
      `Name one of its paths, or none: ${firstFew(paths, pathsNamedMax)}.`,
    )
  }
  const message = composeComment({
    ...author,
    notAfter: await client.notAfter(),
    change: found.change,
    contentDigest,
    comment: text,
    ...definedFields({ path }),
  })
  return { found, message }
}
