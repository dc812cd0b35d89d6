/**
 * Finds out why something was written. A reason is taken from the change, so only its readers get it, and only if it
 * has the digest that the signed message names.
 */
import { redactedText } from '../../../base/redacted.js'
import { restoreId, type Hex16, type Hex32, type Path } from '../../../core/approval/index.js'
import { CountersignError } from '../../../base/errors.js'
import { shortId } from '../../../base/short-id.js'
import type { ChangeView, HistoryView } from '../../../domain/queries/index.js'
import {
  decodeOrThrow,
  mismatch,
  openComment,
  openRevision,
} from '../../../domain/changes/index.js'
import { plainWords } from '../../../domain/wording/index.js'
import type { CountersignClient, ReadOptions } from '../types.js'

/** The texts are not escaped. One that cannot be had is `(restricted)`, `(redacted)` or `(not available)`. */
interface ChangeReasons {
  readonly reason: string | undefined
  readonly rollbackReason: string | undefined
  /** Absent if the change cannot be read. */
  readonly paths?: readonly Path[]
  readonly rollout?: ChangeView['rollout']
  /** True if it was rolled back because it was not ratified in time. Absent if the change cannot be read. */
  readonly hasLapsed?: boolean
}

type ExplainedWrite = Pick<HistoryView, 'changeId' | 'author' | 'path'>

const unavailable = '(not available)'

/** Reads each change once. It never throws, because nothing may be blocked for want of a reason. */
export class Reasons {
  readonly #known = new Map<Hex16, Promise<ChangeReasons>>()
  readonly #read: (changeId: Hex16) => Promise<ChangeReasons>

  constructor(
    source: Pick<CountersignClient, 'getChange'>,
    clusterId: Hex32,
    read: Pick<ReadOptions, 'local'> = {},
  ) {
    this.#read = async (changeId) => {
      const { value: change } = await source.getChange(changeId, read)
      if (change.changeId !== changeId) throw mismatch('The node sent a different change.', {})
      const { body, rationale = unavailable } = openRevision(change, { clusterId })
      const reason = body.rationaleDigest === undefined ? undefined : rationale
      return {
        reason,
        rollbackReason: whyRolledBack(change),
        paths: change.paths,
        rollout: change.rollout,
        hasLapsed: change.state === 'ROLLED_BACK' && change.closed?.reason?.code === 'UNRATIFIED',
      }
    }
  }

  ofChange(changeId: Hex16): Promise<ChangeReasons> {
    const found = this.#known.get(changeId) ?? this.#read(changeId).catch(unread)
    this.#known.set(changeId, found)
    return found
  }

  async ofWrite({ changeId, author, path }: ExplainedWrite): Promise<string | undefined> {
    if (changeId === '' || changeId === restoreId) return undefined
    const { reason, rollbackReason, paths } = await this.ofChange(changeId)
    // Nodes write freezes and repairs in the name of a change whose reason does not explain them.
    if (paths?.includes(path) === false) return undefined
    return author === '' ? rollbackReason : reason
  }
}

function unread(thrown: unknown): ChangeReasons {
  const { code, details } = CountersignError.from(thrown)
  const hidden = details['isRedacted'] === true ? redactedText : '(restricted)'
  const text = code === 'TOKEN_NEEDED' || code === 'NOT_A_READER' ? hidden : unavailable
  return { reason: text, rollbackReason: text }
}

function whyRolledBack({ changeId, state, actions, closed }: ChangeView): string | undefined {
  if (state !== 'ROLLED_BACK') return undefined
  const requests = actions.filter(({ action }) => action === 'rollback')
  const texts = requests.flatMap((request) => {
    const { word, body } = decodeOrThrow(request.envelope)
    if (word !== 'rollback' || body.changeId !== changeId) {
      throw mismatch('The request is not for this rollback.', {})
    }
    return body.commentDigest === undefined
      ? []
      : `${body.person}: ${openComment(request) ?? unavailable}`
  })
  if (closed?.reason !== undefined) texts.unshift(plainWords(closed.reason.message))
  if (texts.length > 0) return texts.join('\n')
  return requests.length > 0 ? undefined : `see \`countersign incident show ${shortId(changeId)}\``
}
